"""The cause of a second holder or of a long wait, from the puts that the store has handled.

The labs `lock` and `lease` share it. A program may store any values, so it never interprets them.
"""

from __future__ import annotations

import enum
import math
from collections import defaultdict
from collections.abc import Iterable, Mapping
from itertools import pairwise, takewhile
from typing import NamedTuple

from autograder.checkers import MAYBE, Operation
from autograder.checkers.history import short
from autograder.cluster.runner.violation import record_of, timed_out
from autograder.suites.support.last_requests import brief, describe_requests
from autograder.suites.support.lock_driver import CANCELED
from autograder.suites.support.requests import MISMATCH, MISSING
from autograder.suites.support.wire import Body, Call, Mistake, Wire, cites, evidence_of
from autograder.testing import Requirement

_SETTLED = 2_000_000  # microseconds in which a client should have acted on a reply
_PROMPT = 1_000  # microseconds in which a server replies unless it waits
# The microseconds after which each of these operations cancels its acquire.
_CANCELED = {"wait_in_vain": 100_000, "acquire_in_vain": 50_000}
_PHASES = (
    "until that acquire returned",
    "in the test's critical section",
    "more until the release's put arrived",
    "more until the put of a waiting client arrived",
)


class Cause(enum.Enum):
    """The event behind a failure."""

    OVERWRITTEN = "an acquire overwrote the holder's value"
    HOLDER_GONE = "the lock was freed or taken after its holder had disappeared"
    FOREIGN_RELEASE = "a release overwrote another holder's value"
    LATE_RELEASE = "a release returned before its put arrived, and the client acquired again"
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
    sent: int = 0
    found: int = 0  # the key's version when the put arrived
    retried: bool = False  # if so, `maybe` assumes a correct clerk
    canceled: int | None = None  # the time at which the test canceled the operation

    @property
    def is_claim(self) -> bool:
        """Whether an acquire sent the put before any cancellation."""
        return self.operation.name == "acquire" and self.sent < (self.canceled or math.inf)

    @property
    def is_late(self) -> bool:
        """Whether the put arrived after its operation had returned."""
        return self.operation.returned is not None and self.operation.returned < self.now

    @property
    def precedes_cancel(self) -> bool:
        """Whether the put was sent before the test could cancel its acquire."""
        return self.sent < self.operation.invoked + _CANCELED.get(self.operation.name, 0)

    def __str__(self) -> str:
        outcome = "applied" if self.applied else f"rejected (the key had version {self.found})"
        if self.retried:
            outcome += "; the clerk must raise Maybe, because a retry was rejected"
        elif self.maybe:
            outcome += " and raised Maybe"
        if self.is_late and self.operation.name in ("acquire", "release") and not self.canceled:
            outcome += f" after that {self.operation.name} had already returned"
        sender = describe(self.operation)
        if self.precedes_cancel:
            sender = self.operation.client  # in its acquire, or in the release that follows it
        key = "" if (self.body.key,) == self.operation.args else f" of key {brief(self.body.key)}"
        return (
            f"{sender} put {brief(self.body.value)} on version {self.body.version}{key} "
            f"at {self.now / 1e6:.4f} s, which was {outcome}"
        )


class Audit:
    """The puts of a failed run, with the requirement that the lab cites for each cause."""

    def __init__(self, wire: Wire, requirements: Mapping[Cause, Requirement]) -> None:
        self._wire = wire
        self._requirements = requirements
        self._writes: list[Write] = []
        versions: dict[str, int] = {}
        maybes = {call.message.number for call, reply in wire.replies if reply.code == MAYBE}
        retried = _retried_puts(wire)
        cancels = _cancellations(wire.cluster.history)
        done: set[tuple[int, Body]] = set()
        order = {e.message.number: n for n, e in enumerate(wire.cluster.trace.events) if e.message}
        for call in sorted(wire.calls, key=lambda call: order[call.message.number]):
            if call.body.type == "put" and call.arrived is not None:
                found = versions.setdefault(call.body.key, 0)
                applied = call.body.version == found
                versions[call.body.key] += applied
                put = id(call.operation), call.body
                if call.operation and put not in done:
                    maybe = call.message.number in maybes or put in retried
                    fate = call.arrived, applied, maybe, call.sent, found, put in retried
                    canceled = cancels.get(id(call.operation))
                    self._writes.append(Write(call.operation, call.body, *fate, canceled))
                if applied:
                    done.add(put)
        self._applied = [write for write in self._writes if write.applied]
        self._acquires = _released_acquires(wire.cluster.history)

    def two_holders(self, first: Operation, second: Operation) -> Mistake:
        """Explain why two acquires have both returned."""
        overlap = max(first.returned or 0, second.returned or 0)
        for holder in (first, second):
            if mistake := self._intrusion(holder, overlap):
                return mistake
        for acquire in (second, first):
            if all(write.now > (acquire.returned or 0) for write in self._claims(acquire)):
                return self._unearned(acquire)
        writes = (self._claims(acquire)[-1] for acquire in (first, second))
        earlier, later = sorted(writes, key=lambda write: write.found)
        owner, taker = earlier.operation, later.operation
        if earlier.body.key != later.body.key:
            keys = " and ".join(short(write.body.key) for write in (earlier, later))
            return self._blame(Cause.OVERWRITTEN, f"Their last puts had different keys: {keys}")
        cause = Cause.OVERWRITTEN if self._is_running(owner) else Cause.HOLDER_GONE
        successor = earlier.body.key, earlier.body.version + 1
        later = next(w for w in self._applied if (w.body.key, w.body.version) == successor)
        if not later.is_claim:
            return self._blame(cause, str(earlier), shown=taker)
        proof = (
            f"{later.operation.client} put {brief(later.body.value)} over the value that {owner.client} "
            f"had stored as version {later.found}, {(later.now - earlier.now) / 1e6:.3f} s earlier"
        )
        return self._blame(cause, proof, later.operation)._replace(moment=later.sent)

    def _claims(self, acquire: Operation) -> list[Write]:
        """Return an acquire's applied puts, or else the put that it took over from a canceled one."""
        if own := _of(acquire, self._applied):
            return own
        calls = [c for c in self._wire.calls if c.operation is acquire and c.arrived]
        seen = max((call.arrived or 0 for call in calls), default=acquire.invoked)
        last = [w for w in self._applied if w.operation.args == acquire.args and w.now < seen][-1:]
        return [
            w for w in last if w.canceled and w.is_claim and w.operation.client == acquire.client
        ]

    def _intrusion(self, holder: Operation, until: int) -> Mistake | None:
        """Find a put by anything but an acquire that replaced the holder's value up to `until`."""
        own = self._claims(holder)
        since = own[-1].now if own else holder.invoked
        keys = {call.body.key for call in self._wire.calls if call.operation is holder}
        write = next((w for w in self._applied if w.now > since and w.body.key in keys), None)
        if write is None or write.now > until or write.is_claim:
            return None
        culprit, puts = write.operation, _of(write.operation, self._applied)
        if (released := self._held(culprit)) and write is puts[0]:
            if not own and write.is_late and culprit.client == holder.client:
                proof = f"{write}. Meanwhile, its next acquire returned without an applied put"
                return self._blame(Cause.LATE_RELEASE, proof, culprit)
            if own and not self._claims(released):
                return self._unearned(released)
            if not own or write.now < (holder.returned or 0):
                return None  # the previous holder may free the lock or hand it over
        causes = {"release": Cause.FOREIGN_RELEASE, "forget": Cause.HOLDER_GONE}
        proof = f"While {holder.client} was the holder, {write}"
        values = {w.body.value for w in self._writes if w.operation.client == culprit.client}
        if own and culprit.client != holder.client and own[-1].body.value in values:
            proof += f". {holder.client} and {culprit.client} both put {brief(own[-1].body.value)}"
        if write.precedes_cancel:
            return self._blame(Cause.OVERWRITTEN, proof, culprit)
        if puts[0] is not write and puts[0].maybe and not puts[0].retried:
            proof += ". Its earlier put had raised Maybe, but had been applied too"
        elif culprit.name == "release" and not released:
            proof += self._previous_call(culprit)
        return self._blame(causes.get(culprit.name, Cause.CANCELED), proof, culprit)

    def _unearned(self, acquire: Operation) -> Mistake:
        """Explain an acquire that returned although none of its puts was applied."""
        puts = _of(acquire, self._writes)
        calls = [call for call in self._wire.calls if call.operation is acquire]
        claims = (w for w in self._applied if w.operation.name == "acquire" and w.body.value)
        owners = {w.body.value: w.operation for w in claims if w.operation.client != acquire.client}
        if puts and calls[-1].body.type == "get" and (owner := owners.get(puts[-1].body.value)):
            both = (
                f"{owner.client} (in process {owner.node}) and {acquire.client} (in {acquire.node})"
            )
            mistake = self._blame(
                Cause.SAME_VALUE, f"{both} both put {brief(puts[-1].body.value)}", acquire
            )
            return mistake._replace(moment=calls[0].sent)
        if puts and puts[-1].is_late:
            return self._blame(Cause.NO_PUT, str(puts[-1]), acquire)
        if not calls:
            proof = f"{describe(acquire)} returned without a request{self._previous_call(acquire)}"
            return self._blame(Cause.NO_PUT, proof, acquire)
        if puts and puts[-1].maybe and calls[-1].body.type == "put":
            proof = f"{puts[-1]}. It then returned without another request"
            return self._blame(Cause.TRUSTED_MAYBE, proof, acquire)
        proof = f"{acquire.client}'s acquire returned "
        proof += "although its put was not applied" if puts else "without sending a put"
        if (reply := calls[-1].reply_during(acquire)) and (owner := owners.get(reply.value)):
            proof += f", after reading {brief(reply.value)}, which {owner.client} had stored"
            proof += " (both run in one process)" * (owner.node == acquire.node)
        return self._blame(Cause.NO_PUT, proof, acquire)

    def _previous_call(self, operation: Operation) -> str:
        earlier = takewhile(lambda each: each is not operation, self._wire.cluster.history)
        own = [o for o in earlier if (o.client, o.args) == (operation.client, operation.args)]
        own = [each for each in own if each.name != "cancel"]
        if all(each.name == "release" for each in own):
            return f". {operation.client} had not called acquire before"
        return f". The object's previous call was {describe(own[-1])}"

    def long_wait(self) -> Mistake | None:
        """Explain why an acquire has missed its deadline."""
        history, now = self._wire.cluster.history, self._wire.cluster.engine.now
        pending = [o for o in history if o.name == "acquire" and o.returned is None]
        if not (waiters := [*filter(self._is_running, pending)]):
            return None
        last_calls = {(o.client, o.args): o for o in history if o.name in ("acquire", "release")}
        held = {
            o.args
            for o in last_calls.values()
            if o.name == "acquire" and o.returned and o.result != CANCELED and self._is_running(o)
        }
        waiter = ([each for each in waiters if each.args not in held] or waiters)[-1]
        calls = [call for call in self._wire.calls if call.operation is waiter]
        if not calls:
            return self._blame(Cause.STILL_WAITING, f"{describe(waiter)} has sent no request")
        read = ([call for call in calls if call.body.type == "get"] or calls)[-1]
        key = read.body.key
        if not (writes := [write for write in self._applied if write.body.key == key]):
            proof = f"No put has created the key {short(key)}"
            return self._blame(Cause.STILL_WAITING, proof, shown=waiter)
        if all(write.operation.args != waiter.args for write in writes):
            both = f"{describe(writes[-1].operation)} and {describe(waiter)}"
            return self._blame(Cause.SHARED_KEY, f"{both} use the same key {short(key)}", waiter)
        last = [write for write in writes if write.operation.args == waiter.args][-1]
        # Leases that their owners do not recognize expire and replace each other.
        ignored = [*takewhile(lambda w: w.maybe and w.operation in waiters, reversed(writes))]
        if ignored and now - ignored[-1].now > _SETTLED:
            return self._unclaimed(ignored[::-1])
        proof = (
            f"The key last changed at {last.now / 1e6:.3f} s: {describe(last.operation)} stored "
            f"{brief(last.body.value)} as version {last.found + 1}"
        )
        if last.operation in waiters:
            waiter, proof = last.operation, f"{proof}, but has still not returned"
        elif len(writes) > 1 and last is writes[-1] and last.body.value == writes[-2].body.value:
            proof += ", which left the value unchanged"
        has_stopped_reading = read.received and now - read.received[0][0] > _SETTLED
        culprit = waiter if has_stopped_reading and read.sent < last.now else None
        return self._stuck(last) or self._blame(Cause.STILL_WAITING, proof, culprit, waiter)

    def slowest_turn(self) -> str:
        """Describe the longest time from one holder's put to the next holder's put."""
        writes = sorted(self._applied, key=lambda write: write.body.key)
        turns = [
            (took.now, took.operation.returned, freed.operation.invoked, freed.now, after.now)
            for took, freed, after in zip(writes, writes[1:], writes[2:], strict=False)
            if took.operation.returned and self._held(freed.operation) is took.operation
            if took.body.key == after.body.key and after.operation.invoked <= freed.now
        ]
        times = max(turns, key=lambda t: t[1] - t[0] + t[4] - t[2], default=())
        spans = zip(pairwise(times), _PHASES, strict=False)
        lines = "".join(f"\n{(end - start) / 1e6:.3f} s {phase}" for (start, end), phase in spans)
        return lines and f"In the slowest turn, these times passed after the winning put:{lines}"

    def _unclaimed(self, writes: list[Write]) -> Mistake:
        """Explain consecutive applied puts that raised Maybe, whose acquires are all still waiting."""
        first = writes[0]
        rival = next((write for write in writes if write.operation is not first.operation), None)
        if rival is None or rival.now - first.now > _SETTLED:
            proof = f"{first}. That acquire is still waiting"
            return self._blame(Cause.IGNORED_MAYBE, proof, first.operation)
        proof = (
            f"{first}. {rival.operation.client} overwrote the key only "
            f"{(rival.now - first.now) / 1e6:.3f} s later. The last {len(writes)} applied puts all "
            "came from acquires that are still waiting"
        )
        return self._blame(Cause.STILL_WAITING, proof, shown=rival.operation)

    def _stuck(self, last: Write) -> Mistake | None:
        """Find the reason why the client that changed the lock last still blocks it."""
        writer, cluster = last.operation, self._wire.cluster
        if writer.name == "release" and not self._held(writer):
            return self._blame(Cause.IDLE_RELEASE, f"{last}, although it held nothing", writer)
        for release in cluster.history:
            if release.returned is not None and self._held(release) is writer:
                puts = _of(release, self._writes)
                proof = f"{describe(release)} returned, but the store has received no put from it"
                return self._blame(Cause.NOT_FREED, str(puts[-1]) if puts else proof, release)
        return None

    def _held(self, release: Operation) -> Operation | None:
        """Return the acquire that an operation releases, if it is a holder's release."""
        return self._acquires.get(id(release))

    def _is_running(self, operation: Operation) -> bool:
        return self._wire.cluster.members[operation.node].running

    def _blame(
        self,
        cause: Cause,
        proof: str,
        culprit: Operation | None = None,
        shown: Operation | None = None,
    ) -> Mistake:
        """Return a mistake whose proof ends with the last requests of `culprit` or `shown`."""
        # The wire does not show the outcomes that the student's clerk has reported to the lock.
        at_fault = culprit.client if culprit and not _is_own_store(self._wire) else ""
        shown = culprit or shown
        requests = describe_requests(self._wire, shown, describe(shown)) if shown else ""
        moment = culprit.returned if culprit else None
        return Mistake(self._requirements[cause], f"{proof}.\n{requests}".strip(), at_fault, moment)


def find_mistake(
    requirements: Mapping[Cause, Requirement], wire: Wire, error: Exception
) -> Mistake | None:
    """Return the mistake behind a second holder or a missed deadline."""
    wrong_reply = _is_own_store(wire) and not _replies_are_correct(wire)
    is_traceable = not wrong_reply and all(call.operation for call in wire.calls)
    audit = Audit(wire, requirements) if is_traceable else None
    if timed_out(error) and record_of(error) is None:
        return (audit.long_wait() if audit else None) or Mistake(requirements[Cause.STILL_WAITING])
    evidence = evidence_of(error)
    if not audit or [operation.name for operation in evidence] != ["acquire", "acquire"]:
        return None
    mistake = audit.two_holders(*evidence)
    # A trusted Maybe also explains two equal tokens.
    is_maybe = mistake.requirement is requirements[Cause.TRUSTED_MAYBE]
    return mistake if is_maybe or cites(error, requirements[Cause.OVERWRITTEN]) else None


def _is_own_store(wire: Wire) -> bool:
    return wire.server in wire.cluster.members


def _replies_are_correct(wire: Wire) -> bool:
    """Return whether the server has answered each request at once, exactly as the fake would."""
    entries: dict[str, Body] = {}
    for call, reply in wire.replies:
        request = call.body
        correct = entry = entries.get(request.key, Body("error", code=MISSING))
        if request.type == "put" and request.version == entry.version:
            entries[request.key] = Body("get_ok", value=request.value, version=entry.version + 1)
            correct = Body("put_ok")
        elif request.type == "put":
            correct = Body("error", code=entry.code or MISMATCH)
        if reply != correct:
            return False
    now = wire.cluster.engine.now
    return all(
        (call.answered or now) - call.arrived <= _PROMPT for call in wire.calls if call.arrived
    )


def _retried_puts(wire: Wire) -> set[tuple[int, Body]]:
    """Return the operation's `id` and the body of each put that was lost once and then rejected."""
    attempts: dict[tuple[int, Body], list[Call]] = defaultdict(list)
    for call in wire.calls:
        attempts[id(call.operation), call.body].append(call)
    return {
        put
        for put, calls in attempts.items()
        if calls[0].lost and any(reply.code == MISMATCH for _, reply in calls[-1].received)
    }


def _released_acquires(history: Iterable[Operation]) -> dict[int, Operation | None]:
    """Map the `id` of each release to the acquire that it ends."""
    held, acquires = {}, {}
    for operation in history:
        if operation.name == "acquire" and operation.result != CANCELED:
            held[operation.client, operation.args] = operation
        elif operation.name == "release":
            acquires[id(operation)] = held.pop((operation.client, operation.args), None)
    return acquires


def _cancellations(history: Iterable[Operation]) -> dict[int, int]:
    """Map the `id` of each canceled call to the time of its cancellation."""
    calls = {}
    times: dict[int, int] = {}
    for operation in history:
        if operation.name != "cancel":
            calls[operation.client, operation.args] = operation
        else:
            times.setdefault(id(calls[operation.client, operation.args]), operation.invoked)
    return times


def _of(operation: Operation, writes: list[Write]) -> list[Write]:
    return [write for write in writes if write.operation is operation]


def describe(operation: Operation) -> str:
    """Name an operation in the student's terms, such as "c1's acquire of 'a'"."""
    names = dict.fromkeys(_CANCELED, "canceled acquire") | {"forget": "discarded Lock"}
    names["discard"] = "discarded object"
    name = names.get(operation.name, operation.name)
    if operation.result == CANCELED:
        name = f"canceled {name}"
    return f"{operation.client}'s {name} of {', '.join(map(short, operation.args))}"
