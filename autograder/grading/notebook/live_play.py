"""The kernel's side of `play`: it validates the arguments, and shows a panel or a picture."""

from __future__ import annotations

from autograder.catalog import REPOSITORY
from autograder.grading.notebook import kernel
from autograder.grading.notebook.check_run import CannotCheck
from autograder.grading.notebook.lab_directory import (
    find_solution_directory,
    lab_directory,
    require_lab,
)
from autograder.play.replay import Request, Screen, game_of, playable_labs, replay
from autograder.play.screen import STYLE, static_html

_HOW_TO_PLAY = "To play, use the workspace's Play tab, or run this cell in Jupyter with ipywidgets."


def show_game(lab: str, seed: int) -> None:
    """Display a lab's game. See `autograder.notebook.play`."""
    if kernel.is_validating():
        return
    if lab not in (labs := playable_labs()):
        raise CannotCheck(f"{lab!r} has no game. Labs with a game: {', '.join(labs) or 'none'}.")
    if type(seed) is not int:
        raise CannotCheck(f"seed must be an integer, not {seed!r}.")
    example = Request(lab, [*game_of(lab).EXAMPLE], seed)
    if not kernel.current_shell():
        print(_HOW_TO_PLAY)
    elif lab_directory() == REPOSITORY / "book":
        _show_picture(replay(example, REPOSITORY / "solutions")[0], "the reference solution")
    else:
        root = find_solution_directory(lab_directory(), require_lab(lab))
        _show_picture(replay(example, root)[0], "your code")


def _show_picture(screen: Screen, code: str) -> None:
    caption = f'<p class="play-caption">This is a picture of a game on {code}. {_HOW_TO_PLAY}</p>'
    html = f"<style>{STYLE.read_text('utf-8')}</style>{caption}{static_html(screen.tree)}"
    kernel.display({"text/html": html, "text/plain": _HOW_TO_PLAY}, raw=True)
