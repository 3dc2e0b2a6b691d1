"""The judge of a clerk, which compares each call's outcome with its requests and their replies.

An unfounded outcome gets a safety label only if it is also false.

The comment at a branch is an example of a call that reaches it. It lists the fate of each attempt, and
then the call's outcome: "lost, PutOk -> Maybe" is a put that raised Maybe after its retry had succeeded.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import chain, groupby, pairwise
from typing import NamedTuple

from autograder.base.wording import format_call, short
from autograder.checkers import MAYBE, Operation
from autograder.suites.kv import requirements as req
from autograder.suites.support.clerks.cancellation import CANCELED
from autograder.suites.support.operations.requests import MISMATCH, MISSING
from autograder.suites.support.operations.wire import Call, Mistake, StoreBody, Wire, is_pending
from autograder.testkit import Kind, Requirement
from labs.node import CallTimeout, RPCError

_MAX_FATES = 3  # groups of attempts that a message describes
_PROMPT = 10_000  # microseconds for which a clerk must wait for a reply
_RESULTS = {None, MISSING, MISMATCH}  # the codes of the replies that end a call


class RetryLimits(NamedTuple):
    """The most seconds between two attempts and the most attempts per second, with their requirements."""

    interval: float
    for_interval: Requirement
    rate: int
    for_rate: Requirement


CORE_LIMITS = RetryLimits(10.0, req.RETRY_INTERVAL, 200, req.REQUEST_RATE)
TIGHT_LIMITS = RetryLimits(5.0, req.SHORT_RETRY_INTERVAL, 50, req.LOW_REQUEST_RATE)


def clerk_mistakes(wire: Wire, operations: Iterable[Operation]) -> Iterator[Mistake]:
    """Yield the mistakes in these calls that no behavior of the server excuses."""
    for operation in operations:
        if operation.name in ("get", "put") and operation.error != CANCELED:
            attempts = ObservedAttempts(wire, operation)
            mistakes = [*filter(None, (attempts.wrong_request(), attempts.wrong_outcome()))]
            if mistakes and not _has_twin(wire, operation):
                yield from mistakes


def timing_mistakes(
    wire: Wire, operations: Iterable[Operation], limits: RetryLimits
) -> Iterator[Mistake]:
    """Yield a mistake for each call that retried too late or too often."""
    for operation in operations:
        attempts = ObservedAttempts(wire, operation)
        yield from filter(None, (attempts.long_pause(limits), attempts.high_rate(limits)))


class ObservedAttempts:
    """The requests that a clerk sent for one operation, and their replies.

    They are recognized by their content, because a clerk may send them from any task.
    """

    def __init__(self, wire: Wire, operation: Operation) -> None:
        self._wire = wire
        self._operation = operation
        sent = wire.sent_during(operation)
        self._from_own_task = [call for call in sent if call.operation is operation]
        self.calls = [call for call in sent if self._is_own(call)]
        self._replies = [call.reply_during(operation) for call in self.calls]
        self._codes = [reply.code for reply in self._replies if reply]
        self._times = [*(c.sent for c in self.calls), operation.returned or wire.cluster.engine.now]
        self._prompt = {  # the codes of the replies that no timeout can have hidden
            reply.code
            for call, retry in zip(self.calls, self._times[1:], strict=True)
            for now, reply in call.received
            if now <= min(retry, call.sent + _PROMPT)
        }

    def _is_own(self, call: Call) -> bool:
        sender = call.operation
        if call.body.type == "put" and sender and is_request_of(call, sender):
            return sender is self._operation
        return is_request_of(call, self._operation)

    @property
    def has_outcome(self) -> bool:
        """Whether any attempt has promptly received a result or a rejection."""
        return bool(self._prompt & _RESULTS)

    @property
    def extra(self) -> list[Call]:
        """The requests of another type that the operation sent, such as a put's Get."""
        return [call for call in self._from_own_task if call.body.type != self._operation.name]

    @property
    def timing(self) -> str:
        """A sentence with the times between the attempts, or "" if there was no retry."""
        gaps = [f"{(b.sent - a.sent) / 1e6:.3g}" for a, b in pairwise(self.calls)]
        shown = [*gaps[:2], "...", *gaps[-3:]] if len(gaps) > 6 else gaps
        return f" Seconds between the attempts: {', '.join(shown)}." if gaps else ""

    def wrong_outcome(self) -> Mistake | None:
        """Return the mistake of a clerk whose outcome does not follow from its replies."""
        operation = self._operation
        if operation.returned is None:
            return None
        if operation.error not in _RESULTS:
            broken = self._wrong_error()
        else:
            broken = self._wrong_put() if operation.name == "put" else self._wrong_get()
        if broken is None:
            return None
        mistake = self._blame_outcome(broken, operation.returned)
        if broken.kind is not Kind.SAFETY:
            return mistake
        if not self._is_true(operation.returned):
            # applied but its reply lost, PreconditionFailed -> PreconditionFailed
            return self._other_request() or mistake._replace(proof=mistake.proof + self._truth())
        if operation.name == "get":
            # The clerk puts 'a', and a get returns ('a', 1) without a request. Nobody else has
            # written, and the clerk may know the entry from its other calls.
            return None
        # lost before it arrived, PreconditionFailed -> PreconditionFailed, which is true by luck.
        # Without any Put: a put of version 0 sends a Get, sees version 1 -> PreconditionFailed
        return mistake.without_harm() if self.calls else mistake._replace(requirement=req.ONLY_PUT)

    def _applied_puts(self) -> list[Call]:
        applied = (call for call, reply in self._wire.replies if reply.type == "put_ok")
        return [call for call in applied if call.body.key == self._operation.args[0]]

    def _truth(self) -> str:
        """Return a sentence with the entry that a get should have seen, or "" if there was none."""
        puts = [
            put for put in self._applied_puts() if (put.answered or 0) < self._operation.invoked
        ]
        if self._operation.name != "get" or not puts:
            return ""
        return f" When it began, the key had {short(puts[-1].body.value)} with version {len(puts)}."

    def _is_true(self, returned: int) -> bool:
        """Return whether the outcome agrees with the puts that the server has applied.

        The call's replies don't justify the outcome, so the clerk has guessed. The key's version is
        the number of applied puts, which lies between `first` and `last` during the call.
        """
        operation = self._operation
        puts = self._applied_puts()
        first = sum((put.answered or 0) < operation.invoked for put in puts)
        last = sum((put.arrived or 0) <= returned for put in puts)
        versions = range(first, last + 1)  # of the key during the call
        if operation.name == "get":
            # 'a' was put before the get, and 'b' during it: ('a', 1) and ('b', 2) are both true. At
            # version 0 the entry is None, like the result of a get that raised KeyDoesNotExist.
            entries = [(puts[n - 1].body.value, n) if n else None for n in versions]
            return (operation.result and tuple(operation.result)) in entries
        if operation.error is None:
            # applied but its reply lost, PreconditionFailed -> success is true, because one of the
            # call's own attempts was applied before it returned.
            return any(put in self.calls for put in puts[:last])
        # A rejection is false if an attempt was applied, even after the call. It is also false if
        # no reply arrived and the key had the put's version throughout: lost -> PreconditionFailed
        has_reason = bool(self._codes) or [*versions] != [operation.args[2]]
        return has_reason and not any(put in self.calls for put in puts)

    def _blame(self, broken: Requirement, proof: str, request: Call | None = None) -> Mistake:
        """Return the clerk's mistake in one request, or else in the operation's outcome."""
        operation = self._operation
        rejected = [request.message if request else None, operation]
        return Mistake(broken, proof, operation.client, evidence=(operation,), rejected=rejected)

    def _blame_outcome(self, broken: Requirement, now: int) -> Mistake:
        operation = self._operation
        outcome = f"returned {'normally' if operation.name == 'put' else short(operation.result)}"
        if operation.error is not None:
            outcome = f"raised {StoreBody(code=operation.error).name}"
        proof = f"{self} The {operation.name} then {outcome}."
        lost = (call.operation for call in self._wire.calls if call.lost and call.sent < now)
        retried = [each for each in lost if each and each.node == operation.node]
        if concurrent := [each for each in self._wire.cluster.history if _overlap(each, operation)]:
            proof += f" The same clerk ran {concurrent[-1]} concurrently."
        elif retried and broken is req.NO_MAYBE_WITHOUT_RETRY:
            proof += (
                f" Another operation, {retried[-1].client}'s {retried[-1]}, had lost a message."
            )
        return self._blame(broken, proof)

    def _other_request(self) -> Mistake | None:
        """Return the mistake of a call that has sent the request of another call."""
        operation = self._operation
        sent = [call for call in self._from_own_task if call.body.type == operation.name]
        others = [call for call in sent if not is_request_of(call, operation)]
        # put('x', 'b', 1) and put('x', 'c', 1) share a clerk, and the first retries with 'c'.
        return self._blame_request(req.OWN_REQUEST, others[0]) if others else None

    def wrong_request(self) -> Mistake | None:
        """Return the mistake of a clerk that has sent a request for which no caller had asked."""
        operation, history = self._operation, self._wire.cluster.history
        for call in (each for each in self._from_own_task if each.body.type == operation.name):
            is_probe = operation.name == "get" and self.calls
            asked = (each.args for each in chain([operation], history))
            if not is_probe and arguments(call.body) not in asked:
                # put('x', 'a', 0) retries with version 1. A get that also reads another key is
                # harmless.
                return self._blame_request(req.SAME_REQUEST, call)
        return None

    def _blame_request(self, broken: Requirement, call: Call) -> Mistake:
        client = self._operation.client
        verb = "retried with" if self._times[0] < call.sent else "sent"
        request = f"{describe_request(call.body)} to {call.message.dest}"
        return self._blame(broken, f"For {self._operation}, {client} {verb} {request}.", call)

    def long_pause(self, limits: RetryLimits) -> Mistake | None:
        """Return the mistake of a clerk that has waited too long for its next attempt."""
        times = sorted([*self._times, *(call.sent for call in self._from_own_task)])
        gaps = (((end - start) / 1e6, end) for start, end in pairwise(times))
        pause, end = next((gap for gap in gaps if gap[0] > limits.interval + 0.1), (0, None))
        if not pause or (self.has_outcome and not self._operation.returned):
            # No long pause; or PutOk, and the call never returns, which breaks another rule.
            return None
        # lost, and then no attempt for 12 s
        proof = f"The clerk was silent for {pause:.1f} s. {self}{self.timing}"
        retry = next(
            (call for call in (*self.calls, *self._from_own_task) if call.sent == end), None
        )
        return self._blame(limits.for_interval, proof, retry)._replace(moment=end)

    def high_rate(self, limits: RetryLimits) -> Mistake | None:
        """Return the mistake of a clerk that has sent too many attempts in a second."""
        for first, last in zip(self.calls, self.calls[limits.rate :], strict=False):
            if (span := (last.sent - first.sent) / 1e6) < 0.99:  # timers may round a period down
                # 201 attempts in 0.8 s, because each one times out after 4 ms
                proof = f"The clerk sent {limits.rate + 1} requests in {span:.2f} s. {self}"
                return self._blame(limits.for_rate, proof, last)
        return None

    def _wrong_error(self) -> Requirement | None:
        """Judge `Maybe`, or any other error that is not a rejection."""
        error, is_put = self._operation.error or 0, self._operation.name == "put"
        last = self._replies[-1] if self.calls else None
        is_refused = last is not None and last.code not in _RESULTS
        if (
            is_put
            and is_refused
            and None in self._replies
            and RPCError.from_code(error, "").definite
        ):
            # no reply, Unavailable -> Unavailable, although the first Put may have been applied
            return req.OPEN_AFTER_UNAVAILABLE
        if last and error == last.code:
            # Unavailable -> Unavailable
            return None
        if error == MAYBE and not is_put:
            # lost, KeyDoesNotExist -> Maybe
            return req.NO_MAYBE_FOR_GET
        if error == CallTimeout.code or not (is_refused or _RESULTS & {*self._codes}):
            # lost, lost -> CallTimeout or Maybe
            return req.KEEPS_RETRYING
        if error == MAYBE:
            return self._needless_maybe(is_refused)
        # Allowed: no reply, Unavailable -> Crashed, which leaves the outcome open.
        # Wrong: PreconditionFailed -> Aborted
        return None if is_refused else req.RIGHT_ERROR

    def _needless_maybe(self, is_refused: bool) -> Requirement | None:
        if self._replies[-1] == StoreBody("put_ok") or None in self._prompt:
            # lost, PutOk -> Maybe; or, without a retry, PutOk -> Maybe
            return req.NO_MAYBE_AFTER_SUCCESS if None in self._replies else req.RIGHT_ERROR
        if len(self.calls) > 1:
            # no reply, PreconditionFailed -> Maybe
            return None
        # Unavailable -> Maybe; or PreconditionFailed -> Maybe
        return req.RIGHT_ERROR if is_refused else req.NO_MAYBE_WITHOUT_RETRY

    def _wrong_put(self) -> Requirement | None:
        error, codes = self._operation.error, self._codes
        if error in codes and error != MISMATCH:
            # lost, PutOk -> success; or KeyDoesNotExist -> KeyDoesNotExist
            return None
        if MISMATCH in codes and (None in self._replies or None in codes):
            # a prompt PutOk, PreconditionFailed -> PreconditionFailed, which ignores the PutOk; or
            # no reply, PreconditionFailed -> PreconditionFailed or success, instead of Maybe
            return req.REPORTS_REPLY if None in self._prompt else req.MAYBE_AFTER_RETRY
        if error in codes:
            # PreconditionFailed -> PreconditionFailed
            return None
        # KeyDoesNotExist -> PreconditionFailed, the wrong rejection; or lost -> success
        return (
            req.RIGHT_REJECTION if error and {MISSING, MISMATCH} & {*codes} else req.REPORTS_REPLY
        )

    def _wrong_get(self) -> Requirement | None:
        operation = self._operation
        if operation.error is not None:
            # Wrong: Unavailable -> KeyDoesNotExist
            return None if operation.error in self._codes else req.MISSING_KEY
        entries = [(r.value, r.version) for r in self._replies if r and r.code is None]
        match operation.result:
            case [value, version] if (value, version) in entries:
                return None
            case [str(), int(version)] if entries and version == entries[-1][1]:
                # GetOk('a', 1) -> ('b', 1)
                return req.CURRENT_ENTRY
            case [str(value), int()] if entries and value == entries[-1][0]:
                # GetOk('a', 1) -> ('a', 0)
                return req.CURRENT_ENTRY
            case [str(), int()]:
                # KeyDoesNotExist -> ('', 0); or lost -> the entry from an earlier get
                return req.MISSING_KEY if MISSING in self._codes else req.FRESH_READ
        # GetOk('a', 1) -> 'a', which is not a pair
        return req.DOCUMENTED_OUTCOME

    def __str__(self) -> str:
        subject = f"{self._operation.client}'s {self._operation}"
        fates, first = [], 1
        for fate, group in groupby(map(_fate, self.calls, self._replies, self._times[1:])):
            last = first + len([*group]) - 1
            span = f"{first} {'and' if last == first + 1 else 'to'} {last}"
            which = f"attempt {first}" if first == last else f"attempts {span} each"
            fates.append(f"{which if len(self.calls) > 1 else 'the only attempt'} {fate}")
            first = last + 1
        unsent = f"the clerk sent no {self._operation.name.title()}"
        extra = (
            f" The {self._operation.name} sent a {self.extra[0].body.name}." if self.extra else ""
        )
        return f"For {subject}, {'; '.join(fates[-_MAX_FATES:]) or unsent}.{extra}"


def arguments(request: StoreBody) -> tuple[str | int, ...]:
    """Return the arguments of the clerk's method for a request."""
    return (request.key, request.value, request.version)[: 3 if request.type == "put" else 1]


def describe_request(request: StoreBody) -> str:
    """Describe a request, for example as "get('x')"."""
    return format_call(request.type, *arguments(request))


def describe_reply(reply: StoreBody) -> str:
    """Describe a reply, for example as "GetOk('a', 1)"."""
    is_entry = reply.type == "get_ok"
    return format_call(reply.name, reply.value, reply.version) if is_entry else reply.name


def is_request_of(call: Call, operation: Operation) -> bool:
    """Return whether a request has an operation's arguments, and was sent during that operation."""
    request = call.body.type, arguments(call.body)
    return request == (operation.name, operation.args) and is_pending(operation, call.sent)


def _has_twin(wire: Wire, put: Operation) -> bool:
    """Return whether a put's process ran an equal put meanwhile, whose requests look the same."""
    return put.name == "put" and any(
        (other.node, other.name, other.args) == (put.node, put.name, put.args)
        and _are_concurrent(other, put)
        for other in wire.cluster.history
    )


def _are_concurrent(one: Operation, other: Operation) -> bool:
    first, second = sorted((one, other), key=lambda operation: operation.invoked)
    return one is not other and (first.returned is None or second.invoked < first.returned)


def _overlap(one: Operation, other: Operation) -> bool:
    """Return whether two different calls of one clerk were in progress at the same time."""
    return one.client == other.client and _are_concurrent(one, other)


def _fate(call: Call, reply: StoreBody | None, retry: int) -> str:
    if reply:
        late = " only after the next attempt was sent" * (call.received[0][0] > retry)
        return f"received {describe_reply(reply)}{late}"
    if call.lost:
        return "got lost" if call.arrived is None else "arrived, but the reply was lost"
    return "had no reply yet"
