"""One run of tests for a notebook: it starts the runner process and collects its events."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator, Mapping
from pathlib import Path

import msgspec

from autograder.base.catalog import LABS
from autograder.grading.child_process import ChildProcess, RunnerCrashed
from autograder.grading.notebook.display import Failure, ResultsTable, Screen
from autograder.grading.notebook.events import Checks, Decided, Ended, Event, Planned, Refused
from autograder.grading.notebook.file_sync import counted_files, sync_warnings
from autograder.grading.notebook.kernel import NoTraceback, is_validating
from autograder.grading.source_warnings import find_notices
from autograder.report.figure_files import figures_in

_TIME_LIMIT_ADVICE = """
They reached nbgrader's time limit, which does not apply to your grade.
Use Run All Cells, or add --Execute.timeout=1800 to `nbgrader validate`."""


class CannotCheck(NoTraceback, Exception):
    """The tests could not be selected or run."""


class ChecksInterrupted(NoTraceback, KeyboardInterrupt):
    """The run was interrupted, and all of its processes have been stopped."""


class CheckRun:
    """A request and its results. It tests the code that counts when it is executed."""

    def __init__(self, request: Checks) -> None:
        self.request = request
        folder = Path(request.root, request.lab)
        warnings = sync_warnings(folder, LABS[request.lab], cells_count=True)
        notices = find_notices(Path(request.root), [request.lab])
        self.table = ResultsTable(request.lab, [*warnings, *notices])
        self.messages: dict[str, str] = {}
        self.figures: Mapping[tuple[str, str], str] = {}
        self._process: RunnerProcess | None = None
        self._is_stopped = False

    def execute(self, screen: Screen) -> None:
        """Run the tests, and update the screen as their results arrive."""
        with (
            counted_files(Path(self.request.root)) as files,
            tempfile.TemporaryDirectory(prefix="figures-") as figures,
        ):
            figures = self.request.figures or figures
            remembers = not is_validating()  # Validate changes no file
            request = msgspec.structs.replace(
                self.request, figures=figures, files=str(files), remembers=remembers
            )
            state = "interrupted"
            try:
                with RunnerProcess(request) as self._process:
                    if self._is_stopped:
                        return
                    for event in self._process.events():
                        _handle_event(event, self.table, screen, self.messages)
                state = "done"
            except KeyboardInterrupt:
                advice = _TIME_LIMIT_ADVICE if is_validating() else ""
                raise ChecksInterrupted(f"the checks were interrupted.{advice}") from None
            except RunnerCrashed as crash:
                if not self._is_stopped:
                    raise CannotCheck(
                        "the test process crashed. This is an internal error, so please report it."
                        f"\n{crash}"
                    ) from None
            finally:
                self.figures = figures_in(Path(figures))
                self.table.state = state if self.table.tests or state == "done" else "not run"
                screen.update(self.table)

    def stop(self) -> None:
        """End `execute` early, from another thread."""
        self._is_stopped = True
        if self._process is not None:
            self._process.kill()

    def details(self, name: str) -> Failure:
        """Return everything that is known about a finished test."""
        return self.table.details(name, self.messages, self.figures)


def run(order: Checks, board: ResultsTable, screen: Screen, words: dict[str, str]) -> None:
    """Run the tests, updating the table and storing each failure message in `words`."""
    check = CheckRun(order)
    check.table, check.messages = board, words
    check.execute(screen)


def _handle_event(event: Event, board: ResultsTable, screen: Screen, words: dict[str, str]) -> None:
    """Update the display for one event."""
    match event:
        case Refused(reason):
            raise CannotCheck(reason)
        case Planned(tests, left_out, optional):
            board.tests, board.left_out, board.optional = tests, left_out, optional
            board.safety_cap, board.is_whole = event.safety_cap, event.is_whole
            board.state = "running"
            screen.update(board)
        case Decided(verdict, message, output):
            earlier = board.verdicts.get(verdict.name)
            is_new = earlier is None or earlier.verdict is not verdict.verdict
            board.verdicts[verdict.name] = verdict
            board.outputs.pop(verdict.name, None)
            words[verdict.name] = message
            board.outputs |= {verdict.name: output} if output else {}
            board.help[verdict.name], board.places[verdict.name] = event.help, event.place
            board.edits[verdict.name] = event.edit
            board.advice += [text for text in event.advice if text not in board.advice]
            screen.update(board, verdict if is_new else None)
        case Ended(stuck, progress):
            board.stuck, board.progress = stuck, progress


class RunnerProcess(ChildProcess):
    """The subprocess that runs the tests."""

    def __init__(self, checks: Checks) -> None:
        super().__init__("autograder.grading.notebook.runner", msgspec.json.encode(checks).decode())

    def events(self) -> Iterator[Event]:
        """Yield events as they arrive, up to `Ended` or `Refused`. Raise `RunnerCrashed` otherwise."""
        for event in map(msgspec.json.Decoder(Event).decode, self.lines()):
            yield event
            if isinstance(event, Ended | Refused):
                return
