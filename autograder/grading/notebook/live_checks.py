"""The kernel's side of `check`: it validates the arguments, chooses a screen and reports the result."""

from __future__ import annotations

import atexit
import os
import re
import sys
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

import msgspec

from autograder.base.catalog import Lab
from autograder.base.sanitize import block
from autograder.base.shell import WINDOWS, relative_path
from autograder.base.verdict import AFTER_LOOP, TestVerdict, Verdict
from autograder.cluster.network_profile import describe_quiet_seed
from autograder.cluster.runner.cpu_affinity import default_jobs
from autograder.grading.notebook import kernel
from autograder.grading.notebook.check_run import CannotCheck, CheckRun
from autograder.grading.notebook.display import ResultsTable, Screen, create_screen
from autograder.grading.notebook.events import Checks
from autograder.grading.notebook.file_cells import take_stock
from autograder.grading.notebook.kernel import NoTraceback
from autograder.grading.notebook.lab_directory import (
    find_solution_directory,
    lab_directory,
    require_lab,
)
from autograder.grading.notebook.panel import Panel
from autograder.report.failure_text import LINK
from autograder.report.summary import group_failures, is_stub, problem_lines
from autograder.report.wrapping import LABEL_WIDTH, format_fields, wrap, wrap_fields

_MAX_FAILURES = 1  # that are shown in full
_MAX_ERROR_LENGTH = 4_000  # characters of the first failure in the exception's message
_ERROR_WIDTH = 80  # `nbgrader validate` truncates longer lines
_INDENT = " " * LABEL_WIDTH  # aligns continuation lines with the text after a failure's labels

_validate_warnings: set[str] = set()  # those that Validate has already shown
_stuck_test = ""  # the test at which Validate has stopped


class ChecksFailed(NoTraceback, Exception):
    """At least one test did not pass."""


def show_checks(
    name: str,
    part: str,
    tests: Sequence[str] = (),
    pictures: str = "",
    seed: int | None = None,
    seeds: int | None = None,
    output: bool = False,
) -> None:
    """Run and display the selected tests. See `autograder.notebook.check`."""
    if _stuck_test:
        raise ChecksFailed(f"{AFTER_LOOP}.\nValidate stopped at {_stuck_test}.")
    lab = require_lab(name)
    root = find_solution_directory(lab_directory(), lab)
    _validate_seeds(seed, seeds)
    take_stock(root / name)
    request = _build_request(root, lab, part, "", tests, pictures)
    run = CheckRun(msgspec.structs.replace(request, seed=seed, seeds=seeds, output=True))
    screen, table = _run_on_screen(run), run.table
    for test in table.verdicts.values() if output else ():
        if test.verdict is Verdict.PASS and test.name in table.outputs:
            screen.show(run.details(test.name))
    if output and not table.outputs:
        print("The nodes printed nothing.")
    if quiet := describe_quiet_seed(seed, seeds):
        print(quiet)
    for test in table.failed if pictures else ():
        if (page := Path(pictures, f"{name}.{test.name}.html")).exists():
            print(format_fields((LINK, page)))
    _raise_if_failed(run)


def _raise_if_failed(run: CheckRun) -> None:
    global _stuck_test
    table = run.table
    _stuck_test = table.stuck if kernel.is_validating() else ""
    # Validate shows only the errors of graded cells. If none fails, only its terminal remains.
    warnings = table.warnings if kernel.is_validating() else ()
    if warnings:
        atexit.register(lambda: print(_once(warnings), end="", file=sys.__stderr__, flush=True))
    if failed := [test for test in table.failed if test.counts or test.name == table.stuck]:
        first = table.verdicts.get(table.stuck) or (group_failures(failed) or [failed])[0][0]
        text = f"{first.name}\n{wrap_failure(first, run.messages[first.name])}"
        if is_stub(first):
            text = wrap("\n".join(problem_lines(table.lab, failed)), _ERROR_WIDTH)
        if table.progress and not table.stuck:
            text = wrap("\n".join(table.overview()[1:]), _ERROR_WIDTH)
        summary = wrap(f"{table.summary()}.", _ERROR_WIDTH - len("ChecksFailed: "))
        kernel.fail_quietly(ChecksFailed)  # the failure is on the screen already
        raise ChecksFailed(f"{summary}\n{_once(warnings)}{text}")


def _validate_seeds(seed: object, seeds: object) -> None:
    if seed is not None and type(seed) is not int:
        raise CannotCheck(f"seed must be an integer, as in a failure's --seed, not {seed!r}.")
    if seeds is not None and (type(seeds) is not int or seeds < 1):
        raise CannotCheck(f"seeds is the number of runs per test, at least 1, not {seeds!r}.")


def _run_on_screen(run: CheckRun) -> Screen:
    """Execute a run on the best available screen, and show its failures there."""
    if kernel.widgets():
        panel = Panel(run)
        try:
            run.execute(panel)
        finally:
            panel.finish()
        return panel
    screen = create_screen(run.table)
    run.execute(screen)
    show_failures(run.table, screen, run.messages, run.figures)
    return screen


def _once(warnings: Iterable[str]) -> str:
    new = [each for each in warnings if each not in _validate_warnings]
    _validate_warnings.update(new)
    return "".join(f"{wrap(each, _ERROR_WIDTH)}\n" for each in new)


def wrap_failure(verdict: TestVerdict, words: str) -> str:
    """Wrap a failure message into short lines, keeping its `repeat` command valid for a shell."""
    fields = block(re.split("\n(?:state|repeat) ", words)[0], _MAX_ERROR_LENGTH)
    command = verdict.command
    # The shells on Windows do not share a way to continue a line.
    if len(command) > _ERROR_WIDTH - len(_INDENT) and not WINDOWS:
        command = command.replace(" --", f" \\\n{_INDENT}--")
    return f"{wrap_fields(fields, _ERROR_WIDTH, strict=True)}\nrepeat    {command}"


def _build_request(
    root: Path, lab: Lab, part: str, figures: str, tests: Sequence[str] = (), pictures: str = ""
) -> Checks:
    """Build the request for the runner process."""
    return Checks(
        root=str(root),
        lab=lab.name,
        part=part,
        figures=figures,
        shown=relative_path(root),
        jobs=1 if part or tests else default_jobs(),
        tests=tuple(map(str, tests)),
        pictures=os.path.abspath(pictures) if pictures else None,
    )


def show_failures(
    board: ResultsTable,
    screen: Screen,
    words: Mapping[str, str],
    figures: Mapping[tuple[str, str], str],
) -> None:
    """Display the clearest failure."""
    for test, *_ in group_failures(board.explained)[:_MAX_FAILURES]:
        if not is_stub(test):
            screen.show(board.details(test.name, words, figures))
