"""The options of `autograder next`, and its run without `--watch`."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from pathlib import Path

import click
from rich.console import Console

from autograder.base.shell import quote_path
from autograder.base.steps import Step
from autograder.cli.next.choice import checklist_named, choose_assignments, following_lab
from autograder.cli.next.screens import Screens, describe_activity, highlight
from autograder.cli.next.tasks import Hints
from autograder.cli.runtime import InputError, input_errors
from autograder.cluster.errors import ASSERTIONS_DISABLED
from autograder.grading.course_points import PointsError
from autograder.grading.notebook.file_sync import counted_files
from autograder.grading.progress.checklist import Checklist
from autograder.grading.progress.memory import Memory
from autograder.grading.progress.standing import Standing
from autograder.grading.progress.tester import Tester
from autograder.grading.progress.walk import Edited, Walk
from autograder.grading.tests import is_undecided

_FINISHED, _UNFINISHED, _UNDECIDED = 0, 1, 3


@click.command("next")
@click.argument("name", metavar="[LAB]", required=False)
@click.option("--watch", is_flag=True, help="Stay open, and run the step again at each save.")
@click.option(
    "--task", is_flag=True, help="Print the step's whole task and rules, and run no test."
)
@click.option("--hint", is_flag=True, help="Print the step's next hint, and run no test.")
def next_command(name: str | None, watch: bool, task: bool, hint: bool) -> None:
    """Show your next step, or why it fails.

    It runs a lab's steps in order, and stops at the first unfinished one. The following run begins
    with the failure that it showed. Before it calls a lab finished, it runs every test on fresh seeds.

    It shows the step's goal and, unless you chose `--mode design` in `start` or `update`, its approach.

    LAB is a lab, LAB-MILESTONE, warm-up, or a lab's directory. The default is the current directory's
    lab, or else the first one that you have not finished. An instructor's own lab needs its directory,
    and its tests run without a sandbox.

    Exit codes: 0 the lab is finished, 1 a step is unfinished, 2 invalid arguments, 3 undecided tests.
    With `--watch`, `--task` or `--hint`, 0 replaces 1 and 3.
    """
    if not __debug__:
        raise InputError(ASSERTIONS_DISABLED)
    if watch + task + hint > 1:
        raise InputError("Give only one of --watch, --task and --hint.")
    command = f"autograder next {quote_path(name)}" if name else "autograder next"
    root, names = choose_assignments(name)
    console = Console(highlight=False)
    screens = Screens(root, command, console.width)
    with input_errors(PointsError):
        unfinished = _unfinished(root, names)
        if watch:
            _watch(next(unfinished).checklist, screens)
        elif task or hint:
            text = _task_or_hint(next(unfinished), screens, hint)
            console.print(highlight(text), soft_wrap=True)
        else:
            sys.exit(_run(unfinished, names[-1], screens, console))


def _unfinished(root: Path, names: list[str]) -> Iterator[Memory]:
    """Yield the memory of each assignment that is not known to be finished, and of the last one."""
    with counted_files(root) as files:
        for name in names:
            memory = Memory(checklist_named(name, root), root, files)
            if name == names[-1] or memory.stop != "" or not memory.rounds():
                yield memory


def _watch(checklist: Checklist, screens: Screens) -> None:
    if not (sys.stdin.isatty() and sys.stdout.isatty() and not Console().is_dumb_terminal):
        raise InputError(f"--watch needs a terminal. Use plain `{screens.command}` here.")
    from autograder.cli.next.watch import Watch  # slow to import

    Watch(checklist, screens).run()


def _task_or_hint(memory: Memory, screens: Screens, is_hint: bool) -> str:
    checklist, step = memory.checklist, _present_step(memory)
    if not is_hint:
        return screens.whole_task(checklist, step)
    hints = Hints(screens.root, checklist.lab, step)
    return screens.hint(hints, hints.reveal())


def _present_step(memory: Memory) -> Step:
    """Return the step at which the last run stopped, or else the first one with a stub."""
    steps = memory.checklist.steps
    stopped = (
        step for step in steps if step.name == memory.stop and step.name in memory.record.visits
    )
    unwritten = (step for step in steps if memory.stubs.keys() & step.stubs)
    return next(stopped, None) or next(unwritten, steps[0])


def _run(unfinished: Iterator[Memory], last: str, screens: Screens, console: Console) -> int:
    """Print the first unfinished step, or the end of the student's lab, and return the exit code."""
    with closing(Tester()) as tester:
        while True:
            memory = next(unfinished)
            checklist, was_open = memory.checklist, bool(memory.stop)
            with _status_line() as show_status:
                standing = _walk(memory, tester, show_status)
            if standing.progress or was_open or checklist.name == last:
                break
            screens = replace(screens, finished=(*screens.finished, checklist.name))
    if standing.progress is None:
        ending = screens.ending(standing, following_lab(checklist, screens.root))
        text, code = "\n\n".join([*screens.lessons(standing), ending]), _FINISHED
    else:
        text = screens.lessons_before_step(standing) if standing.lessons else screens.step(standing)
        code = _UNDECIDED if is_undecided(standing.progress.tests) else _UNFINISHED
    console.print(highlight(text), soft_wrap=True)
    return code


def _walk(memory: Memory, tester: Tester, notify: Callable[[Standing], None]) -> Standing:
    """Run the tests, and begin again if the student saves meanwhile."""
    while True:
        with suppress(Edited):
            return Walk(memory, tester, notify).run()
        memory = Memory(memory.checklist, memory.root, memory.files)


@contextmanager
def _status_line() -> Iterator[Callable[[Standing], None]]:
    """Yield a function that shows the running tests on a terminal, in a line that is erased afterward."""
    if not sys.stderr.isatty():
        yield lambda standing: None
        return
    width = Console(stderr=True).width - 1
    with open(
        os.dup(sys.stderr.fileno()), "w", errors="replace"
    ) as terminal:  # pytest captures stderr

        def show(text: str) -> None:
            print(f"\r{text:{width}.{width}}\r", end="", file=terminal, flush=True)

        try:
            yield lambda standing: show(f"{standing.checklist.name}: {describe_activity(standing)}")
        finally:
            show("")
