"""The entry point for front ends: a question in, and a recording, its details or a file out."""

from __future__ import annotations

import importlib
from collections.abc import Iterator
from contextlib import closing, contextmanager
from functools import partial
from pathlib import Path
from typing import Annotated, Any, Literal

import msgspec
from msgspec.structs import replace

from autograder.base.catalog import GIVEN, LABS, SUITES
from autograder.base.verdict import Verdict
from autograder.cluster.cluster import Cluster
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.play.details import details_of, state_log_for
from autograder.play.failure import stop_of
from autograder.play.game import LATENCY, Game
from autograder.play.moves import valid_moves, valid_options
from autograder.play.run import Run
from autograder.play.saved_test import source_of_test
from autograder.play.shared_page import shared_page
from autograder.report.viewer.details import Details
from autograder.report.viewer.recording import File, Move, Progress, Recording, Stop

MAX_EVENTS = 200_000
_SEEDS_TO_SHOW = 6  # that Show me tries
_EPILOGUE = 0.3  # seconds that are recorded after a script's last move


class Question(msgspec.Struct):
    """A game, and what a front end wants of it.

    Attributes:
        lab: The lab's name.
        moves: The moves.
        seed: The seed.
        options: The keyword arguments of `Game.start`.
        until: The second until which time runs on after the last move.
        wants: A `recording`, a goal's `demonstration`, the `details`, a `test` or a shared `page`.
        subject: The ID of that goal, or the nodes whose state the details need; see `state_log_for`.
    """

    lab: str
    moves: Annotated[list[Move], msgspec.Meta(max_length=10_000)] = []
    seed: int = 1
    options: dict[str, Any] = {}
    until: float = 0.0
    wants: Literal["recording", "demonstration", "details", "test", "page"] = "recording"
    subject: str = ""


def playable_labs() -> list[str]:
    """Return the labs that have a game in this copy of the course."""
    paths = "pictures/play.py", "pictures/play/__init__.py"
    return [name for name in LABS if any((SUITES / name / each).exists() for each in paths)]


def game_of(lab: str) -> type[Game]:
    """Return the game of a playable lab."""
    game: type[Game] = importlib.import_module(f"autograder.suites.{lab}.pictures.play").Game
    return game


def answer(question: Question, root: Path) -> Recording | Details | File:
    """Answer a question by running its game on a solution directory, in this process."""
    match question.wants:
        case "recording":
            return record(question, root)
        case "demonstration":
            return demonstrate(question, root)
        case "details":
            return inspect(question, root)
        case "test":
            game = _new_run(question).recording
            options = {
                option.name: game.options[option.name]
                for option in game.offered
                if game.options[option.name] != option.choices[0][0]
            }
            return File("test_my_game.py", source_of_test(game.lab, game.seed, game.moves, options))
        case "page":
            return File(f"{question.lab}-game.html", shared_page(record(question, root)))


def record(question: Question, root: Path) -> Recording:
    """Replay a game."""
    run = _new_run(question)
    with _runner(root) as runner:
        outcome = runner.run_once(run.play, question.seed)
        if _has_code_to_quote(outcome):
            outcome = with_states(runner, _new_run(question).play, outcome)
    recording = run.recording
    limit = f"{MAX_EVENTS:,} events" if outcome.events > MAX_EVENTS else run.limit
    if outcome.verdict is not Verdict.PASS and outcome.events <= MAX_EVENTS:
        recording.stop = stop_of(outcome, recording, run.made)
    elif limit:
        recording.stop = Stop("limit", f"The game has reached its limit of {limit}.")
    return recording


def demonstrate(question: Question, root: Path) -> Recording:
    """Record moves that reach the goal `subject` on this code, or that make the code fail on the way.

    If there are none, record the question's own game, with a notice.
    """
    goal = next((each for each in game_of(question.lab).GOALS if each.id == question.subject), None)
    missed = ""
    for seed in range(question.seed, question.seed + _SEEDS_TO_SHOW):
        if goal is None or goal.script is None:
            break
        attempt = Question(question.lab, seed=seed, options={**goal.options})
        run = _new_run(attempt)
        with _runner(root) as runner:
            outcome = runner.run_once(partial(run.follow, goal.script), seed)
        missed = run.missed or missed
        is_reached = any(e.id == goal.id and e.reached is not None for e in run.recording.goals)
        if is_reached or outcome.verdict is not Verdict.PASS:
            return record(replace(attempt, moves=[*run.recording.moves, ("wait", _EPILOGUE)]), root)
    reason = f" It waited in vain until {missed}." if missed else ""
    notice = (
        f"Show me found no moves that reach this goal on your code.{reason} That need not be a bug."
    )
    return replace(record(question, root), notice=notice)


def inspect(question: Question, root: Path) -> Details:
    """Replay a game, and record the state of the nodes `subject`."""
    log, run = state_log_for(question.subject), _new_run(question)

    async def play(cluster: Cluster) -> None:
        cluster.states = log
        cluster.trace.watchers += [log.watch] if log else []
        await run.play(cluster)

    with _runner(root) as runner:
        outcome = runner.run_once(play, question.seed)
    return details_of(run.recording, outcome, log)


@contextmanager
def _runner(root: Path) -> Iterator[Runner]:
    settings = Settings(root, GIVEN, "inline", events=MAX_EVENTS, transcripts=True)
    with closing(Runner(settings)) as runner:
        yield runner


def _has_code_to_quote(outcome: Outcome) -> bool:
    is_costly = outcome.is_stuck or outcome.events > MAX_EVENTS
    return outcome.failure is not None and not (outcome.failure.stub or is_costly)


def _new_run(question: Question) -> Run:
    game = game_of(question.lab)
    moves, notice = valid_moves(game, question.moves)
    goals = [
        Progress(e.id, e.title, e.text, e.hint, {**e.options}, e.script is not None, None)
        for e in game.GOALS
    ]
    recording = Recording(
        lab=question.lab, title=LABS[question.lab].title, seed=question.seed,
        options=valid_options(game, question.options), moves=moves, notice=notice,
        offered=[*game.OPTIONS], legend=game.LEGEND, pace=game.PACE, height=game.HEIGHT,
        latency=round(LATENCY * 1e6), goals=goals,
    )  # fmt: skip
    return Run(game, recording, question.until)
