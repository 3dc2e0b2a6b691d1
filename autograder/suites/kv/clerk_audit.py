"""A comparison of the outcome that a clerk reported with the replies that it had received."""

from __future__ import annotations

from collections.abc import Callable
from itertools import chain, groupby, pairwise

from autograder.checkers import MAYBE, Operation
from autograder.checkers.history import short
from autograder.suites.kv import requirements as req
from autograder.suites.kv.server_audit import arguments, describe_reply, describe_request, is_plain
from autograder.suites.support.rates import longest_gap
from autograder.suites.support.requests import MISMATCH, MISSING
from autograder.suites.support.versioned_clerk import MAX_RETRY_INTERVAL
from autograder.suites.support.wire import Body, Call, Mistake, Wire, is_pending
from autograder.testing import Requirement
from labs.node import CallTimeout, Unavailable

_MAX_FATES = 3  # groups of attempts that a message describes
_PROMPT = 10_000  # microseconds for which a clerk must wait for a reply


class Attempts:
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
        if call.body.type == "put" and sender and _matches(call, sender):
            return sender is self._operation
        return _matches(call, self._operation)

    @property
    def has_outcome(self) -> bool:
        """Whether any attempt has promptly received a result or a rejection."""
        return bool(self._prompt & {None, MISSING, MISMATCH})

    @property
    def is_unanswered(self) -> bool:
        """Whether the clerk has sent requests, but has received no reply."""
        return bool(self.calls) and not self._codes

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

    def mistake(self, is_inaccurate: Callable[[], bool]) -> Mistake | None:
        """Return a mistake of the clerk that no behavior of the server excuses.

        `is_inaccurate` returns whether the history is known not to be linearizable.
        """
        operation = self._operation
        if (mistake := self._wrong_request()) or operation.returned is None:
            return mistake
        if operation.error not in (None, MISSING, MISMATCH):
            broken = self._wrong_error()
        else:
            broken = self._wrong_put() if operation.name == "put" else self._wrong_get()
        if broken in (req.FRESH_READ, req.REPORTS_REPLY, req.MISSING_KEY):
            for call in self._from_own_task:
                if call.body.type == operation.name and not _matches(call, operation):
                    return self._blame_request(req.OWN_REQUEST, call)
        is_own_rejection = broken is req.REPORTS_REPLY and operation.error and not self.calls
        if is_own_rejection and not is_inaccurate():
            broken = req.ONLY_PUT
        return self._blame_outcome(broken, operation.returned) if broken else None

    def _blame_outcome(self, broken: Requirement, now: int) -> Mistake:
        operation = self._operation
        outcome = f"returned {'normally' if operation.name == 'put' else short(operation.result)}"
        if operation.error is not None:
            outcome = f"raised {Body(code=operation.error).name}"
        proof = f"{self} The {operation.name} then {outcome}."
        if broken is req.NO_MAYBE_WITHOUT_RETRY:
            lost = (c.operation for c in self._wire.calls if c.lost and c.sent < now)
            if others := [each for each in lost if each and each.node == operation.node]:
                proof += (
                    f" Another operation, {others[-1].client}'s {others[-1]}, had lost a message."
                )
        return Mistake(broken, proof, operation.client, now)

    def _wrong_request(self) -> Mistake | None:
        operation, history = self._operation, self._wire.cluster.history
        for call in (each for each in self._from_own_task if each.body.type == operation.name):
            if call.message.dest != self._wire.server:
                return self._blame_request(req.OWN_SERVER, call)
            if not any(_matches(call, each) for each in chain([operation], history)):
                strings = zip(operation.args[:2], arguments(call.body), strict=False)
                is_unusual = any(given != sent and not is_plain(given) for given, sent in strings)
                return self._blame_request(
                    req.SAME_STRINGS if is_unusual else req.SAME_REQUEST, call
                )
        return None

    def _blame_request(self, broken: Requirement, call: Call) -> Mistake:
        client = self._operation.client
        verb = "retried with" if self._times[0] < call.sent else "sent"
        request = f"{describe_request(call.body)} to {call.message.dest}"
        return Mistake(
            broken, f"For {self._operation}, {client} {verb} {request}.", client, call.sent
        )

    def long_pause(self) -> Mistake | None:
        """Return the mistake of a clerk that has waited too long for its next attempt."""
        pause = longest_gap(sorted([*self._times, *(c.sent for c in self._from_own_task)])) / 1e6
        if pause <= MAX_RETRY_INTERVAL + 0.1 or (self.has_outcome and not self._operation.returned):
            return None
        proof = f"{self}{self.timing} The clerk was silent for {pause:.1f} s."
        return Mistake(req.RETRY_INTERVAL, proof, self._operation.client)

    def _wrong_error(self) -> Requirement | None:
        error, is_put = self._operation.error, self._operation.name == "put"
        is_open = is_put and None in self._replies and any(call.arrived for call in self.calls)
        if error == Unavailable.code and is_open:
            return req.OPEN_AFTER_UNAVAILABLE
        if error in self._codes:
            return None
        if error == MAYBE and not is_put:
            return req.NO_MAYBE_FOR_GET
        if error == CallTimeout.code or self.is_unanswered:
            return req.KEEPS_RETRYING
        if error != MAYBE or not self.calls:
            is_doubt = is_put and MISMATCH in self._codes and len(self.calls) > 1
            return req.NO_OTHER_ERROR if is_doubt else None
        if self._replies[-1] == Body("put_ok") or None in self._prompt:
            return req.NO_MAYBE_AFTER_SUCCESS
        return req.NO_MAYBE_WITHOUT_RETRY if len(self.calls) == 1 else None

    def _wrong_put(self) -> Requirement | None:
        error, codes = self._operation.error, self._codes
        if error in codes and error != MISMATCH:
            return None
        if MISMATCH in codes and (None in self._replies or None in codes):
            if error and self.extra and not self._is_applied():  # a Get can prove the rejection
                return req.NO_OTHER_ERROR
            return req.REPORTS_REPLY if None in self._prompt else req.MAYBE_AFTER_RETRY
        if error in codes:
            return None
        return (
            req.RIGHT_REJECTION if error and {MISSING, MISMATCH} & {*codes} else req.REPORTS_REPLY
        )

    def _is_applied(self) -> bool:
        return any(
            reply.type == "put_ok" and call in self.calls for call, reply in self._wire.replies
        )

    def _wrong_get(self) -> Requirement | None:
        operation = self._operation
        if operation.error is not None:
            return None if operation.error in self._codes else req.MISSING_KEY
        entries = [(r.value, r.version) for r in self._replies if r and r.code is None]
        match operation.result:
            case [value, version] if (value, version) in entries:
                return None
            case [str(), int(version)] if entries and version == entries[-1][1]:
                return req.CURRENT_ENTRY if is_plain(entries[-1][0]) else req.SAME_STRINGS
            case [str(value), int()] if entries and value == entries[-1][0]:
                return req.CURRENT_ENTRY
            case [str(), int()]:
                return req.MISSING_KEY if MISSING in self._codes else req.FRESH_READ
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


def _matches(call: Call, operation: Operation) -> bool:
    request = call.body.type, arguments(call.body)
    return request == (operation.name, operation.args) and is_pending(operation, call.sent)


def _fate(call: Call, reply: Body | None, retry: int) -> str:
    if reply:
        late = " only after the next attempt was sent" * (call.received[0][0] > retry)
        return f"received {describe_reply(reply)}{late}"
    if call.lost:
        return "got lost" if call.arrived is None else "arrived, but the reply was lost"
    return "had no reply yet"
