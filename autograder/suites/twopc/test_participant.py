"""Step 1: your participant, with the test as the coordinator."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import nullcontext
from functools import partial
from typing import Any

from autograder.base.error_codes import error_name
from autograder.suites.support.groups.fake_raft import Server
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.ledger import Transaction, focus
from autograder.suites.twopc.harness.group import CATCH_UP
from autograder.suites.twopc.harness.nodes import NOT_LEADER, in_time
from autograder.suites.twopc.harness.scripted_coordinator import (
    FAULTS,
    NEVER_WRITTEN,
    Fault,
    ScriptedCoordinator,
    request,
    start,
)
from autograder.suites.twopc.scenarios.interleaving import UNUSUAL, Interleaving
from autograder.testkit import GAPS, Cluster, cases, enforces, hardening, points, variants
from labs.node import RPCError

_DECISIONS = {"the decision is Commit": True, "the decision is Abort": False}
_ACCESSES = {"reads": (True, False), "writes": (False, True), "reads and writes": (True, True)}
_LONG_WAIT = 600.0  # seconds
_CROWD = 130  # clients
_NO_CRASH = next(iter(FAULTS.values()))


@points(2)
@enforces(2, 5)
@variants(fault=FAULTS)
async def test_commit_applies_writes(cluster: Cluster, fault: Fault) -> None:
    """A commit applies all of a transaction's writes, increments their versions and releases its locks."""
    tc = await start(cluster, fault)
    read, keys = tc.key(), [tc.key(), tc.key()]
    await tc.must_get(keys[0], NEVER_WRITTEN, "it was never written")
    for version, value in enumerate(["10", "10", "20"]):
        writer = await tc.prepared({read: 0, keys[0]: version}, dict.fromkeys(keys, value))
        await tc.interrupt()
        await tc.commit(writer)
        await tc.interrupt()
        why = f"{writer} has committed, and every write adds 1 to the version"
        for key in keys:
            await tc.must_get(key, (value, version + 1), why)
        await tc.must_get(read, NEVER_WRITTEN, f"{writer} only read it")
        await tc.must_hold_no_locks(writer, "has committed")


@points(2)
@enforces(2, 5)
@variants(fault=FAULTS)
async def test_abort_discards_writes(cluster: Cluster, fault: Fault) -> None:
    """An abort releases a transaction's locks and changes no value or version."""
    tc = await start(cluster, fault)
    read, old, new = tc.key(), tc.key(), tc.key()
    await tc.write(old, "10")
    writer = await tc.prepared({read: 0}, {old: "20", new: "20"})
    await tc.interrupt()
    await tc.abort(writer)
    await tc.interrupt()
    await tc.must_get(old, ("10", 1), f"{writer} was aborted")
    await tc.must_get(new, NEVER_WRITTEN, f"{writer} was aborted")
    await tc.must_hold_no_locks(writer, "was aborted")


@points(2)
@enforces(1, 5)
@variants(fault=FAULTS)
async def test_stale_version_gets_no(cluster: Cluster, fault: Fault) -> None:
    """A transaction gets a no vote, and takes no locks, unless every version that it checks is current."""
    tc = await start(cluster, fault)
    key, absent, first, last = tc.key(), tc.key(), tc.key(), tc.key()
    await tc.write(key, "10")
    await tc.write(key, "20")
    await tc.interrupt()
    wrong = {
        "an old version": (key, 1, 2),
        "version 0 of a key that exists": (key, 0, 2),
        "a future version": (key, 3, 2),
        "a key that was never written": (absent, 1, 0),
    }
    for checked, version, current in cases(cluster, wrong):
        for writes in ({}, {checked: "30"}, {last: "30"}):
            stale = tc.new({first: 0, checked: version, last: 0}, writes)
            await tc.must_vote(stale, False, f"the current version of {checked!r} is {current}")
            await tc.must_hold_no_locks(stale, "got a no vote")
    await tc.prepared({key: 2, absent: 0}, {key: "30"})


@points(3)
@enforces(1, 5)
@variants(fault=FAULTS)
async def test_conflicting_locks(cluster: Cluster, fault: Fault) -> None:
    """Only readers share a key. Any other conflict gets a no vote at once, even within one client."""
    tc = await start(cluster, fault)
    holders = {f"a prepared transaction {name} the key": each for name, each in _ACCESSES.items()}
    newcomers = {f"another one {name} it": each for name, each in _ACCESSES.items()}
    for holder_reads, holder_writes in cases(cluster, holders):
        key = tc.key()
        holder = latest = await tc.prepared(*_access(key, holder_reads, holder_writes))
        await tc.prepared({tc.key(): 0}, {tc.key(): "unrelated"})
        await tc.interrupt()
        why = f"{holder} holds a {'write' if holder_writes else 'read'} lock on {key!r}"
        for reads, writes in cases(cluster, newcomers):
            for same_client in (False, True):
                checks, values = _access(key, reads, writes)
                free = tc.key()
                newcomer = tc.new(checks, {free: "10", **values}, latest if same_client else None)
                latest = newcomer if same_client else latest
                if writes or holder_writes:
                    with (
                        req.REPLIES.checking(),
                        in_time(cluster, f"A's no vote because of {holder}"),
                    ):
                        await tc.must_vote(newcomer, False, why)
                    await tc.must_get(free, NEVER_WRITTEN, f"{newcomer} got a no vote")
                else:
                    await tc.must_vote(newcomer, True, "read locks are shared")
                await tc.abort(newcomer)


def _access(key: str, reads: bool, writes: bool) -> tuple[dict[str, int], dict[str, str]]:
    return {key: 0} if reads else {}, {key: "10"} if writes else {}


@points(2)
@enforces(1, 2, 5)
@variants(fault=FAULTS)
async def test_shared_read_locks(cluster: Cluster, fault: Fault) -> None:
    """A key with read locks stays readable, and cannot be written until its last reader has finished."""
    tc = await start(cluster, fault)
    for commit in cases(cluster, _DECISIONS):
        key = tc.key()
        first, second = await tc.prepared({key: 0}), await tc.prepared({key: 0})
        await tc.interrupt()
        await tc.must_get(key, NEVER_WRITTEN, "it has only read locks")
        for _ in range(2):
            await tc.decide(first, commit)
            await tc.must_hold_locks(second)
        await tc.decide(second, commit)
        await tc.must_hold_no_locks(second, "has finished")


@points(3)
@enforces(2, 3, 5)
@needs_virtual_time
@variants(fault=FAULTS)
async def test_yes_vote_is_binding(cluster: Cluster, fault: Fault) -> None:
    """A prepared transaction keeps its locks for as long as the decision takes, and can still commit."""
    tc = await start(cluster, fault)
    key = tc.key()
    writer = await tc.prepared({tc.key(): 0}, {key: "10"})
    await tc.must_hold_locks(writer)
    await tc.interrupt()
    await asyncio.sleep(_LONG_WAIT)
    await tc.must_hold_locks(writer)
    await tc.commit(writer)
    await tc.must_get(key, ("10", 1), f"{writer} has committed")


@points(2)
@enforces(4, 5)
@variants(fault=FAULTS)
async def test_duplicate_prepare(cluster: Cluster, fault: Fault) -> None:
    """A duplicate `Prepare` gets the original's vote, even if the reason for a no vote has gone."""
    tc = await start(cluster, fault)
    key = tc.key()
    holder = await tc.prepared({key: 0, tc.key(): 0}, {key: "10"})
    blocked, early = tc.new(writes={key: "20"}), tc.new({key: 1})
    await tc.must_vote(blocked, False, f"{holder} holds a write lock on {key!r}")
    await tc.must_vote(early, False, f"the current version of {key!r} is 0")
    await tc.interrupt()
    await tc.must_vote(holder, True, "it has already voted yes on this transaction")
    await tc.must_hold_locks(holder)
    await tc.commit(holder)
    for rejected in (blocked, early):
        await tc.must_vote(rejected, False, "it has already voted no on this transaction")
    await tc.must_get(key, ("10", 1), f"only {holder} has committed")
    await tc.must_hold_no_locks(holder, "has committed")


@points(3)
@enforces(2, 4, 5)
@variants(fault=FAULTS)
async def test_late_prepare(cluster: Cluster, fault: Fault) -> None:
    """A `Prepare` that arrives after its decision takes no locks, because nothing would release them."""
    tc = await start(cluster, fault)
    # Each script sends messages for a client's first (0) and second (1) transaction.
    scripts: dict[str, list[tuple[Callable[[Transaction], Awaitable[object]], int]]] = {
        "the Abort overtakes the Prepare": [(tc.abort, 0)],
        "a duplicate follows the Abort": [(tc.prepare, 0), (tc.abort, 0)],
        "a duplicate follows the Commit": [(tc.prepare, 0), (tc.commit, 0)],
        "the client's next transaction has aborted too": [(tc.abort, 0), (tc.abort, 1)],
        "two Aborts arrive in reverse order": [(tc.abort, 1), (tc.abort, 0)],
        "the next one is prepared first": [(tc.abort, 0), (tc.prepare, 1)],
        "the next one is prepared before the Abort": [(tc.prepare, 1), (tc.abort, 0)],
        "two Commits arrive in reverse order": [
            (tc.prepare, 0),
            (tc.prepare, 1),
            (tc.commit, 1),
            (tc.commit, 0),
        ],
    }
    decided: dict[str, list[Transaction]] = {}
    for label, script in scripts.items():
        first = tc.new({tc.key(): 0}, {tc.key(): "10"})
        both = first, tc.new({tc.key(): 0}, {tc.key(): "20"}, after=first)
        for send, n in script:
            await send(both[n])
        decided[label] = [both[n] for send, n in script if send != tc.prepare]
    if fault is _NO_CRASH:  # a record must outlast those of many other clients
        for _ in cluster.rounds(_CROWD // 10):
            await asyncio.gather(*(tc.abort(tc.new()) for _ in range(10)))
    await tc.interrupt()
    for transactions in cases(cluster, decided):
        for transaction in transactions:
            await tc.prepare(transaction)
            await tc.must_hold_no_locks(transaction, "was decided before its last Prepare arrived")


@points(2)
@enforces(2, 3, 4, 5)
@variants(fault=FAULTS)
async def test_late_decision(cluster: Cluster, fault: Fault) -> None:
    """A decision affects only its own transaction, once, even if the client's next one arrives first."""
    tc = await start(cluster, fault)
    for commit in cases(cluster, _DECISIONS):
        key, other = tc.key(), tc.key()
        first = await tc.prepared(writes={key: "10"})
        second = await tc.prepared(writes={other: "20"}, after=first)
        await tc.commit(second)
        await tc.interrupt()
        await tc.prepare(first)
        await tc.must_hold_locks(first)
        await tc.decide(first, commit)
        entry = ("10", 1) if commit else NEVER_WRITTEN
        await tc.must_get(key, entry, f"{first} has {'committed' if commit else 'aborted'}")
        third = await tc.prepared(writes={key: "30"}, after=second)
        await tc.interrupt()
        await tc.decide(first, commit)
        await tc.must_hold_locks(third)
        await tc.commit(third)
        await tc.decide(first, commit)
        await tc.commit(third)
        why = f"{third} wrote it last, and duplicates change nothing"
        await tc.must_get(key, ("30", entry[1] + 1), why)


@points(1)
@enforces(1, 2, 3, 4, 5)
@variants(fault=FAULTS)
async def test_interleaved_transactions(cluster: Cluster, fault: Fault) -> None:
    """Votes and values are right while several clients share keys and their requests are reordered."""
    script = Interleaving(await start(cluster, fault), [*FAULTS.values()].index(fault))
    await script.run(cluster.rounds(2))


@points(1)
@enforces(1, 2, 4)
async def test_simultaneous_requests(cluster: Cluster) -> None:
    """Requests that arrive together get prompt replies, as if they had arrived one after the other."""
    tc = await start(cluster)
    races = {
        "two Prepares compete for a key": _two_prepares,
        "a Prepare and its duplicate arrive together": _prepare_and_duplicate,
        "a Prepare and its Abort arrive together": _prepare_and_abort,
        "a Commit, its duplicate and a stale Prepare arrive together": _commit_and_prepare,
    }
    for race in cases(cluster, races):
        for gap in cases(cluster, GAPS):
            await race(tc, partial(_together, tc, gap))
    many = [*await asyncio.gather(*(tc.prepared(writes={tc.key(): "10"}) for _ in range(40)))]
    await asyncio.gather(*map(tc.commit, many))
    for key in (*many[0].writes, *many[-1].writes):
        await tc.must_get(key, ("10", 1), "its transaction has committed")


_Together = Callable[..., Awaitable[list[Any]]]


async def _together(tc: ScriptedCoordinator, gap: int, *requests: Awaitable[Any]) -> list[Any]:
    """Deliver requests to the server in one step, in this order, and return their results."""
    tasks = []
    async with tc.group.cluster.one_step(tc.group.servers[0].member, gap):
        for each in requests:
            tasks.append(asyncio.ensure_future(each))
            await asyncio.sleep(0.001)
    return await asyncio.gather(*tasks)


async def _two_prepares(tc: ScriptedCoordinator, together: _Together) -> None:
    key = tc.key()
    writer, reader = tc.new(writes={key: "10"}), tc.new({key: 0})
    votes = await together(tc.prepare(writer), tc.prepare(reader))  # the monitor allows one yes
    if not any(votes):
        raise req.VOTES_YES.broken(
            f"A voted no on both {writer} and {reader}; expected one yes, because a transaction that "
            "gets a no vote takes no locks",
            details=focus(writer, reader),
        )


async def _prepare_and_duplicate(tc: ScriptedCoordinator, together: _Together) -> None:
    writer = tc.new(writes={tc.key(): "10"})
    await together(*(tc.must_vote(writer, True, "no other transaction has its key") for _ in "12"))
    await tc.abort(writer)
    await tc.must_hold_no_locks(writer, "was aborted")


async def _prepare_and_abort(tc: ScriptedCoordinator, together: _Together) -> None:
    for order in (1, -1):
        writer = tc.new(writes={(key := tc.key()): "10"})
        await together(*[tc.prepare(writer), tc.abort(writer)][::order])
        await tc.must_get(key, NEVER_WRITTEN, f"{writer} was aborted")


async def _commit_and_prepare(tc: ScriptedCoordinator, together: _Together) -> None:
    key = tc.key()
    writer = await tc.prepared(writes={key: "10"})
    why = f"{key!r} is either locked by {writer} or at version 1"
    await together(tc.commit(writer), tc.commit(writer), tc.must_vote(tc.new({key: 0}), False, why))
    await tc.must_get(key, ("10", 1), f"{writer} has committed, and duplicates change nothing")


@points(1)
@enforces(5)
async def test_only_the_leader_replies(cluster: Cluster) -> None:
    """A follower, or a leader without a majority, returns no value, vote or acknowledgment.

    Once it is elected, it has the group's values and locks.
    """
    tc = await start(cluster, servers=3)
    group = tc.group
    for is_follower in cases(cluster, {"a follower": True, "a leader that is cut off": False}):
        finished = await tc.prepared(writes={(free := tc.key()): "10"})
        await tc.commit(finished)
        known = await tc.prepared(writes={(key := tc.key()): "10"})
        await asyncio.sleep(CATCH_UP)
        server = group.follower if is_follower else await group.wait_for_leader()
        unsent = tc.new(writes={tc.key(): "10"})
        with nullcontext() if is_follower else group.split_off(server):
            missed = await tc.prepared(writes={tc.key(): "10"})
            await tc.commit(known)
            if is_follower:
                await asyncio.sleep(CATCH_UP)
            bodies = [{"type": "get", "key": each} for each in (free, key, tc.key())]
            bodies += [request("prepare", each) for each in (unsent, known, missed, finished)]
            bodies += [request("prepare", tc.new({key: 7})), request("abort", tc.new())]
            bodies += [request("commit", each) for each in (known, missed, finished)]
            await asyncio.gather(*(_must_not_serve(tc, server, body) for body in bodies))
        await asyncio.sleep(CATCH_UP)
        await group.elect(server)  # it must now serve the requests that it has rejected
        await tc.must_vote(unsent, True, "it has no stale version and no conflicting lock")
        await tc.must_hold_locks(missed)
        await tc.commit(missed)
        await tc.must_hold_no_locks(missed, "has committed")
        await tc.must_get(key, ("10", 1), f"{known} has committed")


async def _must_not_serve(tc: ScriptedCoordinator, server: Server, body: dict[str, Any]) -> None:
    """Send a request to a server that does not lead. The monitor rejects any reply but an error."""
    try:
        await tc.client.call(server.id, body, 2.0)
    except RPCError as error:
        if error.code not in NOT_LEADER:
            raise req.REDIRECTS.broken(
                f"{server.id} replied to {body['type'].title()} with {error_name(error.code)} although "
                "it is not a leader with a majority; expected the error that `Log.submit` raises, so "
                "that `Ask` tries another server",
                at_fault=server.id,
            ) from None


@points(1)
@enforces(5)
async def test_snapshot_replaces_the_state(cluster: Cluster) -> None:
    """A follower that catches up from a snapshot has exactly the leader's values and locks."""
    tc = await start(cluster, servers=3)
    group = tc.group
    for has_locks in cases(cluster, {"the snapshot has no locks": False, "it has others": True}):
        await tc.write(key := tc.key(), "10")
        old = await tc.prepared({tc.key(): 0}, {key: "20"})
        await asyncio.sleep(CATCH_UP)
        group.cut_off(behind := group.follower)
        await tc.commit(old)
        new = tc.new({tc.key(): 0}, {tc.key(): "30"}, after=old)
        await (tc.prepare if has_locks else tc.abort)(new)
        await group.install_snapshot()
        await group.elect(behind)
        await tc.must_get(key, ("20", 2), f"{old} committed before the snapshot")
        await tc.prepare(old)
        await tc.must_hold_no_locks(old, "committed before the snapshot")
        if has_locks:
            await tc.must_hold_locks(new)
            await tc.abort(new)
        await tc.prepare(new)
        await tc.must_hold_no_locks(new, "was aborted")


@hardening(1)
@enforces(1, 2, 3, 4, 5)
@variants(fault=FAULTS)
async def test_participant_keeps_any_string(cluster: Cluster, fault: Fault) -> None:
    """Votes and values are right for empty and similar keys, values and names of clients."""
    script = Interleaving(await start(cluster, fault), [*FAULTS.values()].index(fault), UNUSUAL)
    await script.run(cluster.rounds(2))
