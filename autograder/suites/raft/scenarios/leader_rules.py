"""Scenarios for a leader's rules (§5.3, §5.4.2, §7) against followers that keep real logs.

A correct leader may step down when no majority replies to it. It is then elected again.
"""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Iterable

from autograder.base.wording import short
from autograder.suites.raft import requirements as req
from autograder.suites.raft.explanations.rejected import leadership
from autograder.suites.raft.harness.exchanges import exchanges
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.one_server import Harness
from autograder.suites.raft.harness.scripted_peers import ReceivedRequest, Responder
from autograder.suites.raft.harness.timing import (
    APPLY_LIMIT,
    ELECTION_LIMIT,
    MARGIN,
    MAX_HEARTBEAT_GAP,
    MAX_IDLE_RATE,
    MAX_UNANSWERED_SILENCE,
    REACTION_TIME,
    REPLY_LIMIT,
    SLOW_REPLY,
)
from autograder.suites.raft.harness.wire import (
    AppendEntries,
    Entry,
    InstallSnapshot,
    Reply,
    RequestVote,
    describe_entry,
)
from autograder.suites.raft.scenarios.starting_states import Step
from autograder.testkit import Message, Requirement, Violation, cases
from labs.node import RPCError


async def _submit(
    harness: Harness, answer: Responder, peers: set[str], command: str
) -> tuple[int, int]:
    """Submit a command once the server is elected and these peers have replied to it.

    Their replies keep the server from stepping down.
    """
    for _ in range(2):
        since = len(harness.received)
        await harness.elect(answer)

        def silent(since: int = since) -> list[str]:
            requests = (
                request
                for request in harness.received[since:]
                if not isinstance(request.body, RequestVote)
            )
            return sorted(peers - {request.peer for request in requests})

        await harness.until(
            lambda: not silent(),
            ELECTION_LIMIT,
            lambda: f"n1 was elected, but sent no AppendEntries to {silent()[0]}",
            unmet=req.KEEPS_CONTACT,
        )
        if place := await harness.submit(command):
            return place
    return await harness.must_submit(command)


def not_caught_up(
    harness: Harness, name: str, event: str, place: tuple[int, int], within: str
) -> Violation:
    """Describe a follower that has not committed an entry, and cite the step that the leader omitted."""
    peer = harness.followers[name]
    if place[0] not in harness.applied_at and peer.has(*place):
        unmet = req.COMMITS
    else:
        unmet = req.SENDS_COMMIT_INDEX if peer.has(*place) else req.REPAIRS
    return unmet.broken(
        f"{name} {event}, but its log ends with {describe_entry(peer.last)} and its commit "
        f"index is {peer.commit}; expected it to commit {describe_entry(place)} {within}",
        involved=[name],
        details={"index": place[0], "other_index": peer.last[0]},
    )


async def must_converge(harness: Harness, follow: Responder, command: str) -> None:
    """Let all followers reply, and check that every server applies a new command after the old ones."""
    place = await _submit(harness, follow, set(harness.peers), command)

    def lagging() -> list[str]:
        return [name for name, peer in harness.followers.items() if peer.commit < place[0]]

    def failure(within: str) -> Violation:
        if lagging():
            return not_caught_up(harness, lagging()[0], "replied to every request", place, within)
        return req.APPLIES.broken(
            f"n1 committed entry {place[0]}, but did not apply {command!r} {within}",
            details={"index": place[0]},
        )

    await harness.wait(
        lambda: not lagging() and command in harness.commands, ELECTION_LIMIT, failure
    )
    if None in harness.commands:
        raise req.SKIPS_NO_OPS.broken(
            f"n1 applied {short(harness.commands)}; expected no None among them",
            details={"action": "applied"},
            rejected=harness.application(None),
        )
    if harness.applied[-1] != (*place, command):
        raise req.TRUE_PLACE.broken(
            f"submit({command!r}) returned {describe_entry(place)}, but n1 applied "
            f"{short(harness.applied[-1][2])} last, as {describe_entry(harness.applied[-1][:2])}",
            details={"index": place[0], "other_index": harness.applied[-1][0], "action": "applied"},
            rejected=[harness.last_change, harness.submission(command)],
        )
    old = harness.log.commands_up_to(harness.log.last[0])
    if harness.machine[: len(old)] != old:
        raise req.SAME_COMMANDS.broken(
            f"n1 was elected with the commands {short(old)}, but applied {short(harness.machine)}",
            details={"action": "applied"},
        )
    for name, peer in harness.followers.items():
        if peer.commands != harness.machine:
            raise req.SAME_COMMANDS.broken(
                f"n1 made {name} commit {short(peer.commands)}, but applied {short(harness.machine)} "
                "itself",
                involved=[name],
                details={"action": "applied"},
            )


def _announcement(harness: Harness, peer: str, commit: int) -> Message | None:
    """Find the first request of the server's current leadership that told a peer a commit index."""
    calls = exchanges(harness.cluster, "n1", peer)
    led = leadership(calls, "n1", calls[-1].request.term) if calls else []
    telling = (each for each in led if getattr(each.request, "leader_commit", 0) >= commit)
    return next((each.request_message for each in telling), None)


def _must_not_commit(harness: Harness, command: object, why: str, unmet: Requirement) -> None:
    if command in harness.machine:
        index = next((index for index, _, each in harness.applied if each == command), 0)
        raise unmet.broken(
            f"n1 applied {short(command)}, {why}",
            details={"index": index, "action": "applied"},
            moment=round(harness.applied_at[index] * 1e6) if index else None,
            rejected=harness.application(command),
        )
    for name, peer in harness.followers.items():
        if command in peer.commands:
            raise unmet.broken(
                f"n1 sent {name} leaderCommit={peer.commit}, which covers {short(command)}, {why}",
                involved=[name],
                details={"index": peer.commit},
                rejected=_announcement(harness, name, peer.commit),
            )


def brings_entries(harness: Harness, request: ReceivedRequest, beyond: int = 0) -> bool:
    """Return whether a request would give its follower an entry after index `beyond`."""
    body, peer = request.body, harness.followers[request.peer]
    if isinstance(body, AppendEntries):
        matches = peer.has(body.prev_log_index, body.prev_log_term)
        return matches and bool(body.entries) and body.last[0] > beyond
    return isinstance(body, InstallSnapshot) and body.last[0] > beyond


def _holders(harness: Harness, command: str) -> tuple[int, str]:
    """Return the number of servers that have a command, and a clause that names them."""
    logs = harness.followers.items()
    names = ["n1", *(name for name, peer in logs if command in peer.commands_up_to(peer.last[0]))]
    return len(names), f"which is on {len(names)} of {len(logs) + 1} servers ({', '.join(names)})"


def _must_wait_for_a_majority(harness: Harness, command: str) -> None:
    number, clause = _holders(harness, command)
    if number < harness.majority:
        _must_not_commit(
            harness,
            command,
            f"{clause}; expected it to wait for {harness.majority}",
            req.COMMITS_BY_MAJORITY,
        )


async def majority(harness: Harness, interlude: Step, error: RPCError | None = None) -> None:
    """Check that only followers which have accepted an entry count toward its majority.

    The others acknowledge heartbeats, reject mismatches, and drop the entries. If there is an `error`,
    n3 replies with it instead.
    """
    base = harness.log.last[0]
    ready = set(harness.peers[len(harness.peers) + 2 - harness.majority :])  # one too few
    follow = harness.follow(n3=harness.log.prefix(max(base - 1, 0)))
    submitted = False
    # These are answered after the submit, when they no longer cover the log.
    snapshots: list[ReceivedRequest] = []

    def answer(request: ReceivedRequest) -> Reply | RPCError | None:
        if request.peer == "n3" and isinstance(request.body, InstallSnapshot) and not submitted:
            snapshots.append(request)
            return None
        if request.peer in ready or not brings_entries(harness, request, base):
            return follow(request)
        return error if request.peer == "n3" else None

    await harness.elect(answer)
    await harness.must_submit("x")
    submitted = True
    for request in snapshots:
        harness.reply(request, harness.followers["n3"].receive(request.body))
    await asyncio.sleep(REPLY_LIMIT + 1.5 * MAX_HEARTBEAT_GAP)  # so that its calls time out
    _must_wait_for_a_majority(harness, "x")
    ready.add("n2")
    await _submit(harness, answer, ready, "y")

    def failure(within: str) -> Violation:
        number, clause = _holders(harness, "y")
        unmet = req.REPAIRS if number < harness.majority else req.COMMITS
        return unmet.broken(f"n1 did not apply 'y', {clause}, {within}", involved=sorted(ready))

    await harness.wait(lambda: "y" in harness.commands, ELECTION_LIMIT, failure)
    await must_converge(harness, follow, "z")


async def unconfirmed_followers(harness: Harness, interlude: Step) -> None:
    """Check that neither a suggestion nor an acknowledgment from an earlier term counts as a copy.

    The group must have five servers, and only n3 accepts entries. n2 is silent. n4 and n5 have a shorter
    log that has diverged, and reply only to suggest its end.
    """
    base = harness.log.last[0]
    term = await harness.extend("a", "b", "c")
    await interlude(harness)
    stale = [Entry(term - 1, "stale")] * 2
    follow = harness.follow(
        **{name: harness.log.prefix(base, stale) for name in ("n2", "n4", "n5")}
    )

    def answer(request: ReceivedRequest) -> Reply | RPCError | None:
        body = request.body
        is_beyond = isinstance(body, AppendEntries) and body.prev_log_index > base + len(stale)
        replies = request.peer == "n3" or (request.peer != "n2" and is_beyond)
        return follow(request) if replies else None

    await harness.elect(answer)
    await asyncio.sleep(3 * REACTION_TIME)
    await harness.submit("x")
    await asyncio.sleep(1.5 * MAX_HEARTBEAT_GAP)
    _must_wait_for_a_majority(harness, "a")
    await must_converge(harness, follow, "y")


async def sends_entries(harness: Harness, interlude: Step) -> None:
    """Check that every follower receives the leader's log, and no large entry that it has acknowledged.

    The leader need not commit anything.
    """
    place = await _submit(harness, harness.follow(), set(harness.peers), "x".ljust(5_000, "."))

    def lagging() -> list[str]:
        return [name for name, peer in harness.followers.items() if not peer.has(*place)]

    await harness.until(
        lambda: not lagging(),
        APPLY_LIMIT,
        lambda: f"{lagging()[0]} replied to every request, but did not get {describe_entry(place)}",
        unmet=req.REPAIRS,
    )
    await asyncio.sleep(MAX_HEARTBEAT_GAP)
    since = len(harness.received)
    await asyncio.sleep(2 * MAX_HEARTBEAT_GAP)
    for _, peer, body, _ in harness.received[since:]:
        if isinstance(body, AppendEntries) and body.prev_log_index < place[0] <= body.last[0]:
            raise req.SENDS_ONCE.broken(
                f"{peer} acknowledged {describe_entry(place)}, a large command, and n1 sent it again "
                f"more than {MAX_HEARTBEAT_GAP:g} s later; expected only heartbeats",
                involved=[peer],
                details={"index": place[0]},
                rejected=harness.sending(body),
            )


async def alone(harness: Harness, interlude: Step) -> None:
    """Check that the only server of a group elects itself and commits, before and after `interlude`.

    `interlude` is an event such as a restart or a compaction (see `starting_states.State`).
    """
    for commands in (["x"], ["x", "y"]):
        await asyncio.sleep(ELECTION_LIMIT)
        if await harness.submit(commands[-1]) is None:
            raise req.LEADS_ALONE.broken(
                f"n1 is the only server of its group, but after {ELECTION_LIMIT:g} s submit returned None; "
                "expected it to be the leader",
                rejected=harness.submission(commands[-1]),
            )
        await harness.must_hold(commands)
        await interlude(harness)
    await asyncio.sleep(ELECTION_LIMIT)
    await harness.must_submit("z")
    await harness.must_hold(["x", "y", "z"])
    for check in cases(harness.cluster, {"the state machine calls submit": submit_from_apply}):
        await check(harness)
    for _ in cases(harness.cluster, {"apply submits 's' at its next call": None}):
        held = harness.machine
        await interlude(harness)  # after a restart, many entries commit at once
        await harness.cluster.ask(harness.server, "submit_from_apply", "s")
        await asyncio.sleep(ELECTION_LIMIT)
        await harness.must_submit("t")
        await harness.settle()
        # 's' may be missing, because a server need not be the leader when it applies old entries.
        if harness.machine not in ([*held, *new] for new in ("st", "ts", "t")):
            unmet = req.APPLIES_IN_ORDER if len(harness.machine) > len(held) + 1 else req.COMMITS
            raise unmet.broken(
                f"n1 applied {short(harness.machine)}; expected {short(held)} and then the new "
                "commands, each of them once",
                details={"action": "applied"},
            )


async def submit_from_apply(harness: Harness) -> None:
    """Check that the state machine of a leader with no open commands may call `submit` from `apply`."""
    since = len(harness.commands)
    await harness.cluster.ask(harness.server, "submit_from_apply", "r")
    await asyncio.gather(harness.must_submit("p"), harness.must_submit("q"))
    await harness.until(
        lambda: sorted(harness.commands[since:], key=str) == ["p", "q", "r"],
        APPLY_LIMIT,
        lambda: (
            "'p' and 'q' were submitted, and apply submitted 'r'; n1 applied "
            f"{short(harness.commands[since:])}; expected each of them once"
        ),
        unmet=req.COMMITS,
    )


async def old_terms(harness: Harness, interlude: Step) -> None:
    """Check that a leader does not commit entries of an earlier term by counting their replicas.

    The log has forty such entries, so that a leader that limits its batch size sends some of them
    without an entry of its own term. The followers acknowledge only those batches.
    """
    base = harness.log.last[0]
    term = await harness.extend("a", *range(100, 140), commit=1)
    await interlude(harness)
    lagging = {name: harness.log.prefix(base + 1) for name in ("n3", "n4", "n5")}
    follow, last = harness.follow(**lagging), harness.log.last[0]

    def only_old_entries(request: ReceivedRequest) -> Reply | RPCError | None:
        return None if brings_entries(harness, request, last) else follow(request)

    def slowly(request: ReceivedRequest) -> None:
        if not brings_entries(harness, request, last):
            harness.reply_slowly(request, harness.followers[request.peer].receive(request.body))

    own = await harness.elect(only_old_entries)
    await asyncio.sleep(0.5)
    harness.responder = slowly  # so that some acknowledgments arrive after the submit
    await asyncio.sleep(SLOW_REPLY)
    harness.responder = only_old_entries
    await harness.submit("x")
    await asyncio.sleep(0.3)
    why = f"entry {base + 2} of term {term}, although no follower has an entry of the current term {own}"
    _must_not_commit(harness, 100, why, req.COMMITS_OWN_TERM)
    await must_converge(harness, follow, "y")


async def repair(harness: Harness, interlude: Step) -> None:
    """Check that the leader brings followers with an empty, a short or a diverged log up to date."""
    base = harness.log.last[0]
    if base:
        await _repair(harness, "x", n4=harness.log.prefix(base - 1), n5=harness.log.prefix(base))
    term = await harness.extend("a", "b", "c", commit=1)
    await interlude(harness)
    commit = harness.log.commit
    diverged = harness.log.prefix(commit - 1, [Entry(term - 1, "lost")] * 9)
    await _repair(harness, "y", n4=diverged, n5=harness.log.prefix(commit))


async def empty_follower(harness: Harness) -> int:
    """Check that a leader with sixty entries repairs n3's empty log.

    Returns:
        The number of requests that it took to reach entry 1.
    """
    await harness.extend(*range(1, 61), commit=60)
    began, n3 = len(harness.received), Peer()
    await harness.elect(harness.follow(n3=n3))
    await harness.next(
        AppendEntries,
        ELECTION_LIMIT,
        lambda body: body.prev_log_index == 0,
        since=began,
        what="n3's log is empty, and its rejections have next_index=1, but n1 did not send entry 1",
        unmet=req.REPAIRS,
        involved=["n3"],
    )
    await harness.until(
        lambda: n3.entries[:60] == harness.log.entries,
        APPLY_LIMIT,
        lambda: f"n3 has {len(n3.entries)} entries; expected it to receive n1's first sixty",
        unmet=req.REPAIRS,
        involved=["n3"],
    )
    bodies = (request.body for request in harness.received[began:] if request.peer == "n3")
    previous = [body.prev_log_index for body in bodies if isinstance(body, AppendEntries)]
    return [*previous, 0].index(0) + 1


async def _repair(harness: Harness, command: str, **logs: Peer) -> None:
    follow = harness.follow(n3=Peer(), **logs)
    await must_converge(harness, follow, command)


async def _release(harness: Harness, held: Iterable[tuple[ReceivedRequest, Reply]]) -> None:
    """Deliver the replies that were held back, so that they all reach the server at once."""

    async def send() -> None:
        for request, reply in held:
            harness.reply(request, reply)

    harness.cluster.injected("delayed replies reach n1 together")
    await harness.together(send())


async def late_replies(harness: Harness, interlude: Step) -> None:
    """Check that a leader still brings its followers up to date if their replies arrive late.

    Later replies overtake n3's first rejection and n4's first acknowledgment. All of n5's
    rejections arrive together.
    """
    await harness.extend("a", "b", "c", commit=1)
    await interlude(harness)
    follow = harness.follow(n3=Peer(), n4=Peer(), n5=Peer())
    held: list[tuple[ReceivedRequest, Reply]] = []

    def delay(request: ReceivedRequest) -> Reply | None:
        first = all(other.peer != request.peer for other, _ in held)
        late = {"n3": first, "n4": first and brings_entries(harness, request), "n5": True}
        reply = harness.followers[request.peer].receive(request.body)
        if not late.get(request.peer):
            return reply
        held.append((request, reply))
        return None

    await harness.elect(delay)
    await asyncio.sleep(3 * REACTION_TIME)
    await harness.submit("x")
    await asyncio.sleep(MAX_HEARTBEAT_GAP - 5 * REACTION_TIME)  # a reply may take that long
    await _release(harness, held[:])
    await harness.elect(follow)
    await harness.until(
        lambda: all(
            peer.last == harness.followers["n2"].last for peer in harness.followers.values()
        ),
        ELECTION_LIMIT,
        lambda: (
            "n3, n4 and n5 began with empty logs, and some of their replies arrived late; "
            "the followers' logs end at indexes "
            f"{[peer.last[0] for peer in harness.followers.values()]}; expected equal logs"
        ),
        unmet=req.REPAIRS,
    )
    await asyncio.sleep(MAX_HEARTBEAT_GAP)
    since = len(harness.received)
    await asyncio.sleep(0.5)
    for name, number in Counter(request.peer for request in harness.received[since:]).items():
        if number > MAX_IDLE_RATE:  # twice the limit, because the time is short
            raise req.IDLE_RATE.broken(
                f"{name} has all entries, and n1 sent it {number} requests in 0.5 s "
                f"without new commands; expected at most {MAX_IDLE_RATE} per second",
                involved=[name],
            )
    await must_converge(harness, follow, "y")


async def replies_in_flight(harness: Harness, interlude: Step) -> None:
    """Check that a leader counts a reply only for the entries that its request carried.

    Delayed replies arrive together, after the leader has appended a newer entry.
    """
    follow = harness.follow()
    await must_converge(harness, follow, "w")
    held: list[tuple[ReceivedRequest, Reply]] = []
    base = harness.followers["n2"].last[0]

    def answer(request: ReceivedRequest) -> Reply | RPCError | None:
        """Reply so that only n2 receives the command "y".

        n2 replies at once. n3's replies about "x" and n4's replies to heartbeats are held back.
        """
        heartbeat = not brings_entries(harness, request, base)
        if request.peer == "n2" or (heartbeat and request.peer != "n4"):
            return follow(request)
        if heartbeat or (request.peer == "n3" and not brings_entries(harness, request, base + 1)):
            held.append((request, harness.followers[request.peer].receive(request.body)))
        return None

    await harness.elect(answer)
    await harness.until(
        lambda: bool(held),
        ELECTION_LIMIT,
        "n1 was elected, but sent n4 no heartbeat",
        unmet=req.KEEPS_CONTACT,
        involved=["n4"],
    )
    await harness.submit("x")
    # the leader may send x again meanwhile
    await asyncio.sleep(MAX_HEARTBEAT_GAP - 5 * REACTION_TIME)
    await harness.submit("y")
    await asyncio.sleep(3 * REACTION_TIME)
    await _release(harness, held[::-1])
    await asyncio.sleep(3 * REACTION_TIME)
    _must_wait_for_a_majority(harness, "y")
    await must_converge(harness, follow, "z")


async def requests_of_an_old_term(harness: Harness, interlude: Step) -> None:
    """Check that a reelected leader ignores the replies to the requests of its earlier term.

    n3 receives those requests late, so its replies have the new term. n4's replies are late themselves.
    """
    await harness.extend("a", "b", commit=1)
    await interlude(harness)
    follow = harness.follow(n3=Peer(), n4=Peer())
    held: list[tuple[ReceivedRequest, Reply | None]] = []

    def hold_entries(request: ReceivedRequest) -> Reply | RPCError | None:
        if request.peer not in ("n3", "n4") or not brings_entries(harness, request):
            return follow(request)
        reply = harness.followers["n4"].receive(request.body) if request.peer == "n4" else None
        held.append((request, reply))
        return None

    await harness.elect(hold_entries)
    await asyncio.sleep(3 * REACTION_TIME)
    old, n4 = held[:], harness.followers["n4"]
    await harness.extend()
    harness.follow(n3=Peer(), n4=n4.prefix(n4.last[0]))
    term = await harness.elect(hold_entries)
    await asyncio.sleep(REACTION_TIME)
    harness.cluster.injected("replies to requests of an earlier term reach n1")
    for request, reply in old:
        harness.reply(request, reply or harness.followers["n3"].receive(request.body))
    await asyncio.sleep(REACTION_TIME)
    status = await harness.status()
    if status != (term, True):
        raise req.KEEPS_LEADING.broken(
            f"n1 was the leader of term {term} and received replies to its requests of an earlier "
            f"term; now it reports {status}; expected no change",
            details={"led": term},
        )
    await must_converge(harness, follow, "x")


async def unanswered_snapshot(
    harness: Harness, interlude: Step, error: RPCError | None = None
) -> None:
    """Check that a leader keeps contact with n3 and n4, whose copies of its snapshot are lost.

    If there is an `error`, n4 replies with it instead. In the end both accept the snapshot, but n4
    takes almost as long to reply as the handout allows.
    """
    follow = harness.follow(n3=Peer(), n4=Peer())

    def answer(request: ReceivedRequest) -> Reply | RPCError | None:
        if not isinstance(request.body, InstallSnapshot) or request.peer not in ("n3", "n4"):
            return follow(request)
        return error if request.peer == "n4" else None

    await harness.elect(answer)
    began = harness.cluster.now
    await asyncio.sleep(MAX_UNANSWERED_SILENCE + MARGIN)
    harness.must_keep_contact(began, "n3")

    def slow_install(request: ReceivedRequest) -> Reply | RPCError | None:
        if request.peer != "n4" or not isinstance(request.body, InstallSnapshot):
            return follow(request)
        harness.reply_slowly(request, harness.followers["n4"].receive(request.body))
        return None

    await must_converge(harness, slow_install, "x")
