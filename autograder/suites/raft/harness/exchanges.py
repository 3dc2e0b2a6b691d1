"""The RPCs of a run, each with its reply, as the trace records them."""

from __future__ import annotations

from dataclasses import dataclass

from autograder.cluster.runner.rejected import Receipt
from autograder.suites.raft.harness import wire
from autograder.testkit import Cluster, Message


@dataclass
class Exchange:
    """A request and its reply. Times are in microseconds, and 0 for an event that did not happen."""

    src: str
    dest: str
    request: wire.Request
    sent: int
    arrived: int = 0
    reply: wire.Reply | None = None  # also None for an error
    replied: int = 0
    returned: int = 0
    request_message: Message | None = None
    reply_message: Message | None = None

    @property
    def request_receipt(self) -> Receipt | None:
        """The request's arrival, for a check that expected it to have an effect."""
        return Receipt(self.request_message) if self.request_message else None

    @property
    def reply_receipt(self) -> Receipt | None:
        """The reply's arrival, for a check that expected it to have an effect."""
        return Receipt(self.reply_message) if self.reply_message else None

    def __str__(self) -> str:
        request = wire.describe_request(self.request)
        if not self.replied:
            return f"did not reply to {request}"
        return f"replied {self.reply or 'with an error'} to {request}"


def exchanges(cluster: Cluster, src: str = "", dest: str = "") -> list[Exchange]:
    """Return the RPCs from `src` to `dest` in the order of their requests. "" matches any server."""
    result: list[Exchange] = []
    by_id: dict[tuple[str, int | None], Exchange] = {}
    for event in cluster.trace.events:
        if (message := event.message) is None:
            continue
        body = wire.read(message) if event.kind == "send" else None
        if isinstance(body, wire.Request):
            result.append(
                Exchange(message.src, message.dest, body, event.now, request_message=message)
            )
            by_id[message.src, message.msg_id] = result[-1]
        elif message.in_reply_to is None:
            if event.kind == "deliver" and (exchange := by_id.get((message.src, message.msg_id))):
                exchange.arrived = event.now
        elif exchange := by_id.get((message.dest, message.in_reply_to)):
            if event.kind == "send":
                exchange.reply, exchange.replied = body, event.now
                exchange.reply_message = message
            elif event.kind == "deliver":
                exchange.returned = event.now
    return [each for each in result if src in ("", each.src) and dest in ("", each.dest)]
