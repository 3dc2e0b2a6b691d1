"""One run of tests for a notebook: it starts the runner process and collects its events."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Self

import msgspec

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.sanitize import block
from autograder.grading.notebook.display import Failure, ResultsTable, Screen
from autograder.grading.notebook.events import Checks, Decided, Ended, Event, Planned, Refused
from autograder.grading.notebook.file_sync import counted_files, sync_warnings
from autograder.grading.notebook.kernel import NoTraceback, is_validating
from autograder.report.diagram_files import figures_in

_STDERR_TAIL_BYTES = 20_000  # kept if the process crashes; enough for faulthandler's stacks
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
        self.table = ResultsTable(request.lab, list(warnings))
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
            request = msgspec.structs.replace(self.request, figures=figures, files=str(files))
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
            board.advice += [text for text in event.advice if text not in board.advice]
            screen.update(board, verdict if is_new else None)
        case Ended(stuck, progress):
            board.stuck, board.progress = stuck, progress


class RunnerCrashed(Exception):
    """The runner exited early, which is an internal error. The message is the end of its output."""


class ChildProcess:
    """A subprocess that runs a module. Leaving the `with` block kills it and its descendants."""

    def __init__(self, module: str, *arguments: str) -> None:
        # -P keeps a student's file, such as `random.py`, from shadowing a standard module.
        command = [sys.executable, "-P", "-m", module, *arguments]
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

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def send(self, line: bytes) -> None:
        """Write a line to the standard input."""
        assert self._process.stdin is not None
        self._process.stdin.write(line + b"\n")
        self._process.stdin.flush()

    def lines(self) -> Iterator[bytes]:
        """Yield the lines of the standard output, and raise `RunnerCrashed` at its end."""
        assert self._process.stdout is not None
        for line in self._process.stdout:
            if not line.endswith(b"\n"):  # it was killed while writing
                break
            yield line
        self._process.wait()
        self._errors.seek(0, os.SEEK_END)
        self._errors.seek(max(0, self._errors.tell() - _STDERR_TAIL_BYTES))
        raise RunnerCrashed(block(self._errors.read().decode(errors="replace"), _STDERR_TAIL_BYTES))

    def kill(self) -> None:
        """Kill the process and its group, if they still run."""
        with suppress(ProcessLookupError):
            if hasattr(os, "killpg"):
                os.killpg(self.pid, signal.SIGKILL)
            else:
                self._process.kill()

    def close(self) -> None:
        """Kill the processes, and release the pipes."""
        self.kill()
        self._process.wait()
        for stream in (self._process.stdin, self._process.stdout, self._errors):
            if stream is not None:
                with suppress(OSError):  # input that the process never received
                    stream.close()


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
