"""A trace watcher that attributes requests and replies to client operations."""

from __future__ import annotations

from collections import Counter

from autograder.testkit import Cluster, Event, Message

HOP = 0.001  # seconds in which the recipient of a message reacts, unless it sleeps


class Traffic:
    """The number of `replies` that each operation has received, by its index in the history.

    A background task's messages belong to the operation that started the task.
    """

    def __init__(self, cluster: Cluster) -> None:
        self.replies = Counter[int | None]()
        self._operations: dict[tuple[str, int | None], int | None] = {}
        cluster.trace.watchers.append(self.count)

    def operation_of(self, message: Message) -> int | None:
        """Return the index of the operation to which a request or a reply belongs."""
        if message.in_reply_to is None:
            return message.operation
        return self._operations.get((message.dest, message.in_reply_to))

    def count(self, event: Event) -> None:
        """Record an event of the trace."""
        if (message := event.message) is None:
            return
        if message.in_reply_to is not None:
            self.replies[self.operation_of(message)] += event.kind not in ("send", "drop")
        elif event.kind == "send":
            self._operations[message.src, message.msg_id] = message.operation
