"""The messages of each client operation, which a test can count or deliver one at a time."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Callable
from contextlib import suppress

from autograder.testing import Cluster, Event, Message

HOP = 0.001  # seconds in which the recipient of a message reacts, unless it sleeps


class Traffic:
    """The numbers of `requests` sent and `replies` received, by an operation's index in the history.

    A background task's messages belong to the operation that started the task.
    """

    def __init__(self, cluster: Cluster) -> None:
        self.requests = Counter[int | None]()
        self.replies = Counter[int | None]()
        self.changed = asyncio.Event()
        self._operations: dict[tuple[str, int | None], int | None] = {}
        cluster.trace.watchers.append(self._count)

    def operation_of(self, message: Message) -> int | None:
        """Return the index of the operation to which a request or a reply belongs."""
        if message.in_reply_to is None:
            return message.operation
        return self._operations.get((message.dest, message.in_reply_to))

    async def until(self, condition: Callable[[], object], seconds: float | None = None) -> bool:
        """Wait for a condition, and return whether it holds. Each request and `changed` rechecks it."""
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                while not condition():
                    self.changed.clear()
                    await self.changed.wait()
        return bool(condition())

    def _count(self, event: Event) -> None:
        if (message := event.message) is None:
            return
        if message.in_reply_to is not None:
            self.replies[self.operation_of(message)] += event.kind not in ("send", "drop")
        elif event.kind == "send":
            self._operations[message.src, message.msg_id] = message.operation
            self.requests[message.operation] += 1
            self.changed.set()


class Stepper(Traffic):
    """A network that holds every message while `stepping` is true.

    A polling client then waits for its reply, so any amount of time passes at no cost.
    """

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self.stepping = False
        self.straggler: Message | None = None  # a held message that later ones overtake
        self._hold = cluster.network.hold(lambda message: self.stepping)

    @property
    def backlog(self) -> int:
        """The number of held messages."""
        return len(self._hold.messages)

    def held(self) -> dict[int | None, Message]:
        """Return the oldest held message of each operation, apart from the straggler."""
        messages = reversed(self._hold.messages)
        return {self.operation_of(each): each for each in messages if each is not self.straggler}

    async def deliver(self, message: Message) -> None:
        """Deliver a held message, and let its recipient react."""
        self._hold.release(message)
        await asyncio.sleep(HOP)

    async def flow(self) -> None:
        """Stop stepping, and deliver the held messages."""
        self.stepping = False
        for message in [*self._hold.messages]:
            await self.deliver(message)
