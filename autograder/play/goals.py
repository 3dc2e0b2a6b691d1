"""The things to try in a game, and the means by which a script shows one on the student's own code."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from autograder.cluster.cluster import Cluster
from autograder.report.viewer.recording import Choice, Move

_SETTLING = 0.0001  # seconds after an event, in which its node finishes the step


class Goal(NamedTuple):
    """A suggestion, or with a `script`, a challenge.

    Attributes:
        id: A name for links, which must never change.
        title: Two or three words.
        text: The task, in a sentence or two.
        hint: Further help, which is folded.
        script: The function behind "Show me". It receives the game and a `Director`.
        options: The options of `Game.start` that the goal needs.
    """

    id: str
    title: str
    text: str
    hint: str = ""
    script: Callable[[Any, Director], Awaitable[None]] | None = None
    options: Mapping[str, Choice] = {}


class CannotShow(Exception):
    """The code has not reacted as a script needs. The argument is the event that did not happen."""


class Director:
    """A player who follows a script, and notes each move, so that the list alone repeats the run.

    A script must pass time only through the director, and change the game only through moves.
    """

    def __init__(self, cluster: Cluster, make: Callable[[Move], Awaitable[None]]) -> None:
        self.moves: list[Move] = []
        self._engine, self._make = cluster.engine, make
        self._has_event = asyncio.Event()
        cluster.trace.watchers.append(lambda _: self._has_event.set())

    async def move(self, *move: Any) -> None:
        """Make a move, as in `move("crash", leader)` or `move("wait", 0.5)`."""
        self.moves.append(move)
        await self._make(move)

    async def until(self, condition: Callable[[], object], within: float, what: str) -> None:
        """Wait until a condition holds. It is evaluated after each event of the trace.

        Raises:
            CannotShow: If that takes over `within` seconds. `what` is the event, as in "n1 leads".
        """
        began = self._engine.now
        try:
            while not condition():
                if (left := within - (self._engine.now - began) / 1e6) <= 0:
                    raise CannotShow(what)
                self._has_event.clear()
                with suppress(TimeoutError):
                    async with asyncio.timeout(left):
                        await self._has_event.wait()
                await asyncio.sleep(_SETTLING)
        finally:  # also if the program has failed meanwhile
            if waited := self._engine.now - began:
                self.moves.append(("wait", waited / 1e6))
