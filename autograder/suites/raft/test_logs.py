"""Log replication: which entries a follower accepts and a leader commits (§5.3, §5.4)."""

from __future__ import annotations

import asyncio
from functools import partial

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.group import INVARIANTS
from autograder.suites.raft.harness.one_server import Harness, start
from autograder.suites.raft.harness.scripted_peers import ReceivedRequest, agree
from autograder.suites.raft.harness.timing import (
    COMMIT_LIMIT,
    MARGIN,
    MAX_ELECTION_TIMEOUT,
    MAX_HEARTBEAT_GAP,
    MAX_IDLE_RATE,
    REACTION_TIME,
    REPLY_LIMIT,
)
from autograder.suites.raft.harness.wire import Appended, AppendEntries, Entry, Reply, RequestVote
from autograder.suites.raft.scenarios import (
    follower_rules,
    later_term_replies,
    leader_rules,
    role_changes,
    task_races,
    term_rules,
    time_limits,
    vote_rules,
)
from autograder.suites.raft.scenarios.stale_replies import stale_replies
from autograder.suites.raft.scenarios.starting_states import (
    COMPACTED,
    DEPOSED,
    FRESH,
    IN_MEMORY,
    TRUNCATED,
    Scenario,
    State,
    Step,
    nothing,
    scenarios,
)
from autograder.testkit import Cluster, cases, enforces, hardening, points, rules, variants
from labs.node import RPCError, Unavailable

_AT_ONCE = 0.0001  # seconds; shorter than any round trip
_NO_ROOM = Unavailable("the disk is full")
A, _B, _C, _D = (Entry(1, letter) for letter in "abcd")


@points(1)
@enforces(5)
@enforces(section=INVARIANTS)
async def test_follower_applies_in_order(cluster: Cluster) -> None:
    """§5.3: a follower applies entries in order, once its leader reports them as committed."""
    harness = await start(cluster)
    await harness.must_accept("n2", 1, A, _B, after=(0, 0))
    await asyncio.sleep(REACTION_TIME)
    if harness.commands:
        raise req.APPLIES_ONLY_COMMITTED.broken(
            f"n1 applied {harness.commands} although leaderCommit was 0; expected it to apply nothing",
            details={"action": "applied"},
            rejected=harness.application(harness.commands[0]),
        )
    await harness.must_accept("n3", 4, _C, after=(2, 1), commit=2)
    await harness.must_match()
    await harness.must_accept("n3", 4, after=(3, 1), commit=3)
    await harness.must_match()
    await follower_rules.applies_unchanged(harness, nothing)


@points(2)
@enforces(4)
@enforces(section=INVARIANTS)
@variants(state=IN_MEMORY)
async def test_gaps_are_refused(cluster: Cluster, state: State) -> None:
    """§5.3: a follower rejects any `AppendEntries` whose `prevLogIndex` and `prevLogTerm` do not match."""
    await state.run(cluster, follower_rules.gaps)


@points(2)
@enforces(section=INVARIANTS)
@variants(state=IN_MEMORY)
async def test_conflicts_are_overwritten(cluster: Cluster, state: State) -> None:
    """§5.3: a follower deletes an entry that conflicts with the leader's, and all entries after it.

    It takes new entries only from the leader, so its `submit` returns None.
    """
    await state.run(cluster, _conflicts_and_a_command)


async def _conflicts_and_a_command(harness: Harness, interlude: Step) -> None:
    await follower_rules.conflicts(harness, interlude)
    term = await harness.extend()
    await term_rules.must_reject_commands(harness, f"n1 is a follower in term {term}")


@points(2)
@enforces(section=INVARIANTS)
@variants(state=IN_MEMORY)
async def test_late_message_deletes_nothing(cluster: Cluster, state: State) -> None:
    """§5.3: a delayed or duplicate `AppendEntries` deletes no entry, and appends none twice."""
    await state.run(cluster, follower_rules.late_requests)


@points(1)
@enforces(5)
@enforces(section=INVARIANTS)
@variants(state=IN_MEMORY)
async def test_only_what_agrees_is_committed(cluster: Cluster, state: State) -> None:
    """Figure 2: a follower commits nothing beyond the last entry that `AppendEntries` has confirmed."""
    await state.run(cluster, follower_rules.commit_index)


@points(2)
@enforces(1)
@enforces(section=INVARIANTS)
@variants(state=IN_MEMORY)
async def test_longest_log_of_the_last_term_wins(cluster: Cluster, state: State) -> None:
    """§5.4.1: a server votes only for a candidate whose log is at least as up-to-date as its own."""
    await state.run(cluster, vote_rules.up_to_date)


async def _terms_with_entries(cluster: Cluster) -> None:
    harness = await start(cluster)
    await harness.extend("a", "b", commit=2)
    await term_rules.all_term_rules(harness, term_rules.LOG_REQUESTS)
    for command in cases(cluster, {"reply to a new entry": "x"}):
        await later_term_replies.to_new_entry(harness, command)
    await task_races.later_term_at_any_turn(harness, task_races.LOG_RACES)
    await term_rules.entries_keep_it_quiet(harness)
    mismatch = term_rules.LOG_REQUESTS["AppendEntries after a gap"]
    for build in cases(cluster, {"the next leader's log does not match": mismatch}):
        await term_rules.no_old_timer_remains(harness, build)


async def _votes_with_entries(cluster: Cluster) -> None:
    harness = await start(cluster, 5)
    await harness.extend("a", "b", commit=2)
    await role_changes.keeps_vote(harness, role_changes.LOGS)


@points(1)
@enforces(1, 2, 3, 4)
@enforces(section=INVARIANTS)
@variants(
    scenario={"in a group of 3": _terms_with_entries, "in a group of 5": _votes_with_entries}
    | scenarios(leader_rules.sends_entries, DEPOSED)
)
async def test_terms_with_entries(cluster: Cluster, scenario: Scenario) -> None:
    """§5.1: the rules for terms, votes and timers hold while entries are replicated, even if logs differ.

    In each term that it leads, a server sends every follower the entries that it lacks.
    """
    await scenario(cluster)


async def _must_adopt_a_rejected_term(harness: Harness) -> None:
    """Check this on a candidate, because a server that knows a leader may disregard the term (§6)."""
    await term_rules.become_candidate(harness)
    term = harness.next_term()
    vote = await harness.vote("n3", term)
    if vote.term < term:
        raise req.ADOPTS_TERM.broken(
            f"n1 was a candidate, and replied {vote} to a candidate of term {term} with an empty log; "
            "expected the new term in the reply",
            rejected=harness.sending(vote),
        )


@points(1)
@enforces(1)
@enforces(section=INVARIANTS)
async def test_refused_candidate(cluster: Cluster) -> None:
    """§5.4.1: a server rejects a candidate whose log is less up-to-date than its own.

    A rejected candidate neither delays the server's election nor makes it a leader.
    """
    harness = await start(cluster, 5)
    await harness.must_have_last_entry()
    await harness.extend("a", "b")
    await vote_rules.compare_logs(harness)
    await _must_adopt_a_rejected_term(harness)
    await harness.extend()
    began, end = len(harness.received), cluster.now + MAX_ELECTION_TIMEOUT + MARGIN
    while cluster.now < end:
        await harness.vote("n3", harness.next_term())
        await asyncio.sleep(0.2)
    if not harness.requests(RequestVote, began):
        raise req.STARTS_ELECTION.broken(
            "n1 has two entries and received only RequestVote from n3, a candidate with an empty log, "
            f"every 0.2 s; it did not start an election within {MAX_ELECTION_TIMEOUT:g} s",
            involved=["n3"],
        )
    term = await harness.elect()
    await harness.vote("n3", term + 10)
    status = await harness.status()
    event = (
        f"n1 was the leader of term {term}, and a candidate with an empty log requested its vote "
        f"in term {term + 10}"
    )
    if status == (term + 10, True):
        raise req.LEADS_BY_MAJORITY.broken(
            f"{event}; now n1 reports that it is the leader of that term",
            details={"led": term + 10},
            rejected=harness.last_input,
        )
    if not status.leads:  # a leader may disregard candidates (§6)
        await harness.must_start_election_after(term, event)


@points(3)
@enforces(3, 5)
@enforces(section=INVARIANTS)
@variants(
    scenario=scenarios(leader_rules.majority, {"in a group of 4": State(servers=4)})
    | scenarios(leader_rules.majority, {"in a group of 2": State(servers=2), **FRESH, **DEPOSED})
)
async def test_majority_commits(cluster: Cluster, scenario: Scenario) -> None:
    """§5.3: a leader commits an entry as soon as a majority of all servers has it, and not before."""
    await scenario(cluster)


_ALONE = {
    "on a fresh server": State(servers=1),
    "after a restart": State((), Harness.restart, servers=1),
}


@hardening(2)
@enforces(1, 3, 5)
@variants(state=_ALONE)
async def test_group_of_one(cluster: Cluster, state: State) -> None:
    """The only server of a group elects itself, and applies each command once."""
    await state.run(cluster, leader_rules.alone)


async def _lead_without_n3(cluster: Cluster) -> Harness:
    harness = await start(cluster)
    follow = harness.follow()
    await harness.elect(lambda asked: None if asked.peer == "n3" else follow(asked))
    await asyncio.sleep(1.0)
    return harness


@points(1)
@enforces(2, 3, 5)
async def test_commands_do_not_wait(cluster: Cluster) -> None:
    """§5.3: a command does not wait for a silent follower, or for a stream of commands to end.

    The leader keeps contact with that follower, and sends only heartbeats once it is idle.
    """
    harness = await _lead_without_n3(cluster)
    for last in range(1, 21):
        await harness.submit(last)
        await harness.must_apply(*range(1, last + 1))
    await asyncio.sleep(MAX_HEARTBEAT_GAP)  # it may announce its new commit index
    began, began_idle = cluster.now, len(harness.received)
    await asyncio.sleep(2.0)
    harness.must_keep_contact(began, "n3")
    count = sum(request.peer == "n2" for request in harness.requests(AppendEntries, began_idle))
    if count > 2 * MAX_IDLE_RATE + 1:
        raise req.IDLE_RATE.broken(
            f"n1 sent n2 {count} messages in 2 s without commands; "
            f"expected at most {MAX_IDLE_RATE} per second",
            involved=["n2"],
        )
    await time_limits.under_load(harness, time_limits.FAST)


@hardening(1)
@enforces(3)
async def test_low_latency(cluster: Cluster) -> None:
    """A leader sends a command at once, and applies it within 30 ms on a fast network."""
    harness = await _lead_without_n3(cluster)
    began = cluster.now
    submitted: dict[int, float] = {}
    for n in range(1, 21):
        submitted[n] = cluster.now
        await harness.submit(n)
        await harness.must_apply(*range(1, n + 1))
    took = (cluster.now - began) / 20
    if took >= COMMIT_LIMIT:
        raise req.LATENCY.broken(
            f"n1 took {1000 * took:.0f} ms on average to apply a command; expected at most 30 ms"
            + _first_sends(harness, submitted)
        )
    submitted.clear()
    began = cluster.now
    for n in range(21, 41, 2):
        await harness.submit(n)
        await asyncio.sleep(_AT_ONCE)
        submitted[n + 1] = cluster.now
        await harness.submit(n + 1)
        await harness.must_apply(*range(1, n + 2))
    took = (cluster.now - began) / 10 - _AT_ONCE
    if took >= COMMIT_LIMIT:
        raise req.LATENCY.broken(
            f"n1 took {1000 * took:.0f} ms on average to apply a command that was submitted 0.1 ms after "
            f"another; expected at most 30 ms{_first_sends(harness, submitted)}"
        )
    await time_limits.under_load(harness, time_limits.LOW_LATENCY)


@hardening(1)
@enforces(3, 5)
async def test_batch_is_filled_again(cluster: Cluster) -> None:
    """A state machine may submit the next command from `apply`, and each command is applied once."""
    harness = await start(cluster)
    await harness.elect()
    await leader_rules.submit_from_apply(harness)


@points(1)
@enforces(3, 4)
async def test_far_away_followers(cluster: Cluster) -> None:
    """§5.3: a leader commits a command within 2 s even if each reply takes 0.2 s.

    It also keeps up with a stream of commands, and repairs the log of such a distant follower.
    """
    harness = await start(cluster)
    await harness.elect(harness.follow())
    with cluster.network.rule(rules.delay(0.09, 0.1)):
        for n in range(1, 4):
            await harness.submit(n)
            await harness.must_apply(*range(1, n + 1))
    await asyncio.sleep(MAX_HEARTBEAT_GAP)  # for the delayed messages
    await time_limits.distant_follower(harness)
    await time_limits.under_load(harness, time_limits.SLOW)


async def _lost_messages(cluster: Cluster) -> None:
    harness = await start(cluster)
    await time_limits.long_outage(harness, 1)
    await time_limits.under_load(harness, time_limits.LOSSY)


@points(1)
@enforces(2, 4)
@variants(
    scenario={"in a group of 3": _lost_messages}
    | scenarios(leader_rules.late_replies, FRESH | DEPOSED)
)
async def test_lost_messages_are_sent_again(cluster: Cluster, scenario: Scenario) -> None:
    """§5.3: a leader resends entries until a follower replies, and a late reply does no harm."""
    await scenario(cluster)


async def _entries_without_room(cluster: Cluster) -> None:
    harness = await start(cluster)
    follow, full = harness.follow(), False
    n3 = harness.followers["n3"]

    def answer(request: ReceivedRequest) -> Reply | RPCError | None:
        body = request.body
        new = isinstance(body, AppendEntries) and body.prev_log_index <= n3.last[0] < body.last[0]
        if full and new and request.peer == "n3":
            return _NO_ROOM
        return follow(request)

    await harness.elect(answer)
    await asyncio.sleep(0.5)  # for its no-op entry
    full = True
    place = await harness.must_submit("x")
    await asyncio.sleep(1.0)
    full = False
    await harness.until(
        lambda: n3.has(*place),
        MAX_ELECTION_TIMEOUT,
        f"n3 raised Unavailable for 1 s and then recovered, but n1 did not send it entry {place[0]}",
        unmet=req.REPAIRS,
        involved=["n3"],
    )
    await time_limits.under_load(harness, time_limits.FULL)


async def _votes_without_room(cluster: Cluster) -> None:
    harness = await start(cluster, 5)
    await vote_rules.wins_with_two_of_four(harness, _NO_ROOM)
    await role_changes.keeps_vote(harness, role_changes.ERRORS)


@hardening(1)
@enforces(1, 2, 4, 6)
@enforces(section=INVARIANTS)
@variants(
    scenario={
        "errors instead of acknowledgments": _entries_without_room,
        "errors instead of votes": _votes_without_room,
        "an error instead of a majority": partial(
            State().run, check=partial(leader_rules.majority, error=_NO_ROOM)
        ),
        "errors instead of a snapshot": partial(
            COMPACTED["after a compaction"].run,
            check=partial(leader_rules.unanswered_snapshot, error=_NO_ROOM),
        ),
    }
)
async def test_follower_without_room(cluster: Cluster, scenario: Scenario) -> None:
    """An error reply is neither a vote nor an acknowledgment, and the leader keeps resending."""
    await scenario(cluster)


@points(3)
@enforces(5)
@enforces(section=INVARIANTS)
@variants(state=IN_MEMORY)
async def test_old_terms_are_not_counted(cluster: Cluster, state: State) -> None:
    """§5.4.2: a leader commits entries of earlier terms only together with one of its own term."""
    await state.run(cluster, leader_rules.old_terms)


async def _one_late_reply(cluster: Cluster) -> None:
    harness = await start(cluster)
    held: list[ReceivedRequest] = []
    await harness.elect()
    await asyncio.sleep(0.5)
    harness.responder = held.append
    await harness.submit("x")

    def first() -> list[ReceivedRequest]:
        return [asked for asked in held if asked.peer == "n2" and _carries(asked, "x")][:1]

    await harness.until(
        lambda: bool(first()),
        REPLY_LIMIT,
        "n1 did not send n2 a submitted command",
        unmet=req.COMMITS,
    )
    await harness.submit("y")
    [request] = first()
    cluster.injected("n2's reply about 'x' is delayed until after 'y' is submitted")
    harness.reply(request, Appended(request.body.term, True))
    await asyncio.sleep(COMMIT_LIMIT)  # `checks/invariants.py` fails the run if it applies "y" now
    await harness.must_apply("x")
    harness.responder = agree
    await harness.must_apply("x", "y")


async def _without_acknowledgments(cluster: Cluster) -> None:
    [state] = DEPOSED.values()
    await state.run(cluster, leader_rules.unconfirmed_followers)


@points(1)
@enforces(5)
@enforces(section=INVARIANTS)
@variants(
    scenario={"in a group of 3": _one_late_reply}
    | scenarios(leader_rules.replies_in_flight, FRESH | DEPOSED)
    | {"followers that acknowledge nothing": _without_acknowledgments}
)
async def test_answers_are_about_their_request(cluster: Cluster, scenario: Scenario) -> None:
    """§5.3: a reply acknowledges only the entries of its request, not those appended since.

    A rejection acknowledges none, whatever it suggests.
    """
    await scenario(cluster)


async def _acknowledgments_of_an_old_term(cluster: Cluster) -> None:
    harness = await start(cluster, 5)
    await harness.must_accept("n2", 1, A, _B, _C, _D, after=(0, 0))
    held: list[ReceivedRequest] = []
    old = await harness.elect(
        lambda asked: agree(asked) if asked.peer == "n2" else held.append(asked)
    )
    await harness.submit("v")
    await asyncio.sleep(REACTION_TIME)
    await harness.must_accept("n2", old + 1, Entry(old + 1, "z"), after=(0, 0))
    new = await harness.elect(lambda asked: agree(asked) if asked.peer == "n4" else None)
    for letter in "xyw":
        await harness.submit(letter)
    cluster.injected(f"delayed acknowledgments of term {old} reach n1")
    for request in held:
        harness.reply(request, Appended(old, True))
    await asyncio.sleep(0.02)
    if harness.commands:
        raise req.COMMITS_BY_MAJORITY.broken(
            f"n1 applied {harness.commands} in term {new}, in which only n4 acknowledged entries; the "
            f"other acknowledgments were for its overwritten log of term {old}",
            involved=["n4"],
            details={"action": "applied"},
            rejected=harness.application(harness.commands[0]),
        )


@points(1)
@enforces(1, 4)
@enforces(section=INVARIANTS)
@variants(
    scenario={"elected twice": _acknowledgments_of_an_old_term}
    | scenarios(leader_rules.requests_of_an_old_term, FRESH | DEPOSED)
    | scenarios(partial(stale_replies, kind=AppendEntries), TRUNCATED)
)
async def test_answers_of_an_old_term(cluster: Cluster, scenario: Scenario) -> None:
    """§5.3: replies from a leader's earlier term have no effect in its new term, whenever they arrived."""
    await scenario(cluster)


async def _sixty_entries_behind(cluster: Cluster) -> None:
    await leader_rules.empty_follower(await start(cluster))


@points(1)
@enforces(3, 4)
@variants(
    scenario={"sixty entries behind": _sixty_entries_behind}
    | scenarios(leader_rules.repair, FRESH | DEPOSED)
)
async def test_log_that_lags_is_found_quickly(cluster: Cluster, scenario: Scenario) -> None:
    """§5.3: a leader finds where a follower's log matches its own within seconds, and sends the rest."""
    await scenario(cluster)


def _carries(request: ReceivedRequest, command: str) -> bool:
    """Return whether a request carries this command."""
    body = request.body
    return isinstance(body, AppendEntries) and command in [entry.command for entry in body.entries]


def _first_sends(harness: Harness, submitted: dict[int, float]) -> str:
    """Return a line on how long the commands, submitted at these times, took to reach n2."""
    delays: dict[int, float] = {}
    for now, peer, body, _ in harness.received:
        if peer == "n2" and isinstance(body, AppendEntries):
            for command, began in submitted.items():
                if any(entry.command == command for entry in body.entries):
                    delays.setdefault(command, now - began)
    if not delays:
        return ""
    mean = 1000 * sum(delays.values()) / len(delays)
    return (
        f"\nOn average, the entry was first sent to n2 about {mean:.0f} ms after `submit`. n2 replied "
        "at once, which makes a majority without a reply from n3."
    )
