"""Scenarios that crash the server before each of its disk operations in turn."""

from __future__ import annotations

from collections.abc import Iterator
from copy import deepcopy
from functools import partial

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.one_server import Harness
from autograder.suites.raft.harness.scripted_peers import attempt
from autograder.suites.raft.harness.timing import MAX_ELECTION_TIMEOUT
from autograder.suites.raft.harness.wire import (
    Entry,
    InstallSnapshot,
    Reply,
    Request,
    RequestVote,
    Vote,
    accepted,
    agreed,
)
from autograder.suites.raft.scenarios.term_rules import RequestBuilder
from autograder.testkit import DIE, GO, Cluster, CrashDecision, FileAccess
from labs.node import RPCError

_MAX_DISK_OPERATIONS = 12  # disk operations per request; later ones are not tried as crash points


class CrashInjector:
    """A fault injector that crashes the server before a chosen disk operation."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._left = 0
        cluster.on_file(self._decide)

    def _decide(self, access: FileAccess) -> CrashDecision:
        self._left -= 1
        return DIE if self._left == 0 else GO

    def crash_points(self) -> Iterator[int]:
        """Yield the crash points to try, which are numbers of disk operations starting at 1."""
        return (number + 1 for number in self._cluster.rounds(_MAX_DISK_OPERATIONS))

    def arm(self, number: int) -> None:
        """Crash the server before its `number`th disk operation from now, or never if it is 0."""
        self._left = number


async def crash_during(harness: Harness, build: RequestBuilder) -> None:
    """Check that a crash while the server handles a request loses no term, vote or acknowledged entry.

    `build` creates the request, which has a later term than the server. Each round crashes the
    server one disk operation later. In the last round, it replies and then loses power.
    """
    injector = CrashInjector(harness.cluster)
    for crash_point in injector.crash_points():
        term, last = harness.next_term(), harness.log.last
        votes = {term: "n2"} if (await harness.vote("n2", term, last)).vote_granted else {}
        entries = (Entry(term, f"{letter}{crash_point}") for letter in "abcd")
        await harness.must_accept("n2", term, *entries, after=last, commit=last[0] + 1)
        before, request = deepcopy(harness.log), build(harness.log, harness.next_term())
        injector.arm(crash_point)
        try:
            reply = await harness.ask("n3", request)
        except RPCError:
            reply = None
        injector.arm(0)
        survived = harness.server.running
        await (harness.restart() if survived else harness.cluster.restart(harness.server))
        name = type(request).__name__
        event = f"replied {reply} to {name}" if reply else f"crashed while handling {name}"
        event = f"n1 {event} of term {request.term}, and was restarted"
        if isinstance(reply, Vote) and agreed(reply):
            votes[request.term] = "n3"
        await _must_remember(harness, reply.term if reply else term, votes, event)
        await _must_keep_entries(harness, before, request, reply, event)
        if survived:
            break
    await harness.extend("z", commit=1)
    await harness.must_match()


async def crash_as_a_candidate(harness: Harness) -> None:
    """Check that a candidate keeps its term and vote if it crashes while it votes in a later term."""
    injector = CrashInjector(harness.cluster)
    for crash_point in injector.crash_points():
        term, later = (await harness.next(RequestVote)).term, harness.next_term()
        injector.arm(crash_point)
        await attempt(harness.vote("n3", later, harness.log.last))
        injector.arm(0)
        if harness.server.running:
            break
        await harness.cluster.restart(harness.server)
        event = f"n1 crashed while handling RequestVote of term {later}, and was restarted"
        await _must_remember(harness, term, {term: "itself"}, event)


async def crash_at_a_timeout(harness: Harness) -> None:
    """Check that a candidate keeps its term and vote if it crashes while it starts its next election."""

    def is_over(term: int) -> bool:
        return not harness.server.running or harness.received[-1].body.term > term

    injector = CrashInjector(harness.cluster)
    for crash_point in injector.crash_points():
        term = (await harness.next(RequestVote)).term
        injector.arm(crash_point)
        await harness.until(
            partial(is_over, term),
            MAX_ELECTION_TIMEOUT,
            f"n1's election for term {term} got no replies, and it started no other",
            req.STARTS_ELECTION,
        )
        injector.arm(0)
        if harness.server.running:
            break
        await harness.cluster.restart(harness.server)
        event = "n1 crashed while writing after an election without replies, and was restarted"
        await _must_remember(harness, term, {term: "itself"}, event)


async def _must_remember(harness: Harness, term: int, votes: dict[int, str], event: str) -> None:
    status = await harness.status()
    if status.term < term:
        raise req.SAVES_TERM.broken(
            f"{event}; now it is in term {status.term}; expected at least {term}",
            rejected=harness.last_start,
        )
    for voted_in, candidate in votes.items():
        voted = f"{event}; it had voted for {candidate} in term {voted_in}"
        await harness.must_keep_vote("n4", voted_in, voted, req.ONE_VOTE_DESPITE_FAULTS)


async def _must_keep_entries(
    harness: Harness, before: Peer, request: Request, reply: Reply | None, event: str
) -> None:
    """Check the server's log after a crash during `request`, and update `Harness.log` to match.

    The log must be the one from `before` the request, the one after it, or a state in between.
    """
    after = deepcopy(before)
    after.receive(request)
    restored = [report[1] for report in harness.reports() if report[0] == "restored"]
    installed = isinstance(request, InstallSnapshot) and request.last[0] in restored
    if installed or (reply is not None and accepted(reply)):
        allowed = {after.last: after}
    else:
        extended = after.entries[: len(before.entries)] == before.entries
        kept = len(before.entries) if extended else before.commit
        allowed = {
            log.at(index): log
            for log in (after, before)
            for index in range(max(kept, log.installed), len(log.entries) + 1)
        }
    last = await harness.last_entry()
    if last not in allowed:
        harness.log = allowed[min(allowed)]
        harness.compacted = max([harness.compacted, *restored])
        raise await harness.wrong_last_entry(
            last, sorted(allowed), f"{event}; it", req.SAVES_ENTRIES
        )
    harness.log = allowed[last].prefix(last[0])
