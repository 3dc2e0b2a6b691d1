"""The requests that servers received and their replies, read from the trace of a failed run."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from autograder.checkers import Operation
from autograder.suites.support.operations.pending import operation_name
from autograder.suites.support.operations.requests import Route
from autograder.testkit import Cluster, Event, Message
from labs.node import KeyDoesNotExist, PreconditionFailed

_STEPPED_DOWN = "following", "resigned"


@dataclass
class Exchange:
    """A request that reached a server on a fake Raft or a fake log.

    Attributes:
        request: The message.
        arrived: The position of its delivery in the trace.
        at_leader: Whether the server was the leader at that time.
        restored: The position of the server's latest restore of a snapshot before that, or 0.
        replied: The position of the reply, or the length of the trace if there is none.
        reply: The body of the reply, or an empty dictionary.
        reports: The fake's reports from the delivery to the end of the step that sent the reply.
    """

    request: Message
    arrived: int
    at_leader: bool
    restored: int
    replied: int
    reply: dict[str, Any] = field(default_factory=dict)
    reports: list[list[Any]] = field(default_factory=list)

    @property
    def key(self) -> Any:
        """The key in the request, or None."""
        return self.request.body.get("key")

    @property
    def has_result(self) -> bool:
        """Whether the reply reports a success, or a rejection by the store."""
        codes = None, KeyDoesNotExist.code, PreconditionFailed.code
        return bool(self.reply) and self.reply.get("code") in codes

    @property
    def was_deposed(self) -> bool:
        """Whether the server lost leadership while the request waited."""
        return self.at_leader and any(name in _STEPPED_DOWN for name, *_ in self.reports)

    def response(self, cluster: Cluster) -> Event:
        """Return the sending of the reply, or the request's delivery if there is no reply."""
        return cluster.trace.events[self.replied if self.reply else self.arrived]

    def places(self, report: str) -> list[list[Any]]:
        """Return the index and term of each entry that was "submitted" or "committed" meanwhile."""
        return [values[:2] for name, *values in self.reports if name == report]


def read_exchanges(cluster: Cluster) -> list[Exchange]:
    """Return the exchanges in order of arrival, or none in real time, where that order is uncertain."""
    events = cluster.trace.events if cluster.engine.virtual else []
    readers = {id: _Reader(len(events)) for id in cluster.members}
    for position, event in enumerate(events):
        if event.node in readers:
            readers[event.node].read(position, event)
    exchanges = (each for reader in readers.values() for each in reader.exchanges)
    return sorted(exchanges, key=lambda each: each.arrived)


class _Reader:
    """The exchanges of one server. The trace lists a step's messages before its reports."""

    def __init__(self, end: int) -> None:
        self.exchanges: list[Exchange] = []
        self._end = end
        self._leads = False
        self._restored = self._last_reply = 0
        self._waiting: dict[tuple[str, int | None], Exchange] = {}
        self._answered: list[Exchange] = []  # in the current step

    def read(self, position: int, event: Event) -> None:
        if event.kind in ("deliver", "ask") or event.now > self._last_reply:
            self._answered.clear()
        match event.kind, event.message:
            case "told", _:
                self._on_report(position, event.notification)
            case "start", _:
                self._waiting, self._leads = {}, False
            case "deliver", Message(in_reply_to=None) as request:
                exchange = Exchange(request, position, self._leads, self._restored, self._end)
                self.exchanges.append(exchange)
                self._waiting.setdefault((request.src, request.msg_id), exchange)
            case "send", Message() as reply if (reply.dest, reply.in_reply_to) in self._waiting:
                exchange = self._waiting.pop((reply.dest, reply.in_reply_to))
                exchange.replied, exchange.reply = position, reply.body
                self._answered.append(exchange)
                self._last_reply = event.now

    def _on_report(self, position: int, report: list[Any]) -> None:
        if not report:
            return
        if report[0] in ("leading", *_STEPPED_DOWN):
            self._leads = report[0] == "leading"
        elif report[0] == "installed":
            self._restored = position
        for exchange in (*self._waiting.values(), *self._answered):
            exchange.reports.append(report)


def find_exchange(exchanges: list[Exchange], route: Route) -> Exchange | None:
    """Return the exchange of a scripted request, if the request has arrived."""
    later = (each for each in exchanges if each.arrived >= route.position)
    return next(
        (each for each in later if (each.request.src, each.request.dest) == route[:2]), None
    )


def find_wrong_id(cluster: Cluster, failed: Operation) -> tuple[str, str, Message] | None:
    """Find a write to an operation's key whose client name and number were reused or changed.

    Return its clerk, a description and the request.
    """
    history = [*cluster.history]
    writes: dict[str, Operation] = {}  # the first one with each ID
    ids: dict[int, str] = {}  # the first ID of each write, by its position in the history
    for message in (e.message for e in cluster.trace.events if e.kind == "send" and e.message):
        position = message.operation
        if message.type not in ("put", "append") or position is None or position >= len(history):
            continue
        write, body = history[position], message.body
        if write.args[:2] != (body.get("key"), body.get("value")):
            continue
        id = f"client name {body.get('client')!r:.60} and number {body.get('number')!r:.30}"
        other, first_id = writes.setdefault(id, write), ids.setdefault(position, id)
        if write.args[:1] != failed.args[:1] or (other is write and first_id == id):
            continue
        name, other_name = (operation_name(e.client, e.name, *e.args) for e in (write, other))
        if other is write:
            return write.client, f"{name} was sent with {first_id}, and again with {id}.", message
        shared = "" if other.client == write.client else "Two clerks used the same name: "
        return write.client, f"{shared}{other_name} and {name} were both sent with {id}.", message
    return None
