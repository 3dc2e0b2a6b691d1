"""A comparison of the outcome that a clerk reported with the replies that it had received."""

from __future__ import annotations

from collections.abc import Callable
from itertools import groupby

from autograder.checkers import MAYBE, Operation
from autograder.checkers.history import short
from autograder.suites.kv import requirements as req
from autograder.suites.kv.server_audit import arguments, describe_reply, describe_request
from autograder.suites.support.rates import longest_gap
from autograder.suites.support.requests import MISMATCH, MISSING
from autograder.suites.support.versioned_clerk import MAX_RETRY_INTERVAL
from autograder.suites.support.wire import Body, Call, Mistake, Wire, is_pending
from autograder.testing import Requirement
from labs.node import CallTimeout, Unavailable

_MAX_FATES = 3  # groups of attempts that a message describes


class Attempts:
    """The requests that a clerk sent for one operation, and their replies.

    They are recognized by their content, because a clerk may send them from any task.
    """

    def __init__(self, wire: Wire, operation: Operation) -> None:
        self._wire = wire
        self._operation = operation
        self._sent = wire.sent_during(operation)
        self._from_own_task = [
            c for c in self._sent if c.operation is operation and c.body.type == operation.name
        ]
        self.calls = [call for call in self._sent if self._is_own(call)]
        self._replies = [call.reply_during(operation) for call in self.calls]
        self._codes = [reply.code for reply in self._replies if reply]

    def _is_own(self, call: Call) -> bool:
        sender = call.operation
        if call.body.type == "put" and sender and _matches(call, sender):
            return sender is self._operation
        return _matches(call, self._operation)

    @property
    def has_outcome(self) -> bool:
        """Whether any attempt has received a result or a rejection."""
        return any(code in (None, MISSING, MISMATCH) for code in self._codes)

    def mistake(self, is_inaccurate: Callable[[], bool]) -> Mistake | None:
        """Return a mistake of the clerk that no behavior of the server excuses.

        `is_inaccurate` returns whether the history is known not to be linearizable.
        """
        operation = self._operation
        if mistake := self._wrong_request():
            return mistake
        if operation.returned is None:
            return self._long_pause()
        if operation.error not in (None, MISSING, MISMATCH):
            broken = self._wrong_error()
        else:
            broken = self._wrong_put() if operation.name == "put" else self._wrong_get()
        if broken in (req.FRESH_READ, req.REPORTS_REPLY, req.MISSING_KEY):
            for call in self._from_own_task:
                if not _matches(call, operation):
                    return self._blame_request(req.OWN_REQUEST, call)
        is_own_rejection = broken is req.REPORTS_REPLY and operation.error and not self.calls
        if is_own_rejection and not is_inaccurate():
            broken = req.ONLY_PUT
        if broken is None:
            return None
        outcome = "returned" if operation.name == "put" else f"returned {short(operation.result)}"
        if operation.error is not None:
            outcome = f"raised {Body(code=operation.error).name}"
        return Mistake(broken, f"{self} The {operation.name} then {outcome}.", operation.client)

    def _wrong_request(self) -> Mistake | None:
        operation, history = self._operation, self._wire.cluster.history
        own = self._from_own_task
        for call in own:
            if call.message.dest != self._wire.server:
                broken = req.OWN_SERVER
            elif _matches(call, operation) or any(_matches(call, other) for other in history):
                continue
            elif operation.name == "put" and any(c.body.version != operation.args[2] for c in own):
                broken = req.SAME_PUT
            else:
                broken = req.SAME_STRINGS
            return self._blame_request(broken, call)
        return None

    def _blame_request(self, broken: Requirement, call: Call) -> Mistake:
        client = self._operation.client
        request = f"{describe_request(call.body)} to {call.message.dest}"
        return Mistake(broken, f"For {self._operation}, {client} sent {request}.", client)

    def _long_pause(self) -> Mistake | None:
        sent = (call.sent for call in self._sent)
        pause = longest_gap([self._operation.invoked, *sent, self._wire.cluster.engine.now]) / 1e6
        if pause <= MAX_RETRY_INTERVAL + 0.1 or self.has_outcome:
            return None
        proof = f"{self} The clerk was silent for {pause:.1f} s."
        return Mistake(req.RETRY_INTERVAL, proof, self._operation.client)

    def _wrong_error(self) -> Requirement | None:
        error, is_put = self._operation.error, self._operation.name == "put"
        if error in self._codes:
            is_open = is_put and error == Unavailable.code and None in self._replies
            return req.OPEN_AFTER_UNAVAILABLE if is_open else None
        if error == MAYBE and not is_put:
            return req.NO_MAYBE_FOR_GET
        if error == CallTimeout.code or (self.calls and not self._codes):
            return req.KEEPS_RETRYING
        if error != MAYBE or not self.calls:
            return None
        if self._replies[-1] == Body("put_ok"):
            return req.NO_MAYBE_AFTER_SUCCESS
        return req.NO_MAYBE_WITHOUT_RETRY if len(self.calls) == 1 else None

    def _wrong_put(self) -> Requirement | None:
        error, codes = self._operation.error, self._codes
        if error in codes and error != MISMATCH:
            return None
        if MISMATCH in codes and (None in self._replies or None in codes):
            return req.MAYBE_AFTER_RETRY
        if error in codes:
            return None
        return (
            req.RIGHT_REJECTION if error and {MISSING, MISMATCH} & {*codes} else req.REPORTS_REPLY
        )

    def _wrong_get(self) -> Requirement | None:
        operation = self._operation
        if operation.error is not None:
            return None if operation.error in self._codes else req.MISSING_KEY
        entries = [(r.value, r.version) for r in self._replies if r and r.code is None]
        match operation.result:
            case [value, version] if (value, version) in entries:
                return None
            case [_, version] if entries and version == entries[-1][1]:
                return req.SAME_STRINGS
        return req.MISSING_KEY if MISSING in self._codes else req.FRESH_READ

    def __str__(self) -> str:
        subject = f"{self._operation.client}'s {self._operation}"
        fates, first = [], 1
        for fate, group in groupby(map(_fate, self.calls, self._replies)):
            last = first + len([*group]) - 1
            span = f"{first} {'and' if last == first + 1 else 'to'} {last}"
            which = f"attempt {first}" if first == last else f"attempts {span} each"
            fates.append(f"{which if len(self.calls) > 1 else 'the only attempt'} {fate}")
            first = last + 1
        unsent = f"the clerk sent no {self._operation.name.title()}"
        return f"For {subject}, {'; '.join(fates[-_MAX_FATES:]) or unsent}."


def _matches(call: Call, operation: Operation) -> bool:
    request = call.body.type, arguments(call.body)
    return request == (operation.name, operation.args) and is_pending(operation, call.sent)


def _fate(call: Call, reply: Body | None) -> str:
    if reply:
        return f"received {describe_reply(reply)}"
    if call.lost:
        return "got lost" if call.arrived is None else "arrived, but the reply was lost"
    return "had no reply yet"
