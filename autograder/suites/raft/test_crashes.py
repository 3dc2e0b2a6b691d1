"""Persistent state: the term, the vote and the log survive a crash (Figure 2)."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.group import INVARIANTS
from autograder.suites.raft.harness.one_server import Harness, start
from autograder.suites.raft.harness.scripted_peers import agree, attempt, silence
from autograder.suites.raft.harness.timing import REACTION_TIME
from autograder.suites.raft.harness.wire import (
    AppendEntries,
    Entry,
    RequestVote,
    Vote,
    describe_entry,
)
from autograder.suites.raft.scenarios import (
    crash_points,
    follower_rules,
    full_disk,
    later_term_replies,
    role_changes,
    term_rules,
    vote_rules,
)
from autograder.suites.raft.scenarios.registry import CHECKS
from autograder.suites.raft.scenarios.starting_states import RESTARTED, Scenario, scenarios
from autograder.suites.raft.scenarios.vote_rules import must_refuse
from autograder.testkit import Cluster, Member, cases, enforces, hardening, points, variants

A, _B, _X, _Y = (Entry(100, letter) for letter in "abxy")
Crash = Callable[[Member], Awaitable[None]]
_INTERRUPTED: term_rules.Requests = {
    "RequestVote": term_rules.ELECTION_REQUESTS["RequestVote"],
    **term_rules.LOG_REQUESTS,
    "AppendEntries with a conflict": lambda log, term: AppendEntries(
        term, "n3", *log.at(log.commit), (Entry(term, "x"), Entry(term, "y")), log.commit
    ),
}


@points(3)
@enforces(6)
@enforces(section=INVARIANTS)
async def test_vote_survives(cluster: Cluster) -> None:
    """Figure 2: after a crash or a power loss, a server still knows its term and its vote."""
    harness = await start(cluster, 5)
    for term, crash in ((100, cluster.crash), (200, cluster.lose_power)):
        first = await harness.vote("n2", term)
        if not first.vote_granted:
            raise req.GRANTS_VOTE.broken(
                f"n1 replied {first} to the first candidate of term {term}; expected it to grant the vote",
                rejected=harness.sending(first),
            )
        await _restart_after(harness, crash)
        old = await harness.vote("n4", term - 1)
        if old.term < term:
            unmet = req.SAVES_TERM if old.term < first.term else req.ADOPTS_TERM
            raise unmet.broken(
                f"n1 was in term {term}, and after a restart it replied with term {old.term}",
                rejected=harness.sending(old),
            )
        event = f"n1 voted for n2 in term {term}, and was restarted"
        await harness.must_keep_vote("n3", term, event, req.ONE_VOTE_DESPITE_FAULTS, (0, 0))
    harness.responder = lambda request: (
        Vote(300, False) if isinstance(request.body, RequestVote) else None
    )
    await harness.next(RequestVote)
    await asyncio.sleep(REACTION_TIME)
    harness.responder = silence
    old = await harness.vote("n4", 299)  # a term must be saved only once a reply depends on it
    if old.term < 300:
        raise req.ADOPTS_TERM.broken(
            f"n1 received replies of term 300, and then replied with term {old.term}",
            rejected=[harness.arrival(Vote(300, False)), harness.sending(old)],
        )
    await harness.restart()
    await harness.extend("a")
    for restart in cases(cluster, {"with a restart between the votes": Harness.restart}):
        await vote_rules.vote_in_a_known_term(harness, restart)
    # The next leader lacks that entry, so a server that does not save its log yet can follow it too.
    harness.log = Peer()
    await later_term_replies.to_heartbeat_before_restart(harness)


@points(3)
@enforces(5, 6)
@enforces(section=INVARIANTS)
async def test_log_survives(cluster: Cluster) -> None:
    """Figure 2: after a crash, a server has every entry that it acknowledged, and none that it deleted."""
    harness = await start(cluster)
    await harness.must_accept("n2", 100, A, _B, _X, _Y, after=(0, 0))
    await _restart_after(harness, cluster.crash)
    await asyncio.sleep(REACTION_TIME)
    if harness.commands:
        raise req.APPLIES_ONLY_COMMITTED.broken(
            f"after a restart, n1 applied {harness.commands}, although no leader has committed an entry",
            details={"action": "applied"},
            rejected=harness.application(harness.commands[0]),
        )
    event = "n1 acknowledged four entries, and after a restart it"
    await harness.must_accept(
        "n2", 200, Entry(200, "c"), after=(2, 100), event=event, lost=req.SAVES_ENTRIES
    )
    await _restart_after(harness, cluster.lose_power)
    await must_refuse(harness, 250, (4, 100))
    await harness.must_accept("n2", 300, after=(3, 200), commit=3)
    await harness.must_apply("a", "b", "c")
    await follower_rules.applies_unchanged(harness, Harness.restart)


@points(2)
@enforces(5, 6)
@enforces(section=INVARIANTS)
@variants(
    scenario={
        f"{label}; {name}": scenario
        for name, check in CHECKS.items()
        for label, scenario in scenarios(check, RESTARTED).items()
    }
    | role_changes.with_power_loss({**role_changes.ELECTIONS, **role_changes.LOGS})
)
async def test_rules_after_a_restart(cluster: Cluster, scenario: Scenario) -> None:
    """Figure 2: a restarted server follows the same rules as one that never crashed.

    It still has its vote, even if it had stepped down or given up in that term.
    """
    await scenario(cluster)


@points(3)
@enforces(6)
async def test_disk_before_answer(cluster: Cluster) -> None:
    """Figure 2: a vote or an entry is on disk before the reply is sent."""
    harness = await start(cluster, 5)
    cluster.crash_sending(harness.server, "vote")
    voted = await attempt(harness.vote("n2", 100))
    if not voted:
        raise req.GRANTS_VOTE.broken(
            "n1 did not vote for the first candidate of term 100", rejected=harness.last_response
        )
    await cluster.restart(harness.server)
    event = "n1 crashed as it sent n2 its vote in term 100, and was restarted"
    await harness.must_keep_vote("n3", 100, event, req.ONE_VOTE_DESPITE_FAULTS, (0, 0))
    cluster.crash_sending(harness.server, "appended")
    acknowledged = await attempt(harness.append("n2", 101, A))
    if not acknowledged:
        raise req.ACCEPTS_ENTRIES.broken(
            "n1 did not accept the first entry of its log", rejected=harness.last_response
        )
    await cluster.restart(harness.server)
    event = "n1 crashed as it acknowledged entry 1, and after a restart it"
    await harness.must_accept("n2", 102, after=(1, 100), event=event, lost=req.SAVES_ENTRIES)


@points(2)
@enforces(6)
async def test_candidate_votes_for_itself(cluster: Cluster) -> None:
    """§5.2: a candidate's vote for itself survives a crash, even one while it saves a later term."""
    harness = await start(cluster, 5)
    term = (await harness.next(RequestVote)).term
    await _restart_after(harness, cluster.lose_power)
    event = f"n1 voted for itself as a candidate in term {term}, and lost power"
    await harness.must_keep_vote("n2", term, event, req.ONE_VOTE_DESPITE_FAULTS, (0, 0))
    await crash_points.crash_as_a_candidate(harness)
    await crash_points.crash_at_a_timeout(harness)


@points(2)
@enforces(6)
@enforces(section=INVARIANTS)
async def test_leader_has_what_it_commits(cluster: Cluster) -> None:
    """§5.3: a leader that loses power keeps its committed entries, and restarts as a follower."""
    harness = await start(cluster)
    # Only n2 replies, so the leader's own copy is part of the majority.
    await harness.elect(lambda request: agree(request) if request.peer == "n2" else None)
    place = await harness.must_submit("x")
    await harness.must_apply("x")
    harness.responder = silence
    await _restart_after(harness, cluster.lose_power)
    status = await harness.status()
    if status.leads:
        raise req.RESTARTS_AS_FOLLOWER.broken(
            f"n1 was the leader, and after a restart it reports {status}; expected a follower",
            rejected=harness.last_start,
        )
    last = await harness.last_entry()
    if last[0] < place[0]:
        event = f"n1 applied {describe_entry(place)} as the leader, and after a power loss it"
        raise await harness.wrong_last_entry(last, [place], event, req.SAVES_ENTRIES)


@points(3)
@enforces(6)
@variants(build=_INTERRUPTED)
async def test_killed_at_every_moment(cluster: Cluster, build: term_rules.RequestBuilder) -> None:
    """Figure 2: a server keeps its term, vote and log if it crashes at any disk operation."""
    await crash_points.crash_during(await start(cluster, 5), build)


@hardening(2)
@enforces(6)
async def test_full_disk(cluster: Cluster) -> None:
    """A server with a full disk acknowledges nothing new, and resumes once there is space.

    It never leads a term that it could not save.
    """
    harness = await start(cluster, 5)
    await full_disk.requests_on_a_full_disk(harness, full_disk.LOG_WRITES)
    await full_disk.timeout_on_a_full_disk(harness)


@hardening(1)
@enforces(6)
async def test_full_disk_of_a_leader(cluster: Cluster) -> None:
    """A leader accepts commands again after a full disk, and applies none that it rejected.

    It does not claim a later term whose entry it could not save.
    """
    harness = await start(cluster)
    await full_disk.events_on_a_full_disk(harness, full_disk.LEADER_WRITES)
    term = await term_rules.become_leader(harness) + 10
    with harness.full_disk(room=200):
        await attempt(harness.append("n2", term, Entry(term, 1_000 * "z"), after=harness.log.last))
    if await harness.status() == (term, True):
        raise req.LEADS_BY_MAJORITY.broken(
            f"n2 sent an entry of term {term} for which n1's disk had no space; now n1 reports that it "
            "is the leader of that term",
            involved=["n2"],
            details={"led": term},
            rejected=harness.last_input,
        )


async def _restart_after(harness: Harness, crash: Crash) -> None:
    """Crash the server with `crash`, and restart it."""
    await crash(harness.server)
    await harness.cluster.restart(harness.server)
