"""The kernel's side of `play`: it validates the arguments, and shows a panel or a picture."""

from __future__ import annotations

from pathlib import Path

from autograder.catalog import REPOSITORY
from autograder.grading.notebook import kernel
from autograder.grading.notebook.check_run import CannotCheck
from autograder.grading.notebook.lab_directory import (
    find_solution_directory,
    lab_directory,
    require_lab,
)
from autograder.grading.notebook.play_panel import PlayPanel
from autograder.grading.notebook.play_process import ReplayProcess
from autograder.play.replay import Request, Screen, game_of, playable_labs, replay
from autograder.play.screen import STYLE, static_html

_HOW_TO_PLAY = "To play, use the workspace's Play tab, or run this cell in Jupyter with ipywidgets."
_RUN_AGAIN = "The game needs a running kernel. To play, run the setup cell and then this cell."

_panels: dict[str, PlayPanel] = {}  # by lab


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
        if kernel.widgets() and kernel.is_attended():
            _show_panel(Request(lab, seed=seed), root)
        else:
            with ReplayProcess() as process:
                _show_picture(process.replay(example, root)[0], "your code")


def _show_panel(request: Request, root: Path) -> None:
    if earlier := _panels.pop(request.lab, None):
        earlier.close()
        request.moves = earlier.request.moves
    panel = _panels[request.lab] = PlayPanel(request, root)
    html = f'{kernel.HIDE_DEAD_CONTROLS}<p class="play-saved">{_RUN_AGAIN}</p>'
    kernel.display({"text/html": html, "text/plain": _RUN_AGAIN}, raw=True)
    kernel.display_controls(panel.view.box)


def _show_picture(screen: Screen, code: str) -> None:
    caption = f'<p class="play-caption">This is a picture of a game on {code}. {_HOW_TO_PLAY}</p>'
    html = f"<style>{STYLE.read_text('utf-8')}</style>{caption}{static_html(screen.tree)}"
    kernel.display({"text/html": html, "text/plain": _HOW_TO_PLAY}, raw=True)
