"""The requests of clients and of the test itself: sending them, and reading them from the trace."""

from __future__ import annotations

import json
from collections import defaultdict
from dataclasses import dataclass
from typing import Any
from weakref import WeakKeyDictionary

from autograder.base.wording import at
from autograder.cluster.runner.rejected import ReplyTo, last_response
from autograder.maelstrom.latency import is_client
from autograder.report.diagram_input import decode_body
from autograder.suites.gossip.checks.anomalies import availability
from autograder.testkit import Cluster, Event, Member
from labs.node import RPCError

JsonBody = dict[str, Any]
_MAX_TEXT = 100  # characters of a request in a message


@dataclass(eq=False)
class Call:
    """A request, and its first reply even if the client had stopped waiting. Times are in microseconds."""

    node: str
    body: JsonBody
    sent: int
    reply: JsonBody
    response: ReplyTo
    replied: int = 0
    acknowledged: bool = False
    rejected: bool = False  # with a definite error

    def record(self, reply: JsonBody, now: int) -> None:
        """Store the reply and its outcome."""
        self.reply, self.replied = reply, now
        self.acknowledged = reply.get("type") == f"{self.body['type']}_ok"
        code = reply.get("code") if reply.get("type") == "error" else None
        self.rejected = isinstance(code, int) and RPCError.from_code(code, "").definite

    def precedes(self, other: Call) -> bool:
        """Return whether this request was acknowledged before another was sent."""
        return self.replied < other.sent and self.acknowledged

    def __str__(self) -> str:
        return f"{describe(self.body)} (sent to {self.node} {at(self.sent)})"


def describe(body: JsonBody) -> str:
    """Format a request like a function call, such as `send("k1", 9)`."""
    fields = [value for name, value in body.items() if name not in ("type", "msg_id")]
    text = json.dumps(fields, ensure_ascii=False)[1:-1]
    return f"{body['type']}({text if len(text) <= _MAX_TEXT else text[:_MAX_TEXT] + '...'})"


class _Reader:
    """An incremental reader of one trace."""

    def __init__(self, position: int = 0) -> None:
        self._position = position
        self._calls: dict[str, list[Call]] = defaultdict(list)  # by type, and all under ""
        self._open: dict[tuple[str, int | None], Call] = {}

    def read(self, events: list[Event]) -> dict[str, list[Call]]:
        for event in events[self._position :]:
            if event.kind != "send" or (message := event.message) is None:
                continue
            if is_client(message.src):
                request = Call(message.dest, message.body, event.now, {}, ReplyTo(message))
                self._open[message.src, message.msg_id] = request
                for type in "", message.type:
                    self._calls[type].append(request)
            elif call := self._open.pop((message.dest, message.in_reply_to), None):
                call.record(decode_body(message), event.now)
        self._position = len(events)
        return self._calls


_readers: WeakKeyDictionary[Cluster, _Reader] = WeakKeyDictionary()


def calls_of(cluster: Cluster, type: str = "") -> list[Call]:
    """Return the current group's calls of one type, or all of them, in the order of their requests."""
    return _readers.setdefault(cluster, _Reader()).read(cluster.trace.events)[type].copy()


def forget_calls(cluster: Cluster) -> None:
    """Forget all calls so far, because a new group replaces the nodes."""
    _readers[cluster] = _Reader(len(cluster.trace.events))


def forget_replies(cluster: Cluster, since: int) -> None:
    """Treat the replies from a time on as never sent, because a disk was reset to an earlier state."""
    for call in calls_of(cluster):
        if call.replied >= since:
            call.record({}, 0)


async def call(cluster: Cluster, node: Member | str, body: dict[str, Any]) -> Any:
    """Send a request like `Cluster.call`, and cite a requirement if its error ends the test."""
    try:
        return await cluster.call(node, body)
    except RPCError:
        with availability(cluster).checking(involved=[node if isinstance(node, str) else node.id]):
            raise


def last_reply(cluster: Cluster, node: str) -> ReplyTo | None:
    """Return a node's response to the last request of `call` or `attempt`, for a check to reject."""
    return last_response(cluster, node, cluster.client.id)


async def attempt(cluster: Cluster, node: Member | str, body: dict[str, Any]) -> bool:
    """Send a request that may fail, and return whether it succeeded. A contract judges its reply."""
    try:
        await cluster.call(node, body)
    except RPCError:
        return False
    return True
