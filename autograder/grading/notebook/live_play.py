"""The kernel's side of `play`: it validates the arguments, and shows a game or a recording."""

from __future__ import annotations

import json

from autograder.grading.notebook import kernel
from autograder.grading.notebook.check_run import CannotCheck
from autograder.grading.notebook.play_recording import recording_output
from autograder.play.examples import example_path
from autograder.play.replay import playable_labs

_HOW_TO_PLAY = "To play on your own code, open the workspace, or run this cell in Jupyter."


def show_game(lab: str, seed: int) -> None:
    """Display a lab's game. See `autograder.notebook.play`."""
    if kernel.is_validating():
        return
    if lab not in (labs := playable_labs()):
        raise CannotCheck(f"{lab!r} has no game. Labs with a game: {', '.join(labs) or 'none'}.")
    if type(seed) is not int:
        raise CannotCheck(f"seed must be an integer, not {seed!r}.")
    if not kernel.current_shell() or not (path := example_path(lab)).is_file():
        print(_HOW_TO_PLAY)
    else:
        label = "This is a recording of our solution."
        output = recording_output(json.loads(path.read_bytes()), label, _HOW_TO_PLAY)
        kernel.display(output, raw=True)
