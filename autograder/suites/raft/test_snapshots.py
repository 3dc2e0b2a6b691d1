"""Log compaction: taking, sending and installing snapshots (§7)."""

from __future__ import annotations

import asyncio
import json
from functools import partial

from autograder.base.wording import short
from autograder.suites.raft import requirements as req
from autograder.suites.raft.checks.restores import (
    must_have_restored,
    must_have_taken_a_snapshot,
)
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.group import INVARIANTS
from autograder.suites.raft.harness.one_server import Harness, start
from autograder.suites.raft.harness.scripted_peers import ReceivedRequest, agree, attempt, silence
from autograder.suites.raft.harness.timing import APPLY_LIMIT, REACTION_TIME, REPLY_LIMIT
from autograder.suites.raft.harness.wire import Entry, InstallSnapshot, Reply, describe_entry
from autograder.suites.raft.scenarios import (
    crash_points,
    follower_rules,
    full_disk,
    later_term_replies,
    leader_rules,
    role_changes,
    task_races,
    term_rules,
    time_limits,
)
from autograder.suites.raft.scenarios.registry import CHECKS
from autograder.suites.raft.scenarios.stale_replies import stale_replies
from autograder.suites.raft.scenarios.starting_states import COMPACTED, Check, Scenario
from autograder.suites.raft.scenarios.term_rules import SNAPSHOT_REQUESTS
from autograder.suites.raft.scenarios.vote_rules import must_grant
from autograder.testkit import Cluster, cases, enforces, hardening, points, variants
from labs.node import RPCError

_EVERY = 10  # commands between two snapshots
_MAX_LOG_SIZE = 5_000  # limit in bytes on a log that was just compacted
_APPLY_TIME = 0.02  # seconds per command, for a server that applies one command at each tick


def entries(first: int, last: int, term: int = 1) -> tuple[Entry, ...]:
    """Return entries whose commands are their indexes."""
    return tuple(Entry(term, n) for n in range(first, last + 1))


@points(2)
@enforces(7)
async def test_log_stays_small(cluster: Cluster) -> None:
    """§7: `log_size` counts bytes, and `compact` removes entries from memory and from the disk."""
    interval, number = 100, 1_500
    harness = await start(cluster, every=interval)
    await harness.must_accept("n2", 1, *[Entry(1, f"{0:010}")] * interval, after=(0, 0))
    await _must_count_bytes(harness, interval, f"{interval} entries and no snapshot")
    large = Entry(1, cluster.random.randbytes(20_000).hex())  # compression can only halve it
    await harness.must_accept("n2", 1, large, after=(interval, 1))
    await _must_count_bytes(harness, 15_000, "a command of 40,000 characters in its log")
    for n in range(0, number, interval):  # the next leader overwrites those entries
        new = [Entry(2, f"{n:010}")] * interval
        await harness.must_accept("n2", 2, *new, after=(n, min(n, 2)), commit=n + interval)
    async with harness.with_heartbeats():
        await harness.until(
            lambda: number in harness.applied_at,
            number * _APPLY_TIME,
            lambda: f"n1 applied only {len(harness.commands)} of {number} committed entries",
            unmet=req.APPLIES,
        )
        await asyncio.sleep(REPLY_LIMIT)  # it may finish compacting in a task
    event = f"n1 has applied {number} entries, with a snapshot every {interval}"
    size = await cluster.ask(harness.server, "log_size", type=int)
    if size >= _MAX_LOG_SIZE:
        raise req.COMPACTS.broken(f"{event}; log_size is {size}; expected under {_MAX_LOG_SIZE}")
    kept = await cluster.ask(harness.server, "remembered", type=int)
    if kept >= 2 * interval:
        raise req.COMPACTS.broken(
            f"{event}; Raft still has {kept} commands in memory; expected under {2 * interval}"
        )
    snapshot = len(json.dumps(json.dumps(harness.commands)))  # as a string within JSON
    if harness.server.disk.size >= 2 * snapshot + _MAX_LOG_SIZE:
        raise req.COMPACTS.broken(
            f"{event}; its disk holds {harness.server.disk.size} bytes; expected under "
            f"{2 * snapshot + _MAX_LOG_SIZE} for a snapshot of {snapshot}"
        )
    await cluster.restart(harness.server)
    again = await cluster.ask(harness.server, "log_size", type=int)
    if again >= _MAX_LOG_SIZE:
        raise req.COMPACTS.broken(
            f"log_size was {size}, and after a restart it is {again}; expected under {_MAX_LOG_SIZE}"
        )
    await _compact_as_the_leader(harness, 2 * interval)


async def _must_count_bytes(harness: Harness, least: int, log: str) -> None:
    size = await harness.cluster.ask(harness.server, "log_size", type=int)
    if size < least:
        raise req.LOG_SIZE.broken(
            f"n1 has {log}, and log_size is {size}; expected at least {least} bytes"
        )


async def _compact_as_the_leader(harness: Harness, number: int) -> None:
    """Check that a leader drops its entries even though one follower has not received them."""
    await harness.elect(lambda request: agree(request) if request.peer == "n2" else None)
    places = await asyncio.gather(*(harness.must_submit(f"{n:050}") for n in range(number)))
    last = max(places)[0]
    await harness.until(
        lambda: last in harness.applied_at,
        APPLY_LIMIT + number * _APPLY_TIME,
        f"n1 did not apply entry {last}",
        unmet=req.COMMITS,
        details={"index": last},
    )
    size = await harness.cluster.ask(harness.server, "log_size", type=int)
    if size >= _MAX_LOG_SIZE:
        raise req.COMPACTS.broken(
            f"n1 is the leader and n3 is down; after a snapshot up to n1's last entry, log_size is {size}; "
            f"expected under {_MAX_LOG_SIZE}"
        )


@points(2)
@enforces(5, 6, 7)
async def test_restart_from_a_snapshot(cluster: Cluster) -> None:
    """§7: a restarted server restores its snapshot first, and then applies the entries after it.

    The entries before it are gone from its disk, and a leader can still replace the later ones.
    """
    harness = await start(cluster, every=_EVERY)
    await harness.must_accept("n2", 1, *entries(1, 25), after=(0, 0), commit=25)
    await harness.must_apply(*range(1, 26))
    await cluster.ask(harness.server, "compact", 22, json.dumps([*range(1, 23)]))
    # This snapshot removes only the log's first entry.
    await cluster.ask(harness.server, "compact", 23, json.dumps([*range(1, 24)]))
    await harness.restart()
    await must_have_restored(harness, 23, "n1 compacted up to entry 23 and lost power")
    restored_count = await cluster.ask(harness.server, "began_with", type=int)
    if restored_count != 23:
        raise req.RESTORES_AT_START.broken(
            f"when Raft's __init__ returned, the state machine had {restored_count} commands; expected 23",
            rejected=harness.last_start,
        )
    await harness.must_accept("n2", 1, *entries(26, 26), after=(25, 1), commit=26)
    await harness.must_apply(*range(24, 27))
    await cluster.ask(harness.server, "compact", 26, json.dumps([*range(1, 27)]))
    await harness.restart()
    await must_have_restored(harness, 26, "n1 compacted up to entry 26, its last, and lost power")
    harness.compacted = 26
    await _overwrite_after_a_snapshot(harness)
    await _must_free_the_disk(harness)


async def _overwrite_after_a_snapshot(harness: Harness) -> None:
    end = harness.log.last
    await harness.extend("lost", "lost")
    term = harness.next_term()
    await harness.must_accept("n3", term, Entry(term, "x"), after=end)
    await harness.restart()
    await harness.must_have_last_entry()


async def _must_free_the_disk(harness: Harness) -> None:
    large = harness.cluster.random.randbytes(20_000).hex()  # compression can only halve it
    await harness.extend(large, "y", commit=2)
    await harness.must_apply("x", large, "y")
    index, before = harness.log.last[0] - 1, harness.server.disk.size
    for end in (index, index + 1):  # twice, because a design may keep its previous file
        await harness.cluster.ask(harness.server, "compact", end, "[]")
    await harness.settle()
    if (size := harness.server.disk.size) > before - 15_000:
        raise req.COMPACTS.broken(
            f"n1's disk held {before} bytes, and after a small snapshot replaced a command of "
            f"{len(large)} characters, it holds {size}; expected that command to be gone"
        )


async def _vote_after_compacting(cluster: Cluster) -> None:
    harness = await start(cluster, every=_EVERY)
    await harness.vote("n2", 5)
    await harness.must_accept("n2", 5, *entries(1, _EVERY), after=(0, 0), commit=_EVERY)
    await harness.must_apply(*range(1, _EVERY + 1))
    moment = cluster.engine.now
    second = await harness.vote("n3", 5, (_EVERY + 1, 5))
    if second.vote_granted:
        term = await must_grant(harness, "n2", harness.log.last)  # try again without a new snapshot
        await harness.must_accept("n2", term, after=harness.log.last)
        await harness.must_keep_vote(
            "n3", term, f"n1 voted for n2 in term {term}, and accepted its heartbeat"
        )
        raise req.ONE_VOTE.broken(
            "n1 voted for n2 in term 5, accepted its entries, took a snapshot, and then voted for n3 "
            "in the same term",
            involved=["n2", "n3"],
            details={"voted_in": 5},
            moment=moment,
        )
    await harness.restart()
    event = "n1 voted for n2 in term 5, took a snapshot, and lost power"
    await harness.must_keep_vote("n3", 5, event, req.SAVES_VOTE, (_EVERY + 1, 5))
    await harness.must_have_last_entry()
    newest = 2 * _EVERY + 1
    new = (*entries(_EVERY + 1, newest - 1, 98), Entry(99, newest))
    await harness.must_accept("n2", 99, *new, after=(_EVERY, 1), commit=newest)
    await harness.settle()  # the snapshot ends in term 98, and the log in term 99
    await harness.must_accept("n2", 99, after=(newest - 1, 98), commit=newest)
    await must_have_taken_a_snapshot(harness)


async def _crash_while_compacting(cluster: Cluster) -> None:
    interval = 4
    harness = await start(cluster, every=interval)
    injector, length = crash_points.CrashInjector(cluster), 0
    voted = (await harness.vote("n2", 1)).vote_granted
    for crash_point in injector.crash_points():
        # the last one is committed in the next round
        new = entries(length + 1, length + interval + 1)
        await harness.must_accept("n2", 1, *new, after=(length, min(length, 1)))
        length += interval
        injector.arm(crash_point)
        await attempt(harness.append("n2", 1, after=(length, 1), commit=length))
        injector.arm(0)
        survived = harness.server.running
        await cluster.restart(harness.server)
        if voted:
            event = "n1 voted for n2 in term 1, began to take a snapshot, and was restarted"
            await harness.must_keep_vote("n3", 1, event, req.SAVES_VOTE)
        await harness.must_accept("n2", 1, after=(length + 1, 1), commit=length)
        await harness.must_hold([*range(1, length + 1)])
        if survived:
            break
    if length:  # a minimized run may skip every round
        await must_have_taken_a_snapshot(harness)


@points(1)
@enforces(6, 7)
@variants(
    scenario={"after compact": _vote_after_compacting, "during compact": _crash_while_compacting}
)
async def test_snapshot_changes_no_vote(cluster: Cluster, scenario: Scenario) -> None:
    """§7: a server keeps its vote and the term of its last entry after `compact`, even across a crash."""
    await scenario(cluster)


_IN_EVERY_STATE: dict[str, Check] = CHECKS | {
    "more snapshots": follower_rules.snapshots,
    "unanswered snapshot": leader_rules.unanswered_snapshot,
}
# These go through many snapshots or terms themselves, so one starting state is enough.
_IN_ONE_STATE: dict[str, Check] = {
    "boundaries of a snapshot": follower_rules.snapshot_boundaries,
    "late replies to snapshots": partial(stale_replies, kind=InstallSnapshot),
}


@points(2)
@enforces(2, 4, 5, 7)
@enforces(section=INVARIANTS)
@variants(
    scenario={
        f"{label}; {name}": partial(state.run, check=check)
        for number, (label, state) in enumerate(COMPACTED.items())
        for name, check in (_IN_EVERY_STATE | ({} if number else _IN_ONE_STATE)).items()
    }
)
async def test_rules_after_a_snapshot(cluster: Cluster, scenario: Scenario) -> None:
    """§7: a server whose log begins with a snapshot follows the same rules as one with all entries."""
    await scenario(cluster)


async def _terms_with_snapshots(cluster: Cluster) -> None:
    harness = await start(cluster)
    await harness.extend("a", "b", commit=2)
    await harness.compact()
    await term_rules.all_term_rules(harness, SNAPSHOT_REQUESTS)
    await term_rules.candidate_steps_down(harness, SNAPSHOT_REQUESTS)
    replies = {"reply to InstallSnapshot": later_term_replies.to_snapshot_before_restart}
    for scenario in cases(cluster, replies):
        await scenario(harness)
    await task_races.later_term_at_any_turn(harness, task_races.SNAPSHOT_RACES)


async def _votes_with_snapshots(cluster: Cluster) -> None:
    harness = await start(cluster, 5)
    await harness.extend("a", "b", commit=2)
    await role_changes.keeps_vote(harness, role_changes.SNAPSHOTS)
    for situation in cases(cluster, role_changes.SNAPSHOTS):
        await role_changes.keeps_saved_vote(harness, situation)


@points(1)
@enforces(1, 2, 7)
@enforces(section=INVARIANTS)
@variants(
    scenario={"in a group of 3": _terms_with_snapshots, "in a group of 5": _votes_with_snapshots}
)
async def test_terms_with_snapshots(cluster: Cluster, scenario: Scenario) -> None:
    """Figure 13: `InstallSnapshot` follows the same rules for terms and votes as `AppendEntries`.

    So does its reply.
    """
    await scenario(cluster)


def _crash_while_installing(build: term_rules.RequestBuilder) -> Scenario:
    async def scenario(cluster: Cluster) -> None:
        await crash_points.crash_during(await start(cluster, 5), build)

    return scenario


@points(2)
@enforces(6, 7)
@variants(
    scenario={
        "during compact": _crash_while_compacting,
        "during a snapshot that matches the log": _crash_while_installing(
            lambda log, term: log.snapshot("n3", term, log.at(log.commit + 1))
        ),
        "during a snapshot that conflicts with the log": _crash_while_installing(
            lambda log, term: log.snapshot("n3", term, (log.commit + 2, term))
        ),
        "during a snapshot of committed entries": _crash_while_installing(
            SNAPSHOT_REQUESTS["InstallSnapshot of committed entries"]
        ),
    }
)
async def test_killed_at_a_snapshot(cluster: Cluster, scenario: Scenario) -> None:
    """§7: a server that crashes while saving a snapshot loses no entry, and applies none twice."""
    await scenario(cluster)


@points(2)
@enforces(5, 6, 7)
async def test_follower_installs(cluster: Cluster) -> None:
    """§7: a follower that receives a snapshot saves and restores it, and applies the entries after it."""
    harness = await start(cluster)
    await _install(harness, 20, 1)
    await harness.must_hold([*range(1, 21)])
    await harness.must_accept("n2", 1, *entries(21, 22), after=(20, 1), commit=22)
    await harness.must_apply(21, 22)
    await harness.restart()
    await must_have_restored(
        harness, 20, "n1 acknowledged a snapshot up to entry 20 and lost power"
    )
    await harness.must_accept("n2", 1, *entries(23, 38), after=(22, 1), commit=38)
    await _install(harness, 40, 1)  # a server that applies entries in a task may not have finished
    await harness.settle()
    if harness.machine != [*range(1, 41)]:
        raise harness.mismatch(harness.machine, [*range(1, 41)])
    await task_races.snapshot_at_any_turn(harness)


@points(1)
@enforces(2, 5, 7)
async def test_no_way_back(cluster: Cluster) -> None:
    """§7: a snapshot that covers only applied entries never takes the state machine back."""
    harness = await start(cluster)
    await harness.must_accept("n2", 1, *entries(1, 5), after=(0, 0), commit=5)
    await harness.must_apply(1, 2, 3, 4, 5)
    # n2 has six entries, and confirms only one
    await harness.must_accept("n2", 1, after=(1, 1), commit=6)
    for index in (3, 5):
        await _install(harness, index, 1)
    await harness.must_accept("n2", 1, *entries(6, 6), after=(5, 1), commit=6)
    await harness.must_hold([1, 2, 3, 4, 5, 6])
    term = await harness.elect()
    await _install(harness, 3, 1)
    status = await harness.status()
    if status != (term, True):
        raise req.KEEPS_LEADING.broken(
            f"n1 was the leader of term {term} and received InstallSnapshot of term 1; now it reports "
            f"{status}; expected no change",
            details={"led": term},
            rejected=harness.last_input,
        )
    await _install(harness, 3, 1, term + 10)
    status = await harness.status()
    if status.leads and status.term <= term + 10:
        unmet = req.LEADS_BY_MAJORITY if status.term > term else req.ADOPTS_TERM
        raise unmet.broken(
            f"n1 was the leader of term {term} and received an old snapshot from the leader of term "
            f"{term + 10}; now it reports {status}; expected a follower",
            details={"led": term},
            rejected=harness.last_input,
        )
    old = harness.log.snapshot("n3", harness.next_term(), (3, 1))
    await term_rules.starts_no_election(harness, old)


@points(1)
@enforces(7)
@enforces(section=INVARIANTS)
async def test_what_follows_a_snapshot(cluster: Cluster) -> None:
    """§7: a follower keeps the entries after a snapshot only if its log has the snapshot's last entry."""
    harness = await start(cluster)
    await harness.must_accept("n2", 1, *entries(1, 5), after=(0, 0))
    await _install(harness, 3, 1)
    await harness.must_accept("n2", 1, after=(5, 1))
    other = await harness.append("n3", 2, after=(5, 2))
    if other.success:
        raise req.CONSISTENCY_CHECK.broken(
            "n1 has entry 5 of term 1, but accepted a heartbeat with prevLogIndex=5, prevLogTerm=2; "
            "expected a rejection",
            details={"index": 5},
            rejected=harness.sending(other),
        )
    await _install(harness, 4, 2, term=3)
    stale = await harness.append("n2", 3, after=(5, 1))
    if stale.success:
        raise req.LOG_AFTER_SNAPSHOT.broken(
            "n1 acknowledged a snapshot that conflicts with its entry 4, and then accepted a heartbeat "
            "with prevLogIndex=5, prevLogTerm=1; expected a rejection, because entry 5 must be deleted",
            details={"index": 4, "other_index": 5},
            rejected=harness.sending(stale),
        )


@points(1)
@enforces(4, 7)
async def test_entries_overlap_a_snapshot(cluster: Cluster) -> None:
    """§7: a follower catches up even if the leader's `AppendEntries` begins inside its snapshot."""
    harness = await start(cluster)
    await _install(harness, 10, 2, term=2)
    leader = Peer([*entries(1, 9), *entries(10, 10, 2)])
    for previous in (7, 0, 9):
        length = len(leader.entries)
        leader.entries += entries(length + 1, length + 2, 2)
        await follower_rules.send_from(harness, leader, previous)
        await harness.must_hold([*range(1, length + 3)])


_NO_SNAPSHOT = "n3's log is empty and n1 has compacted its own, but n1 sent no InstallSnapshot"


@points(2)
@enforces(4, 7)
async def test_leader_sends_a_snapshot(cluster: Cluster) -> None:
    """§7: a leader sends its snapshot to a follower that needs compacted entries, and then the rest."""
    harness = await start(cluster, every=_EVERY)
    await harness.must_accept("n2", 1, *entries(1, 25), after=(0, 0), commit=25)
    await harness.must_apply(*range(1, 26))
    began = len(harness.received)
    await harness.elect(harness.follow(n3=Peer()))
    snapshot = await harness.next(InstallSnapshot, APPLY_LIMIT, since=began, what=_NO_SNAPSHOT)
    data = json.dumps([*range(1, 21)])
    if snapshot.last != (20, 1):
        unmet = (
            req.TRUE_SNAPSHOT
            if snapshot.last[1] != 1 or snapshot.data == data
            else req.SENDS_SNAPSHOT
        )
        raise unmet.broken(
            f"n1 sent a snapshot that ends with {describe_entry(snapshot.last)}; expected entry 20 of "
            "term 1",
            details={"index": 20, "action": "snapshot"},
            rejected=harness.sending(snapshot),
        )
    if snapshot.data != data:
        raise req.TRUE_SNAPSHOT.broken(
            f"n1 sent the snapshot {short(snapshot.data)}; expected {short(data)}",
            details={"action": "snapshot"},
            rejected=harness.sending(snapshot),
        )
    await time_limits.must_reach_n3(harness, 25)
    await harness.extend()
    await harness.elect(harness.follow(n3=harness.log.prefix(19)))
    await time_limits.must_reach_n3(harness, 25)
    for commands in cases(cluster, {"n3 is down while n1 takes two snapshots": 2 * _EVERY}):
        await harness.extend()
        await time_limits.long_outage(harness, commands)


@points(1)
@enforces(4, 7)
async def test_snapshot_taken_on_the_way(cluster: Cluster) -> None:
    """§7: a reply acknowledges only the snapshot of its request, even if the leader now has a newer one."""
    harness = await start(cluster, every=_EVERY)
    await harness.must_accept("n2", 1, *entries(1, 25), after=(0, 0), commit=25)
    await harness.must_apply(*range(1, 26))
    follow, held = harness.follow(n3=Peer()), list[ReceivedRequest]()

    def hold_snapshots(request: ReceivedRequest) -> Reply | RPCError | None:
        if request.peer == "n3" and isinstance(request.body, InstallSnapshot):
            held.append(request)
            return None
        return follow(request)

    await harness.elect(hold_snapshots)
    await harness.until(
        lambda: bool(held), APPLY_LIMIT, _NO_SNAPSHOT, unmet=req.SENDS_SNAPSHOT, involved=["n3"]
    )
    for n in range(26, 26 + _EVERY):
        await harness.submit(n)
    await harness.must_apply(*range(1, 26 + _EVERY))  # by now, n1 has taken another snapshot
    await asyncio.sleep(REACTION_TIME)  # so that a newer snapshot in flight is lost too
    cluster.injected("n3's reply to a snapshot is delayed until n1 has taken a newer one")
    harness.responder = follow
    harness.reply(held[0], harness.followers["n3"].receive(held[0].body))
    await time_limits.must_reach_n3(harness, 25 + _EVERY)


async def _snapshots_from_apply(cluster: Cluster) -> None:
    harness = await start(cluster, every=_EVERY)
    await harness.must_accept("n2", 1, *entries(1, _EVERY), after=(0, 0))
    with harness.full_disk():
        async with harness.leading("n2", 1, (_EVERY, 1), _EVERY):  # so that it starts no election
            await asyncio.sleep(REPLY_LIMIT)
    await harness.must_accept(
        "n2", 1, *entries(_EVERY + 1, _EVERY + 2), after=(_EVERY, 1), commit=_EVERY + 2
    )
    await harness.must_apply(*range(1, _EVERY + 3))
    with harness.full_disk():
        await attempt(_install(harness, 40, 1))
    await _install(harness, 40, 1)
    await harness.restart()
    event = "n1 received a snapshot with a full disk, acknowledged it once there was space, and lost power"
    await must_have_restored(harness, 40, event)
    await harness.elect()
    harness.responder, since = silence, len(harness.received)
    for n in range(41, 53):
        await harness.submit(n)
    await asyncio.sleep(0.1)  # it may collect commands before it writes them
    cluster.injected("the disk of n1 is full")
    harness.server.disk.capacity = harness.server.disk.size
    harness.responder = agree  # for all twelve; the state machine takes a snapshot after ten
    # A leader may step down if these requests are lost, and cannot be reelected on a full disk.
    # They may have overtaken each other, and only the longest commits all twelve at once.
    requests = sorted(harness.received[since:], key=lambda each: getattr(each.body, "last", (0, 0)))
    for request in {each.peer: each for each in requests}.values():
        harness.reply(request, agree(request))
    await harness.until(
        lambda: harness.machine == [*range(1, 53)],
        APPLY_LIMIT,
        lambda: (
            "n1 is the leader and has no disk space for a snapshot, and its state machine has "
            f"{len(harness.machine)} commands, ending with {short(harness.machine[-3:])}; expected "
            "1 to 52"
        ),
        unmet=req.APPLIES_ON_FULL_DISK,
    )


async def _failed_snapshots(cluster: Cluster) -> None:
    harness = await start(cluster, 5)
    await full_disk.events_on_a_full_disk(harness, full_disk.COMPACTION)
    await full_disk.requests_on_a_full_disk(harness, full_disk.SNAPSHOT_WRITES)


@hardening(1)
@enforces(6, 7)
@variants(
    scenario={
        "the state machine takes snapshots": _snapshots_from_apply,
        "in a group of 5": _failed_snapshots,
    }
)
async def test_full_disk_at_a_snapshot(cluster: Cluster, scenario: Scenario) -> None:
    """A server with a full disk applies each command once, and acknowledges no unsaved snapshot."""
    await scenario(cluster)


async def _odd_commands_of_a_follower(cluster: Cluster) -> None:
    harness = await start(cluster)
    await follower_rules.applies_unchanged(harness, Harness.restart, follower_rules.ODD_COMMANDS)


async def _odd_commands_of_a_leader(cluster: Cluster) -> None:
    await time_limits.under_load(await start(cluster), time_limits.FAST, time_limits.ODD_LOADS)


async def _empty_snapshot(cluster: Cluster) -> None:
    harness = await start(cluster)
    await harness.must_accept("n2", 1, *entries(1, 3), after=(0, 0), commit=3)
    await harness.must_apply(1, 2, 3)
    await cluster.ask(harness.server, "compact", 3, "")
    await harness.restart()
    event = "n1 compacted up to entry 3 with an empty string and lost power"
    await must_have_restored(harness, 3, event)


@hardening(1)
@enforces(3, 5, 7)
@variants(
    scenario={
        "as the leader": _odd_commands_of_a_leader,
        "as a follower": _odd_commands_of_a_follower,
        "an empty snapshot": _empty_snapshot,
    }
)
async def test_unusual_values(cluster: Cluster, scenario: Scenario) -> None:
    """An empty or very large command is applied like any other, and an empty snapshot is restored."""
    await scenario(cluster)


async def _install(harness: Harness, index: int, last_term: int, term: int = 1) -> None:
    """Send a snapshot of the commands 1 to `index` from n2, as the leader of `term`."""
    data = json.dumps([*range(1, index + 1)])
    await harness.send_snapshot(InstallSnapshot(term, "n2", index, last_term, data))
