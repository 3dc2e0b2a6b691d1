"""Runs a lab's tests in the browser's Python and sends each result to `results.js` as JSON."""

from __future__ import annotations

import bdb
import builtins
import re
import tempfile
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

import msgspec
import pytest

from autograder.base.catalog import GIVEN, LABS, NO_CAP, REPOSITORY
from autograder.base.failure import INVARIANTS, case_prefix
from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, block, line
from autograder.base.steps import steps_of
from autograder.base.verdict import NEEDS_PROCESSES, Function, TestVerdict, Verdict
from autograder.cluster.errors import Unsupported
from autograder.cluster.replay import FaultReplay
from autograder.cluster.replay_plan import parse_plan
from autograder.cluster.runner.discovery import locate_test, suite_of
from autograder.cluster.runner.failure_parts import parts_of
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.runner.variants import Test
from autograder.cluster.shrinking.shrinker import Shrinker
from autograder.grading.advice import advice_of
from autograder.grading.failure_pages import failure_pages
from autograder.grading.loaded_files import loaded_files_of
from autograder.grading.node_states import NOT_RECORDED
from autograder.grading.notebook import runner
from autograder.grading.notebook.events import Checks, Decided, Event, Planned, Refused
from autograder.grading.progress.changes import Files
from autograder.grading.progress.stages import is_premature
from autograder.grading.progress.used_files import used_files
from autograder.grading.source_warnings import find_notices
from autograder.grading.sources import read_program
from autograder.grading.tests import sum_up
from autograder.report.code_text import excerpt_of
from autograder.report.failure_text import split_fields
from autograder.report.figure_files import figures_in
from autograder.report.rule_status import cited_rule, describe_findings
from autograder.report.summary import preference, problem_title
from book.browser.edits import Baselines
from labs.node.hosts.virtual_loop import forbidden

Send = Callable[[str, str], None]
_TERMINAL_ADVICE = re.compile(r"; pytest -s shows them| \(pytest -s usually raises [\w ;/.]*\)")
_LOGGED_PROBLEM = re.compile(r" *[\d.]+ s +\S+ +(?:error|warning):(.*)")  # a line of output
# The workspace shows the failure's fields itself, and has no terminal for their command.
_BESIDE_EDITOR = ".run-expected button, .run-rest { display: none !important; }"
# Until it fills the window, a failure's viewer has room only for a few rows of one view.
_PREVIEW = """
body:not(.fills-window) {
  .run-header, .play-views, .play-night, .play-code, .play-fields { display: none !important; }
  .run-detail, .run-below { display: none !important; }
  .run-viewer, .play-view { height: 100vh !important; min-height: 0 !important; }
  .play-pictures { padding: 0 !important; }
}
"""
_NO_DEBUGGER = (
    "breakpoint() cannot pause in a browser. Use print() instead, or `assert False`: "
    "you can step through a failed run, with the values of every line"
)


class Request(msgspec.Struct):
    """A selection of tests: by `part`, by `names` in that order, or else the whole suite."""

    lab: str
    part: str = ""
    names: tuple[str, ...] = ()
    seed: str | None = None  # a string, because JavaScript would round a large integer
    page: bool = (
        False  # whether to send the debugger's page of one test and seed, instead of results
    )
    plan: str = ""  # for the page of a minimized run
    source: bool = False  # whether to send the source of one test, instead of results
    baselines: Baselines = msgspec.field(default_factory=Baselines)


def run_tests(request_json: str, files: Files, solutions: Path, send: Send) -> None:
    """Send the number of tests as "planned", then "started" and "result" for each test.

    `files` has the texts in `solutions`. A test that fails with an infinite loop ends the run, because
    the others would take seconds each.
    """
    request = msgspec.json.decode(request_json, type=Request)
    seed = None if request.seed is None else int(request.seed)
    forbid_debugger()
    if request.page and seed is not None:
        _send_page(request, seed, solutions, send)
        return
    if request.source:
        _send_source(request, send)
        return
    for notice in find_notices(solutions, [request.lab]):
        send("advice", notice)
    with tempfile.TemporaryDirectory() as figures:
        checks = Checks(
            str(solutions), request.lab, request.part, figures, "labs", 1, request.names, seed,
            output=True,
        )  # fmt: skip
        reporter = _Reporter(request, files, solutions, Path(figures), send)
        runner.run(checks, reporter, plugins=[reporter])


def forbid_debugger() -> None:
    """Make `breakpoint()` fail with an explanation."""
    # Replays replace `sys.breakpointhook`, and would then differ from the run.
    builtins.breakpoint = bdb.Bdb.set_trace = forbidden(_NO_DEBUGGER)  # type: ignore[method-assign]


def _send_page(request: Request, seed: int, solutions: Path, send: Send) -> None:
    from autograder.report.diagram_files import outcome_scene  # slow to import
    from autograder.report.viewer.pages import figures_page, run_figure

    [name] = request.names
    test = suite_of(request.lab, optional=True)[name]
    plan = parse_plan(request.plan) if request.plan else None
    with closing(Runner(Settings(solutions, GIVEN, "inline", transcripts=True))) as repeater:
        try:
            if plan is None:
                outcome = repeater.run_once(test, seed)
            else:
                outcome = repeater.run_again(test, seed, FaultReplay(seed, plan))
        except Unsupported:
            send("text", f"With your current code, {NEEDS_PROCESSES}.")
            return
        outcome = outcome if outcome.is_stuck else with_states(repeater, test, outcome, plan)
    scene = outcome_scene(f"{name}, seed {seed}{', minimized' if plan else ''}", "", outcome)
    figure = run_figure(request.lab, scene, transcripts=outcome.transcripts, is_whole=True)
    send("page", figures_page(name, figure, _BESIDE_EDITOR))


def _preview(title: str, figure: str) -> str:
    from autograder.report.viewer.pages import figures_page  # slow to import

    return figures_page(title, figure, _BESIDE_EDITOR + _PREVIEW)


def _send_source(request: Request, send: Send) -> None:
    [name] = request.names
    path, _, number = locate_test(request.lab, name).rpartition(":")
    file = Path(path).resolve()
    source = file.relative_to(REPOSITORY).as_posix(), file.read_text("utf-8"), int(number)
    send("source", msgspec.json.encode(source).decode())


def _marks(function: Function) -> dict[str, object]:
    """Describe a function of an excerpt for the editor, with only the lines that ran."""
    lines = function.lines
    numbers = [each.number for each in lines if each.number]
    return {
        "file": function.file,
        "heading": function.heading,
        "first": numbers[0],
        "focus": function.focus or numbers[-1],
        "last": numbers[-1],
        "lines": [{"number": each.number, "values": each.values} for each in lines if each.ran],
    }


def _printed(output: str, shown: str) -> str:
    """Return a run's output without the errors and warnings that the page already shows."""
    lines = _TERMINAL_ADVICE.sub("", output).splitlines()
    return "\n".join(
        line.lstrip()
        for line in lines
        if not ((problem := _LOGGED_PROBLEM.match(line)) and problem[1].strip() in shown)
    )


class _Reporter:
    """A `runner.Writer` that forwards events to the page, and the pytest plugin of the run."""

    def __init__(
        self, request: Request, files: Files, solutions: Path, figures: Path, send: Send
    ) -> None:
        self._lab, self._names = request.lab, request.names
        self._baselines, self._files = request.baselines, files
        self._solutions, self._figures = solutions, figures
        self._steps = steps_of(LABS[request.lab])
        self._send = send
        self._remaining = 0  # planned tests without a result
        self._cap: float = NO_CAP
        self._has_stopped = False
        self._advice: set[str] = set()
        self._loaded: dict[str, list[str]] = {}  # by test

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        if self._names:
            items.sort(key=lambda item: self._names.index(item.name))

    @pytest.hookimpl(trylast=True)  # after the output was requested, which affects the settings
    def pytest_collection_finish(self, session: pytest.Session) -> None:
        from autograder.plugin import suite_session  # pytest must be the first to import its plugin

        pages = failure_pages(session.config)
        pages.limits_figures = False
        pages.edit_before = lambda lab, test: self._baselines.last_pass(test.name, self._files)
        judge = suite_session(session.config)
        session.config.add_cleanup(judge.runner.close)  # which the minimizer keeps using

        def stop() -> None:
            judge.shrinker = Shrinker(judge.runner, tests=0)
            session.shouldfail = "infinite loop"

        judge.runner = _StoppingRunner(judge.settings, stop)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        self._send("started", item.name)

    @pytest.hookimpl(tryfirst=True)  # before the test's result is sent
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._loaded[report.nodeid.rpartition("::")[2]] = loaded_files_of(report)
        for text in sorted({*advice_of(report)} - self._advice):
            self._advice.add(text)
            self._send("advice", text)

    def write(self, line: bytes) -> int:
        match msgspec.json.decode(line, type=Event):
            case Refused(reason):
                self._send("text", reason)
            case Planned(tests, safety_cap=cap):
                self._remaining, self._cap = len(tests), cap
                self._send("planned", str(len(tests)))
            case Decided(verdict, _, output) if not self._has_stopped:
                self._send("result", msgspec.json.encode(self._describe(verdict, output)).decode())
                self._remaining -= 1
                self._has_stopped = bool(verdict.infinite_loop)
                if self._has_stopped and self._remaining:
                    self._send("text", "The other tests were not run. Fix the infinite loop first.")
        return len(line)

    def flush(self) -> None:
        pass

    def _describe(self, verdict: TestVerdict, output: str) -> dict[str, object]:
        figure = figures_in(self._figures).get((self._lab, verdict.name))
        parts = parts_of(verdict.evidence, verdict.failure).without_output()
        failure = verdict.failure and msgspec.structs.replace(verdict.failure, parts=parts)
        observed = parts.text
        shown, folded = split_fields(
            msgspec.structs.replace(verdict, evidence=observed, failure=failure)
        )
        fields, is_early = folded | shown, self._is_premature(verdict)
        return {
            "name": verdict.name,
            "verdict": verdict.verdict.value,
            "attempted": verdict.is_attempted,
            "premature": is_early,
            "files": self._used_files(verdict),
            "points": verdict.points,
            "max_points": verdict.max_points,
            "guarantee": verdict.promise,
            "observed": fields.get("observed", ""),
            "rule": verdict.citation or verdict.rule,
            "problem": self._describe_problem(verdict, fields),
            "edit": self._describe_edit(verdict),
            "details": fields.get("details", ""),
            "breaks": [] if is_early else sum_up(self._lab, [verdict], []).broken_guarantees,
            "cap": self._cap if self._cap < NO_CAP else None,
            "findings": {} if is_early else describe_findings([verdict]),
            "state": "" if verdict.state == NOT_RECORDED else block(verdict.state, MAX_EVIDENCE),
            "notice": verdict.state if verdict.has_diverged else "",
            "seed": str(verdict.seed),
            "minimized": bool(verdict.smaller),
            "plan": verdict.plan,
            "output": _printed(output, "\n".join([observed, *self._advice])),
            "recorded": verdict.diverged is not None,
            "diagram": figure and _preview(verdict.name, figure),
        }

    def _used_files(self, verdict: TestVerdict) -> list[str]:
        loaded = self._loaded.get(verdict.name, [])
        labs = self._lab, *(file.partition("/")[0] for file in loaded)
        return used_files(verdict, loaded, read_program(self._solutions, labs))

    def _is_premature(self, verdict: TestVerdict) -> bool:
        edit = self._baselines.last_pass(verdict.name, self._files)
        has_passed = bool(edit and edit.is_regression)
        return not has_passed and is_premature(verdict, self._steps, self._solutions)

    def _describe_edit(self, verdict: TestVerdict) -> dict[str, object] | None:
        if verdict.verdict is not Verdict.FAIL:
            return None
        is_at_stub = bool(verdict.failure and verdict.failure.stub)
        return self._baselines.describe_edit(verdict.name, self._files, is_at_stub)

    def _describe_problem(
        self, verdict: TestVerdict, fields: dict[str, str]
    ) -> dict[str, object] | None:
        from autograder.suites.support.own_layers.repeats import lower_lab  # slow to import

        if (failure := verdict.failure) is None:
            return None
        rule, functions = cited_rule(verdict), excerpt_of(verdict)
        message = fields.get("observed", "").partition("\n")[0]
        return {
            "title": problem_title(self._lab, verdict),
            "message": message.removeprefix(case_prefix(failure.cases)),
            "stub": line(failure.stub, MAX_SENTENCE),
            "stubPlace": line(failure.stub_place, MAX_SENTENCE),
            "task": fields.get("task", ""),
            "traceback": "\n".join(filter(None, map(fields.get, ("traceback", "assigned")))),
            "preference": preference(verdict),
            "expected": fields.get("expected", ""),
            "atFault": fields.get("at fault", ""),
            "warning": fields.get("warning", ""),
            "faults": fields.get("faults", ""),
            "steps": fields.get("steps", ""),
            "code": fields.get("code", ""),
            "functions": [_marks(f) for f in functions if any(each.ran for each in f.lines)],
            "rule": rule and {"lab": rule.lab, "key": rule.key},
            "clause": line(failure.clause, MAX_SENTENCE),
            "isInvariant": rule is not None and rule.section == INVARIANTS,
            "blamesLowerLab": verdict.optional and bool(lower_lab(failure, self._lab)),
            "hasCitation": bool(verdict.citation),
        }


class _StoppingRunner(Runner):
    """A runner that calls `stop` after an infinite loop, and then runs no other seed or fallback."""

    def __init__(self, settings: Settings, stop: Callable[[], None]) -> None:
        super().__init__(settings)
        self._stop = stop
        self._looped: Outcome | None = None

    def run(self, test: Test, run_seeds: list[int]) -> list[Outcome]:
        outcomes = super().run(test, run_seeds)
        if self._looped is None:
            return outcomes
        self._stop()
        return [self._looped]

    def _run_once(self, *args: Any, **options: Any) -> Outcome:
        outcome = self._looped or super()._run_once(*args, **options)
        if outcome.infinite_loop:
            self._looped = outcome
        return outcome
