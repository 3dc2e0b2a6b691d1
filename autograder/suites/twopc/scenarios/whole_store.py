"""Scenarios for the whole store, which run both on a single coordinator and on a replicated one."""

from __future__ import annotations

import asyncio

from autograder.suites.support.groups.fake_raft import Server
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.coordinator_monitor import RELEASE_LIMIT
from autograder.suites.twopc.harness.deployment import Deployment, read
from autograder.suites.twopc.harness.group import SteeredGroup
from autograder.testkit import Event

# seconds for the release, the clerk's next attempt and an election
READ_LIMIT = RELEASE_LIMIT + 11.0


async def strand_transaction(store: Deployment) -> Server:
    """Crash the first client and the coordinator's leader while "alice" and "bob" are prepared.

    Returns:
        The server that has crashed.
    """
    cluster, client = store.cluster, store.clients[0]
    votes: dict[str, str] = {}  # the recipient of each participant's yes vote

    def crash_at_last_vote(event: Event) -> None:
        is_vote = event.kind == "send" and event.message and event.message.type == "prepare_ok"
        if is_vote and event.message and event.message.body.get("yes"):  # a no locks nothing
            votes[event.node] = event.message.dest
            if len(votes) > 1 and client.member.running and event.message.dest in cluster.members:
                cluster.terminate(cluster.members[event.message.dest], "crash")
                cluster.terminate(client.member, "crash")

    cluster.trace.watchers.append(crash_at_last_vote)
    store.begin(client, store.append("alice", "bob"))
    with req.ENDS.checking():
        expected = "A and B vote yes on a transaction that conflicts with no other"
        await cluster.until(lambda: not client.member.running, 10, expected)
    cluster.trace.watchers.remove(crash_at_last_vote)
    down = [server for server in store.coordinator.servers if not server.member.running]
    if not down:
        raise req.WELL_FORMED.broken(
            f"a participant sent its vote to {votes!r:.200}; expected the coordinator"
        )
    return down[0]


async def must_block(store: Deployment, seconds: float) -> asyncio.Task[bool]:
    """Require that only the stranded transaction's keys are locked, and return a waiting get."""
    reader = store.clients[-1]
    await store.must_commit(reader, read("carol"), "no transaction has locked that key")
    reading = store.begin(reader, read("bob"))
    await asyncio.wait([reading], timeout=seconds)
    # The coordinator is free to abort before the last vote, and then nothing blocks.
    is_undecided = len(store.monitor.decisions) < len(store.monitor.ledger.transactions)
    if reading.done() and is_undecided:
        broken, at_fault = (req.BLOCKS, "") if reading.result() else (req.RETRIES, reader.id)
        raise broken.broken(
            f"{reader}'s get of 'bob' ended while the coordinator was down; expected it to wait, "
            "because B has voted yes on a transaction that writes 'bob' and can't know the decision",
            at_fault=at_fault,
            involved=[reader.id],
        )
    return reading


async def inject_random_fault(store: Deployment) -> None:
    """Crash the leader of a random group for a while, or cut it off if the group has other servers."""
    random = store.cluster.random
    coordinator, *participants = store.coordinator, *store.groups.values()
    group = coordinator if random.random() < 0.5 else random.choice(participants)
    leader = await group.wait_for_leader()
    outage = random.choice((0, 0.4, 1.5))
    if len(group.servers) > 1 and random.random() < 0.5:
        with group.split_off(leader):
            await asyncio.sleep(outage)
    else:
        if isinstance(group, SteeredGroup) and random.random() < 0.5:
            await leader.order(("save",))
        await group.crash(leader)
        await asyncio.sleep(outage)
        await group.restart(leader)
    await group.wait_for_leader()
