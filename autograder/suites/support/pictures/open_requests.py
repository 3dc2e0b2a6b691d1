"""The requests that a run's servers are handling."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from autograder.report.diagram_input import decode_body
from autograder.testkit import Event, Message


@dataclass(eq=False)
class Received:
    """A request that has reached its server, with its decoded body and its time of arrival."""

    message: Message
    body: dict[str, Any]
    arrived: int


class OpenRequests:
    """The requests that have arrived and have no reply yet. Pass every event to `follow`."""

    def __init__(self) -> None:
        self._by_server: dict[str, list[Received]] = {}
        self._answered: dict[int, Received] = {}  # by the number of the reply

    def follow(self, event: Event) -> Received | None:
        """Note an event. If it is the sending of a reply, return the request."""
        if event.kind in ("crash", "exit"):
            self._by_server.pop(event.node, None)
        if (message := event.message) is None:
            return None
        if event.kind == "deliver" and message.in_reply_to is None:
            self.at(message.dest).append(Received(message, decode_body(message), event.now))
        elif event.kind == "send" and message.in_reply_to is not None:
            for request in (waiting := self.at(message.src)):
                if (request.message.src, request.message.msg_id) == (
                    message.dest,
                    message.in_reply_to,
                ):
                    waiting.remove(request)
                    self._answered[message.number] = request
                    return request
        return None

    def at(self, server: str) -> list[Received]:
        """Return a server's open requests, oldest first."""
        return self._by_server.setdefault(server, [])

    def answered_by(self, reply: Message) -> dict[str, Any]:
        """Return the body of a reply's request, or an empty one if that is unknown."""
        request = self._answered.get(reply.number)
        return request.body if request else {}
