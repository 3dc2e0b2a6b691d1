"""Scenarios for a leader's time limits (rules 2 to 4), for each load and each behavior of its followers."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from functools import cached_property, partial
from typing import Any, NamedTuple

from autograder.base.wording import short
from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.one_server import Harness
from autograder.suites.raft.harness.scripted_peers import ReceivedRequest, Responder
from autograder.suites.raft.harness.timing import (
    APPLY_LIMIT,
    COMMIT_LIMIT,
    ELECTION_LIMIT,
    LONG_OUTAGE,
    MARGIN,
    MAX_ELECTION_TIMEOUT,
    REACTION_TIME,
)
from autograder.suites.raft.harness.wire import Reply, describe_entry
from autograder.suites.raft.scenarios.follower_rules import COMMANDS, ODD_COMMANDS
from autograder.suites.raft.scenarios.leader_rules import (
    brings_entries,
    must_converge,
    not_caught_up,
)
from autograder.testkit import cases, pairwise
from labs.node import RPCError, Unavailable

# Seconds between the commands of a stream. It begins faster than a leader's batches, and slows down to
# a rate that is still above that of its heartbeats.
_FAST_INTERVAL, _SLOW_INTERVAL = 0.002, 0.02
_LARGE_COMMAND = 70_000  # bytes


class Followers(NamedTuple):
    """The behavior of the followers in a group of three.

    Attributes:
        reply: Replies to a request, given the reply function of a correct follower.
        first_only: Whether `reply` applies only to each follower's first request with new entries.
        prompt: The followers that reply at once. If there are any, the network counts as fast.
        limit: The seconds within which the leader must apply the first command.
        checks_latency: Whether the leader must apply every command within 30 ms.
    """

    reply: Callable[[Harness, ReceivedRequest], Reply | RPCError | None]
    first_only: bool = False
    prompt: tuple[str, ...] = ()
    limit: float = APPLY_LIMIT
    checks_latency: bool = False


def _at_once(harness: Harness, request: ReceivedRequest) -> Reply:
    return harness.followers[request.peer].receive(request.body)


def _only_n2(harness: Harness, request: ReceivedRequest) -> Reply | None:
    return _at_once(harness, request) if request.peer == "n2" else None


def _lose_reply(harness: Harness, request: ReceivedRequest) -> None:
    _at_once(harness, request)


def _slowly(harness: Harness, request: ReceivedRequest) -> None:
    harness.reply_slowly(request, _at_once(harness, request))


FAST = {
    "all followers reply": Followers(_at_once, prompt=("n2", "n3")),
    "n3 is down": Followers(_only_n2, prompt=("n2",)),
}
LOW_LATENCY = {name: each._replace(checks_latency=True) for name, each in FAST.items()}
SLOW = {"each reply takes 0.2 s": Followers(_slowly)}
LOSSY = {
    "the first request to each follower is lost": Followers(lambda *_: None, first_only=True),
    "the first reply of each follower is lost": Followers(_lose_reply, first_only=True),
}
# The handout does not limit the pause after an error, so this limit is generous.
FULL = {
    "each follower raises Unavailable once": Followers(
        lambda *_: Unavailable("the disk is full"), first_only=True, limit=ELECTION_LIMIT
    )
}


class _Submission(NamedTuple):
    place: tuple[int, int]
    command: Any
    time: float


class _Trial:
    """One load on a leader whose followers are up to date."""

    def __init__(self, harness: Harness, followers: Followers) -> None:
        self._harness, self._followers = harness, followers
        self._began, self._since = harness.cluster.now, len(harness.received)
        self._base = harness.followers["n2"].last[0]
        self._submitted: list[_Submission] = []
        self._affected: set[str] = set()
        harness.responder = self._respond

    def _respond(self, request: ReceivedRequest) -> Reply | RPCError | None:
        if self._followers.first_only:
            new = brings_entries(self._harness, request, self._base)
            if request.peer in self._affected or not new:
                return _at_once(self._harness, request)
            self._affected.add(request.peer)
        return self._followers.reply(self._harness, request)

    @property
    def _elapsed(self) -> float:
        return self._harness.cluster.now - self._began

    async def _submit(self, command: Any) -> None:
        # A leader may step down while no majority replies, and then rejects further commands.
        may_reject = self._submitted and not self._followers.prompt
        place = await (self._harness.submit if may_reject else self._harness.must_submit)(command)
        if place is None:
            return
        if not all(each.place != place for each in self._submitted):
            raise req.TRUE_PLACE.broken(
                f"submit({short(command)}) returned {describe_entry(place)}, as an earlier call did; "
                "expected a new entry for each call",
                details={"index": place[0]},
                rejected=self._harness.submission(command),
            )
        self._submitted.append(_Submission(place, command, self._harness.cluster.now))

    async def one_command(self) -> None:
        """Submit a single command."""
        await self._submit(self._harness.command())

    async def large_command(self) -> None:
        """Submit a command that is larger than a typical limit on the size of a request."""
        await self._submit(self._harness.command().ljust(_LARGE_COMMAND, "."))

    async def burst(self) -> None:
        """Submit several commands at once, of which two are equal."""
        await asyncio.gather(*map(self._submit, COMMANDS))

    async def odd_burst(self) -> None:
        """Submit several commands at once, of which most are empty."""
        await asyncio.gather(*map(self._submit, ODD_COMMANDS))

    async def stream(self) -> None:
        """Submit commands until the first is applied and each follower has been sent two requests."""
        await self.one_command()
        while self._elapsed < APPLY_LIMIT and (self._overdue() or self._fewest_requests() < 2):
            early = self._followers.prompt and self._elapsed < 2 * COMMIT_LIMIT
            await asyncio.sleep(_FAST_INTERVAL if early and self._overdue() else _SLOW_INTERVAL)
            await self.one_command()

    def _fewest_requests(self) -> int:
        counts = Counter(request.peer for request in self._harness.received[self._since :])
        return min(counts[peer] for peer in self._harness.peers)

    @cached_property  # because the command may be large, and `_overdue` runs after every event
    def _first_entry(self) -> str:
        place, command, _ = self._submitted[0]
        return f"{short(command)}, {describe_entry(place)},"

    def _overdue(self) -> str:
        """Describe what the leader has yet to do for the first command, or return ""."""
        place, entry = self._submitted[0].place, self._first_entry
        if place[0] not in self._harness.applied_at:
            return f"n1 did not apply {entry}"
        for peer in self._followers.prompt:
            if self._harness.followers[peer].commit < place[0]:
                return f"n1 applied {entry} but did not make {peer} commit it"
        return ""

    async def check(self, follow: Responder) -> None:
        """Check the time limits, and that all servers get all commands without a further one."""
        harness, limit = self._harness, self._followers.limit
        with suppress(AssertionError):
            await harness.cluster.until(
                lambda: not self._overdue(), max(limit - self._elapsed, 0) + MARGIN
            )
        if self._overdue():
            index = self._submitted[0].place[0]
            unmet = req.SENDS_COMMIT_INDEX if index in harness.applied_at else req.COMMITS
            raise unmet.broken(f"{self._overdue()} within {limit:g} s", details={"index": index})
        if self._followers.checks_latency:
            await asyncio.sleep(COMMIT_LIMIT + REACTION_TIME)
            self._check_latencies()
        if self._followers.prompt:
            harness.must_keep_contact(self._began)
        harness.responder = follow
        await self._must_converge()

    def _check_latencies(self) -> None:
        now = self._harness.cluster.now
        for place, command, time in self._submitted:
            took = self._harness.applied_at.get(place[0], now) - time
            if took >= COMMIT_LIMIT + REACTION_TIME:
                raise req.LATENCY.broken(
                    f"n1 had not applied {short(command)}, {describe_entry(place)}, {1000 * took:.0f} ms "
                    f"after it was submitted; expected at most {1000 * COMMIT_LIMIT:g} ms",
                    details={"index": place[0]},
                    rejected=self._harness.application(command),
                )

    async def _must_converge(self) -> None:
        harness, last = self._harness, max(each.place for each in self._submitted)
        await harness.until(
            lambda: last[0] in harness.applied_at,
            ELECTION_LIMIT,
            f"n1 did not apply {describe_entry(last)}, the last that was submitted,",
            unmet=req.COMMITS,
            details={"index": last[0]},
        )
        applied = {(index, term): command for index, term, command in harness.applied}
        for place, command, _ in self._submitted:
            found = short(applied[place]) if place in applied else "nothing"
            if found != short(command):
                raise req.APPLIES_IN_ORDER.broken(
                    f"submit({short(command)}) returned {describe_entry(place)}, but n1 applied "
                    f"{found} for it; expected that command",
                    details={"index": place[0], "action": "applied"},
                    rejected=harness.application(applied.get(place), place[0]),
                )
        for peer in harness.peers:
            await _must_catch_up(harness, peer, last, ELECTION_LIMIT, "replies to every request")


Loads = Mapping[str, Callable[[_Trial], Awaitable[None]]]
_LOADS: Loads = {
    "one command": _Trial.one_command,
    "several commands at once": _Trial.burst,
    "a steady stream of commands": _Trial.stream,
}
ODD_LOADS: Loads = {"empty commands": _Trial.odd_burst, "a large command": _Trial.large_command}


async def under_load(
    harness: Harness, behaviors: Mapping[str, Followers], loads: Loads = _LOADS
) -> None:
    """Check a newly elected leader in a group of three with each behavior and each load."""
    await harness.extend()
    follow = harness.follow()
    await must_converge(harness, follow, harness.command())
    for followers, load in cases(harness.cluster, pairwise(behaviors, loads)):
        trial = _Trial(harness, followers)
        await load(trial)
        await trial.check(follow)


async def distant_follower(harness: Harness) -> None:
    """Check that a leader repairs n3's empty log although each of its replies takes 0.2 s."""

    def answer(request: ReceivedRequest) -> Reply | RPCError | None:
        behavior = _slowly if request.peer == "n3" else _at_once
        return behavior(harness, request)

    await harness.extend("a")
    harness.follow(n3=Peer())
    await must_converge(harness, answer, harness.command())


async def long_outage(harness: Harness, commands: int) -> None:
    """Check that a leader keeps trying to reach n3, which misses some commands, and then repairs it."""
    follow = harness.follow()
    await harness.elect(partial(_only_n2, harness))
    places = [await harness.must_submit(harness.command()) for _ in range(commands)]
    began = harness.cluster.now
    await asyncio.sleep(LONG_OUTAGE)
    harness.must_keep_contact(began)
    harness.responder = follow
    event = f"began to reply after {LONG_OUTAGE:g} s of silence"
    await _must_catch_up(harness, "n3", places[-1], MAX_ELECTION_TIMEOUT, event)


async def _must_catch_up(
    harness: Harness, name: str, place: tuple[int, int], timeout: float, event: str
) -> None:
    peer = harness.followers[name]
    failure = partial(not_caught_up, harness, name, event, place)
    await harness.wait(lambda: peer.commit >= place[0], timeout, failure)


async def must_reach_n3(harness: Harness, number: int) -> None:
    """Wait until the leader has sent n3 the commands 1 to `number`."""
    n3, wanted = harness.followers["n3"], [*range(1, number + 1)]
    await harness.until(
        lambda: n3.commands_up_to(n3.last[0]) == wanted,
        APPLY_LIMIT,
        lambda: (
            f"n3 has {short(n3.commands_up_to(n3.last[0]))}, and its log ends with "
            f"{describe_entry(n3.last)}; expected it to receive the commands 1 to {number}"
        ),
        unmet=req.REPAIRS,
        involved=["n3"],
    )
