"""The events that a check rejects, and their lookup in a run's trace and history.

A check passes the objects that it has at hand. They are looked up only after the run has failed, so
a passing run pays nothing. An object that is not the action of a student's node is left out.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property

from autograder.base.failure import Action, Rejected
from autograder.checkers import Operation
from autograder.checkers.history import History
from autograder.cluster.cluster import Cluster
from autograder.cluster.errors import ORIGIN
from autograder.cluster.trace import Event, Message
from labs.node.errors import KeyDoesNotExist, PreconditionFailed

_READING_ERRORS = KeyDoesNotExist.code, PreconditionFailed.code
_ACTIONS = {
    "send": Action.SENT,
    "deliver": Action.RECEIVED,
    "start": Action.RECEIVED,
    "ask": Action.RETURNED,
    "told": Action.TOLD,
    "file": Action.WROTE,
    "disk": Action.WROTE,
}


@dataclass(frozen=True)
class Receipt:
    """An input that had no effect or the wrong one: a message's first delivery, or an `ask` event."""

    input: Message | Event


@dataclass(frozen=True)
class ReplyTo:
    """The first reply to a request, or the request's delivery if its recipient never replied."""

    request: Message


Rejectable = Event | Message | Operation | Receipt | ReplyTo
Rejectables = Rejectable | Sequence[Rejectable | None] | None


def as_tuple(rejected: Rejectables) -> tuple[Rejectable, ...]:
    """Return the objects that a check has passed, without the ones that are None."""
    several = rejected if isinstance(rejected, Sequence) else [rejected]
    return tuple(each for each in several if each is not None)


def origins(error: Exception) -> list[Rejectable]:
    """Return the failed request or operation behind an exception, or behind the one that it handled."""
    causes = filter(None, (error, error.__context__))
    return [origin for cause in causes if (origin := vars(cause).get(ORIGIN))][:1]


def last_request(cluster: Cluster, server: str, client: str = "") -> Event | None:
    """Return the delivery of the last request to a server, from one client or from any."""
    for event in reversed(cluster.trace.events):
        message = event.message if (event.kind, event.node) == ("deliver", server) else None
        if message and message.in_reply_to is None and client in ("", message.src):
            return event
    return None


def last_response(cluster: Cluster, server: str, client: str = "") -> ReplyTo | None:
    """Return a server's reply to the last request that has reached it, from one client or from any."""
    request = last_request(cluster, server, client)
    return ReplyTo(request.message) if request and request.message else None


def by_suspicion(evidence: Iterable[Operation], is_stall: bool) -> list[Operation]:
    """Order the operations of a counterexample, beginning with the one that is most directly wrong.

    In a stall, that is one that never returned. Otherwise, it is the last to have read the
    state: in "put(1), put(2), get() -> 1", only the get's result completes the contradiction.
    """

    def rank(operation: Operation) -> tuple[bool, bool, int]:
        has_read = operation.result is not None or operation.error in _READING_ERRORS
        return (operation.returned is None) == is_stall, has_read, operation.returned or 0

    return sorted(evidence, key=rank, reverse=True)


class EventFinder:
    """The lookup of rejected events in one run.

    Args:
        events: The run's trace.
        history: Its operations.
        students: The IDs of the nodes and clients that run the student's code.
    """

    def __init__(
        self, events: Sequence[Event], history: History, students: Collection[str]
    ) -> None:
        self._events, self._history, self._students = events, history, students

    def find(self, rejected: Rejectable) -> Rejected | None:
        """Return the action of a student's node that an object stands for, if there is one."""
        match rejected:
            case Event():
                return self._action(rejected)
            case Message(src=sender) if sender in self._students:
                return self._action(self._by_message.get(("send", rejected.number)))
            case Message():
                return self.find(Receipt(rejected))
            case Receipt(Message(number=number)):
                return self._action(self._by_message.get(("deliver", number)))
            case Receipt(Event() as call):
                return self._action(call, Action.RECEIVED)
            case ReplyTo(request):
                return self._action(self._reply(request)) or self.find(Receipt(request))
            case Operation():
                return self._operation(rejected)
        return None

    def _action(self, event: Event | None, action: Action | None = None) -> Rejected | None:
        if event is None or event.kind not in _ACTIONS or event.node not in self._students:
            return None
        action = action or _ACTIONS[event.kind]
        if event.message:
            return Rejected(action, event.node, event.now, event.message.number)
        index = next((n for n, each in enumerate(self._events) if each is event), None)
        return None if index is None else Rejected(action, event.node, event.now, event=index)

    def _operation(self, operation: Operation) -> Rejected | None:
        """Return the end of a student's operation, or a server's response to that of a fake client."""
        if (index := self._index_of(operation)) is None:
            return None
        operation = self._history[index]
        if operation.client in self._students:
            time = operation.invoked if operation.returned is None else operation.returned
            return Rejected(Action.RETURNED, operation.client, time, operation=index)
        for request in reversed(self._requests_of(index)):
            reply = self._reply(request)
            is_success = reply is not None and reply.message and reply.message.type != "error"
            if is_success and operation.returned is None:
                continue  # the reply was lost
            if found := self.find(ReplyTo(request)):
                return found
        return None

    def _index_of(self, operation: Operation) -> int | None:
        """Find an operation in the history. A check may have an earlier or a renamed copy."""
        for index, each in enumerate(self._history):
            if each is operation:
                return index
        call = operation.invoked, operation.node, operation.name, operation.args
        same = [
            index
            for index, each in enumerate(self._history)
            if (each.invoked, each.node, each.name, each.args) == call
        ]
        if len(same) > 1:
            same = [index for index in same if self._history[index].client == operation.client]
        return same[0] if len(same) == 1 else None

    def _requests_of(self, index: int) -> list[Message]:
        """Return the requests of a fake client's operation.

        The test may have sent the only one under another ID, at the time of the call.
        """
        operation, later = self._history[index], [*self._history][index + 1 :]
        calls = (each.invoked - 1 for each in later if each.client == operation.client)
        end = operation.returned or next(calls, math.inf)
        sent = [
            (event.now, message)
            for event in self._events
            if event.kind == "send" and operation.invoked <= event.now <= end
            if (message := event.message) and message.src not in self._students
        ]
        if own := [message for _, message in sent if message.src == operation.client]:
            return own
        first = [m for now, m in sent if (now, m.dest) == (operation.invoked, operation.node)]
        return first if len(first) == 1 else []

    def _reply(self, request: Message) -> Event | None:
        """Return the sending of a request's first reply. A restarted sender may reuse an ID."""
        key = request.dest, request.src, request.msg_id
        replies = self._replies.get(key, ())
        return next((event for number, event in replies if number > request.number), None)

    @cached_property
    def _by_message(self) -> dict[tuple[str, int], Event]:
        """The first event of each kind for each message's number."""
        return {(e.kind, e.message.number): e for e in reversed(self._events) if e.message}

    @cached_property
    def _replies(self) -> dict[tuple[str, str, int | None], list[tuple[int, Event]]]:
        """The number and sending of each reply, by its sender, its recipient and the request's ID."""
        replies: dict[tuple[str, str, int | None], list[tuple[int, Event]]] = {}
        for event in self._events:
            if event.kind == "send" and (sent := event.message) and sent.in_reply_to is not None:
                key = sent.src, sent.dest, sent.in_reply_to
                replies.setdefault(key, []).append((sent.number, event))
        return replies
