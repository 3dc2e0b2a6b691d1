"""Step 4: a coordinator with three servers."""

from __future__ import annotations

import asyncio
from functools import partial

from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.own_layers.repeats import on_own_layers
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.coordinator_monitor import RELEASE_LIMIT
from autograder.suites.twopc.harness import scripted_peers
from autograder.suites.twopc.harness.deployment import Deployment, deploy, read
from autograder.suites.twopc.harness.nodes import INVARIANTS
from autograder.suites.twopc.harness.scripted_peers import REPLY_LIMIT
from autograder.suites.twopc.scenarios.backlog import (
    crash_leader,
    elect_from_snapshot,
    recover_backlog,
)
from autograder.suites.twopc.scenarios.crash_points import (
    CRASH,
    CUT_OFF,
    REELECTION,
    crash_everywhere,
    depose_during_recovery,
)
from autograder.suites.twopc.scenarios.whole_store import (
    READ_LIMIT,
    inject_random_fault,
    must_block,
    strand_transaction,
)
from autograder.testkit import Cluster, cases, enforces, fallback, optional, points

_SERVERS = 3
_WARM_UP = 5.0  # seconds, so that a recovery that runs only at startup is over


@points(4)
@enforces(7, 12)
@needs_virtual_time
async def test_failover(cluster: Cluster) -> None:
    """Wherever the leader fails, the next leader gives the groups and the client the same decision."""
    peers = await scripted_peers.start(cluster, _SERVERS)
    label = "the next leader has caught up from a snapshot"
    for _ in cases(cluster, {f"{label} without open transactions": None}):
        async with elect_from_snapshot(peers):
            await asyncio.sleep(2)
        await asyncio.sleep(RELEASE_LIMIT)
        await peers.repeat_all()
    await recover_backlog(peers, elect_from_snapshot, label, "A")
    await crash_everywhere(peers, CRASH | REELECTION, client_retries=True)


@points(3)
@enforces(6, 8, 12)
@needs_virtual_time
async def test_failover_without_client(cluster: Cluster) -> None:
    """The next leader finishes the open transactions, even if it led before and no client retries."""
    peers = await scripted_peers.start(cluster, _SERVERS)
    await crash_everywhere(peers, CRASH | CUT_OFF | REELECTION, client_retries=False)
    await depose_during_recovery(peers)
    await recover_backlog(peers, crash_leader, "the leader crashes", "Z")


@points(3)
@enforces(12)
async def test_no_blocking(cluster: Cluster) -> None:
    """The crash that blocks a single coordinator locks keys only briefly if it is replicated."""
    await _check_failover(
        await deploy(cluster, coordinators=_SERVERS, lenient=True), "Three coordinators"
    )


async def _check_failover(store: Deployment, title: str) -> None:
    cluster, reader = store.cluster, store.clients[-1]
    await asyncio.sleep(_WARM_UP)
    await strand_transaction(store)
    crashed = cluster.now
    reading = store.begin(reader, read("bob"))
    await store.wait_for_leaders()
    await store.monitor.must_release("the leader crashed and another server took over")
    await store.end(reading, "the get of 'bob'", READ_LIMIT)
    blocked = (reader.last.returned or 0) / 1e6 - crashed
    await store.check()
    print(f"{title}, one down for good: 'bob' was blocked for {blocked:.1f} s.")


@points(3)
@enforces(7, 12)
async def test_deposed_coordinator(cluster: Cluster) -> None:
    """A leader that is cut off from its majority announces no decision, whichever votes it receives."""
    peers = await scripted_peers.start(cluster, _SERVERS)
    receivers = {"only the old leader gets the votes": True, "only the new leader does": False}
    for reach_old in cases(cluster, receivers):
        old, transaction = await peers.coordinator.wait_for_leader(), peers.new()
        with peers.hold_votes() as votes:
            await peers.send_once(transaction)
            with req.ASKS.checking():
                await votes.wait(
                    REPLY_LIMIT, f"the coordinator sends Prepare for {transaction} to B"
                )
        others = {*peers.coordinator.names} - {old.id}
        with peers.coordinator.split_off(old):
            with cluster.network.cut({"B1"}, others if reach_old else {old.id}):
                if reach_old:
                    votes.release()
                await peers.coordinator.wait_for_leader()
                await peers.outcome(transaction, REPLY_LIMIT)
                peers.send_to_others(transaction)
                await asyncio.sleep(2)
            await peers.monitor.must_release("the last fault")
            await peers.run(missed := peers.new())
            peers.send_to_others(missed)
        await asyncio.sleep(RELEASE_LIMIT)  # the old leader rejoins, and must change nothing


@points(2)
@enforces(12)
async def test_majority_is_lost(cluster: Cluster) -> None:
    """With two of three servers down, prepared keys block. They are released once a majority is back."""
    store = await deploy(cluster, coordinators=_SERVERS, lenient=True)
    await asyncio.sleep(_WARM_UP)
    leader = await strand_transaction(store)
    follower = next(server for server in store.coordinator.servers if server is not leader)
    await store.coordinator.crash(follower)
    reading = await must_block(store, 10)
    await store.coordinator.restart(follower)
    await store.wait_for_leaders()
    await store.monitor.must_release("a majority was restored")
    await store.end(reading, "the get of 'bob'", READ_LIMIT)
    await store.check()


@points(4)
@enforces(5, 12)
@enforces(section=INVARIANTS)
async def test_everything_is_replicated(cluster: Cluster) -> None:
    """Concurrent transactions are strictly serializable while leaders crash or are cut off."""
    store = await deploy(cluster, clients=4, coordinators=_SERVERS, replicas=_SERVERS, lenient=True)
    await store.run_with_faults(10, partial(inject_random_fault, store))
    await store.check()


async def _run_on_fake_log(cluster: Cluster) -> None:
    """Run the scenario of `test_own_raft` on the fake log."""
    print("your own raft/ or replicated/ is missing or failed, so this test ran on the fake log")
    await _check_failover(
        await deploy(cluster, coordinators=_SERVERS, lenient=True), "Three coordinators"
    )


@points(1)
@enforces(12)
@fallback(_run_on_fake_log)
async def test_own_raft(cluster: Cluster) -> None:
    """The coordinator survives the crash of its leader, on your own Raft or else on the fake log."""
    store = await deploy(cluster, coordinators=_SERVERS, own_raft=True, lenient=True)
    await _check_failover(store, "Three coordinators on your own Raft")


@optional
@enforces(12)
async def test_own_raft_without_fallback(cluster: Cluster) -> None:
    """The coordinator survives the crash of its leader, on your own Raft."""
    await test_own_raft(cluster)


test_no_blocking_on_own_layers = on_own_layers(test_no_blocking)
test_majority_is_lost_on_own_layers = on_own_layers(test_majority_is_lost)
test_everything_is_replicated_on_own_layers = on_own_layers(test_everything_is_replicated)
