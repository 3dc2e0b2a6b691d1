"""The cause of a second holder or of a long wait, from the puts that the fake store has handled.

The labs `lock` and `lease` share it. A program may store any values, so it never interprets them.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable, Mapping
from itertools import takewhile
from typing import NamedTuple

from autograder.checkers import MAYBE, Operation
from autograder.checkers.history import short
from autograder.cluster.runner.violation import record_of, timed_out
from autograder.suites.support.wire import Body, Mistake, Wire, cites, evidence_of
from autograder.testing import Requirement

_SETTLED = 2_000_000  # microseconds in which a client should have acted on a reply
_CANCELED = ("wait_in_vain", "acquire_in_vain")


class Cause(enum.Enum):
    """The event behind a failure."""

    OVERWRITTEN = "an acquire overwrote the holder's value"
    HOLDER_GONE = "the lock was freed or taken after its holder had disappeared"
    FOREIGN_RELEASE = "a release overwrote another holder's value"
    CANCELED = "a canceled acquire overwrote the holder's value"
    SAME_VALUE = "two clients put the same value"
    NO_PUT = "an acquire returned without an applied put"
    TRUSTED_MAYBE = "an acquire returned right after a rejected put had raised Maybe"
    IGNORED_MAYBE = "an acquire kept waiting after an applied put had raised Maybe"
    NOT_FREED = "the holder's release returned without an applied put"
    IDLE_RELEASE = "a client that held nothing changed the store in its release"
    SHARED_KEY = "an acquire waits for a key that belongs to another name"
    STILL_WAITING = "an acquire has not returned, for an unknown reason"


class Write(NamedTuple):
    """A put that has reached the store, at a time in microseconds."""

    operation: Operation
    body: Body
    now: int
    applied: bool
    maybe: bool

    def __str__(self) -> str:
        outcome = ("applied" if self.applied else "rejected") + " and raised Maybe" * self.maybe
        return (
            f"{_describe(self.operation)} put {short(self.body.value)} on version {self.body.version} "
            f"of the key {short(self.body.key)} at {self.now / 1e6:.4f} s, which was {outcome}"
        )


class Audit:
    """The puts of a failed run, with the requirement that the lab cites for each cause."""

    def __init__(self, wire: Wire, requirements: Mapping[Cause, Requirement]) -> None:
        self._wire = wire
        self._requirements = requirements
        self._writes: list[Write] = []
        versions: dict[str, int] = {}
        maybes = {call.message.number for call, reply in wire.replies if reply.code == MAYBE}
        order = {e.message.number: n for n, e in enumerate(wire.cluster.trace.events) if e.message}
        for call in sorted(wire.calls, key=lambda call: order[call.message.number]):
            if call.body.type == "put" and call.arrived is not None:
                applied = call.body.version == versions.setdefault(call.body.key, 0)
                versions[call.body.key] += applied
                if call.operation:
                    maybe = call.message.number in maybes
                    self._writes.append(
                        Write(call.operation, call.body, call.arrived, applied, maybe)
                    )
        self._applied = [write for write in self._writes if write.applied]
        self._acquires = _released_acquires(wire.cluster.history)

    def two_holders(self, first: Operation, second: Operation) -> Mistake:
        """Explain why two acquires have both returned."""
        for holder in (first, second):
            if mistake := self._intrusion(holder):
                return mistake
        for acquire, other in ((second, first), (first, second)):
            if not _of(acquire, self._applied):
                return self._unearned(acquire, other)
        writes = (_of(acquire, self._applied)[-1] for acquire in (first, second))
        earlier, later = sorted(writes, key=lambda write: write.now)
        is_gone = not self._is_running(earlier.operation)
        cause = Cause.HOLDER_GONE if is_gone else Cause.OVERWRITTEN
        is_next = (later.body.key, later.body.version) == (
            earlier.body.key,
            earlier.body.version + 1,
        )
        return self._blame(cause, f"{earlier}. Then {later}", later.operation if is_next else None)

    def _intrusion(self, holder: Operation) -> Mistake | None:
        """Find a put by anything but an acquire that replaced the holder's value."""
        own = _of(holder, self._applied)
        since = own[-1].now if own else holder.invoked
        keys = {call.body.key for call in self._wire.calls if call.operation is holder}
        write = next((w for w in self._applied if w.now > since and w.body.key in keys), None)
        if write is None or write.operation.name == "acquire":
            return None
        culprit, puts = write.operation, _of(write.operation, self._applied)
        if write.now < (holder.returned or 0) and write is puts[0] and self._held(culprit):
            return None  # the previous holder may hand the lock over
        causes = {"release": Cause.FOREIGN_RELEASE, "forget": Cause.HOLDER_GONE}
        proof = f"While {holder.client} was the holder, {write}"
        if puts[0] is not write and puts[0].maybe:
            proof += ". Its earlier put had raised Maybe, but had been applied too"
        return self._blame(causes.get(culprit.name, Cause.CANCELED), proof, culprit)

    def _unearned(self, acquire: Operation, other: Operation) -> Mistake:
        """Explain an acquire that returned although none of its puts was applied."""
        puts = _of(acquire, self._writes)
        calls = [call for call in self._wire.calls if call.operation is acquire]
        values = {write.body.value for write in _of(other, self._applied)}
        if puts and puts[-1].body.value in values:
            proof = f"{other.client} and {acquire.client} both put {short(puts[-1].body.value)}"
            return self._blame(Cause.SAME_VALUE, proof, acquire)
        if puts and calls[-1].body.type == "put":
            cause = Cause.TRUSTED_MAYBE if puts[-1].maybe else Cause.NO_PUT
            return self._blame(
                cause, f"{puts[-1]}. It then returned without another request", acquire
            )
        proof = f"{_describe(acquire)} returned without an applied put"
        if puts:
            proof = f"{puts[-1]}. It returned without an applied put"
        if calls and (reply := calls[-1].reply_during(acquire)) and reply.value in values:
            proof += f", after reading {short(reply.value)}, which {other.client} had stored"
        return self._blame(Cause.NO_PUT, proof, acquire)

    def long_wait(self) -> Mistake | None:
        """Explain why an acquire has missed its deadline."""
        history = self._wire.cluster.history
        pending = [o for o in history if o.name == "acquire" and o.returned is None]
        if not (waiters := [*filter(self._is_running, pending)]):
            return None
        waiter = waiters[-1]
        calls = [call for call in self._wire.calls if call.operation is waiter]
        if not calls:
            return self._blame(Cause.STILL_WAITING, f"{_describe(waiter)} has sent no request")
        writes = [write for write in self._applied if write.body.key == calls[-1].body.key]
        proof = f"{waiter.client} sent its last request at {calls[-1].sent / 1e6:.3f} s"
        if (puts := _of(waiter, self._writes)) and not puts[-1].applied:
            proof = f"{puts[-1]}. {proof}"
        if not writes:
            return self._blame(Cause.STILL_WAITING, proof)
        if all(write.operation.args != waiter.args for write in writes):
            proof = f"{writes[-1]}. {_describe(waiter)} reads the same key"
            return self._blame(Cause.SHARED_KEY, proof, waiter)
        last = [write for write in writes if write.operation.args == waiter.args][-1]
        # Leases that their owners do not recognize expire and replace each other.
        ignored = [*takewhile(lambda w: w.maybe and w.operation in waiters, reversed(writes))]
        if ignored and self._wire.cluster.engine.now - ignored[-1].now > _SETTLED:
            proof = f"{ignored[-1]}. That acquire is still waiting"
            return self._blame(Cause.IGNORED_MAYBE, proof, ignored[-1].operation)
        proof = f"The last change: {last}. {proof}"
        return self._stuck(last) or self._blame(Cause.STILL_WAITING, proof)

    def _stuck(self, last: Write) -> Mistake | None:
        """Find the reason why the client that changed the lock last still blocks it."""
        writer, cluster = last.operation, self._wire.cluster
        if writer.name == "release" and not self._held(writer):
            return self._blame(Cause.IDLE_RELEASE, f"{last}, although it held nothing", writer)
        for release in cluster.history:
            if release.returned is not None and self._held(release) is writer:
                puts = _of(release, self._writes)
                proof = f"{_describe(release)} returned, but the store has received no put from it"
                return self._blame(Cause.NOT_FREED, str(puts[-1]) if puts else proof, release)
        return None

    def _held(self, release: Operation) -> Operation | None:
        """Return the acquire that an operation releases, if it is a holder's release."""
        return self._acquires.get(id(release))

    def _is_running(self, operation: Operation) -> bool:
        return self._wire.cluster.members[operation.node].running

    def _blame(self, cause: Cause, proof: str, culprit: Operation | None = None) -> Mistake:
        return Mistake(self._requirements[cause], f"{proof}.", culprit.client if culprit else "")


def find_mistake(
    requirements: Mapping[Cause, Requirement], wire: Wire, error: Exception
) -> Mistake | None:
    """Return the mistake behind a second holder or a missed deadline."""
    # On the student's own store, the puts prove nothing about the lock.
    is_fake = wire.server not in wire.cluster.members
    audit = Audit(wire, requirements) if is_fake and all(c.operation for c in wire.calls) else None
    if timed_out(error) and record_of(error) is None:
        return (audit.long_wait() if audit else None) or Mistake(requirements[Cause.STILL_WAITING])
    evidence = evidence_of(error)
    if not audit or [operation.name for operation in evidence] != ["acquire", "acquire"]:
        return None
    mistake = audit.two_holders(*evidence)
    # A trusted Maybe also explains two equal tokens.
    is_maybe = mistake.requirement is requirements[Cause.TRUSTED_MAYBE]
    return mistake if is_maybe or cites(error, requirements[Cause.OVERWRITTEN]) else None


def _released_acquires(history: Iterable[Operation]) -> dict[int, Operation | None]:
    """Map the `id` of each release to the acquire that it ends."""
    held, acquires = {}, {}
    for operation in history:
        if operation.name == "acquire":
            held[operation.client, operation.args] = operation
        elif operation.name == "release":
            acquires[id(operation)] = held.pop((operation.client, operation.args), None)
    return acquires


def _of(operation: Operation, writes: list[Write]) -> list[Write]:
    return [write for write in writes if write.operation is operation]


def _describe(operation: Operation) -> str:
    names = dict.fromkeys(_CANCELED, "canceled acquire") | {"forget": "discarded Lock"}
    name = names.get(operation.name, operation.name)
    return f"{operation.client}'s {name} of {', '.join(map(short, operation.args))}"
