"""The base class of the labs' games, with the moves that advance time."""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from collections import Counter, defaultdict
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from contextlib import suppress
from typing import Any, ClassVar, Self

from autograder.cluster.cluster import Cluster
from autograder.cluster.errors import SessionLost
from autograder.cluster.message_faults import First
from autograder.cluster.trace import Event, Message
from autograder.play.picture import Row

Move = tuple[Any, ...]  # the name of a method of `Game`, and its arguments
LATENCY = 0.005  # seconds; long enough to make a move while a message is in flight
_REACTION = 0.001  # seconds for a node to handle a move or a message
_LONGEST_SILENCE = 1.0  # seconds


class Game(ABC):
    """A running system, with a method for each move. The lab's safety checks run throughout.

    A move starts a call, but does not wait for its result. It is valid in every state, because the
    same moves may run on different code. For example, a call on a crashed node does nothing.
    """

    MOVES: ClassVar[tuple[str, ...]]  # besides `wait` and `next_message`
    EXAMPLE: ClassVar[tuple[Move, ...]]  # the moves behind a static page's picture
    LEGEND: ClassVar[str]
    # While time runs continuously, a frame lasts until a message arrives, within these seconds.
    FRAME: ClassVar[tuple[float, float]] = LATENCY, 0.1

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.arrivals = 0  # the number of messages that were delivered or lost
        self._arrived = asyncio.Event()
        self._turns: dict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._calls = Counter[str]()
        self._losses: dict[str, First] = {}
        self._tasks: list[asyncio.Task[None]] = []
        cluster.network.latency = LATENCY
        cluster.trace.watchers.append(self._count_arrival)

    @classmethod
    async def start(cls, cluster: Cluster) -> Self:
        """Start the lab's nodes, on a network where each message takes about 5 ms."""
        game = cls(cluster)
        await game._set_up()
        await game._react()
        return game

    async def wait(self, seconds: float) -> None:
        """Let time pass."""
        await asyncio.sleep(seconds)

    async def next_message(self) -> None:
        """Wait until a message arrives or is lost, but for at most a second."""
        self._arrived.clear()
        with suppress(TimeoutError):
            async with asyncio.timeout(_LONGEST_SILENCE):
                await self._arrived.wait()
        await self._react()

    @abstractmethod
    async def _set_up(self) -> None:
        """Start the nodes."""

    @abstractmethod
    def rows(self) -> Iterator[Row]:
        """Yield the picture of the current state."""

    @abstractmethod
    def goals(self) -> dict[str, bool]:
        """Return the things to try, and whether the player has achieved each one."""

    def label(self, message: Message) -> str:
        """Return the lab's own description of a message, or "" for the generic one."""
        return ""

    def _count_arrival(self, event: Event) -> None:
        if event.kind in ("deliver", "drop"):
            self.arrivals += 1
            self._arrived.set()

    async def _react(self) -> None:
        await asyncio.sleep(_REACTION)

    def _spawn(self, work: Coroutine[Any, Any, None]) -> None:
        """Run a task in the background. Its exception ends the game."""

        def finish(task: asyncio.Task[None]) -> None:
            if not task.cancelled() and isinstance(error := task.exception(), Exception):
                self.cluster.engine.fail(error)

        self._tasks.append(asyncio.create_task(work))
        self._tasks[-1].add_done_callback(finish)

    async def _call(self, client: str, call: Callable[[], Awaitable[object]]) -> None:
        """Start a call in the background, as soon as the client's earlier calls have ended."""

        async def run() -> None:
            async with self._turns[client]:
                with suppress(SessionLost):
                    await call()
            self._calls[client] -= 1

        self._calls[client] += 1
        self._spawn(run())
        await self._react()

    def _is_idle(self, client: str) -> bool:
        return not self._calls[client]

    def _lose_next(self, name: str, fits: Callable[[Message], bool]) -> None:
        """Drop the next matching message. `name` describes it, as in "reply to c1"."""

        async def end_fault() -> None:
            await rule.reached.wait()
            installed.remove()

        if not self._will_lose(name):
            rule = self._losses[name] = First(1, fits)
            installed = self.cluster.network.rule(rule, what=f"the next {name} is lost")
            self._spawn(end_fault())

    def _will_lose(self, name: str) -> bool:
        return name in self._losses and not self._losses[name].reached.is_set()
