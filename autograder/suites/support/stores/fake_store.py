"""A fake versioned store that runs inside the test, which controls how and when it replies.

It reports `Maybe` only where a correct clerk on an unreliable network could: for a put that was
applied, or for a put that was rejected because the key has a different version.
"""

from __future__ import annotations

import asyncio
import math
from collections import defaultdict
from collections.abc import Callable
from random import Random
from typing import Any, NamedTuple

import msgspec

from autograder.checkers import MAYBE
from autograder.suites.support.clerks.versioned_clerk import Entry
from autograder.suites.support.operations.endpoints import error_body, send_reply
from autograder.suites.support.operations.rates import BURST_FACTOR, longest_gap, peak_per_second
from autograder.suites.support.operations.requests import MISMATCH, MISSING, OK
from autograder.testkit import Cluster, Message
from labs.node import MalformedRequest, Unavailable
from labs.node.messages import DECODE_ERRORS, decode_envelope

_NOTABLE_DELAY = 0.4  # seconds from which a report lists a late reply as a fault
SPIN = 300  # requests of one operation in a second, from which it is costly to simulate
_THROTTLE = 0.1  # seconds
_MAYBE_STREAK, _MAYBE_PERIOD = 10, 0.5  # the puts in a row, or the seconds, that a fault lasts


class Get(msgspec.Struct, tag_field="type", tag="get"):
    """The wire format of a get request."""

    key: str


class Put(msgspec.Struct, tag_field="type", tag="put"):
    """A put request, with its `key`, `value` and `version`."""

    key: str
    value: str
    version: int


class HandledRequest(NamedTuple):
    """A request that the store has executed or rejected.

    Attributes:
        now: The time in seconds.
        client: The ID of the process that sent the request.
        request: The get or put.
        error: The error code of the rejection, or `OK` (0).
        message: The request's message.
    """

    now: float
    client: str
    request: Get | Put
    error: int
    message: Message

    @property
    def applied(self) -> bool:
        """Whether the request is a put that was applied."""
        return isinstance(self.request, Put) and self.error == OK

    @property
    def allows_maybe(self) -> bool:
        """Whether a correct clerk could raise `Maybe` for this request."""
        return isinstance(self.request, Put) and self.error in (OK, MISMATCH)


class ReplyMode(NamedTuple):
    """The fault that the fake store injects into one reply.

    If `maybe` is set, it reports `Maybe` in place of the true outcome, provided that a correct
    clerk could. The reply is delayed by `late` seconds.
    """

    maybe: bool = False
    late: float = 0.0


Policy = Callable[[HandledRequest], ReplyMode]
decode_request = msgspec.json.Decoder(Get | Put).decode


def no_faults(asked: HandledRequest) -> ReplyMode:
    """Reply immediately with the true outcome."""
    return ReplyMode()


def all_late(seconds: float) -> Policy:
    """Return a policy that delays every reply by `seconds`, which also slows down polling clients."""
    return lambda asked: ReplyMode(late=seconds)


def always_maybe(asked: HandledRequest) -> ReplyMode:
    """Report `Maybe` for every put that was applied or was rejected for its version."""
    return ReplyMode(maybe=True)


def unreliable(random: Random) -> Policy:
    """Return a policy that reports `Maybe` for a third of the puts and delays replies by up to 30 ms."""
    return lambda asked: ReplyMode(random.random() < 1 / 3, random.uniform(0, 0.03))


def late_maybe_for(client: str) -> Policy:
    """Return a policy that reports `Maybe`, one second late, for every put from the process `client`."""

    def policy(asked: HandledRequest) -> ReplyMode:
        own = asked.client == client and isinstance(asked.request, Put)
        return ReplyMode(maybe=True, late=1.0) if own else ReplyMode()

    return policy


class FakeStore:
    """A versioned store whose replies the test controls.

    Attributes:
        id: The store's address in the cluster.
        policy: The function that chooses the `ReplyMode` for each request.
        requests: All requests that were executed or rejected, in order.
        busy: The number of upcoming requests that get `Unavailable` and are not executed.
        maybes_sent: The number of replies so far that were `Maybe`.
        ends_maybes: Whether a call that keeps putting soon gets a definite reply, whatever the policy.
    """

    def __init__(self, cluster: Cluster, policy: Policy = no_faults, id: str = "store") -> None:
        self.id = id
        self.policy = policy
        self.requests: list[HandledRequest] = []
        self.busy = 0
        self.maybes_sent = 0
        self.ends_maybes = False
        self._maybes: dict[int | None, list[float]] = {}  # each call's streak, as times
        self._cluster = cluster
        self._entries: dict[str, Entry] = {}
        cluster.attach(id, self._receive)

    def contents(self) -> frozenset[tuple[str, str]]:
        """Return all pairs of a key and its value."""
        return frozenset((key, entry.value) for key, entry in self._entries.items())

    async def check_request_rate(self, most: int, seconds: float, client: str = "") -> None:
        """Check for `seconds` that the one waiting client sends at most `most` requests per second.

        A single second may have a quarter more, because a client may poll quickly when it starts to
        wait. If `client` is set, only the requests from that process count.
        """
        before = len(self.requests)
        times: list[float] = []
        for waited in range(math.ceil(seconds)):
            await asyncio.sleep(min(1, seconds - waited))
            times = [each.now for each in self.requests[before:] if client in ("", each.client)]
            if len(times) > most * seconds:  # the mean can no longer be met
                seconds = min(seconds, waited + 1)
                break
        mean, peak = len(times) / seconds, peak_per_second(times)
        # Legal bursts can raise the mean if the period ends with a fraction of a second.
        assert min(mean, peak) <= most, (
            f"the store received {mean:.0f} requests per second while one client waited, "
            f"on average over {seconds:g} s; the limit is {most}"
        )
        assert peak <= BURST_FACTOR * most, (
            f"the store received {peak} requests in one second while one client waited; the limit is {most}"
        )

    def check_polling_interval(
        self, client: str, since: float, seconds: float, latency: float = 0.0
    ) -> None:
        """Check that the process `client` has polled at least every `seconds` after time `since`.

        The `latency` of each reply extends the limit.
        """
        times = (each.now for each in self.requests if each.client == client)
        pause = longest_gap([since, *(time for time in times if time >= since), self._cluster.now])
        assert pause <= seconds + latency, (
            f"a waiting client in {client} sent no request for {pause:.1f} s; expected one at least every "
            f"{seconds:g} s, so that it notices a release in time"
        )

    def _receive(self, message: Message) -> None:
        """Execute a request, and reply as the policy specifies."""
        body = decode_envelope(message.line).body
        try:
            request = decode_request(body)
        except DECODE_ERRORS as malformed:
            send_reply(self._cluster, message, error_body(MalformedRequest.code, str(malformed)))
            return
        if self.busy:
            self.busy -= 1
            send_reply(self._cluster, message, error_body(Unavailable.code, "the store is busy"))
            return
        error, reply = self._execute(request)
        handled = HandledRequest(self._cluster.now, message.src, request, error, message)
        self.requests.append(handled)
        mode = self.policy(handled)
        if self.ends_maybes and handled.allows_maybe:
            mode = self._limit_streak(message.operation, mode)
        if mode.maybe and handled.allows_maybe:
            reply = error_body(MAYBE, "the put may have been applied")
            self.maybes_sent += 1
            outcome = "an applied" if handled.applied else "a rejected"
            self._cluster.injected(f"the store reports Maybe for {outcome} put")
        if mode.late >= _NOTABLE_DELAY:
            self._cluster.injected(f"the store delays a reply by {mode.late:g} s")
        send_reply(self._cluster, message, reply, max(mode.late, self._least_delay(message)))

    def _limit_streak(self, operation: int | None, mode: ReplyMode) -> ReplyMode:
        """Return a put's reply mode, without faults if its call has had enough `Maybe`s in a row."""
        times = [*self._maybes.pop(operation, ()), self._cluster.now]
        if len(times) > _MAYBE_STREAK or times[-1] - times[0] > _MAYBE_PERIOD:
            return ReplyMode()
        if mode.maybe:
            self._maybes[operation] = times
        return mode

    def _least_delay(self, message: Message) -> float:
        return 0.0

    def _execute(self, request: Get | Put) -> tuple[int, dict[str, Any]]:
        """Execute a request, and return its error code (or `OK`) and the body of the reply."""
        entry = self._entries.get(request.key)
        if isinstance(request, Get):
            if entry is None:
                return MISSING, error_body(MISSING, "there is no such key")
            return OK, {"type": "get_ok", **entry._asdict()}
        version = entry.version if entry else 0
        if request.version != version:
            error = MISMATCH if entry else MISSING
            return error, error_body(error, f"the version is {version}")
        self._entries[request.key] = Entry(request.value, version + 1)
        return OK, {"type": "put_ok"}


class ThrottlingStore(FakeStore):
    """A store that replies slowly to an operation that spins, which makes it cheap to simulate.

    Use it in tests that do not measure the request rate. It sets `ends_maybes`, so a test may demand
    progress under any policy.
    """

    def __init__(self, cluster: Cluster, policy: Policy = no_faults) -> None:
        super().__init__(cluster, policy)
        self.ends_maybes = True
        self._arrivals: dict[int | None, list[float]] = defaultdict(list)

    def _least_delay(self, message: Message) -> float:
        times = self._arrivals[message.operation]
        if _is_spinning(times):
            self._cluster.injected(f"the store slows down a call that sent {SPIN} requests in 1 s")
            return _THROTTLE
        times.append(self._cluster.now)
        if _is_spinning(times) and self._shares_a_task(message.src):
            times.clear()
        return 0.0

    def _shares_a_task(self, node: str) -> bool:
        """Return whether an acquire has sent no request, so another call's task may send them for it."""
        return any(
            (each.node, each.name) == (node, "acquire") and index not in self._arrivals
            for index, each in enumerate(self._cluster.history)
        )


def _is_spinning(times: list[float]) -> bool:
    return len(times) >= SPIN and times[-1] - times[-SPIN] < 1
