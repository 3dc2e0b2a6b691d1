"""The pytest plugin that prints each lab's short report, or with -v, its rules and every failure.

Other plugins, such as the one for JUnit XML, still get every failure in full.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Generator, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, cast

import pytest

from autograder.base.catalog import LABS, Lab
from autograder.base.main_path import WARM_UP, WARM_UP_LAB
from autograder.base.sanitize import MAX_EVIDENCE, line
from autograder.base.steps import steps_named, steps_of
from autograder.base.verdict import TestVerdict
from autograder.grading.advice import advice_of
from autograder.grading.course_points import PointsError, for_practice, is_working_in, with_cap
from autograder.grading.findings import verdict_of
from autograder.grading.optional_tests import EXPLAINED
from autograder.grading.options import lab_options
from autograder.grading.progress.checklist import warm_up_tests
from autograder.grading.progress.pytest_run import edit_fields, progress_of_session
from autograder.grading.tests import list_tests, sum_up, tests_by_module, weighted
from autograder.report.progress import (
    Progress,
    name_steps,
    optional_step_lines,
    progress_lines,
    progress_report,
    progress_total,
)
from autograder.report.rule_status import rule_lines
from autograder.report.short_report import advice_lines, short_failure, short_report, shown_failure
from autograder.report.summary import describe_total, problem_lines
from autograder.report.wrapping import terminal_width, wrap, wrap_fields

FIELDS_PROPERTY = "report_fields"  # the fields of a failure that its verdict lacks, such as "log"


@dataclass(frozen=True)
class _Summary:
    message: str

    def __str__(self) -> str:
        return self.message


@dataclass
class _Failure:
    """A report's `longrepr`. Pytest shows its `reprcrash` after `FAILED` in the short summary."""

    text: str
    reprcrash: _Summary
    short: str = ""  # replaces the text on the terminal

    def __str__(self) -> str:
        return self.text

    def toterminal(self, writer: Any) -> None:
        writer.line(self.short or wrap_fields(self.text))


@dataclass(frozen=True)
class _Result:
    report: pytest.TestReport
    verdict: TestVerdict


class FailureReports:
    """A pytest plugin that wraps failure reports, and groups those of a lab's tests by problem."""

    def __init__(self) -> None:
        self._results: dict[str, dict[tuple[str, str], _Result]] = {}  # by lab, file and test
        self._failed: list[pytest.TestReport] = []
        self._reported: list[tuple[Lab, list[_Result]]] = []

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Replace a report's text. With pytest-xdist, this also runs in the process that prints."""
        if report.when != "call" or (verdict := verdict_of(report)) is None:
            return
        if report.failed and isinstance(report.longrepr, str):
            observed = line(verdict.evidence.partition("\n")[0], MAX_EVIDENCE)
            failure = _Failure(report.longrepr, _Summary(observed))
            report.longrepr = failure  # type: ignore[assignment]
        path = Path(report.nodeid.partition("::")[0])
        results = self._results.setdefault(path.parent.name, {})
        key = path.name, verdict.name
        if key not in results or results[key].report is report or verdict.findings:
            results[key] = _Result(report, verdict)

    def pytest_minimized_report(self, report: pytest.TestReport) -> None:
        self.pytest_runtest_logreport(report)

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_terminal_summary(
        self, terminalreporter: pytest.TerminalReporter, config: pytest.Config
    ) -> Generator[None]:
        """Keep the labs' failures out of pytest's own section, unless it is verbose."""
        self._failed = terminalreporter.stats.get("failed", [])
        self._reported = [] if terminalreporter.no_summary else list(self._labs(config))
        if terminalreporter.verbosity <= 0:
            explained = {result.report for _, results in self._reported for result in results}
            config.stash[EXPLAINED] = explained
            others = [report for report in self._failed if report not in explained]
            _list_failures(terminalreporter, others)
            for report in others:
                _shorten(report)
        yield

    @pytest.hookimpl(wrapper=True, trylast=True, specname="pytest_terminal_summary")
    def pytest_other_summaries(self, terminalreporter: pytest.TerminalReporter) -> Generator[None]:
        """Print the labs' reports after pytest's list of failures, and before other plugins' notices."""
        terminal = terminalreporter
        if self._reported:
            # Scripts may read the list, but on a screen it would repeat the report.
            if not sys.stdout.isatty() or terminal.config.option.reportchars != "fE":
                _list_failures(terminal, self._failed)
            terminal.short_test_summary()
            terminal.reportchars = ""
            terminal.section("points")
        _list_failures(terminal, self._failed)
        for lab, results in sorted(self._reported, key=lambda each: bool(_shown(each[1]))):
            for number, text in enumerate(_describe(terminal, lab, results).split("\n")):
                is_problem, is_advice = text.startswith("Problem "), text.startswith("Advice:")
                is_heading = not number or text.startswith(("Next:", "Failing:", "Problem 1:"))
                terminal.line(text, bold=is_heading, red=is_problem, yellow=is_advice)
        yield

    def _labs(self, config: pytest.Config) -> Iterator[tuple[Lab, list[_Result]]]:
        """Yield each lab's results in the suite's order, without the student's own tests."""
        root = Path(os.path.abspath(lab_options(config).root or ""))
        for lab in (lab for lab in LABS.values() if lab.name in self._results and lab.has_suite):
            try:
                course = for_practice(lab, root if is_working_in(root) else None).lab
            except PointsError:  # the total is unknown
                continue
            modules = tests_by_module(replace(course, own_layers=True), optional=True)
            keys = ((path.name, test.name) for path, tests in modules.items() for test in tests)
            if found := list(filter(None, map(self._results[lab.name].get, keys))):
                yield course, [replace(r, verdict=weighted(course, r.verdict)) for r in found]


def _extra_fields(report: pytest.TestReport) -> dict[str, str]:
    return cast(dict[str, str], dict(report.user_properties).get(FIELDS_PROPERTY, {}))


def _shorten(report: pytest.TestReport) -> None:
    """Shorten the failure of a cluster test that is not a lab's, such as the student's own."""
    failure: object = report.longrepr
    if isinstance(failure, _Failure) and (verdict := verdict_of(report)):
        failure.short = short_failure(verdict, terminal_width(), _extra_fields(report))


def _shown(results: list[_Result], progress: Progress | None = None) -> _Result | None:
    shown = shown_failure(progress.shown if progress else [each.verdict for each in results])
    return next((result for result in results if result.verdict is shown), None)


def _describe(terminal: pytest.TerminalReporter, lab: Lab, results: list[_Result]) -> str:
    tests = [result.verdict for result in results]
    advice = [text for result in results for text in advice_of(result.report)]
    progress = progress_of_session(terminal.config, LABS[lab.name], tests)
    total = _describe_total(lab, tests, lab_options(terminal.config).step, progress)
    if terminal.verbosity > 0 or terminal.config.option.tbstyle in ("no", "line"):
        rules = [f"  {text}" for text in rule_lines(lab.name, tests) if terminal.verbosity > 0]
        steps = progress_lines(progress) if progress else []
        problems = problem_lines(lab.name, progress.shown if progress else tests)
        return wrap("\n".join([total, *steps, *rules, *problems, *advice_lines(advice)]))
    extra = {}
    if shown := _shown(results, progress):
        extra = _extra_fields(shown.report) | edit_fields(terminal.config, lab, shown.verdict)
    if progress:
        return progress_report(lab.name, total, progress, advice, terminal_width(), extra)
    return short_report(lab.name, total, tests, advice, terminal_width(), extra)


def _describe_total(
    lab: Lab, tests: list[TestVerdict], step: str | None, progress: Progress | None
) -> str:
    """Return the line with the points, followed by the results of the optional steps."""
    graded, planned = [test for test in tests if test.counts], len(list_tests(lab))
    name, summed = lab.assignment, sum_up(lab.name, graded, [])
    part = f" ({len(graded)} of {planned} tests ran)" if len(graded) < planned else ""
    summed = summed if part else with_cap(summed, lab.safety_cap)
    if lab.name == WARM_UP_LAB and {test.name for test in tests} <= {*warm_up_tests()}:
        name, part = WARM_UP, ""
    if steps := steps_named(steps_of(lab), step or ""):
        name, part = f"{name}, {name_steps(steps)}", ""
    points = progress_total(summed, progress) if progress else describe_total(summed)
    total = f"{name}: {points + part if graded else 'only optional tests ran'}"
    if progress:
        return total
    return "\n".join([total, *optional_step_lines(lab.name, tests)])


def _list_failures(terminal: pytest.TerminalReporter, failed: list[pytest.TestReport]) -> None:
    if "failed" in terminal.stats:
        terminal.stats["failed"] = failed
