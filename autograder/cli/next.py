"""The `autograder next` command, which finds the student's place and shows what to do there."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import click
from rich.console import Console

from autograder.base.catalog import BUILT_IN, LABS, Lab, assignment_named
from autograder.base.main_path import MAIN_LABS, WARM_UP, WARM_UP_LAB, in_path_order
from autograder.base.own_labs import LAB_FILE, register
from autograder.base.shell import quote_path, relative_path
from autograder.base.steps import Step
from autograder.cli.next_screens import Screens
from autograder.cli.own_labs import is_path
from autograder.cli.runtime import InputError, input_errors
from autograder.cluster.errors import ASSERTIONS_DISABLED
from autograder.grading.course_points import PointsError, for_practice
from autograder.grading.instructor_tests import check_imports
from autograder.grading.locations import has_labs, lab_at, nearest_solution_dir
from autograder.grading.notebook.file_sync import counted_files
from autograder.grading.progress.checklist import Checklist, checklist_of, warm_up_checklist
from autograder.grading.progress.position import code_digest, read_position
from autograder.grading.progress.unwritten import find_stubs
from autograder.grading.progress.walk import Walk
from autograder.grading.tests import is_undecided

_FINISHED, _UNFINISHED, _UNDECIDED = 0, 1, 3


@click.command("next")
@click.argument("name", metavar="[LAB]", required=False)
@click.option(
    "--task", is_flag=True, help="Print the step's whole task and rules, and run no test."
)
def next_command(name: str | None, task: bool) -> None:
    """Show your next step, or why it fails.

    It runs a lab's steps in order, and stops at the first unfinished one. The following run resumes
    there. Before it calls a lab finished, it runs the earlier steps again.

    It shows the step's goal and, unless you chose `--mode design` in `start` or `update`, its approach.

    LAB is a lab, LAB-MILESTONE, warm-up, or a lab's directory. The default is the current directory's
    lab, or else the first one that you have not finished. An instructor's own lab needs its directory,
    and its tests run without a sandbox.

    Exit codes: 0 the lab is finished, 1 a step is unfinished, 2 invalid arguments, 3 undecided tests.
    """
    if not __debug__:
        raise InputError(ASSERTIONS_DISABLED)
    root, names = _choose(name)
    command = f"autograder next {quote_path(name)}" if name else "autograder next"
    screens = Screens(Console(highlight=False), root, command)
    with counted_files(root) as files, input_errors(PointsError):
        for each in names:
            checklist, is_last = _checklist(each, root), each == names[-1]
            position = read_position(root, checklist, files)
            was_open = bool(position and position.step)
            is_same = position and position.code == code_digest(files, checklist)
            if is_same and not (was_open or is_last):
                continue
            if task:
                screens.show_whole_task(checklist, _present_step(checklist, root, files))
                return
            walk = Walk(checklist, root, files)
            with _status_line(checklist) as show_step:
                progress = walk.run(show_step)
            if progress:
                screens.show_step(walk, progress)
                sys.exit(_UNDECIDED if is_undecided(progress.tests) else _UNFINISHED)
            if is_last or was_open:
                screens.show_ending(walk, _following(checklist, root))
                sys.exit(_FINISHED)
            screens.show_passed(checklist)


def _choose(name: str | None) -> tuple[Path, list[str]]:
    """Return the solution directory, and the assignments among which to find an unfinished one."""
    here = Path.cwd()
    if name and (is_path(name) or os.path.isfile(Path(name, LAB_FILE))):
        here, name = Path(os.path.abspath(name)), None
        if not here.is_dir():
            raise InputError(f"{here} is not a directory.")
    if os.path.isfile(here / LAB_FILE):
        check_imports(register(here))
    root = nearest_solution_dir(here) or (here if has_labs(here) else None)
    if root is None and (own := next(here.glob(f"*/{LAB_FILE}"), None)):
        path = quote_path(f"./{relative_path(own.parent)}")
        raise InputError(f"An instructor's lab needs its directory: autograder next {path}")
    if root is None:
        raise InputError(
            f"{here} has no labs. Change to the directory with your labs, or create one with "
            "`autograder start my-labs`."
        )
    present = _assignments(root)
    if name:
        lab = LABS[WARM_UP_LAB] if name == WARM_UP else assignment_named(name)
        if lab is None or lab.name not in present:
            raise InputError(f"{name!r} is not one of your labs: {', '.join(present)}.")
        return root, [name]
    if (lab := lab_at(here)) and lab.has_suite:
        return root, [WARM_UP, lab.name] if lab.name == WARM_UP_LAB else [lab.name]
    if not present:
        raise InputError(f"The tests of the labs in {root} were not handed out.")
    return root, _main_path(present) or present


def _assignments(root: Path) -> list[str]:
    """Return the names of the student's labs in the main path's order, beginning with the warm-up."""
    labs = in_path_order(lab for lab in LABS.values() if lab.has_suite and lab_at(root / lab.name))
    names = [lab.name for lab in labs]
    return [WARM_UP, *names] if WARM_UP_LAB in names else names


def _main_path(names: list[str]) -> list[str]:
    """Return the warm-up and the main labs among these names, or nothing if there is no main lab."""
    has_main_lab = any(name in MAIN_LABS for name in names)
    return [name for name in names if name in (WARM_UP, *MAIN_LABS)] if has_main_lab else []


def _checklist(name: str, root: Path) -> Checklist:
    if name == WARM_UP:
        return warm_up_checklist()
    lab: Lab | None = assignment_named(name)
    assert lab is not None
    checklist = checklist_of(for_practice(lab, root).lab)
    if not checklist.steps:
        raise InputError(f"All tests of {checklist.name} are hidden.")
    return checklist


def _following(checklist: Checklist, root: Path) -> Lab | None:
    """Return the lab after a finished one, if the student has it. An extra leads only to extras."""
    if checklist.lab.milestone:
        is_default = for_practice(replace(checklist.lab, milestone=""), root).lab.milestone
        return None if is_default else LABS[checklist.lab.name]
    present = _assignments(root)
    path = _main_path(present)
    names = path if checklist.name in path else [name for name in present if name not in path]
    later = names[names.index(checklist.name) + 1 :] if checklist.lab.name in BUILT_IN else []
    return LABS[later[0]] if later else None


def _present_step(checklist: Checklist, root: Path, files: Path) -> Step:
    """Return the step at which the last run stopped, or else the first one with a stub."""
    position, stubs = read_position(root, checklist, files), find_stubs(files, checklist.lab.files)
    stopped = (step for step in checklist.steps if position and step.name == position.step)
    unwritten = (step for step in checklist.steps if stubs.keys() & step.stubs)
    return next(stopped, None) or next(unwritten, checklist.steps[0])


@contextmanager
def _status_line(checklist: Checklist) -> Iterator[Callable[[Step], None]]:
    """Yield a function that shows the running step on a terminal, in a line that is erased afterward."""
    console = Console(stderr=True)

    def show(text: str) -> None:
        if console.is_terminal:
            click.echo(f"\r{text:{console.width - 1}.{console.width - 1}}\r", nl=False, err=True)

    try:
        yield lambda step: show(f"Running {checklist.name}, {step.label} ...")
    finally:
        show("")
