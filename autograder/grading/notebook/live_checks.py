"""The kernel's side of `check`: it starts the test runner and displays results as they arrive."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

import msgspec

from autograder.catalog import LABS, REPOSITORY, Lab
from autograder.cluster.runner.cpu_affinity import default_jobs
from autograder.grading.notebook.display import Failure, ResultsTable, Screen, create_screen
from autograder.grading.notebook.events import Checks, Decided, Ended, Event, Planned, Refused
from autograder.grading.notebook.file_sync import sync_warnings
from autograder.report.diagram_files import figures_in
from autograder.report.failure_text import LABEL_WIDTH, wrap_fields
from autograder.report.summary import group_failures
from autograder.sanitize import block
from autograder.shell import WINDOWS, relative_path
from autograder.verdict import TestVerdict

_MAX_FAILURES = 2  # different failures that are shown in full
_MAX_ERROR_LENGTH = 1_500  # characters of the first failure in the exception's message
_ERROR_WIDTH = 80  # `nbgrader validate` truncates longer lines
_INDENT = " " * LABEL_WIDTH  # aligns continuation lines with the text after a failure's labels
_STDERR_TAIL_BYTES = 4_000  # shown if the runner crashes
_TIME_LIMIT_ADVICE = """
They reached nbgrader's time limit, which does not apply to your grade.
For more time, add --Execute.timeout=1800 to `nbgrader validate`."""


class NoTraceback:
    """A mixin for exceptions that IPython displays without a traceback."""

    def _render_traceback_(self) -> list[str]:
        return [f"{type(self).__name__}: {self}"]


class ChecksFailed(NoTraceback, Exception):
    """At least one test did not pass."""


class CannotCheck(NoTraceback, Exception):
    """The tests could not be selected or run."""


class ChecksInterrupted(NoTraceback, KeyboardInterrupt):
    """The run was interrupted, and all of its processes have been stopped."""


def show_checks(name: str, part: str, tests: Sequence[str] = (), pictures: str = "") -> None:
    """Run and display the selected tests. See `autograder.notebook.check`."""
    if name not in LABS:
        raise CannotCheck(f"there is no lab {name!r}: the labs are {', '.join(LABS)}.")
    lab, directory = LABS[name], Path.cwd()
    if not lab.has_suite:
        raise CannotCheck(f"the tests of lab {name} are not included in this copy of the course.")
    root = _find_solution_directory(directory, lab)
    table = ResultsTable(name, list(sync_warnings(root / name, lab)))
    screen = create_screen(table)
    messages: dict[str, str] = {}
    with tempfile.TemporaryDirectory(prefix="figures-") as figures:
        run(_build_request(root, lab, part, figures, tests, pictures), table, screen, messages)
        show_failures(table, screen, messages, figures_in(Path(figures)))
    for test in table.failed if pictures else ():
        if (page := Path(pictures, f"{name}.{test.name}.html")).exists():
            print(f"diagram   {page}")
    if failed := [test for test in table.failed if test.counts]:
        first = wrap_failure(failed[0], messages[failed[0].name])
        raise ChecksFailed(f"{table.summary()}.\n{failed[0].name}\n{first}")


def wrap_failure(verdict: TestVerdict, words: str) -> str:
    """Wrap a failure message into short lines, keeping its `repeat` command valid for a shell."""
    fields = block(re.split("\n(?:state|repeat) ", words)[0], _MAX_ERROR_LENGTH)
    command = verdict.command
    # The shells on Windows do not share a way to continue a line.
    if len(command) > _ERROR_WIDTH - len(_INDENT) and not WINDOWS:
        command = command.replace(" --", f" \\\n{_INDENT}--")
    return f"{wrap_fields(fields, _ERROR_WIDTH, strict=True)}\nrepeat    {command}"


def _find_solution_directory(folder: Path, lab: Lab) -> Path:
    """Return the solution directory, given the lab's directory or its parent."""
    if folder.name == lab.name:
        return folder.parent
    if (folder / lab.name).is_dir():
        return folder
    raise CannotCheck(
        f"the notebook of {lab.name} must be in a directory named {lab.name}, not {folder.name}."
    )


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


def run(order: Checks, board: ResultsTable, screen: Screen, words: dict[str, str]) -> None:
    """Run the tests, updating the table and storing each failure message in `words`."""
    try:
        with RunnerProcess(order) as child:
            for event in child.events():
                _handle_event(event, board, screen, words)
    except KeyboardInterrupt:
        board.state = "interrupted"
        screen.update(board)
        advice = _TIME_LIMIT_ADVICE if "NBGRADER_VALIDATING" in os.environ else ""
        raise ChecksInterrupted(f"the checks were interrupted.{advice}") from None
    except RunnerCrashed as crash:
        message = (
            f"the test process crashed. This is an internal error, so please report it.\n{crash}"
        )
        raise CannotCheck(message) from None
    board.state = "done"
    screen.update(board)


def _handle_event(event: Event, board: ResultsTable, screen: Screen, words: dict[str, str]) -> None:
    """Update the display for one event."""
    match event:
        case Refused(reason):
            raise CannotCheck(reason)
        case Planned(tests, left_out, optional):
            board.tests, board.left_out, board.optional = tests, left_out, optional
            board.state = "running"
            screen.update(board)
        case Decided(verdict, message):
            board.verdicts[verdict.name] = verdict
            words[verdict.name] = message
            screen.update(board, verdict)


def show_failures(
    board: ResultsTable,
    screen: Screen,
    words: Mapping[str, str],
    figures: Mapping[tuple[str, str], str],
) -> None:
    """Display the first failures, with one from each group of similar failures."""
    for group in group_failures(board.failed)[:_MAX_FAILURES]:
        name = group[0].name
        screen.show(Failure(name, words[name], figures.get((board.lab, name))))


class RunnerCrashed(Exception):
    """The runner exited early, which is an internal error. The message is the end of its output."""


class RunnerProcess:
    """The subprocess that runs the tests. Leaving the `with` block kills it and its descendants."""

    def __init__(self, checks: Checks) -> None:
        # -P keeps a student's file, such as `random.py`, from shadowing a standard module.
        command = [sys.executable, "-P", "-m", "autograder.grading.notebook.runner"]
        command.append(msgspec.json.encode(checks).decode())
        paths = [str(REPOSITORY), *filter(None, [os.environ.get("PYTHONPATH")])]
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115 (closed by `close`)
        self._process = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._errors,
            env={**os.environ, "PYTHONPATH": os.pathsep.join(paths)},
            start_new_session=True,  # so that only the kernel receives an interrupt
        )

    @property
    def pid(self) -> int:
        """The process ID, which is also the ID of its process group."""
        return self._process.pid

    def __enter__(self) -> RunnerProcess:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def events(self) -> Iterator[Event]:
        """Yield events as they arrive, up to `Ended` or `Refused`. Raise `RunnerCrashed` otherwise."""
        decode = msgspec.json.Decoder(Event).decode
        assert self._process.stdout is not None
        for line in self._process.stdout:
            event = decode(line)
            yield event
            if isinstance(event, Ended | Refused):
                return
        self._process.wait()
        self._errors.seek(0, os.SEEK_END)
        self._errors.seek(max(0, self._errors.tell() - _STDERR_TAIL_BYTES))
        raise RunnerCrashed(block(self._errors.read().decode(errors="replace"), _STDERR_TAIL_BYTES))

    def close(self) -> None:
        """Kill the process and its group, if they still run."""
        with suppress(ProcessLookupError):
            if hasattr(os, "killpg"):
                os.killpg(self.pid, signal.SIGKILL)
            else:
                self._process.kill()
        self._process.wait()
        for stream in (self._process.stdin, self._process.stdout, self._errors):
            if stream is not None:
                stream.close()
