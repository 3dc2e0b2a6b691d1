"""One run of a game's moves, which fills a recording."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

from autograder.cluster.cluster import Cluster
from autograder.cluster.engine import VirtualEngine
from autograder.play.game import TIME_MOVES, Game
from autograder.play.goals import CannotShow, Director
from autograder.play.prints import prints_of
from autograder.play.saved_test import format_move
from autograder.report.diagram_input import find_transmissions
from autograder.report.viewer.recording import Mark, Move, Recording
from autograder.report.viewer.tracks import Tracks
from autograder.report.viewer.traffic import flights_of

MAX_MOVES = 200  # besides those that only let time pass
MAX_SECONDS = 90
# A picture is taken before each gap between events, and at least this often. Both are in microseconds.
_GAP, _LONGEST_BURST = 300, 1_000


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
        self._tracks = Tracks()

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
        if mark.text:
            self._draw()  # the stage stops here, which may be in the middle of a burst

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
        self._tracks.draw(self._game.picture(), now)

    def _finish(self) -> None:
        game, recording = self._game, self.recording
        self._draw()
        recording.actors, recording.rows = self._tracks.actors, self._tracks.rows
        sent, holds = find_transmissions(game.cluster.trace.events), game.in_flight.holds
        touched = game.in_flight.dropped | holds.keys()
        recording.flights, recording.labels = flights_of(
            sent, [*game.cluster.history], game.describe, touched, holds
        )
        recording.narration, recording.prints = [*game.narration], prints_of(game)
        for goal in recording.goals:
            goal.reached = game.reached.get(goal.id)
