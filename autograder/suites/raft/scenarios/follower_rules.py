"""Scenarios for a follower's rules for `AppendEntries` (Figure 2) and `InstallSnapshot` (Figure 13)."""

from __future__ import annotations

from typing import Any

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.one_server import Harness
from autograder.suites.raft.harness.scripted_peers import ReceivedRequest
from autograder.suites.raft.harness.wire import (
    Appended,
    AppendEntries,
    Entry,
    Reply,
    describe_entry,
    describe_previous,
)
from autograder.suites.raft.scenarios.leader_rules import must_converge
from autograder.suites.raft.scenarios.starting_states import Step
from autograder.testkit import cases
from labs.node import RPCError

# Commands of several types, two of which are equal.
COMMANDS: tuple[Any, ...] = "same", "same", 7, ["get", "x"], {"put": ["x", None]}
# Commands that a careless server confuses with a no-op, or does not store faithfully.
ODD_COMMANDS: tuple[Any, ...] = 0, "", False, [], {}, {"1": [None, 'é"\n']}


async def _must_reject(harness: Harness, term: int, after: tuple[int, int]) -> int:
    """Require rejections of requests after this entry, and return by how much their hints exceed it."""
    index = after[0]
    entry = harness.log.at(min(index, harness.log.last[0]))
    actual = f"has {describe_entry(entry)}" if entry[0] == index else f"has no entry {index}"
    hints = []
    for entries, commit in (((), 0), ((Entry(term, "z"),), index + 1), ((), index + 1)):
        reply = await harness.append("n3", term, *entries, after=after, commit=commit)
        if reply.success:
            moment, acceptance = harness.cluster.engine.now, harness.sending(reply)
            if entry[0] == index and not entries:  # it may never have stored the right entry
                await harness.must_accept("n3", term, after=entry)
            raise req.CONSISTENCY_CHECK.broken(
                f"n1's log {actual}, but it accepted {'AppendEntries' if entries else 'a heartbeat'} "
                f"with {describe_previous(after)}; expected a rejection",
                moment=moment,
                details={"index": index, "other_index": entry[0]},
                rejected=acceptance,
            )
        hints.append(reply.next_index)
    return max(hints) - index


async def _must_survive_own_hints(harness: Harness, diverged: Peer, excess: int) -> None:
    """Check that the server, as the leader, repairs a follower whose hints exceed prevLogIndex.

    Such hints are harmless only if the leader limits them.
    """
    follow = harness.follow(n3=diverged)

    def answer(request: ReceivedRequest) -> Reply | RPCError | None:
        reply, body = follow(request), request.body
        rejected = isinstance(reply, Appended) and not reply.success
        if rejected and request.peer == "n3" and isinstance(body, AppendEntries):
            return Appended(diverged.term, False, body.prev_log_index + excess)
        return reply

    label = f"n3 rejects a conflict with next_index=prevLogIndex+{excess}, as n1 did"
    for responder in cases(harness.cluster, {label: answer}):
        await must_converge(harness, responder, harness.command())


async def gaps(harness: Harness, interlude: Step) -> None:
    """Check that a request whose previous entry is missing is rejected and commits nothing."""
    base, base_term = harness.log.last
    term = harness.next_term()
    for gap in (1, 3):
        await _must_reject(harness, term, (base + gap, base_term or term))
    term = await harness.extend("a", "b", "c", commit=1)
    await interlude(harness)
    later = harness.next_term()
    await _must_reject(harness, later, (base + 4, term))
    excess = await _must_reject(harness, later, (base + 3, later))
    await harness.must_accept("n3", later, after=(base + 2, term))
    await harness.must_match()
    # A prevLogTerm below the term of the server's entry is a mismatch too.
    await harness.must_accept("n3", later, Entry(later, "x"), after=(base + 1, term))
    latest = harness.next_term()
    excess = max(excess, await _must_reject(harness, latest, (base + 2, term)))
    await harness.must_accept("n3", latest, after=(base + 1, term))
    await harness.must_match()
    if excess > 0:
        diverged = harness.log.prefix(base + 1, [Entry(term, "b"), Entry(term, "c")])
        await _must_survive_own_hints(harness, diverged, excess)


async def conflicts(harness: Harness, interlude: Step) -> None:
    """Check that a conflicting entry and all later ones are deleted, wherever the conflict is."""
    before = harness.log.last
    base = before[0]
    await harness.extend("a", "b", "c")
    term = harness.next_term()
    a, b, c, d = (Entry(term, command) for command in "abcd")
    await harness.must_accept("n3", term, a, after=before)  # the same command in another term
    await harness.must_have_last_entry()
    await harness.must_accept(
        "n3", harness.next_term(), b, c, d, after=(base + 1, term), commit=base + 1
    )
    later = harness.next_term()
    await harness.must_accept("n2", later, a, b, Entry(later, "x"), after=before)
    await interlude(harness)
    await harness.must_have_last_entry()
    # The last entry conflicts, and older entries return in its place, as in Figure 8.
    await harness.must_accept("n3", harness.next_term(), c, d, after=(base + 2, term))
    if harness.compacted:  # the disk now holds a snapshot, and a deletion after it
        await harness.restart()
    await harness.must_have_last_entry()
    # Two leaders send an entry for the same index in one step. The later leader's must remain.
    old, new = (
        AppendEntries(own, peer, base + 4, term, (Entry(own, f"from {peer}"),))
        for own, peer in ((harness.next_term(), "n2"), (harness.next_term(), "n3"))
    )
    await harness.together(
        harness.must_accept("n3", new.term, *new.entries, after=(base + 4, term)),
        harness.ask("n2", old),
    )
    await harness.must_accept("n3", new.term, after=new.last, commit=base + 5)
    await harness.must_match()


async def late_requests(harness: Harness, interlude: Step) -> None:
    """Check that delayed, duplicate, overlapping and concurrent requests leave the log correct."""
    before = harness.log.last
    base = before[0]
    term = await harness.extend("a", "b", "c", commit=1)
    a, b, c, d, e, f = (Entry(term, command) for command in "abcdef")
    await interlude(harness)
    first = base + 1, term
    for after, entries in ((before, (a,)), (before, ()), (first, (b,)), (before, (a, b, c))):
        if after[0] < harness.compacted:  # Figure 2 allows a rejection, since that entry is gone
            await harness.ask("n2", AppendEntries(term, "n2", *after, entries, base))
        else:
            await harness.must_accept("n2", term, *entries, after=after, commit=base)
        late = "AppendEntries" if entries else "heartbeat"
        event = f"n1 acknowledged entry {base + 3}, received a delayed {late}, and then"
        await harness.must_accept(
            "n2", term, after=(base + 3, term), event=event, lost=req.KEEPS_ENTRIES
        )
    await harness.must_accept("n2", term, b, c, d, after=first)
    last = harness.log.last
    await harness.together(
        harness.must_accept("n2", term, e, f, after=last),
        harness.must_accept("n2", term, e, after=last),
        harness.must_accept("n2", term, e, f, after=last),
        harness.must_accept("n2", term, e, after=last),
    )
    await harness.must_have_last_entry()
    await harness.extend()
    await harness.must_match()


async def commit_index(harness: Harness, interlude: Step) -> None:
    """Check that the commit index stops at the last entry of the request and never decreases."""
    base = harness.log.last[0]
    term = await harness.extend("a", "b", "c", "d", "e", commit=1)
    await interlude(harness)
    later = harness.next_term()
    await harness.must_accept("n3", later, after=(base + 2, term), commit=base + 5)
    await harness.must_match()
    await harness.must_accept(
        "n3", later, Entry(term, "c"), after=(base + 2, term), commit=base + 5
    )
    await harness.must_match()
    latest = harness.next_term()  # this leader has not yet learned what is committed
    await harness.must_accept("n2", latest, after=(base + 3, term), commit=base)
    await harness.must_accept("n2", latest, after=(base + 1, term), commit=base + 4)
    entries = Entry(latest, "x"), Entry(latest, "y")
    await harness.must_accept("n2", latest, *entries, after=(base + 3, term), commit=base + 4)
    await harness.must_match()


async def applies_unchanged(
    harness: Harness, interlude: Step, commands: tuple[Any, ...] = COMMANDS
) -> None:
    """Check that each of the commands is applied as it is.

    None of them is a no-op, because a design whose leaders append no no-ops never has to skip one.
    """
    await harness.extend(*commands, commit=1)
    await interlude(harness)
    await harness.extend()
    await harness.must_match()


async def snapshot_boundaries(harness: Harness, interlude: Step) -> None:
    """Check snapshots that end at the commit index or at the end of the log, or just after either.

    The log has one committed entry and two others, all from an earlier term than the request.
    """
    ends = {
        "the snapshot ends at the commit index": (1, False),
        "the snapshot ends just after the commit index": (2, False),
        "the snapshot conflicts just after the commit index": (2, True),
        "the snapshot ends with the last entry": (3, False),
        "the snapshot conflicts with the last entry": (3, True),
        "the snapshot ends just after the log": (4, False),
    }
    for offset, conflicts in cases(harness.cluster, ends):
        base = harness.log.last[0]
        old = await harness.extend("a", "b", "c", commit=1)
        await harness.must_match()
        term = harness.next_term()
        await harness.install(term, (base + offset, term - 1 if conflicts else old))
        await harness.must_match()
        await harness.must_have_last_entry()
    await interlude(harness)
    await harness.extend("d", commit=1)
    await harness.must_match()


async def snapshots(harness: Harness, interlude: Step) -> None:
    """Check snapshots that end beyond the log, inside it, at a conflict, and before the commit index."""
    base = harness.log.last[0]
    term = await harness.extend("a")
    oldest = await harness.install(term, (base + 3, term))
    await harness.must_match()
    # A duplicate must keep the entries that arrived in between.
    await harness.must_accept("n2", term, *(Entry(term, c) for c in "bcdef"), after=oldest.last)
    await harness.ask("n2", oldest)
    await harness.install(term, (base + 5, term))  # matches entry c
    await harness.ask("n2", oldest)
    await harness.must_match()
    await interlude(harness)
    await harness.ask("n2", oldest)
    await harness.must_have_last_entry()
    later = harness.next_term()
    await harness.install(later, (base + 6, later))  # conflicts with entry d
    await interlude(harness)
    await harness.must_have_last_entry()
    # Two snapshots arrive in one step, the newer one first.
    latest = await harness.extend()
    older = harness.log.snapshot("n2", latest, (base + 8, latest))
    newer = harness.log.snapshot("n2", latest, (base + 10, latest))
    await harness.together(harness.ask("n2", newer), harness.ask("n2", older))
    latest = await harness.extend("g", commit=1)
    await harness.must_match()
    # A snapshot and the committed entry after it arrive in one step.
    snapshot = harness.log.snapshot("n2", latest, (base + 13, latest))
    entry = AppendEntries(latest, "n2", *snapshot.last, (Entry(latest, "h"),), base + 14)
    await harness.together(harness.ask("n2", snapshot), harness.ask("n2", entry))
    await harness.must_accept("n2", latest, *entry.entries, after=snapshot.last, commit=base + 14)
    await harness.must_match()


async def send_from(harness: Harness, leader: Peer, previous: int) -> None:
    """Send the leader's entries after `previous`, and follow the rejections until n1 accepts some.

    A follower may reject a request whose previous entry it has compacted. The leader has no snapshot
    to send instead, so the follower must then suggest a later index or accept an earlier one.
    """
    tried: list[int] = []
    hint = 0
    while previous not in tried and 0 <= previous < len(leader.entries):
        tried.append(previous)
        new, after = leader.entries[previous:], leader.at(previous)
        reply = await harness.append("n2", 2, *new, after=after, commit=len(leader.entries))
        if reply.success:
            return
        hint = reply.next_index
        previous = (hint or previous) - 1
    raise req.ACCEPTS_AFTER_SNAPSHOT.broken(
        f"n1 has a snapshot up to entry 10, and rejected AppendEntries with prevLogIndex="
        f"{', '.join(map(str, tried))}, the last with next_index={hint}, so the leader "
        "can never send it new entries; expected success, or a next_index after the snapshot",
        rejected=harness.last_response,
    )
