"""The kernel's side of `play`: it validates the arguments, and shows a live game or a recording.

play_widget.js     the stage's `Host`, which `play_widget.py` connects to the kernel
play_session.py    the replies to its messages
play_code.py       the code that counts, and the detection of edits
play_process.py    the subprocess that replays the moves
play_memory.py     its memory limit
play_recording.py  the output for a book's page, or a notebook without a player or widgets
"""

from __future__ import annotations

import importlib
import json
from pathlib import Path
from typing import Any

from autograder.base.catalog import REPOSITORY
from autograder.base.sanitize import escaped
from autograder.grading.notebook import kernel
from autograder.grading.notebook.check_run import CannotCheck
from autograder.grading.notebook.lab_directory import (
    find_solution_directory,
    lab_directory,
    require_lab,
)
from autograder.grading.notebook.play_code import Code, read_code
from autograder.grading.notebook.play_process import ReplayFailed, ReplayProcess
from autograder.grading.notebook.play_recording import recording_output
from autograder.grading.notebook.play_session import Session, read_example
from autograder.play.replay import Question, game_of, playable_labs

_MAX_SEED = 2**53 - 1  # JavaScript would round a larger one
_OURS = "This is a recording of our solution."
_HOW_TO_PLAY = "To play on your own code, use the book's workspace, or run this cell in Jupyter."
_INSTALL = (
    "run %pip install anywidget, restart the kernel and reload the page. "
    "On a hub, the server needs anywidget too."
)
_NO_WIDGET = f"To play here, run the setup cell and then this cell. If no game appears, {_INSTALL}"
_MOVED = "This game has moved to another cell."
# The widget hides the advice when it appears, which takes a moment.
_DELAY_ADVICE = (
    "<style>.play-advice { animation: play-advice 3s; } "
    "@keyframes play-advice { from, to { visibility: hidden; } }</style>"
)

_games: dict[str, tuple[Any, Any]] = {}  # by lab: the widget, and the handle of the advice above it


def show_game(lab: str, seed: int | None, challenge: str) -> None:
    """Display a lab's game. See `autograder.notebook.play`."""
    if kernel.is_validating():
        return
    _validate(lab, seed, challenge)
    if not kernel.current_shell():
        print(_HOW_TO_PLAY)
    elif lab_directory() == REPOSITORY / "book":
        _show_recording(json.loads(read_example(lab, challenge)), _OURS, _HOW_TO_PLAY)
    else:
        root = find_solution_directory(lab_directory(), require_lab(lab))
        if not kernel.is_attended():
            _show_example(lab, seed, challenge, root, _HOW_TO_PLAY)
        elif _has_anywidget():
            _show_widget(lab, seed, challenge, root)
        else:
            _show_example(lab, seed, challenge, root, f"To play, {_INSTALL}")


def _validate(lab: str, seed: int | None, challenge: str) -> None:
    if lab not in (labs := playable_labs()):
        raise CannotCheck(f"{lab!r} has no game. Labs with a game: {', '.join(labs) or 'none'}.")
    if seed is not None and (type(seed) is not int or abs(seed) > _MAX_SEED):
        raise CannotCheck(f"seed must be an integer below 2**53, not {seed!r}.")
    goals = [goal.id for goal in game_of(lab).GOALS]
    if challenge not in ["", *goals]:
        raise CannotCheck(f"{lab} has no challenge {challenge!r}. It has: {', '.join(goals)}.")


def _has_anywidget() -> bool:
    try:
        return bool(kernel.widgets() and importlib.import_module("anywidget"))
    except ImportError:
        return False


def _show_widget(lab: str, seed: int | None, challenge: str, root: Path) -> None:
    from autograder.grading.notebook.play_widget import PlayWidget

    game = _close_game(lab)
    if game and seed is not None:
        game = {**game, "seed": seed}
    widget = PlayWidget(Session(lab, root), seed, challenge, game)
    html = f'{_DELAY_ADVICE}<p class="play-advice play-advice-{lab}">{escaped(_NO_WIDGET)}</p>'
    _games[lab] = widget, kernel.display(_note(html, _NO_WIDGET), raw=True, display_id=True)
    kernel.display(widget)


def _close_game(lab: str) -> dict[str, Any] | None:
    """Close the lab's widget, if it has one, and return its game."""
    if lab not in _games:
        return None
    widget, advice = _games.pop(lab)
    widget.close()
    widget.session.close()
    advice.update(_note(f"<p>{_MOVED}</p>", _MOVED), raw=True)
    game: dict[str, Any] | None = widget.game
    return game


def _note(html: str, text: str) -> dict[str, str]:
    return {"text/html": kernel.HIDE_DEAD_CONTROLS + html, "text/plain": text}


def _show_example(lab: str, seed: int | None, challenge: str, root: Path, advice: str) -> None:
    """Show the example or a challenge on the student's code, or on ours if theirs is a stub."""
    code = read_code(root, lab)
    if code.is_stub:
        _show_recording(json.loads(read_example(lab, challenge)), f"{_OURS} {advice}", advice)
        return
    try:
        recording = _record(lab, seed, challenge, code)
    except ReplayFailed as error:
        print(error, advice)
    else:
        _show_recording(recording, f"This is a recording of your code. {advice}", advice)


def _record(lab: str, seed: int | None, challenge: str, code: Code) -> Any:
    question = Question(lab, [*game_of(lab).EXAMPLE], 1 if seed is None else seed)
    if any(goal.id == challenge and goal.script for goal in game_of(lab).GOALS):
        question.wants, question.subject = "demonstration", challenge
    with ReplayProcess() as process, code.files() as root:
        return json.loads(process.answer(question, root))


def _show_recording(recording: object, label: str, text: str) -> None:
    output = recording_output(recording, label, text) if recording else {"text/plain": text}
    kernel.display(output, raw=True)
