"""Scenarios for the rules for terms and timers (§5.1, §5.2), for each role and each kind of message."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress

from autograder.suites.raft import requirements as req
from autograder.suites.raft.explanations.rejected import early_election
from autograder.suites.raft.harness.exchanges import Exchange, exchanges
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.group import unexpected_status
from autograder.suites.raft.harness.one_server import Harness
from autograder.suites.raft.harness.timing import (
    HEARTBEAT_INTERVAL,
    MAX_ELECTION_TIMEOUT,
    REACTION_TIME,
    REPLY_LIMIT,
)
from autograder.suites.raft.harness.wire import (
    AppendEntries,
    Entry,
    Request,
    RequestVote,
    RpcBody,
    Vote,
    accepted,
    agreed,
    describe_entry,
)
from autograder.testkit import Requirement, Violation, cases

# builds n3's request from the server's log and a term
RequestBuilder = Callable[[Peer, int], Request]
Requests = Mapping[str, RequestBuilder]

# The requests that a server handles in step 1, 2 and 4 of the lab.
ELECTION_REQUESTS: Requests = {
    "RequestVote": lambda log, term: RequestVote(term, "n3", log.last[0] + 5, term - 1),
    "heartbeat": lambda log, term: AppendEntries(term, "n3", *log.last),
}
LOG_REQUESTS: Requests = {
    "AppendEntries": lambda log, term: AppendEntries(
        term, "n3", *log.last, (Entry(term, f"in {term}"),), log.last[0] + 1
    ),
    "AppendEntries after a gap": lambda log, term: AppendEntries(term, "n3", log.last[0] + 9, term),
    "RequestVote with an empty log": lambda log, term: RequestVote(term, "n3"),
}
SNAPSHOT_REQUESTS: Requests = {
    "InstallSnapshot": lambda log, term: log.snapshot("n3", term, (log.last[0] + 5, term)),
    "InstallSnapshot of committed entries": lambda log, term: log.snapshot(
        "n3", term, log.at(log.commit)
    ),
}


async def become_follower(harness: Harness) -> int:
    """Make the server a follower that has not voted, and return its term."""
    return await harness.extend()


async def become_candidate(harness: Harness) -> int:
    """Wait until the server starts an election that gets no replies, and return its term."""
    term = await harness.extend()
    return (await harness.next(RequestVote, fits=lambda body: body.term > term)).term


async def become_leader(harness: Harness) -> int:
    """Make the server the leader of correct followers, and return its term."""
    await harness.extend()
    term = await harness.elect(harness.follow())
    await asyncio.sleep(3 * REACTION_TIME)  # for its no-op entry
    harness.stop_following()
    harness.log.commit = harness.log.last[0]  # the followers may not know yet
    return term


Roles = Mapping[str, Callable[[Harness], Awaitable[int]]]
ACTIVE_ROLES: Roles = {"as a candidate": become_candidate, "as the leader": become_leader}
FOLLOWER: Roles = {"as a follower": become_follower}
ROLES: Roles = {**FOLLOWER, **ACTIVE_ROLES}


async def earlier_terms(harness: Harness, requests: Requests, roles: Roles = ROLES) -> None:
    """Check that a request of an earlier term is rejected and changes nothing."""
    for become in cases(harness.cluster, roles):
        term = await become(harness)
        for build in cases(harness.cluster, requests):
            request = build(harness.log, term - 1)
            reply = await harness.ask("n3", request)
            event = f"n1 was in term {term} and received {_name(request)} of term {term - 1}"
            rejected = reply.term >= term and not agreed(reply)
            if not rejected:
                unmet = (
                    req.REJECTS_OLD_LEADER
                    if agreed(reply) and accepted(reply)
                    else req.REJECTS_OLD_TERM
                )
                raise unmet.broken(
                    f"{event}; it replied {reply}; expected a rejection with its own term",
                    rejected=harness.sending(reply),
                )
            status = await harness.status()
            unchanged = status == (term, True) if become is become_leader else status.term >= term
            if not unchanged:
                raise unexpected_status(status, term).broken(
                    f"{event}; now n1 reports {status}; expected no change",
                    rejected=harness.arrival(request),
                )
        if harness.log.commands:  # the requests must have left the log and the state machine alone
            if become is not become_leader:
                await must_reject_commands(harness, f"n1 has not won term {term}")
            await harness.extend(f"after {term}", commit=1)
            await harness.must_match()


async def later_terms(harness: Harness, requests: Requests) -> None:
    """Check that a request of a later term makes the server a follower with a running election timer."""
    for become in cases(harness.cluster, ROLES):
        for build in cases(harness.cluster, requests):
            old = await become(harness)
            request = build(harness.log, harness.next_term())
            reply = await harness.ask("n3", request)
            may_ignore = isinstance(request, RequestVote) and become is not become_candidate
            if may_ignore and reply.term < request.term and not agreed(reply):
                continue  # a server that knows a leader may disregard candidates (§6)
            event = f"n1 was in term {old} and received {_name(request)} of term {request.term}"
            if reply.term != request.term:
                raise req.ADOPTS_TERM.broken(
                    f"{event}; it replied {reply}; expected the new term in the reply",
                    rejected=harness.sending(reply),
                )
            if become is become_candidate:
                await _grant_old_requests(harness, old)
            await must_step_down(harness, request.term, event, request)
            if harness.log.commands:
                await must_reject_commands(harness, event)
            if become is not become_follower:
                await harness.must_start_election_after(request.term, event)


async def must_reject_commands(harness: Harness, event: str) -> None:
    """Check that `submit` returns None on a server that is not the leader."""
    place = await harness.submit("refused")
    if place is not None:
        raise req.ONLY_LEADER_APPENDS.broken(
            f"{event}, and submit returned {describe_entry(place)}; expected None",
            details={"index": place[0]},
            rejected=harness.submission("refused"),
        )


async def _grant_old_requests(harness: Harness, term: int) -> None:
    for request in harness.requests(RequestVote):
        if request.body.term == term:
            harness.reply(request, Vote(term, True))
    await asyncio.sleep(REACTION_TIME)


async def must_step_down(
    harness: Harness, term: int, event: str, cause: RpcBody | None = None
) -> None:
    """Check that the server is not the leader, and has at least this term.

    `cause` is the message that had the term. Without one, the server has just restarted.
    """
    status = await harness.status()
    stepped_down = status.term >= term and not status.leads
    if not stepped_down:
        unmet = req.ADOPTS_TERM if status.term < term else req.LEADS_BY_MAJORITY
        raise unmet.broken(
            f"{event}; now n1 reports {status}; expected a follower in term {term}",
            rejected=harness.arrival(cause) if cause else harness.last_start,
        )


async def starts_no_election(
    harness: Harness, request: Request, seconds: float = MAX_ELECTION_TIMEOUT
) -> None:
    """Check that a leader's repeated request keeps the server from starting an election."""
    since = len(harness.received)
    async with harness.repeating("n3", request):
        with suppress(AssertionError):  # the time is up
            await harness.cluster.until(
                lambda: bool(harness.election(request.term, since)), seconds
            )
    if election := harness.election(request.term, since):
        why = f"the leader of term {request.term} sent it {_name(request)} every 0.05 s"
        raise needless_election(harness, req.FOLLOWS, election, why)


def needless_election(
    harness: Harness, unmet: Requirement, election: Exchange, although: str
) -> Violation:
    """Return the failure for an election that the server should not have started."""
    return unmet.broken(
        f"n1 started an election for term {election.request.term} at {election.sent / 1e6:.3f} s, "
        f"although {although}",
        details={"action": "request_vote"},
        moment=election.sent,
        rejected=early_election(exchanges(harness.cluster), election),
    )


async def no_old_timer_remains(harness: Harness, build: RequestBuilder) -> None:
    """Check that a former candidate or leader starts no election while it hears from the next leader."""
    for become in cases(harness.cluster, ACTIVE_ROLES):
        term = await become(harness)
        request = build(harness.log, harness.next_term() if become is become_leader else term)
        await starts_no_election(harness, request)


async def entries_keep_it_quiet(harness: Harness) -> None:
    """Check that a leader that always has a new entry keeps the server from starting an election."""
    term = await harness.extend()
    end = harness.cluster.now + MAX_ELECTION_TIMEOUT
    while harness.cluster.now < end:
        last = harness.log.last
        reply = await harness.append("n2", term, Entry(term, last[0]), after=last, commit=last[0])
        if reply.term != term:
            why = f"the leader of term {term} sent it a new entry every {HEARTBEAT_INTERVAL:g} s"
            if election := harness.election(term):
                raise needless_election(harness, req.FOLLOWS, election, why)
            raise req.FOLLOWS.broken(
                f"n1 replied with term {reply.term}, although {why}",
                rejected=harness.sending(reply),
            )
        await asyncio.sleep(HEARTBEAT_INTERVAL)


async def candidate_steps_down(harness: Harness, requests: Requests) -> None:
    """Check that a candidate follows the leader of its own term and keeps its vote."""
    for build in cases(harness.cluster, requests):
        term = await become_candidate(harness)
        request = build(harness.log, term)
        reply = await harness.ask("n3", request)
        event = f"n1 was a candidate in term {term} and received {_name(request)} of that term"
        if (reply.term, accepted(reply)) != (term, True):
            raise req.FOLLOWS.broken(
                f"{event}; it replied {reply}; expected it to accept",
                rejected=harness.sending(reply),
            )
        moment = harness.cluster.engine.now
        vote = await harness.vote("n2", term, (harness.log.last[0] + 1, term))
        if vote.vote_granted:
            await must_keep_own_vote(harness, await become_candidate(harness))  # without a request
            raise req.ONE_VOTE.broken(
                f"{event}; then it voted for n2 in term {term}, in which it had voted for itself",
                involved=["n2"],
                details={"voted_in": term},
                moment=moment,
            )
        await starts_no_election(harness, request)


async def must_keep_own_vote(harness: Harness, term: int) -> None:
    """Check that the server rejects a candidate of a term in which it was a candidate itself."""
    await harness.must_keep_vote(
        "n3", term, f"n1 was a candidate in term {term}, which counts as its vote"
    )


async def old_request_does_not_delay(harness: Harness, build: RequestBuilder) -> None:
    """Check that a request of an earlier term does not keep the server from starting an election."""
    term = await harness.extend()
    request = build(harness.log, term - 1)
    async with harness.repeating("n3", request):
        await harness.next(
            RequestVote,
            MAX_ELECTION_TIMEOUT + REPLY_LIMIT,
            lambda body: body.term > term,
            what=f"n1 was in term {term} and received only {_name(request)} of term {term - 1}, "
            "but did not start an election",
        )


async def all_term_rules(harness: Harness, requests: Requests) -> None:
    """Check every rule for requests of an earlier or a later term."""
    await earlier_terms(harness, requests)
    await later_terms(harness, requests)
    for build in cases(harness.cluster, requests):
        await old_request_does_not_delay(harness, build)


def _name(request: Request) -> str:
    return type(request).__name__
