"""One run of a game's moves, which fills a recording."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Hashable
from typing import Any, TypeVar

from autograder.cluster.cluster import Cluster
from autograder.cluster.engine import VirtualEngine
from autograder.play.game import TIME_MOVES, Game
from autograder.play.goals import CannotShow, Director
from autograder.play.saved_test import format_move
from autograder.play.traffic import flights_of, prints_of
from autograder.report.viewer.picture import Actor, Row
from autograder.report.viewer.recording import Mark, Move, Recording

MAX_MOVES = 200  # besides those that only let time pass
MAX_SECONDS = 90
# A picture is taken before each gap between events, and at least this often. Both are in microseconds.
_GAP, _LONGEST_BURST = 300, 1_000
PartT = TypeVar("PartT", Actor, Row)


class _LimitReached(Exception):
    pass


class Run:
    """A run of the moves in `recording`, and then of time until the second `until`.

    Attributes:
        recording: The result, apart from the reason why it stops.
        limit: The limit that the game has reached, or "".
        made: The number of moves that have begun, besides those that only let time pass.
        missed: The event for which a script has waited in vain, or "".
    """

    def __init__(self, game: type[Game], recording: Recording, until: float) -> None:
        self.recording, self.limit, self.made, self.missed = recording, "", 0, ""
        self._class, self._until = game, until
        self._burst: int | None = None  # the time of the first event since the last picture
        self._actors: dict[Hashable, list[tuple[int, Actor | None]]] = {}
        self._rows: dict[Hashable, list[tuple[int, Row | None]]] = {}

    async def play(self, cluster: Cluster) -> None:
        """Make the moves."""

        async def make_moves() -> None:
            for move in self.recording.moves:
                await self._make(move)
            await self._wait(self._until - cluster.now)

        await self._record(cluster, make_moves)

    async def follow(
        self, script: Callable[[Any, Director], Awaitable[None]], cluster: Cluster
    ) -> None:
        """Make the moves that a script chooses, and store them in the recording."""

        async def make_moves() -> None:
            director = Director(cluster, self._make)
            self.recording.moves = director.moves
            try:
                await script(self._game, director)
            except CannotShow as missed:
                self.missed = str(missed)

        await self._record(cluster, make_moves)

    async def _record(self, cluster: Cluster, make_moves: Callable[[], Awaitable[None]]) -> None:
        engine = cluster.engine
        assert isinstance(engine, VirtualEngine)
        self._game = await self._class.start(cluster, **self.recording.options)
        self.recording.begin = engine.now
        self._draw()
        engine.before_jump = self._draw_before
        try:
            await make_moves()
        except _LimitReached as limit:
            self.limit = str(limit)
        finally:  # also if the program has failed, so that the picture shows the violation
            engine.before_jump = None
            self._finish()

    async def _make(self, move: Move) -> None:
        name, *arguments = move
        engine = self._game.cluster.engine
        if engine.now >= MAX_SECONDS * 1e6:
            raise _LimitReached(f"{MAX_SECONDS} s of virtual time")
        if name not in TIME_MOVES and self.made == MAX_MOVES:
            raise _LimitReached(f"{MAX_MOVES} moves")
        self.made += name not in TIME_MOVES
        mark = Mark(engine.now, engine.now, "" if name in TIME_MOVES else format_move(move))
        self.recording.marks.append(mark)
        try:
            await (self._wait if name == "wait" else getattr(self._game, name))(*arguments)
        finally:
            mark.end = engine.now

    async def _wait(self, seconds: float) -> None:
        left = MAX_SECONDS - self._game.cluster.now
        await asyncio.sleep(min(seconds, left))
        if seconds >= left:
            raise _LimitReached(f"{MAX_SECONDS} s of virtual time")

    def _draw_before(self, when: int) -> None:
        now = self._game.cluster.engine.now
        if self._burst is None:
            self._burst = now
        if when - now > _GAP or now - self._burst > _LONGEST_BURST:
            self._burst = None
            self._draw()

    def _draw(self) -> None:
        now = self.recording.end = self._game.cluster.engine.now
        self._game.update()
        parts = [*self._game.picture()]
        _extend(self._actors, {p.id: p for p in parts if isinstance(p, Actor)}, now)
        _extend(self._rows, {(p.table, p.label): p for p in parts if isinstance(p, Row)}, now)

    def _finish(self) -> None:
        game, recording = self._game, self.recording
        self._draw()
        recording.actors, recording.rows = [*self._actors.values()], [*self._rows.values()]
        recording.flights, recording.labels = flights_of(game)
        recording.narration, recording.prints = [*game.narration], prints_of(game)
        for goal in recording.goals:
            goal.reached = game.reached.get(goal.id)


def _extend(
    tracks: dict[Hashable, list[tuple[int, PartT | None]]], parts: dict[Any, PartT], now: int
) -> None:
    """Add each part that has appeared, changed or disappeared to its track."""
    for key in tracks | parts:
        track, part = tracks.setdefault(key, []), parts.get(key)
        if not track or track[-1][1] != part:
            track.append((now, part))
