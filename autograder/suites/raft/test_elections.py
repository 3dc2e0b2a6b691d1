"""Leader election: terms, votes and timeouts (§5.1, §5.2)."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from itertools import pairwise
from typing import NamedTuple

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.group import INVARIANTS
from autograder.suites.raft.harness.one_server import Harness, start
from autograder.suites.raft.harness.scripted_peers import ReceivedRequest, agree
from autograder.suites.raft.harness.timing import (
    ELECTION_LIMIT,
    HEARTBEAT_INTERVAL,
    MARGIN,
    MAX_ELECTION_TIMEOUT,
    MAX_HEARTBEAT_GAP,
    MAX_HEARTBEAT_RATE,
    MAX_IDLE_RATE,
    MAX_SILENCE,
    MAX_UNANSWERED_SILENCE,
    REACTION_TIME,
    REPLY_LIMIT,
)
from autograder.suites.raft.harness.wire import AppendEntries, Reply, RequestVote, Vote
from autograder.suites.raft.scenarios import (
    later_term_replies,
    role_changes,
    task_races,
    term_rules,
    vote_rules,
)
from autograder.suites.raft.scenarios.stale_replies import stale_replies
from autograder.suites.raft.scenarios.starting_states import nothing
from autograder.suites.raft.scenarios.term_rules import (
    ELECTION_REQUESTS,
    become_candidate,
    become_leader,
)
from autograder.testkit import (
    Cluster,
    Requirement,
    cases,
    enforces,
    hardening,
    points,
    rules,
    variants,
)

_MIN_TIMEOUT_SPREAD = 0.02  # seconds by which the shortest and the longest timeout must differ
_MIN_ELECTIONS = 20  # unanswered elections that the test waits for, at least
_REELECTIONS = {"in its first election": False, "after it was the leader": True}
_WITH_PEERS_DOWN = {"n2 and n3 are down": vote_rules.wins_with_two_of_four}


@points(1)
@enforces(1)
async def test_silence_starts_an_election(cluster: Cluster) -> None:
    """§5.2: within 3 s without a leader, a server sends `RequestVote` to all others in a new term."""
    harness = await start(cluster, 5)
    first = await harness.next(RequestVote)
    if first.candidate_id != "n1":
        raise req.REQUESTS_VOTES.broken(
            f"n1 sent RequestVote with candidate_id={first.candidate_id!r}; expected 'n1'",
            rejected=harness.sending(first),
        )
    if first.term <= 0:
        raise req.REQUESTS_VOTES.broken(
            f"n1 started an election for term {first.term}; expected a term after 0",
            rejected=harness.sending(first),
        )
    await asyncio.sleep(REACTION_TIME)
    asked = {request.peer for request in harness.requests(RequestVote)}
    if asked != set(harness.peers):
        raise req.REQUESTS_VOTES.broken(
            f"n1 sent RequestVote to {sorted(asked)}; expected {harness.peers}",
            rejected=harness.sending(first),
        )


@points(1)
@enforces(1, 2)
async def test_heartbeats_keep_followers_quiet(cluster: Cluster) -> None:
    """§5.2: a server that receives a heartbeat or grants a vote every 0.05 s starts no election."""
    harness = await start(cluster)
    await _votes_keep_it_quiet(harness, 100)
    await term_rules.starts_no_election(
        harness, AppendEntries(1000, "n3"), 2 * MAX_ELECTION_TIMEOUT
    )
    for previous in cases(cluster, {"heartbeats whose prevLogIndex is not in n1's log": (9, 1000)}):
        await term_rules.starts_no_election(harness, AppendEntries(1000, "n3", *previous))


async def _votes_keep_it_quiet(harness: Harness, first_term: int) -> None:
    granted = 0
    for asked, term in enumerate(range(first_term, first_term + 500, 10), 1):
        granted += (await harness.vote("n3", term)).vote_granted
        await asyncio.sleep(HEARTBEAT_INTERVAL)
        if election := harness.election(after_term=first_term):
            raise term_rules.needless_election(
                harness,
                req.VOTER_WAITS if granted == asked else req.GRANTS_VOTE,
                election,
                "an up-to-date candidate requested its vote in a new term every 0.05 s; "
                f"n1 granted {granted} of {asked}",
            )


@points(1)
@enforces(1)
async def test_tries_again(cluster: Cluster) -> None:
    """§5.2: a candidate that does not win starts another election within 3 s, after a random timeout."""
    harness = await start(cluster)
    await asyncio.sleep(_MIN_ELECTIONS * MAX_ELECTION_TIMEOUT)
    elections: dict[int, float] = {}
    for request in harness.requests(RequestVote):
        elections.setdefault(request.body.term, request.now)
    terms, times = [*elections], [*elections.values(), cluster.now]
    if terms != sorted(terms):
        raise req.REQUESTS_VOTES.broken(
            f"n1 started elections for the terms {terms}; expected increasing terms"
        )
    waits = [later - earlier for earlier, later in pairwise([0.0, *times])]
    if max(waits) >= MAX_ELECTION_TIMEOUT + MARGIN:
        n = next(n for n, wait in enumerate(waits) if wait >= MAX_ELECTION_TIMEOUT + MARGIN)
        event = f"n1's election for term {terms[n - 1]} got no replies" if n else "n1 had no leader"
        raise req.STARTS_ELECTION.broken(
            f"{event}, and it sent no RequestVote with a new term in the "
            f"{'remaining' if n == len(terms) else 'next'} {waits[n]:.1f} s of the test; expected one "
            f"within {MAX_ELECTION_TIMEOUT:g} s",
            moment=round(times[n] * 1e6),
        )
    for peer in harness.peers:
        last = max((each.now for each in harness.received if each.peer == peer), default=0.0)
        if cluster.now - last >= ELECTION_LIMIT:
            raise req.REQUESTS_VOTES.broken(
                f"{peer} never replied, and n1 sent it no RequestVote in the last "
                f"{cluster.now - last:.0f} s; expected one in every election",
                involved=[peer],
            )
    waits = waits[1:-1]  # only the waits between two elections
    if max(waits) - min(waits) <= _MIN_TIMEOUT_SPREAD:
        raise req.RANDOM_TIMEOUT.broken(
            f"n1 waited {min(waits):.3f} to {max(waits):.3f} s between its elections; expected random "
            f"timeouts that differ by over {_MIN_TIMEOUT_SPREAD:g} s"
        )


@points(2)
@enforces(1)
@enforces(section=INVARIANTS)
@variants(servers={"in a group of 4": 4, "in a group of 2": 2, "in a group of 5": 5})
async def test_majority_elects(cluster: Cluster, servers: int) -> None:
    """§5.2: a candidate becomes the leader once a majority, including itself, votes for it in one term."""
    harness = await start(cluster, servers)
    needed = harness.majority - 1

    def voters(
        number: int, rotate: bool, reject: bool
    ) -> Callable[[ReceivedRequest], Reply | None]:
        def answer(request: ReceivedRequest) -> Reply | None:
            term = request.body.term
            granted = (harness.peers.index(request.peer) + rotate * term) % len(
                harness.peers
            ) < number
            votes = isinstance(request.body, RequestVote) and (granted or reject)
            return Vote(term, granted) if votes else None

        return answer

    too_few = {
        "the other peers are silent": voters(needed - 1, rotate=False, reject=False),
        "the other peers reject": voters(needed - 1, rotate=False, reject=True),
        "different voters in each term": voters(needed - 1, rotate=True, reject=False),
    }
    for reelection in cases(cluster, _REELECTIONS):
        if reelection:
            await become_leader(harness)
        for answer in cases(cluster, too_few):
            await harness.extend()
            harness.responder = answer
            for _ in range(3):
                await harness.last_entry()  # waits for the next election
            await asyncio.sleep(REACTION_TIME)
            status = await harness.status()
            if status.leads:
                raise req.LEADS_BY_MAJORITY.broken(
                    f"n1 reports that it is the leader of term {status.term} with {needed} of "
                    f"{servers} votes, its own included; a leader needs {harness.majority}",
                    details={"led": status.term},
                )
        since, harness.responder = len(harness.received), voters(needed, rotate=False, reject=True)
        message = (
            f"n1 got {harness.majority} of {servers} votes in each election, but sent no heartbeat"
        )
        term = (await harness.next(AppendEntries, ELECTION_LIMIT, since=since, what=message)).term
        status = await harness.status()
        if status != (term, True):
            raise req.WINS.broken(
                f"n1 sent AppendEntries in term {term}, but reports {status}; expected leads=True in "
                "that term",
                details={"led": term},
            )
    for scenario in cases(cluster, _WITH_PEERS_DOWN if servers == 5 else {}):
        await scenario(harness)


@points(1)
@enforces(1, 4)
async def test_far_away(cluster: Cluster) -> None:
    """§5.2: a candidate wins an election even if each reply takes 0.2 s."""
    harness = await start(cluster)
    harness.responder = agree
    with cluster.network.rule(rules.delay(0.09, 0.1)):
        message = "every RequestVote was granted after 0.2 s, but n1 sent no heartbeat"
        await harness.next(AppendEntries, ELECTION_LIMIT, what=message)


class _Pace(NamedTuple):
    """The longest gap and the highest rate of an idle leader's messages, and their requirements."""

    gap: float
    unanswered_gap: float  # after a request without a reply
    rate: int
    too_slow: Requirement
    too_fast: Requirement


@points(2)
@enforces(2)
async def test_leader_is_heard(cluster: Cluster) -> None:
    """§5.2: an idle leader keeps sending heartbeats to each follower, without flooding it.

    It starts no election itself, and a follower that does not reply delays no other's heartbeats.
    """
    pace = _Pace(
        MAX_SILENCE, MAX_UNANSWERED_SILENCE, MAX_IDLE_RATE, req.KEEPS_CONTACT, req.IDLE_RATE
    )
    await _must_keep_pace(cluster, pace)


@hardening(1)
@enforces(2)
async def test_steady_heartbeats(cluster: Cluster) -> None:
    """An idle leader sends each follower a heartbeat at least every 0.2 s, and at most 20 per second."""
    unmet = req.STEADY_HEARTBEATS
    pace = _Pace(MAX_HEARTBEAT_GAP, MAX_HEARTBEAT_GAP, MAX_HEARTBEAT_RATE, unmet, unmet)
    await _must_keep_pace(cluster, pace)


async def _must_keep_pace(cluster: Cluster, pace: _Pace) -> None:
    harness = await start(cluster, 5)  # so that more votes arrive after the deciding one
    for reelection in cases(cluster, _REELECTIONS):
        for _ in range(2 * reelection):
            await become_leader(harness)
        await harness.extend()
        term = await harness.elect(harness.follow())
        await asyncio.sleep(0.5)  # for its no-op entry
        began, seconds = len(harness.received), 1 if reelection else 3
        since = cluster.now
        await asyncio.sleep(seconds)
        harness.must_keep_contact(since, limit=pace.gap, unmet=pace.too_slow)
        for peer in harness.peers:
            count = sum(request.peer == peer for request in harness.requests(AppendEntries, began))
            if count > seconds * pace.rate + 1:
                raise pace.too_fast.broken(
                    f"n1 was elected, and sent {peer} {count} messages in {seconds} s without commands; "
                    f"expected at most {pace.rate} per second",
                    involved=[peer],
                )
        if election := harness.election(term, began):
            why = f"it was the leader of term {term} and every follower replied"
            raise term_rules.needless_election(harness, req.STABLE_LEADER, election, why)
    for silent in cases(cluster, {"n2 and n3 stop replying": ("n2", "n3")}):
        await _keep_contact_despite(harness, silent, pace)


async def _keep_contact_despite(harness: Harness, silent: tuple[str, ...], pace: _Pace) -> None:
    await harness.extend()
    follow = harness.follow()
    await harness.elect(follow)
    await asyncio.sleep(0.5)  # for its no-op entry
    harness.responder = lambda request: None if request.peer in silent else follow(request)
    since = harness.cluster.now
    await asyncio.sleep(2 * REPLY_LIMIT)
    harness.must_keep_contact(
        since, limit=pace.gap, unanswered_limit=pace.unanswered_gap, unmet=pace.too_slow
    )


@points(3)
@enforces(1, 4)
@enforces(section=INVARIANTS)
async def test_one_vote_a_term(cluster: Cluster) -> None:
    """§5.2: in each term, a server votes for the first candidate that asks, and for no other.

    A candidate or leader has voted for itself, and a leader that rejects a rival keeps leading. A
    server keeps its vote until the term ends, even if it steps down or gives up before that.
    """
    harness = await start(cluster, 5)
    vote = await harness.vote("n2", harness.next_term())
    if not vote.vote_granted:
        raise req.GRANTS_VOTE.broken(
            f"n1 replied {vote} to the very first candidate, whose log is empty like its own; "
            "expected it to grant the vote",
            rejected=harness.sending(vote),
        )
    await vote_rules.one_vote(harness, nothing)
    for become in cases(cluster, term_rules.ACTIVE_ROLES):
        term = await become(harness)
        await term_rules.must_keep_own_vote(harness, term)
        status = await harness.status()
        if not status.leads and become is not become_candidate:
            raise req.KEEPS_LEADING.broken(
                f"n1 was the leader of term {term} and rejected a candidate of that term; now it "
                f"reports {status}; expected no change",
                details={"led": term},
                rejected=harness.last_input,
            )
    await role_changes.keeps_vote(harness, role_changes.ELECTIONS)


@points(2)
@enforces(1)
@enforces(section=INVARIANTS)
async def test_later_term_frees_the_vote(cluster: Cluster) -> None:
    """§5.1: a server that receives a request with a later term adopts that term before it replies.

    Only a later term gives it a new vote, and granting that vote restarts its election timer.
    """
    harness = await start(cluster, 5)
    first = await harness.vote("n2", 100)
    later = await harness.vote("n3", 101)
    if later != Vote(101, True):
        unmet = req.GRANTS_VOTE if later.term == 101 else req.ADOPTS_TERM
        raise unmet.broken(
            f"n1 replied {first} to n2, and then {later} to n3, the first candidate of term 101; "
            f"expected {Vote(101, True)}, because all logs are empty",
            rejected=harness.sending(later),
        )
    await harness.must_keep_vote("n4", 101, "n1 voted for n3 in term 101")
    await vote_rules.must_grant_again(harness, "n3", 101, (0, 0))
    await _must_reject_earlier_term(harness, "n3", 101)
    await _votes_keep_it_quiet(harness, 200)
    await term_rules.must_keep_own_vote(harness, (await harness.next(RequestVote)).term)


async def _must_reject_earlier_term(harness: Harness, peer: str, term: int) -> None:
    vote = await harness.vote(peer, term - 1)
    if vote != Vote(term, False):
        raise req.REJECTS_OLD_TERM.broken(
            f"n1 received RequestVote of term {term}, and then replied {vote} to a candidate of term "
            f"{term - 1}; expected {Vote(term, False)}",
            rejected=harness.sending(vote),
        )


@points(2)
@enforces(section=INVARIANTS)
async def test_earlier_terms_are_refused(cluster: Cluster) -> None:
    """§5.1: a request of an earlier term is rejected, and the reply carries the current term."""
    harness = await start(cluster)
    await harness.vote("n2", 100)
    await _must_reject_earlier_term(harness, "n2", 100)
    await term_rules.earlier_terms(harness, ELECTION_REQUESTS)


@points(2)
@enforces(1, 2)
@enforces(section=INVARIANTS)
async def test_leader_hears_of_a_later_term(cluster: Cluster) -> None:
    """§5.1: a later term in any request or reply makes a server a follower whose election timer runs."""
    harness = await start(cluster)
    await term_rules.later_terms(harness, ELECTION_REQUESTS)
    replies = {
        "reply to RequestVote": later_term_replies.to_vote_request,
        "reply to a heartbeat": later_term_replies.to_heartbeat,
    }
    for scenario in cases(cluster, replies):
        await scenario(harness)
    await term_rules.no_old_timer_remains(harness, ELECTION_REQUESTS["heartbeat"])
    await task_races.later_term_at_any_turn(harness, task_races.ELECTION_RACES)


@points(2)
@enforces(2)
@enforces(section=INVARIANTS)
async def test_candidate_gives_way(cluster: Cluster) -> None:
    """§5.2: a candidate that gets a heartbeat in its term becomes a follower, but does not vote again."""
    harness = await start(cluster, 5)
    await term_rules.candidate_steps_down(harness, {"heartbeat": ELECTION_REQUESTS["heartbeat"]})


@points(1)
@enforces(section=INVARIANTS)
async def test_old_votes_do_not_count(cluster: Cluster) -> None:
    """§5.2: replies to an earlier election do not count toward a majority, and change nothing."""
    harness = await start(cluster, 5)
    old = await harness.next(RequestVote)
    asked = [request for request in harness.requests(RequestVote) if request.body.term == old.term]
    new = await harness.next(RequestVote, fits=lambda body: body.term > old.term)
    cluster.injected(f"delayed votes of term {old.term} reach n1")
    for request in asked:
        harness.reply(request, Vote(old.term, True))
    await asyncio.sleep(REACTION_TIME)
    status = await harness.status()
    if status.leads:
        raise req.LEADS_BY_MAJORITY.broken(
            f"n1 reports that it is the leader of term {status.term}, but its only votes were for term "
            f"{old.term}",
            details={"led": status.term},
            rejected=harness.arrival(Vote(old.term, True)),
        )
    if status.term < new.term:
        raise req.TERM_NEVER_DECREASES.broken(
            f"n1 was in term {new.term}, and after replies of term {old.term} it is in term {status.term}",
            rejected=harness.arrival(Vote(old.term, True)),
        )
    await stale_replies(harness, nothing, RequestVote)


@points(1)
@enforces(1)
@enforces(section=INVARIANTS)
async def test_old_leader_is_no_leader(cluster: Cluster) -> None:
    """§5.2: a follower rejects requests of an earlier term, and they do not delay its election."""
    harness = await start(cluster)
    for build in cases(cluster, ELECTION_REQUESTS):
        await term_rules.old_request_does_not_delay(harness, build)
    await term_rules.earlier_terms(harness, ELECTION_REQUESTS, term_rules.FOLLOWER)
