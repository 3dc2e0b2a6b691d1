"""The messages that are on their way, which a player can drop, or hold and later release."""

from __future__ import annotations

from collections import defaultdict

from autograder.cluster.cluster import Cluster
from autograder.cluster.network import MAX_DELAY
from autograder.cluster.trace import Event, Message


class InFlight:
    """The messages that have neither arrived nor been lost.

    Attributes:
        holds: By message number, the times at which it was held and released, alternately.
        dropped: The numbers of the messages that the player has dropped.
    """

    def __init__(self, cluster: Cluster) -> None:
        self.holds: dict[int, list[int]] = defaultdict(list)
        self.dropped: set[int] = set()
        self._cluster = cluster
        self._messages: dict[int, Message] = {}
        self._sent: dict[int, int] = {}  # their times
        cluster.trace.watchers.append(self._follow)

    def _follow(self, event: Event) -> None:
        if (message := event.message) is None:
            return
        if event.kind == "send":
            self._messages[message.number], self._sent[message.number] = message, event.now
        else:
            self._messages.pop(message.number, None)

    def messages(self) -> list[Message]:
        """Return the messages, including the held ones, in the order in which they were sent."""
        return [*self._messages.values()]

    def find(self, src: str, dest: str, type: str, skip: int) -> Message | None:
        """Return the oldest message of a type between two nodes, after `skip` others."""
        same = [m for m in self._messages.values() if (m.src, m.dest, m.type) == (src, dest, type)]
        return same[skip] if 0 <= skip < len(same) else None

    def is_held(self, message: Message) -> bool:
        """Return whether a message is being held."""
        return len(self.holds.get(message.number, ())) % 2 == 1

    def drop(self, message: Message) -> None:
        """Lose a message."""
        if not self.is_held(message):
            self._cluster.scheduler.cancel_delivery(message)
        self.dropped.add(message.number)
        self._cluster.trace.add(self._cluster.engine.now, "drop", message.dest, message, "lost")

    def hold(self, message: Message) -> None:
        """Stop a message that is not held yet."""
        self._cluster.scheduler.cancel_delivery(message)
        self.holds[message.number].append(self._cluster.engine.now)

    def release(self, message: Message) -> None:
        """Let a held message travel on for half of the usual time. It never arrives early."""
        now, latency = self._cluster.engine.now, round(self._cluster.network.latency * 1e6)
        self.holds[message.number].append(now)
        earliest = self._sent[message.number] + latency + MAX_DELAY
        self._cluster.deliver_at(max(now + latency // 2, earliest), message)
