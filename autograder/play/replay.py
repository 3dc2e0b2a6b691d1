"""The replay of a list of moves, which gives the screens that a front end displays."""

from __future__ import annotations

import asyncio
import importlib
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import msgspec

from autograder.catalog import GIVEN, LABS, SUITES
from autograder.cluster.cluster import Cluster
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import Outcome, Runner, Settings
from autograder.play.game import Game, Move
from autograder.play.saved_test import format_move, source_of_test
from autograder.play.screen import Element, Frame, lay_out, render_failure
from autograder.play.traffic import lines_since
from autograder.verdict import Verdict

MAX_MOVES = 200
MAX_SECONDS = 90
MAX_TEXT = 40  # characters that a player types into one field
_MAX_EVENTS = 200_000
_EARLIER_LINES = 12
_FRAMES = 30  # of continuous time per replay


class Request(msgspec.Struct):
    """A game to replay. With `runs`, time then runs on for some frames, which count as one move."""

    lab: str
    moves: list[Move] = []
    seed: int = 1
    runs: bool = False


class Screen(msgspec.Struct):
    """The state of a game, ready to display.

    Attributes:
        tree: The picture and all controls.
        moves: The moves, which replace those of the front end when it shows this screen.
        undo: The number of moves that Undo keeps.
        is_over: Whether a failure or a limit has stopped the game.
        test: The source for "Save as a test".
    """

    tree: Element
    moves: list[Move]
    undo: int
    is_over: bool
    test: str


def playable_labs() -> list[str]:
    """Return the labs that have a game in this copy of the course."""
    return [name for name in LABS if (SUITES / name / "play.py").exists()]


def game_of(lab: str) -> type[Game]:
    """Return the game of a playable lab."""
    game: type[Game] = importlib.import_module(f"autograder.suites.{lab}.play").Game
    return game


def replay(request: Request, root: Path) -> list[Screen]:
    """Run a game on a solution directory, in this process.

    Return the screen after the last move, followed by one for each frame if the request `runs`.
    """
    run = _Replay(request)
    settings = Settings(root, GIVEN, "inline", events=_MAX_EVENTS, transcripts=True)
    with closing(Runner(settings)) as runner:
        outcome = runner.run_once(run.play, request.seed)
        if _has_code_to_quote(outcome):
            outcome = with_states(runner, _Replay(request).play, outcome)
    return [*run.screens(outcome)]


def _has_code_to_quote(outcome: Outcome) -> bool:
    is_costly = outcome.is_stuck or outcome.events > _MAX_EVENTS
    return outcome.failure is not None and not (outcome.failure.stub or is_costly)


class _Replay:
    """One run of a request, which collects each frame with the moves that lead to it."""

    def __init__(self, request: Request) -> None:
        self._request = request
        self._class = game_of(request.lab)
        self._frames: list[tuple[Frame, list[Move]]] = []
        self._moves: list[Move] = []
        self._begun = 0  # moves
        self._since = 0  # the time at which the last move or frame began
        self._notice = ""
        for move in request.moves:
            try:
                self._moves.append(self._parse(move))
            except ValueError as problem:
                self._notice = str(problem)

    def _parse(self, move: Move) -> Move:
        """Check the text that a player has typed, and convert a put's version."""
        if move[0] not in ("wait", "next_message", *self._class.MOVES):
            raise ValueError(f"This game has no move {move[0]!r}.")
        if any(isinstance(each, str) and len(each) > MAX_TEXT for each in move):
            raise ValueError(f"A key, value or command may have at most {MAX_TEXT} characters.")
        match move:
            case ("put", client, key, value, str(typed)):
                if (version := typed.strip()) in ("", "auto"):
                    return "put", client, key, value
                if not (version.isdecimal() and len(version) < 10):
                    raise ValueError(f"A version is a number, such as 0 or 3, not {typed!r}.")
                return "put", client, key, value, int(version)
        return move

    async def play(self, cluster: Cluster) -> None:
        """Make the moves, and take a frame at the end, even if the run fails."""
        game = await self._class.start(cluster)
        try:
            for name, *arguments in self._moves:
                if self._limit(cluster.now):
                    break
                self._begun, self._since = self._begun + 1, cluster.engine.now
                await getattr(game, name)(*arguments)
            if self._request.runs and not self._limit(cluster.now):
                await self._run_on(game)
        finally:
            self._take_frame(game)

    async def _run_on(self, game: Game) -> None:
        cluster, made, seconds = game.cluster, self._moves, 0.0
        shortest, longest = game.FRAME
        for _ in range(_FRAMES):
            self._take_frame(game)
            self._begun, self._since, arrivals = len(made) + 1, cluster.engine.now, game.arrivals
            for _ in range(round(longest / shortest)):
                seconds = round(seconds + shortest, 3)
                self._moves = [*made, ("wait", seconds)]
                await asyncio.sleep(shortest)
                if game.arrivals > arrivals:
                    break
            if cluster.now >= MAX_SECONDS:
                return

    def _limit(self, now: float) -> str:
        """Return the limit that the game has reached, or ""."""
        if now >= MAX_SECONDS:
            return f"{MAX_SECONDS} s of virtual time"
        return f"{MAX_MOVES} moves" if self._begun >= MAX_MOVES else ""

    def _take_frame(self, game: Game) -> None:
        rows = [*game.rows()]
        names = {row.address: row.id for row in rows if row.address}
        lines = lines_since(game, self._since, names)
        move = self._moves[self._begun - 1] if self._begun else None
        title = f"Move {self._begun}: {format_move(move)}" if move else "Start"
        frame = Frame(game.cluster.now, rows, lines, game.goals(), game.LEGEND, title)
        for previous, _ in self._frames[-1:]:
            ended = (each for each in previous.lines if each.fate != "in flight")
            frame.earlier = [*previous.earlier, *ended][-_EARLIER_LINES:]
        self._frames.append((frame, self._moves))

    def screens(self, outcome: Outcome) -> Iterator[Screen]:
        """Yield a screen for each frame. The last one shows why the game has stopped, if it has."""
        *earlier, (last, moves) = self._frames or [(Frame(), self._moves)]
        yield from (self._screen(frame, made, len(made)) for frame, made in earlier)
        limit = self._limit(last.now)
        if outcome.events > _MAX_EVENTS:
            limit = f"{_MAX_EVENTS:,} events"
        elif outcome.verdict is not Verdict.PASS:
            last.failure, limit = render_failure(outcome, self._begun, len(moves)), ""
        if limit:
            self._notice = f"The game has reached its limit of {limit}. Press Undo or Reset."
        last.is_over = bool(limit or last.failure)
        # If the code does not even start, Undo must not discard the whole game.
        yield self._screen(last, moves, self._begun or len(moves))

    def _screen(self, frame: Frame, moves: list[Move], made: int) -> Screen:
        request = self._request
        tree = lay_out(frame, self._notice, request.runs and not frame.is_over)
        test = source_of_test(request.lab, request.seed, moves)
        return Screen(tree, moves, max(made - 1, 0), frame.is_over, test)
