"""Whole groups that elect leaders, without any commands (§5.2)."""

from __future__ import annotations

import asyncio

from autograder.suites.raft import requirements as req
from autograder.suites.raft.explanations.rejected import early_election, leadership
from autograder.suites.raft.harness.exchanges import exchanges
from autograder.suites.raft.harness.group import REQUEST_TYPES, start
from autograder.suites.raft.harness.timing import MAX_IDLE_RATE
from autograder.testkit import Cluster, enforces, points

_MAX_GROUP_IDLE_RATE = 2 * MAX_IDLE_RATE  # requests per second in an idle group of three


@points(2)
@enforces(1, 2)
async def test_quiet_group(cluster: Cluster) -> None:
    """§5.2: without faults, a group elects a leader within 5 s and keeps it, and is then nearly idle."""
    group = await start(cluster, 3, lenient=True)
    leader = await group.leader()
    term, began = (await group.look(leader)).term, cluster.now
    await asyncio.sleep(3.0)
    status = await group.look(leader)
    if status != (term, True):
        calls = exchanges(cluster)
        cause = ""
        if vote := next((each for each in calls if each.request.term > term), None):
            heard = (e.arrived for e in calls if e.dest == vote.src and e.arrived <= vote.sent)
            pause = (
                f" {(vote.sent - max(heard, default=0)) / 1e6:.3f} s after it received a request"
            )
            when = " itself" if vote.src == leader.id else pause
            cause = f"\n{vote.src} started the next election{when}."
        raise req.STABLE_LEADER.broken(
            f"{leader.id} was the leader of term {term}, and after 3 s without faults it reports {status}; "
            f"expected no change{cause}",
            involved=[leader.id],
            details={"led": term},
            rejected=early_election(calls, vote) if vote else None,
        )
    requests = group.sent(began, *REQUEST_TYPES)
    if requests > 3 * _MAX_GROUP_IDLE_RATE:
        raise req.IDLE_RATE.broken(
            f"the group sent {requests} requests in 3 s without commands; expected at most "
            f"{3 * _MAX_GROUP_IDLE_RATE}"
        )


@points(2)
@enforces(1)
async def test_leaders_come_and_go(cluster: Cluster) -> None:
    """§5.2: any connected majority elects a leader, and a minority never does."""
    group = await start(cluster, 7, lenient=True)
    group.make_busy()
    for _ in cluster.rounds(6):
        isolated = cluster.random.sample(group.servers, 3)
        with group.cut_off(*isolated):
            await group.leader()
    await group.leader()
    await asyncio.sleep(1.0)  # so that earlier leaders learn of the new term
    leader = await group.leader()
    term = (await group.look(leader)).term
    others = [server for server in group.servers if server is not leader]
    with group.cut_off(leader, *others[:3]):
        # long enough for many elections, because a single one may fail by chance
        await asyncio.sleep(6.0)
        for server in group.reachable:
            status = await group.look(server)
            if status.leads and status.term > term:
                led = leadership(exchanges(cluster), server.id, status.term)
                raise req.LEADS_BY_MAJORITY.broken(
                    f"four of seven servers are isolated, but {server.id} reports that it is the "
                    f"leader of the new term {status.term}; expected no new leader",
                    at_fault=server.id,
                    details={"led": status.term},
                    rejected=[each.request_message for each in led[:1]],
                )
    await group.leader()
