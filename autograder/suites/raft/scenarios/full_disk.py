"""Scenarios for rule 6 on a full disk, for each event that makes a server write."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from copy import deepcopy

from msgspec.structs import replace

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.one_server import Harness
from autograder.suites.raft.harness.scripted_peers import agree, silence
from autograder.suites.raft.harness.timing import MAX_ELECTION_TIMEOUT, MAX_HEARTBEAT_GAP
from autograder.suites.raft.harness.wire import (
    Appended,
    AppendEntries,
    Entry,
    InstallSnapshot,
    Reply,
    Request,
    RequestVote,
    accepted,
    agreed,
    describe_entry,
)
from autograder.suites.raft.scenarios.leader_rules import must_converge
from autograder.suites.raft.scenarios.starting_states import Step
from autograder.suites.raft.scenarios.term_rules import (
    ELECTION_REQUESTS,
    SNAPSHOT_REQUESTS,
    Requests,
    become_candidate,
    become_leader,
)
from autograder.suites.raft.scenarios.vote_rules import must_grant
from autograder.testkit import cases
from labs.node import RPCError, Unavailable

_ROOM_FOR_A_TERM = 60  # bytes; too few for a second record or for the entries


def _entries(after: tuple[int, int], term: int) -> AppendEntries:
    return AppendEntries(
        term, "n3", *after, (Entry(term, "x"), Entry(term, 99 * "y")), after[0] + 1
    )


# The requests that make a server write.
LOG_WRITES: Requests = {
    "RequestVote": ELECTION_REQUESTS["RequestVote"],
    "AppendEntries": lambda log, term: _entries(log.last, term),
    "AppendEntries with a conflict": lambda log, term: _entries(log.at(log.commit), term),
}
SNAPSHOT_WRITES: Requests = {
    "InstallSnapshot": SNAPSHOT_REQUESTS["InstallSnapshot"],
    "InstallSnapshot with a conflict": lambda log, term: log.snapshot(
        "n3", term, (log.commit + 1, term)
    ),
}


async def _later_term(harness: Harness) -> int:
    await harness.extend("a", "b", "c", commit=1)
    return harness.next_term()


async def _known_term(harness: Harness) -> int:
    """Bring the server into a term in which it has not voted, and return that term.

    The term comes from a candidate with an empty log, because a server that knows the leader of its
    term may refuse all candidates. A server that disregards that candidate (§6) gets a heartbeat.
    """
    term = await _later_term(harness)
    if (await harness.vote("n2", term)).term < term:
        await harness.must_accept("n3", term, after=harness.log.at(harness.log.commit))
    return term


async def _later_term_for_a_leader(harness: Harness) -> int:
    await become_leader(harness)
    return harness.next_term()


_SITUATIONS: Mapping[str, tuple[Callable[[Harness], Awaitable[int]], int]] = {
    "in the server's term": (_known_term, 0),
    "in a later term, with little free space": (_later_term, _ROOM_FOR_A_TERM),
    "as the leader of an earlier term": (_later_term_for_a_leader, 0),
}


async def requests_on_a_full_disk(harness: Harness, requests: Requests) -> None:
    """Check that a request that cannot be written has no effect, even if it is sent twice.

    Whatever the server acknowledges, then or once there is space, must survive a power loss.
    """
    for build in cases(harness.cluster, requests):
        for prepare, room in cases(harness.cluster, _SITUATIONS):
            with harness.relabeled():
                term = await prepare(harness)
            before, request = deepcopy(harness.log), build(harness.log, term)
            voted_in = await _use_up_vote(harness, before=term)
            with harness.full_disk(room):
                replies = [await _send(harness, request) for _ in range(2)]
            event = f"n1 received {type(request).__name__} of term {term} twice on a full disk"
            if await harness.status() == (term, True):
                raise req.LEADS_BY_MAJORITY.broken(
                    f"{event}; now it reports that it is the leader of that term",
                    details={"led": term},
                    rejected=harness.last_input,
                )
            if not any(replies):
                event += ", and both calls failed"
                await _must_keep_vote(harness, voted_in, event)
                if isinstance(request, RequestVote):
                    request = replace(request, candidate_id="n4")
                else:
                    await _must_have_old_log(harness, request, None if room else before, event)
                replies = [await _must_resume(harness, request, event)]
                event += "; it then received the request with space"
            await _must_be_durable(harness, request, replies, event)
    await harness.extend("z", commit=1)
    await harness.must_match()


async def _use_up_vote(harness: Harness, before: int) -> int | None:
    """Make the server vote in its term, if that is earlier than `before`, and return that term."""
    term, leads = await harness.status()
    if term >= before:
        return None
    voted = leads or (await harness.vote("n2", term, harness.log.last)).vote_granted
    return term if voted else None


async def _must_keep_vote(harness: Harness, term: int | None, event: str) -> None:
    if term is not None:
        event += f"; it had already voted in term {term}"
        await harness.must_keep_vote(harness.peers[-1], term, event, req.ONE_VOTE_DESPITE_FAULTS)


def _sender(request: Request) -> str:
    return request.candidate_id if isinstance(request, RequestVote) else request.leader_id


async def _send(harness: Harness, request: Request) -> Reply | None:
    """Send a request to a server with a full disk, and return its reply, or None for an error."""
    try:
        reply: Reply = await harness.ask(_sender(request), request)
    except RPCError:
        return None
    if isinstance(reply, Appended) and not reply.success and reply.term <= request.term:
        raise req.REPORTS_FULL_DISK.broken(
            f"with a full disk, n1 replied {reply} to AppendEntries whose previous entry it has; "
            "expected the error Unavailable",
            rejected=harness.sending(reply),
        )
    return reply


async def _must_have_old_log(
    harness: Harness, request: AppendEntries | InstallSnapshot, before: Peer | None, event: str
) -> None:
    """Check that the log lacks the request's last entry, and still ends as `before`, if that is given."""
    if before is not None:
        await harness.must_accept(
            "n3", request.term, after=before.last, event=f"{event}; then it", lost=req.FAILED_WRITE
        )
    # This comes last, because a follower may delete the entry that conflicts with a heartbeat.
    reply = await harness.append("n3", request.term, after=request.last)
    if reply.success:
        raise req.CONSISTENCY_CHECK.broken(
            f"{event}; then it accepted a heartbeat after {describe_entry(request.last)}; expected a "
            "rejection, because it could not store that entry",
            details={"index": request.last[0]},
            rejected=harness.sending(reply),
        )


async def _must_resume(harness: Harness, request: Request, event: str) -> Reply:
    sent = (
        f"{event}; with space again, it received {type(request).__name__} from {_sender(request)}"
    )
    try:
        reply: Reply = await harness.ask(_sender(request), request)
    except RPCError as error:
        raise req.RESUMES.broken(
            f"{sent}, and the call failed: {error}; expected a reply"
        ) from None
    response = harness.sending(reply)
    if isinstance(request, RequestVote) and not agreed(reply) and await _disregards_votes(harness):
        return reply
    if not agreed(reply) and not accepted(reply) and reply.term == request.term:
        with harness.relabeled("with free disk space"):  # the failed write may not be the cause
            await harness.extend()
            for peer in ("n2", "n3"):
                await must_grant(harness, peer, harness.log.last)
        raise req.RESUMES.broken(
            f"{sent} and replied {reply}; expected it to accept, because the failed write must have no "
            "effect",
            involved=[_sender(request)],
            rejected=response,
        )
    return reply


async def _disregards_votes(harness: Harness) -> bool:
    """Return whether the server disregards candidates, as it may while it knows a leader (§6)."""
    term = harness.next_term()
    return (await harness.vote("n5", term)).term < term


async def _must_be_durable(
    harness: Harness, request: Request, replies: list[Reply | None], event: str
) -> None:
    await harness.restart()
    current = (reply for reply in replies if reply and reply.term == request.term)
    reply = next((reply for reply in current if agreed(reply) or accepted(reply)), None)
    event = f"{event}; it replied {reply}, and after a power loss"
    if reply is None:
        return
    if isinstance(request, RequestVote):
        rival = await harness.ask("n5", replace(request, candidate_id="n5"))
        if rival.vote_granted:
            raise req.ONE_VOTE_DESPITE_FAULTS.broken(
                f"{event} it voted for n5 in the same term",
                involved=["n5"],
                details={"voted_in": request.term},
            )
    else:
        await harness.must_accept(
            "n2",
            harness.next_term(),
            after=request.last,
            event=f"{event} it",
            lost=req.SAVES_ENTRIES,
        )


async def timeout_on_a_full_disk(harness: Harness) -> None:
    """Check that a server leads no term that it cannot save, and starts an election once it can.

    It may request votes before its write fails, as long as it does not count them.
    """
    term = await harness.extend()
    voted_in = await _use_up_vote(harness, before=term + 1)
    harness.responder = agree
    with harness.full_disk():
        await asyncio.sleep(2 * MAX_ELECTION_TIMEOUT)
    harness.responder = silence
    event = f"n1's election timer expired on a full disk in term {term}"
    if await harness.status() == (voted_in, True):
        raise req.LEADS_BY_MAJORITY.broken(
            f"{event}; now it reports that it is the leader of that term, in which it voted for n2",
            involved=["n2"],
            details={"led": term, "voted_in": term},
        )
    await _must_keep_vote(harness, voted_in, event)
    latest = max((request.body.term for request in harness.requests(AppendEntries)), default=0)
    if latest > term:
        await harness.restart()
        event = f"n1 voted for itself and won term {latest} with a full disk, and lost power"
        await harness.must_keep_vote("n2", latest, event, req.SAVES_VOTE)
    await harness.next(
        RequestVote,
        what="n1 heard from no leader once its disk had space again, but did not start an election",
        unmet=req.TIMER_OUTLASTS,
    )


async def _submit(harness: Harness) -> None:
    follow = harness.follow()
    with harness.relabeled():
        await must_converge(harness, follow, harness.command())
    rejected, term = [], (await harness.status()).term
    with harness.full_disk():
        for command in (harness.command(), harness.command()):
            try:
                await harness.submit(command)
            except Unavailable:
                rejected.append(command)
    await _must_keep_vote(harness, term, "n1 was the leader, and submit found its disk full")
    await must_converge(harness, follow, harness.command())
    wrong = [command for command in rejected if command in harness.commands]
    if wrong:
        raise req.FAILED_WRITE.broken(
            f"submit raised Unavailable for {wrong}, but n1 applied {harness.commands}",
            details={"action": "applied"},
            rejected=[harness.application(wrong[0]), harness.submission(wrong[0])],
        )


async def _win(harness: Harness) -> None:
    with harness.relabeled():
        term = await become_candidate(harness)
    harness.responder = follow = harness.follow()
    with harness.full_disk():
        for request in harness.requests(RequestVote):
            if request.body.term == term:
                harness.reply(request, agree(request))
        await asyncio.sleep(MAX_HEARTBEAT_GAP)
    await _must_keep_vote(harness, term, "n1 won an election while its disk was full")
    await must_converge(harness, follow, harness.command())


async def _hear_of_a_later_term(harness: Harness) -> None:
    with harness.relabeled():
        await must_converge(harness, harness.follow(), harness.command())
    led, term = (await harness.status()).term, harness.next_term()
    with harness.full_disk():
        for peer in harness.followers.values():
            peer.term = term
        await asyncio.sleep(1.5 * MAX_HEARTBEAT_GAP)
    await _must_keep_vote(harness, led, "n1 was the leader, and could not save a later term")
    end = harness.cluster.now + MAX_ELECTION_TIMEOUT
    while (status := await harness.status()).leads and status.term < term:
        if harness.cluster.now >= end:
            raise req.RESUMES.broken(
                f"n1's followers replied with term {term} while its disk was full, and after "
                f"{MAX_ELECTION_TIMEOUT:g} s with space it still reports {status}; expected it to keep "
                "sending heartbeats, and to step down at the next reply"
            )
        await asyncio.sleep(MAX_HEARTBEAT_GAP)
    await harness.extend()
    await must_converge(harness, harness.follow(), harness.command())


async def _compact(harness: Harness) -> None:
    with harness.relabeled():
        await harness.extend("a", "b", "c", commit=2)
        await harness.must_match()
    snapshot = harness.applied[-1][0], json.dumps(harness.machine)
    with harness.full_disk(), suppress(Unavailable):
        await harness.cluster.ask(harness.server, "compact", *snapshot)
    await must_converge(harness, harness.follow(n3=Peer()), harness.command())


# The events other than requests that make a server write.
LEADER_WRITES: Mapping[str, Step] = {
    "the disk is full during submit": _submit,
    "the disk is full as n1 wins an election": _win,
    "the disk is full when a reply has a later term": _hear_of_a_later_term,
}
COMPACTION: Mapping[str, Step] = {"the disk is full during compact": _compact}


async def events_on_a_full_disk(harness: Harness, events: Mapping[str, Step]) -> None:
    """Check that a server leads normally once it has space again, and that its disk is intact."""
    for event in cases(harness.cluster, events):
        await event(harness)
        await harness.extend()  # a leader's own copy must be on disk only once it is acknowledged
        await harness.restart()
        await harness.extend()
        await harness.must_match()
