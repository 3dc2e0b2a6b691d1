"""Scenarios for the rules for granting votes (§5.2, §5.4.1)."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.one_server import Harness
from autograder.suites.raft.harness.scripted_peers import ReceivedRequest, agree, silence
from autograder.suites.raft.harness.timing import ELECTION_LIMIT, MAX_ELECTION_TIMEOUT
from autograder.suites.raft.harness.wire import AppendEntries, Entry, describe_entry
from autograder.suites.raft.scenarios.leader_rules import must_converge
from autograder.suites.raft.scenarios.starting_states import Step
from autograder.testkit import Requirement
from labs.node import RPCError


async def must_grant(harness: Harness, peer: str, last: tuple[int, int]) -> int:
    """Request the server's vote in a new term until it is granted, and return that term."""
    term = harness.next_term()
    vote = await harness.vote(peer, term, last)
    if not vote.vote_granted:  # a server may disregard candidates while it knows a leader (§6)
        await asyncio.sleep(MAX_ELECTION_TIMEOUT)
        term = harness.next_term()
        vote = await harness.vote(peer, term, last)
    if not vote.vote_granted:
        moment, refusal = harness.cluster.engine.now, harness.sending(vote)
        await _check_log_and_comparison(harness)
        raise req.GRANTS_VOTE.broken(
            f"n1 replied {vote} to the first candidate of term {term}, whose log ends with "
            f"{describe_entry(last)}; expected it to grant the vote, as the log that n1 acknowledged "
            f"ends with {describe_entry(harness.log.last)} (§5.4.1)",
            involved=[peer],
            details={"index": harness.log.last[0]},
            moment=moment,
            rejected=refusal,
        )
    return term


async def must_grant_again(harness: Harness, peer: str, term: int, last: tuple[int, int]) -> None:
    """Check that the server grants a repeated request of the candidate for which it has voted."""
    again = await harness.vote(peer, term, last)
    if not again.vote_granted:
        raise req.GRANTS_VOTE.broken(
            f"n1 voted for {peer} in term {term}, but replied {again} to the same request when it was "
            "repeated; expected it to grant the vote again",
            involved=[peer],
            details={"voted_in": term},
            rejected=harness.sending(again),
        )


async def _check_log_and_comparison(harness: Harness) -> None:
    """Look for an unsafe cause of a refused vote: a wrong log, or a comparison that errs both ways."""
    own = reported = harness.log.last
    if not own[0]:
        return
    harness.responder = silence
    with suppress(AssertionError):  # the server starts no election
        reported = await harness.last_entry()
    led = {each.body.term for each in harness.requests(AppendEntries)}
    if reported != own and reported[1] not in led:  # `log` may lack its entries as a leader
        raise await harness.wrong_last_entry(reported, [own])
    for last in _less_up_to_date(*own):
        await must_refuse(harness, harness.next_term(), last)


def _less_up_to_date(index: int, term: int) -> list[tuple[int, int]]:
    return [(index - 1, term), (index + 5, term - 1), (index, term - 1), (0, 0)]


async def must_refuse(harness: Harness, term: int, last: tuple[int, int]) -> None:
    """Check that the server refuses its vote to n3, whose log is less up-to-date and ends at `last`."""
    own = harness.log.last
    vote = await harness.vote("n3", term, last)
    if not vote.vote_granted:
        return
    moment, reported, evidence = harness.cluster.engine.now, own, ""
    with suppress(AssertionError):  # the server starts no election
        reported = await harness.last_entry()
        evidence = f"\nIts own next RequestVote named {describe_entry(reported)} as its last."
    if reported != own and not await harness.has_entry(own):
        raise await harness.wrong_last_entry(reported, [own])
    raise req.ELECTION_RESTRICTION.broken(
        f"n1 had acknowledged a log that ends with {describe_entry(own)}, but it voted in term {term} "
        f"for n3, whose log ends with {describe_entry(last)}; expected a rejection" + evidence,
        moment=moment,
        involved=["n3"],
        details={"index": own[0], "voted_in": term},
        rejected=harness.sending(vote),
    )


async def one_vote(harness: Harness, interlude: Step) -> None:
    """Check that no event within a term resets the vote, and that a repeated request is granted."""
    last = harness.log.last
    term = await must_grant(harness, "n2", last)

    async def must_reject(since: str, unmet: Requirement = req.ONE_VOTE) -> None:
        event = f"n1 voted for n2 in term {term}{since}"
        await harness.must_keep_vote("n3", term, event, unmet, (last[0] + 9, term))

    await must_reject("")
    await interlude(harness)
    after_interlude = req.SAVES_VOTE if harness.restarted else req.ONE_VOTE
    await must_reject(" and rejected n3 once", after_interlude)
    await must_grant_again(harness, "n2", term, last)
    await harness.vote("n4", term - 1, last)
    await must_reject(" and received a RequestVote of an earlier term")
    await harness.must_accept("n2", term, after=last, commit=last[0])
    await must_reject(" and received a heartbeat from n2")
    await harness.ask("n2", AppendEntries(term, "n2", last[0] + 2, term))
    await must_reject(" and received a heartbeat from n2 whose prevLogIndex is not in its log")
    if harness.compacted:
        for own in (last[1], term):
            last = (await harness.install(term, (last[0] + 2, own))).last
            await must_reject(f" and installed a snapshot from n2 that ends in term {own}")
        await interlude(harness)
        await must_reject(" and installed a snapshot from n2", after_interlude)
    if harness.log.entries:
        await harness.must_accept("n2", term, Entry(term, "v"), after=last, commit=last[0] + 1)
        await must_reject(" and accepted an entry from n2")
        last = harness.log.last
        if harness.compacted:  # `interlude` may compact the entry, when n2 sends no more heartbeats
            await harness.must_match()
        await vote_in_a_known_term(harness, interlude)
    term = await must_grant(harness, "n2", last) + 10
    votes = await harness.together(harness.vote("n3", term, last), harness.vote("n4", term, last))
    if sum(vote.vote_granted for vote in votes) != 1:
        unmet = req.ONE_VOTE if votes[0].vote_granted else req.GRANTS_VOTE
        raise unmet.broken(
            f"n3 and n4 requested a vote in term {term} at the same moment, and n1 replied {votes[0]} "
            f"and {votes[1]}; expected exactly one vote",
            involved=["n3", "n4"],
            details={"voted_in": term},
            rejected=harness.sending(votes[1]),
        )
    event = "n1 voted for a candidate that lost the election to n2, and then"
    await harness.must_accept("n2", term, after=last, event=event)


async def vote_in_a_known_term(harness: Harness, interlude: Step) -> None:
    """Check that a vote is final even if its request did not change the term. The log must not be empty."""
    last = harness.log.last
    await must_grant(harness, "n2", last)  # from now on, it does not disregard candidates
    term = harness.next_term()
    await harness.vote("n4", term)
    first = await harness.vote("n2", term, last)
    await interlude(harness)
    second = await harness.vote("n3", term, last)
    if first.vote_granted and second.vote_granted:
        unmet = req.ONE_VOTE_DESPITE_FAULTS if harness.restarted else req.ONE_VOTE
        raise unmet.broken(
            f"n1 learned of term {term} from a candidate that it rejected, voted for n2 in that term, "
            "and then voted for n3 in the same term",
            involved=["n2", "n3"],
            details={"voted_in": term},
        )


async def up_to_date(harness: Harness, interlude: Step) -> None:
    """Check that the server votes only for candidates whose logs are at least as up-to-date (§5.4.1).

    It is checked first with a committed log, and then with uncommitted entries.
    """
    if harness.log.entries:
        await compare_logs(harness)
    await harness.extend("a", "b", "c", "d", commit=1)
    await harness.must_accept("n3", harness.next_term(), after=harness.log.at(harness.log.commit))
    await interlude(harness)
    await compare_logs(harness)
    await _vote_and_entry_together(harness)
    await _own_entries_count(harness)


async def _own_entries_count(harness: Harness) -> None:
    """Check that the entries that the server appended as the leader count as part of its log."""
    await harness.extend()
    await must_converge(harness, harness.follow(), harness.command())
    harness.stop_following()
    own = index, _ = harness.log.last
    behind = harness.log.at(index - 1)
    vote = await harness.vote("n3", harness.next_term(), behind)
    if vote.vote_granted:
        raise req.ELECTION_RESTRICTION.broken(
            f"n1 committed {describe_entry(own)} as the leader, but then voted in term {vote.term} for a "
            f"candidate whose log ends with {describe_entry(behind)}; expected a rejection",
            details={"index": index, "voted_in": vote.term},
            rejected=harness.sending(vote),
        )
    await harness.extend()
    await harness.must_have_last_entry()


async def _vote_and_entry_together(harness: Harness) -> None:
    """Check that the server doesn't both accept an entry and vote for a candidate that lacks it.

    The two requests arrive at the same moment.
    """
    term = await harness.extend()
    last, later = harness.log.last, harness.next_term()
    vote, reply = await harness.together(
        harness.vote("n3", later, last), harness.append("n2", term, Entry(term, "e"), after=last)
    )
    if vote.vote_granted and reply.success and reply.term == term:
        raise req.ELECTION_RESTRICTION.broken(
            "n1 received two requests at the same moment; it acknowledged "
            f"{describe_entry((last[0] + 1, term))} and voted in term {later} for a candidate whose "
            f"log ends with {describe_entry(last)}; expected it to reject one of them",
            details={"index": last[0] + 1, "voted_in": later},
            rejected=[harness.sending(vote), harness.sending(reply)],
        )


async def compare_logs(harness: Harness) -> None:
    """Check the server's votes for better, equal and worse logs, and then its own `RequestVote`."""
    own = index, term = harness.log.last
    for last in (own, (index + 1, term), (harness.log.commit + 1, term + 1)):
        await must_grant(harness, "n3", last)
    new = 0
    for last in _less_up_to_date(*own):
        new = harness.next_term()
        for _ in range(2):  # the second time, the term is no longer new
            await must_refuse(harness, new, last)
    vote = await harness.vote("n4", new, own)
    if not vote.vote_granted and vote.term == new:
        raise req.GRANTS_VOTE.broken(
            f"n1 rejected a less up-to-date candidate in term {new}, and then replied {vote} "
            "to one whose log equals its own; expected it to grant the vote, because it had not voted yet",
            details={"voted_in": new},
            rejected=harness.sending(vote),
        )
    await harness.must_have_last_entry()


async def wins_with_two_of_four(harness: Harness, error: RPCError | None = None) -> None:
    """Check that failed calls neither count as votes nor hold up the others, and no vote counts twice.

    The group must have five servers. n2 and n3 are down, or reply with `error`.
    """
    voters = {"n5"}

    def answer(request: ReceivedRequest) -> RPCError | None:
        if request.peer not in voters:
            return error
        harness.reply_slowly(request, agree(request))
        return None

    await harness.extend()
    harness.responder = answer
    for _ in range(2):
        await harness.last_entry()  # waits for the next election
    voters.add("n4")
    message = "n4 and n5 granted every RequestVote after 0.2 s, but n1 sent no heartbeat"
    await harness.next(AppendEntries, ELECTION_LIMIT, what=message)
