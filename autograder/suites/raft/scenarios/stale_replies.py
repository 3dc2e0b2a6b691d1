"""Scenarios for replies that arrive after the term of their request has ended (§5.1)."""

from __future__ import annotations

import asyncio

from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.group import unexpected_status
from autograder.suites.raft.harness.one_server import Harness
from autograder.suites.raft.harness.scripted_peers import SENDS, ReceivedRequest, agree, refuse
from autograder.suites.raft.harness.timing import ELECTION_LIMIT, REACTION_TIME
from autograder.suites.raft.harness.wire import Reply, Request, RequestVote
from autograder.suites.raft.scenarios.leader_rules import must_converge
from autograder.suites.raft.scenarios.starting_states import Step
from autograder.suites.raft.scenarios.term_rules import ROLES, become_leader
from autograder.suites.raft.scenarios.vote_rules import must_grant
from autograder.testkit import cases


async def _become_voter(harness: Harness) -> int:
    await harness.extend()
    return await must_grant(harness, "n2", (harness.log.last[0] + 9, harness.next_term()))


async def stale_replies(harness: Harness, interlude: Step, kind: type[Request]) -> None:
    """Check that replies to requests of an earlier term change neither the term, the vote nor the role.

    The group must have five servers. n2 accepted its request in time. n3 rejected it in a term
    between the request's and the server's, and n4 in the server's term.
    """
    for become in cases(harness.cluster, {**ROLES, "as a follower": _become_voter}):
        asked = await _leave_unanswered(harness, kind)
        term = await become(harness)
        replies = {
            "a late reply of the request's term": (asked["n2"], agree(asked["n2"])),
            "a late reply of an intermediate term": (asked["n3"], refuse(asked["n3"], term - 2)),
            "a late reply of the current term": (asked["n4"], refuse(asked["n4"], term)),
        }
        for request, reply in cases(harness.cluster, replies):
            await _must_change_nothing(harness, request, reply, term, become is become_leader)
        if harness.log.commands and become is become_leader:
            await must_converge(harness, harness.follow(), harness.command())
    if harness.log.commands:  # n5 never replied, and n4 did so too late; both still need repair
        await harness.extend()
        await must_converge(harness, harness.follow(n4=Peer(), n5=Peer()), harness.command())


async def _leave_unanswered(harness: Harness, kind: type[Request]) -> dict[str, ReceivedRequest]:
    """Make the server send each peer a request of this kind, and return those requests.

    From step 2 of the lab on, the next leader then shortens the log that the requests describe.
    """
    doomed = ["lost"] * 5 if harness.log.commands else []
    old, since = await harness.extend(*doomed), len(harness.received)
    empty = {peer: Peer() for peer in harness.peers}

    def asked() -> dict[str, ReceivedRequest]:
        return {each.peer: each for each in harness.requests(kind, since) if each.body.term > old}

    if kind is not RequestVote:
        await harness.elect(
            lambda each: (
                None if isinstance(each.body, kind) else empty[each.peer].receive(each.body)
            )
        )
    await harness.until(
        lambda: len(asked()) == len(harness.peers),
        ELECTION_LIMIT,
        f"n1 did not send {kind.__name__} to every peer",
        unmet=SENDS[kind],
    )
    requests = asked()
    if doomed:
        harness.log = harness.log.prefix(harness.log.commit)
        await harness.extend(harness.command(), commit=1)
    return requests


async def _must_change_nothing(
    harness: Harness, request: ReceivedRequest, reply: Reply, term: int, leads: bool
) -> None:
    harness.reply(request, reply)
    await asyncio.sleep(REACTION_TIME)
    event = (
        f"n1 was in term {term} when {request.peer} replied {reply} to its "
        f"{type(request.body).__name__} of term {request.body.term}"
    )
    status = await harness.status()
    unchanged = status.term >= term and status.leads == leads
    if not unchanged:
        raise unexpected_status(status, term).broken(
            f"{event}; now it reports {status}; expected no change",
            involved=[request.peer],
            rejected=harness.arrival(reply),
        )
    await harness.must_keep_vote("n5", term, f"{event}, and it had already voted")
