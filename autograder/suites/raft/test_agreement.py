"""Whole groups that agree on a log while the network fails (§5.3)."""

from __future__ import annotations

import asyncio

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.group import INVARIANTS, REQUEST_TYPES, start
from autograder.suites.raft.harness.timing import LOSSY_ELECTION_LIMIT
from autograder.testkit import Cluster, enforces, points, rules

_MAX_REQUESTS = 42  # requests that eleven commands would take one by one in a group of three
_LARGE_COMMAND = 5_000  # bytes


@points(1)
@enforces(3, 4)
async def test_cost_of_commands(cluster: Cluster) -> None:
    """§5.3: a command is sent to each follower once, and catching up or a batch takes few requests."""
    group = await start(cluster, 3, lenient=True)
    lagging = group.servers[0]  # its log stays empty meanwhile
    with group.cut_off(lagging):
        await group.submit_many(await group.leader(), 60)
        await group.agree()
        leader = await group.leader()
    # so that the new leader does not know how far behind the other server is
    with group.cut_off(leader):
        began = cluster.now
        new = await group.leader()
        await group.agree()
        # Rule 4 limits the search for where to resume, not the requests that carry the entries.
        rejections = group.rejections(began, lagging, new)
    if rejections > _MAX_REQUESTS:
        raise req.REPAIR_COST.broken(
            f"{lagging.id} was partitioned while sixty commands were submitted, and rejected {rejections} "
            f"of {new.id}'s requests before it caught up; expected at most {_MAX_REQUESTS}, which "
            "is more lenient than the rule's budget",
            involved=[lagging.id, new.id],
        )
    await group.agree()
    leader, began = await group.leader(), cluster.now
    await asyncio.gather(*(group.submit(leader, group.command()) for _ in range(10)))
    await group.agree()
    requests = group.sent(began, *REQUEST_TYPES)
    if requests > _MAX_REQUESTS:
        raise req.BATCH_COST.broken(
            f"eleven commands took {requests} requests; expected at most {_MAX_REQUESTS}"
        )
    began = cluster.now
    for _ in range(10):
        await group.agree(group.command() * (_LARGE_COMMAND // 10))
    size = group.sent_bytes(began)
    if size >= 4 * 10 * _LARGE_COMMAND:
        raise req.SENDS_ONCE.broken(
            f"replicating ten commands of {_LARGE_COMMAND} bytes to two followers took {size} bytes; "
            f"expected under {4 * 10 * _LARGE_COMMAND}{group.last_exchange(lagging.id, new.id)}"
        )


@points(2)
@enforces(section=INVARIANTS)
async def test_minority_commits_nothing(cluster: Cluster) -> None:
    """§5.3: a leader without a majority commits nothing, and the next leader overwrites its entries."""
    group = await start(cluster, 5, lenient=True)
    await group.agree()
    old = await group.leader()
    follower = next(server for server in group.servers if server is not old)
    with group.split_off(old, follower):
        await group.submit_many(old, 20)
        for _ in range(3):
            await group.agree()
    await group.agree()
    await group.settle()


@points(1)
@enforces(4)
@enforces(section=INVARIANTS)
async def test_long_detours(cluster: Cluster) -> None:
    """§5.3: logs that have diverged by many entries converge soon after the partition heals."""
    group = await start(cluster, 5, lenient=True)
    for _ in cluster.rounds(3):
        old = await group.leader()
        follower = group.choose(*(server for server in group.servers if server is not old))
        with group.split_off(old, follower):
            await group.submit_many(old, 100)
            await group.submit_many(await group.leader(), 100)
            await group.agree()
    await group.agree()
    await group.settle()


@points(2)
@enforces(section=INVARIANTS)
async def test_poor_network(cluster: Cluster) -> None:
    """§5.3: a group stays correct when messages are lost, delayed, duplicated and reordered."""
    group = await start(cluster, 5, lenient=True)
    group.make_busy()
    with group.random_faults(
        cluster.network.rule(
            rules.unreliable(), what="one message in ten is lost, and all are delayed"
        ),
        cluster.network.rule(rules.duplicate(0.2)),
        cluster.network.long_reordering(),
    ):
        for _ in cluster.rounds(10):
            leader = await group.leader(LOSSY_ELECTION_LIMIT)
            await group.submit_many(leader, 4)
            await asyncio.sleep(cluster.random.uniform(0, 0.3))
    await group.agree()
    await group.settle()


@points(1)
@enforces(1, 3)
async def test_odd_machines(cluster: Cluster) -> None:
    """§5.2: a group makes progress while one server is slow, one is paused and one cannot send."""
    group = await start(cluster, 5, lenient=True)
    await group.agree()
    for _ in cluster.rounds(3):
        slow, paused, mute = cluster.random.sample(group.servers, 3)
        cluster.slow(slow, 0.05)
        await cluster.pause(paused)
        rest = [server.id for server in group.servers if server is not mute]
        with cluster.network.cut({mute.id}, rest), group.missing(paused, mute):
            await group.agree()
        await cluster.resume(paused)
        cluster.slow(slow, 0)
        await group.agree()
    await group.settle()
