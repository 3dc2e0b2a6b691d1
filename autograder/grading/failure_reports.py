"""The pytest plugin that reports each lab's total and rules, and one failure for each problem.

Only the section FAILURES is shortened. Everything else includes every failure.
"""

from __future__ import annotations

import os
from collections.abc import Generator, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pytest

from autograder.catalog import LABS, Lab
from autograder.grading.course_points import PointsError, for_practice, is_working_in, with_cap
from autograder.grading.findings import verdict_of
from autograder.grading.options import lab_options
from autograder.grading.tests import list_tests, sum_up, tests_by_module, weighted
from autograder.report.rule_status import rule_lines
from autograder.report.summary import (
    describe_others,
    describe_total,
    later_exception,
    list_problems,
)
from autograder.report.wrapping import format_fields, wrap, wrap_fields
from autograder.sanitize import MAX_EVIDENCE, line
from autograder.verdict import TestVerdict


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
    heading: str = ""
    others: str = ""

    def __str__(self) -> str:
        return self.text

    def toterminal(self, writer: Any) -> None:
        if self.heading:
            writer.line(wrap(self.heading), bold=True)
        writer.line(wrap_fields(self.text))
        if self.others:
            writer.line(wrap_fields(format_fields(("also", self.others))))


@dataclass(frozen=True)
class _Result:
    report: pytest.TestReport
    verdict: TestVerdict
    failure: _Failure | None


class FailureReports:
    """A pytest plugin that wraps failure reports, and groups those of a lab's tests by problem."""

    def __init__(self) -> None:
        self._results: dict[str, dict[tuple[str, str], _Result]] = {}  # by lab, file and test
        self._failed: list[pytest.TestReport] = []

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Replace a report's text. With pytest-xdist, this also runs in the process that prints."""
        if report.when != "call" or (verdict := verdict_of(report)) is None:
            return
        failure = None
        if report.failed and isinstance(report.longrepr, str):
            observed = line(verdict.evidence.partition("\n")[0], MAX_EVIDENCE)
            failure = _Failure(report.longrepr, _Summary(observed))
            report.longrepr = failure  # type: ignore[assignment]
        path = Path(report.nodeid.partition("::")[0])
        results = self._results.setdefault(path.parent.name, {})
        key = path.name, verdict.name
        if key not in results or results[key].report is report or verdict.findings:
            results[key] = _Result(report, verdict, failure)

    def pytest_minimized_report(self, report: pytest.TestReport) -> None:
        self.pytest_runtest_logreport(report)

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_terminal_summary(
        self, terminalreporter: pytest.TerminalReporter, config: pytest.Config
    ) -> Generator[None]:
        """Print the totals and rules, and choose the failures that pytest's own sections show."""
        terminal = terminalreporter
        self._failed = terminal.stats.get("failed", [])
        labs = [] if terminal.no_summary else list(self._labs(config))
        if labs:
            terminal.section("points and rules")
        totals = [_print_overview(terminal, lab, results) for lab, results in labs]
        shows_all = terminal.verbosity > 0
        groups = [group for lab, results in labs for group in _group(lab, results)]
        grouped = {report for group in groups for report in group}
        shown = [report for group in groups for report in (group if shows_all else group[:1])]
        shown += [report for report in self._failed if report not in grouped]
        _list_failures(terminal, shown)
        yield
        if groups and "f" in terminal.reportchars:
            if omitted := len(self._failed) - len(shown):
                terminal.line(wrap(f"Each problem is explained once. Add -v for {omitted} more."))
            terminal.line(wrap("\n".join(totals)), bold=True)

    @pytest.hookimpl(wrapper=True, trylast=True, specname="pytest_terminal_summary")
    def pytest_other_summaries(self, terminalreporter: pytest.TerminalReporter) -> Generator[None]:
        """Restore every failure for other plugins and the short summary, which scripts may read."""
        _list_failures(terminalreporter, self._failed)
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


def _print_overview(terminal: pytest.TerminalReporter, lab: Lab, results: list[_Result]) -> str:
    """Print a lab's total and rules, and return the total."""
    tests = [result.verdict for result in results]
    graded, planned = [test for test in tests if test.counts], len(list_tests(lab))
    part = f" ({len(graded)} of {planned} tests ran)" if len(graded) < planned else ""
    summed = sum_up(lab.name, graded, [])
    points = describe_total(summed if part else with_cap(summed, lab.safety_cap)) + part
    total = f"{lab.assignment}: {points if graded else 'only optional tests ran'}"
    terminal.line(wrap(total), bold=True)
    for text in filter(None, [*rule_lines(lab.name, tests), later_exception(tests)]):
        terminal.line(wrap(f"  {text}"))
    return total


def _group(lab: Lab, results: list[_Result]) -> Iterator[list[pytest.TestReport]]:
    """Yield the reports of each problem, after adding the problem's heading to the first one."""
    failed = {result.verdict.name: result for result in results if result.failure}
    for heading, group in list_problems(lab.name, [result.verdict for result in failed.values()]):
        if first := failed[group[0].name].failure:
            first.heading, first.others = heading, describe_others(group)
        yield [failed[test.name].report for test in group]


def _list_failures(terminal: pytest.TerminalReporter, failed: list[pytest.TestReport]) -> None:
    if "failed" in terminal.stats:
        terminal.stats["failed"] = failed
