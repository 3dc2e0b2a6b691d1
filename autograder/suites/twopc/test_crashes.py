"""Step 3: crashes of a single coordinator and of participants, and blocking."""

from __future__ import annotations

import asyncio
from functools import partial

from autograder.suites.support.own_layers.repeats import on_own_layers
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.coordinator_monitor import RELEASE_LIMIT
from autograder.suites.twopc.checks.ledger import DECISIONS, Transaction
from autograder.suites.twopc.harness import scripted_coordinator, scripted_peers
from autograder.suites.twopc.harness.deployment import deploy
from autograder.suites.twopc.harness.group import SteeredGroup
from autograder.suites.twopc.harness.nodes import INVARIANTS, lose
from autograder.suites.twopc.harness.scripted_coordinator import ScriptedCoordinator
from autograder.suites.twopc.harness.scripted_peers import PROMPT, ScriptedPeers
from autograder.suites.twopc.scenarios.backlog import (
    recover_backlog,
    restart_from_snapshot,
    restart_twice,
)
from autograder.suites.twopc.scenarios.crash_points import (
    RESTART,
    crash_everywhere,
    silence_after_restart,
    vote_during_recovery,
)
from autograder.suites.twopc.scenarios.whole_store import (
    READ_LIMIT,
    inject_random_fault,
    must_block,
    strand_transaction,
)
from autograder.testkit import Cluster, cases, enforces, hardening, points

_OUTAGE = 20.0  # seconds
_WARM_UP, _TRANSACTIONS, _MAX_GROWTH = 10, 100, 200  # the handout states the last two
# With IDs this long, a record that is kept for every fifth transaction exceeds the limit.
_CLIENT, _FIRST_NUMBER = "p1-0123456789abcdef", 10**15


@points(5)
@enforces(7, 10)
async def test_recovery(cluster: Cluster) -> None:
    """Wherever the coordinator crashes, the groups and the retrying client get the same decision."""
    peers = await scripted_peers.start(cluster)
    await crash_everywhere(peers, RESTART, client_retries=True)
    await vote_during_recovery(peers)
    await silence_after_restart(peers, client_retries=True)


@points(5)
@enforces(8, 10)
async def test_recovery_without_client(cluster: Cluster) -> None:
    """A restarted coordinator finishes its open transactions, even if their clients never retry."""
    peers = await scripted_peers.start(cluster)
    await crash_everywhere(peers, RESTART, client_retries=False)
    await recover_backlog(
        peers,
        restart_twice,
        "the coordinator restarts after an hour, and again during recovery",
        "A",
    )
    await silence_after_restart(peers, client_retries=False)


@points(3)
@enforces(7, 8, 10)
async def test_coordinator_snapshots(cluster: Cluster) -> None:
    """A coordinator that restarts from a snapshot knows its open transactions and its past outcomes."""
    peers = await scripted_peers.start(cluster)
    await recover_backlog(
        peers, restart_from_snapshot, "the coordinator restarts from a snapshot", "Z"
    )


@points(4)
@enforces(3, 10)
async def test_blocking(cluster: Cluster) -> None:
    """While a single coordinator is down, prepared keys stay locked. Its restart releases them."""
    store = await deploy(cluster, lenient=True)
    server = await strand_transaction(store)
    crashed = cluster.now
    reading = await must_block(store, _OUTAGE)
    await store.coordinator.restart(server)
    await store.wait_for_leaders()
    await store.monitor.must_release("the coordinator restarted")
    await store.end(reading, "the get of 'bob'", READ_LIMIT)
    blocked = (store.clients[-1].last.returned or 0) / 1e6 - crashed
    print(f"One coordinator, down for {_OUTAGE:g} s: 'bob' was blocked for {blocked:.1f} s.")
    await store.check()


@points(4)
@enforces(3, 5, 8)
async def test_participant_crashes(cluster: Cluster) -> None:
    """A participant that crashes after its yes vote applies the commit once it is back."""
    store = await deploy(cluster, clients=1, lenient=True)
    [group] = [each for each in store.simulated_groups if each is store.groups["B"]]
    restarts = {"from its log": group.restart_all, "from a snapshot": group.restart_from_snapshot}
    for recover in cases(cluster, {f"B restarts {name}": each for name, each in restarts.items()}):
        with lose(cluster, "B", "commit"):
            steps = store.append("alice", "bob")
            await store.must_commit(store.clients[0], steps, "both groups can vote")
            await recover()
            await group.crash(*group.servers)
        await asyncio.sleep(3)
        await group.restart_all()
        await store.monitor.must_release("B restarted")
    await store.check()


@points(4)
@enforces(5, 10)
@enforces(section=INVARIANTS)
async def test_random_crashes(cluster: Cluster) -> None:
    """Concurrent transactions are strictly serializable while the coordinator and participants crash."""
    store = await deploy(cluster, clients=4, lenient=True)
    await store.run_with_faults(12, partial(inject_random_fault, store))
    await store.check()


@hardening(2)
@enforces(11)
async def test_participant_state_is_bounded(cluster: Cluster) -> None:
    """A participant's snapshot does not grow with the number of finished transactions."""
    tc = await scripted_coordinator.start(cluster)
    await _send_to_participant(tc, range(_WARM_UP))
    before = await _settled_snapshot(tc.group)
    await _send_to_participant(tc, range(_WARM_UP, _WARM_UP + _TRANSACTIONS))
    _check_growth("A", before, await _settled_snapshot(tc.group))


async def _send_to_participant(tc: ScriptedCoordinator, numbers: range) -> None:
    """Run transactions that end in each possible way, five at a time."""
    for n in numbers[::5]:
        accesses = [({"a1": 0}, {"a2": "10"}), ({"a1": 0}, {}), ({}, {"a3": "10"})]
        accesses += [({"a1": 7}, {}), ({}, {"a2": "10"})]
        overtaken, reader, aborted, stale, unknown = (
            tc.with_id(_CLIENT, _FIRST_NUMBER + n + k, *each) for k, each in enumerate(accesses)
        )
        for send, transaction in [
            (tc.prepare, overtaken),
            (tc.prepare, reader),
            (tc.commit, reader),
            (tc.commit, overtaken),
            (tc.prepare, aborted),
            (tc.abort, aborted),
            (tc.prepare, stale),  # a no vote needs no `Abort`
            (tc.abort, unknown),
            (tc.prepare, aborted),
        ]:
            await send(transaction)


@hardening(2)
@enforces(11)
async def test_coordinator_state_is_bounded(cluster: Cluster) -> None:
    """The coordinator's snapshot does not grow with the number of finished transactions."""
    peers = await scripted_peers.start(cluster)
    await _send_to_coordinator(peers, range(_WARM_UP))
    before = await _settled_snapshot(peers.coordinator)
    numbers = range(_WARM_UP, _WARM_UP + _TRANSACTIONS)
    await _send_to_coordinator(peers, numbers[:70])
    with lose(cluster, "A", *DECISIONS):  # recovery has to finish these
        await _send_to_coordinator(peers, numbers[70:])
        await peers.coordinator.restart_all()
    await peers.monitor.must_release("the coordinator restarted")
    _check_growth("the coordinator", before, await _settled_snapshot(peers.coordinator))


async def _send_to_coordinator(peers: ScriptedPeers, numbers: range) -> None:
    """Run transactions that end in each possible way, and send a late duplicate of some."""
    both = {"alice": "1", "bob": "2"}
    kinds: list[tuple[dict[str, int], dict[str, str], str]] = [
        ({}, both, ""),
        ({}, both, "B"),
        ({}, {"bob": "2"}, "B"),  # no group needs this decision
        ({"alice": 0}, {}, ""),
        ({}, {}, ""),
    ]
    sent: list[Transaction] = []
    for n in numbers:
        sent.append(peers.with_id(_CLIENT, _FIRST_NUMBER + n, *kinds[n % 5]))
        await peers.outcome(sent[-1], PROMPT)
        if n % 5 == 4:
            await peers.send_once(sent[-5])


async def _settled_snapshot(group: SteeredGroup) -> str:
    await asyncio.sleep(RELEASE_LIMIT + 0.3)
    return await group.take_snapshot()


def _check_growth(who: str, before: str, after: str) -> None:
    if len(after) - len(before) > _MAX_GROWTH:
        raise req.BOUNDED.broken(
            f"the snapshot of {who} grew from {len(before):,} to {len(after):,} characters during "
            f"{_TRANSACTIONS} transactions of one client; expected it to grow by at most {_MAX_GROWTH}"
            f"\nFrom its middle: {after[len(after) // 2 :][:180]!r}"
        )


test_blocking_on_own_layers = on_own_layers(test_blocking)
test_random_crashes_on_own_layers = on_own_layers(test_random_crashes)
