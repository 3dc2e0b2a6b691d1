"""Demos: ungraded scenarios that run a student's files and print the events in time order."""

from __future__ import annotations

import io
import traceback
from collections.abc import Iterator
from contextlib import closing, redirect_stdout

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.sanitize import block, line
from autograder.base.verdict import Verdict
from autograder.cluster.cluster import Cluster
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.runner.failure_parts import parts_of
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.runner.variants import Test
from autograder.grading.notebook.lab_directory import lab_directory
from autograder.grading.notebook.proxies import calling_frame
from autograder.report.logs.rows import printed_rows
from labs.node import RPCError

TIME_LIMIT = 90.0  # virtual seconds
EVENT_LIMIT = 30_000
MAX_LINES = 60
TimedLine = tuple[int, str]  # the time is in microseconds


class _Recorder(io.StringIO):
    """A stream that notes the cluster's time for each line that a scenario prints."""

    def __init__(self, scenario: Test) -> None:
        super().__init__()
        self._scenario = scenario
        self.times: list[int] = []
        self.traceback = ""
        self.uncaught = ""  # describes a client's exception that a proxy passed to the scenario

    async def run(self, cluster: Cluster) -> None:
        self._engine = cluster.engine
        try:
            await self._scenario(cluster)
        except Exception as error:
            frame = calling_frame(error)
            if frame is None:
                self.traceback = "".join(traceback.format_exception(error, limit=-1))
            elif isinstance(error, RPCError):
                name = cluster.trace.errors.name(error.code)
                self.uncaught = f"The cell does not catch {name}. It was raised at {_place(frame)}"
            else:
                self.traceback = f"At {_place(frame)}\n{type(error).__name__}: {error}"
            raise

    def write(self, text: str) -> int:
        self.times += [self._engine.now] * text.count("\n")
        return super().write(text)


def show_demo(scenario: Test, messages: bool, seed: int) -> None:
    """Run a scenario and print its events. See `autograder.notebook.demo`."""
    recorder = _Recorder(scenario)
    with closing(Runner(_settings())) as runner, redirect_stdout(recorder):
        outcome = runner.run_once(recorder.run, seed)
    printed = zip(recorder.times, recorder.getvalue().split("\n"), strict=False)
    lines = sorted([*_events(outcome, messages), *printed], key=lambda each: each[0])
    if (omitted := len(lines) - MAX_LINES) > 1:
        half = MAX_LINES // 2
        lines[half:-half] = [(lines[half][0], f"... {omitted:,} more lines ...")]
    for now, text in lines:
        print(f"{now / 1e6:6.3f} s  {line(text, 200)}")
    if outcome.verdict is not Verdict.PASS:
        print(block(_explain(outcome, recorder), 2_000))


def _settings() -> Settings:
    """Use the notebook's files. The book uses `solutions`, where a browser has the reader's files."""
    in_book = lab_directory() == REPOSITORY / "book"
    root = REPOSITORY / "solutions" if in_book else lab_directory().parent
    host = "process" if CAN_FORK and not in_book else "inline"
    return Settings(root, GIVEN, host, limit=TIME_LIMIT, events=EVENT_LIMIT, transcripts=True)


def _events(outcome: Outcome, messages: bool) -> Iterator[TimedLine]:
    """Yield the events, causes first. A process with one client goes by that client's name."""
    clients, errors = {(call.node, call.client) for call in outcome.history}, outcome.trace.errors

    def name(node: str) -> str:
        hosted = [client for process, client in clients if process == node]
        return hosted[0] if len(hosted) == 1 else node

    for event in outcome.trace.events if messages else ():
        if (message := event.message) and event.kind in ("deliver", "drop"):
            code = message.body.get("code") if message.type == "error" else None
            text = errors.name(code) if isinstance(code, int) else message.type
            fate = " (lost)" if event.kind == "drop" else ""
            yield event.now, f"  {name(message.src)} -> {name(message.dest)}: {text}{fate}"
    rows = (row for each in outcome.transcripts for row in printed_rows(each))
    yield from ((row.now, f"{name(row.node)}: {row.text}") for row in rows if row.kind != "error")
    for call in outcome.history:
        if call.returned is not None:
            result = "returned" if call.result is None else f"returned {call.result!r}"
            result = result if call.error is None else f"raised {errors.name(call.error)}"
            yield call.returned, f"{call.client}: {call} {result}"
    crashes = (event for event in outcome.trace.events if event.kind == "crash")
    yield from ((event.now, f"{name(event.node)} crashes") for event in crashes)


def _place(frame: traceback.FrameSummary) -> str:
    """Describe a line of the cell. A browser does not keep the cell's text."""
    return f"line {frame.lineno} of the cell" + (f":\n    {frame.line}" if frame.line else ".")


def _explain(outcome: Outcome, recorder: _Recorder) -> str:
    if outcome.failure and outcome.failure.stub:
        return f"{outcome.failure.stub} is not written yet. Write and save it, then run this again."
    if outcome.verdict is Verdict.UNKNOWN and recorder.traceback:
        return f"The scenario raised an exception.\n{recorder.traceback.rstrip()}"
    cause = parts_of(outcome.seen, outcome.failure).without_output().text
    return f"The demo stopped: {cause}\n{recorder.uncaught}".rstrip()
