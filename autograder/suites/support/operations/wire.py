"""The requests and replies of a run with one store, and the record of a mistake among them."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import NamedTuple

import msgspec

from autograder.base.error_codes import error_name
from autograder.checkers import Operation
from autograder.checkers.history import History
from autograder.cluster.runner.rejected import Rejectables
from autograder.testkit import Cluster, Kind, Message, Requirement, Violation
from labs.node.messages import DECODE_ERRORS


class StoreBody(msgspec.Struct, frozen=True):
    """The fields of any request or reply of a store. A malformed message has the type ""."""

    type: str = ""
    key: str = ""
    value: str = ""
    version: int = 0
    client: str = ""
    number: int = 0
    old: str = ""
    code: int | None = None

    @property
    def name(self) -> str:
        """The name of the message's class or error, such as "PutOk"."""
        if self.code is None:
            return self.type.title().replace("_", "") or "a malformed message"
        return error_name(self.code)


class _Envelope(msgspec.Struct):
    body: StoreBody


@dataclass(eq=False)
class Call:
    """One request message and its fate, with times in microseconds.

    Attributes:
        history: The history of the run.
        arrived: The time at which the first copy reached the recipient.
        answered: The time of the recipient's first reply.
        received: The time and the body of each reply that reached the sender.
        lost: Whether the network dropped the request or a reply.
        error_text: The text of the server's error reply.
    """

    message: Message
    body: StoreBody
    sent: int
    history: History = field(repr=False)
    arrived: int | None = None
    answered: int | None = None
    received: list[tuple[int, StoreBody]] = field(default_factory=list)
    lost: bool = False
    error_text: str = ""

    @property
    def operation(self) -> Operation | None:
        """The operation whose task sent the request. It may have ended long before."""
        index = self.message.operation
        return self.history[index] if index is not None and 0 <= index < len(self.history) else None

    @property
    def sender(self) -> str:
        """The ID of the client, or else that of its process."""
        return self.operation.client if self.operation else self.message.src

    def reply_during(self, operation: Operation) -> StoreBody | None:
        """Return the first reply that arrived while an operation was pending."""
        return next((body for now, body in self.received if is_pending(operation, now)), None)


class Mistake(NamedTuple):
    """A broken requirement, a sentence with the proof, and the facts of `Failure` that are known."""

    requirement: Requirement
    proof: str = ""
    at_fault: str = ""
    moment: int | None = None
    evidence: tuple[Operation, ...] = ()
    rejected: Rejectables = None

    def violation(self) -> Violation:
        """Return the failure for a check to raise."""
        return self.requirement.broken(
            self.proof,
            self.evidence,
            at_fault=self.at_fault,
            moment=self.moment,
            rejected=self.rejected,
        )

    def without_harm(self) -> Mistake:
        """Return the mistake without a safety label, for a run in which no result was wrong."""
        if self.requirement.kind is not Kind.SAFETY:
            return self
        return self._replace(
            requirement=replace(self.requirement, kind=Kind.DEVIATION, guarantee="")
        )


def most_serious(mistakes: Iterable[Mistake | None]) -> Mistake | None:
    """Return the first safety mistake, or else the first mistake of any kind."""
    first = None
    for mistake in filter(None, mistakes):
        if mistake.requirement.kind is Kind.SAFETY:
            return mistake
        first = first or mistake
    return first


class Wire:
    """The traffic of a run with one server.

    Attributes:
        calls: The requests, in the order in which they were sent.
        replies: The server's replies with their requests, in the order in which it sent them.
        reply_messages: The message of each of those replies.
        has_restarted: Whether the server has started again after a reply, and so has lost its state.
    """

    def __init__(self, cluster: Cluster, server: str) -> None:
        self.cluster = cluster
        self.server = server
        self.calls: list[Call] = []
        self.replies: list[tuple[Call, StoreBody]] = []
        self.reply_messages: list[Message] = []
        self.has_restarted = False
        self._by_id: dict[tuple[str, int | None], Call] = {}
        self._by_number: dict[int, Call] = {}
        self._read = 0  # events
        self.update()

    def update(self) -> None:
        """Add the events that have happened since the last update."""
        events = self.cluster.trace.events[self._read :]
        self._read += len(events)
        for event in events:
            if (event.kind, event.node) == ("start", self.server) and self.replies:
                self.has_restarted = True
            if event.message is None:
                continue
            if event.kind == "send":
                self._add(event.now, event.message)
            elif call := self._by_number.get(event.message.number):
                if event.kind == "drop":
                    call.lost = True
                elif event.message.in_reply_to is not None:
                    call.received.append((event.now, decode_body(event.message)))
                elif call.arrived is None:
                    call.arrived = event.now

    def _add(self, now: int, message: Message) -> None:
        if message.in_reply_to is None:
            new = Call(message, decode_body(message), now, self.cluster.history)
            self._by_number[message.number] = self._by_id[message.src, message.msg_id] = new
            self.calls.append(new)
        elif call := self._by_id.get((message.dest, message.in_reply_to)):
            self._by_number[message.number] = call
            call.answered = call.answered or now
            if message.src == self.server:
                self.replies.append((call, reply := decode_body(message)))
                self.reply_messages.append(message)
                call.error_text = str(message.body.get("text", "")) if reply.code else ""

    def sent_during(self, operation: Operation) -> list[Call]:
        """Return the requests that an operation's process sent while the operation was pending."""
        end = self.cluster.engine.now if operation.returned is None else operation.returned
        first = bisect_left(self.calls, operation.invoked, key=lambda call: call.sent)
        last = bisect_right(self.calls, end, key=lambda call: call.sent)
        return [call for call in self.calls[first:last] if call.message.src == operation.node]


def decode_body(message: Message) -> StoreBody:
    """Return the fields of a request or a reply."""
    try:
        return msgspec.json.decode(message.line, type=_Envelope).body
    except DECODE_ERRORS:
        return StoreBody()


def is_pending(operation: Operation, now: int) -> bool:
    """Return whether an operation was in progress at a time in microseconds."""
    return operation.invoked <= now and (operation.returned is None or now <= operation.returned)
