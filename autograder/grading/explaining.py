"""The pytest plugin that minimizes and replays the failures that a report shows in full.

They are known only after the last test. The plugin then runs a chosen test again on its failing seed,
and passes the new report to `pytest_minimized_report`. Points never change.
"""

from __future__ import annotations

import sys
from collections.abc import Generator
from pathlib import Path

import pytest
from _pytest.runner import runtestprotocol

from autograder.base.catalog import LABS
from autograder.base.verdict import PROPERTY, TestVerdict
from autograder.grading.findings import DEFERRED_PROPERTY, verdict_of
from autograder.grading.instructor_tests import lab_name
from autograder.grading.options import lab_options
from autograder.grading.progress.pytest_run import progress_of_session
from autograder.grading.suite_session import is_students_test, suite_session
from autograder.grading.tests import with_weight
from autograder.report.hardening import summarized_tests
from autograder.report.summary import group_failures, preference

CHOSEN = pytest.StashKey[TestVerdict]()  # the verdict of a test that runs again to be explained
_IN_BROWSER = sys.platform == "emscripten"


class Hooks:
    """The specification of the hooks around an explanation."""

    @pytest.hookspec
    def pytest_before_explaining(self, verdict: TestVerdict) -> None:
        """Process a failure that is about to be minimized and replayed, before its report is logged."""

    @pytest.hookspec
    def pytest_minimized_report(self, report: pytest.TestReport) -> None:
        """Process a report that was logged earlier, and is now minimized or has recorded state."""


def can_defer(item: pytest.Item) -> bool:
    """Return whether a test's search and replay can wait until all tests have run.

    The controller of pytest-xdist cannot run tests, and the book's pages show each failure at once.
    """
    option = lab_options(item.config)
    is_xdist = hasattr(item.config, "workerinput") and not option.forked_workers
    is_alone = len(item.session.items) == 1
    stops_early = option.maxfail or item.config.getoption("usepdb", False)  # its plugin may be off
    return not (is_xdist or is_alone or stops_early or option.plan is not None or _IN_BROWSER)


def explains_every_problem(config: pytest.Config) -> bool:
    """Return whether the report shows a failure in full for each problem, and not only the clearest."""
    return bool(lab_options(config).every_problem or config.getoption("verbose", 0) > 0)


class DeferredExplanations:
    """A pytest plugin that minimizes and replays failures after the last test."""

    NAME = "autograder-explanations"

    def __init__(self) -> None:
        self._reports: dict[str, pytest.TestReport] = {}
        self._verdicts: dict[str, dict[str, TestVerdict]] = {}  # by lab and test

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "call" and (verdict := verdict_of(report)):
            lab = lab_name(Path(report.nodeid.partition("::")[0]))
            self._verdicts.setdefault(lab, {})[verdict.name] = verdict
        if report.when == "call" and DEFERRED_PROPERTY in dict(report.user_properties):
            self._reports[report.nodeid] = report

    @pytest.hookimpl(wrapper=True)
    def pytest_runtestloop(self, session: pytest.Session) -> Generator[None, object, object]:
        result = yield
        while item := next(filter(self._is_pending, self._wanted(session)), None):
            report = self._reports[item.nodeid]
            item.stash[CHOSEN], item.user_properties = self._verdict(item), []
            for again in runtestprotocol(item, log=False):
                if again.when == "call" and PROPERTY in dict(again.user_properties):
                    properties = dict(report.user_properties) | dict(again.user_properties)
                    report.longrepr, report.user_properties = again.longrepr, [*properties.items()]
                    session.config.hook.pytest_minimized_report(report=report)
        return result

    def _verdict(self, item: pytest.Item) -> TestVerdict:
        verdict = verdict_of(self._reports[item.nodeid])
        assert verdict is not None
        return verdict

    def _is_pending(self, item: pytest.Item) -> bool:
        properties = dict(self._reports[item.nodeid].user_properties)
        return CHOSEN not in item.stash and bool(properties[DEFERRED_PROPERTY])

    def _wanted(self, session: pytest.Session) -> list[pytest.Item]:
        """Return the failures to explain, in order. Minimizing one of them can change the order."""
        option = lab_options(session.config)
        failed = {
            item: self._verdict(item) for item in session.items if item.nodeid in self._reports
        }
        labs: dict[str, list[TestVerdict]] = {}
        for item, verdict in failed.items():
            failed[item] = with_weight(verdict, 1) if item.name in option.counted else verdict
            report = item.nodeid if is_students_test(item) else lab_name(item.path)
            labs.setdefault(report, []).append(failed[item])
        for name in labs.keys() & LABS.keys():
            verdicts = {**self._verdicts.get(name, {}), **{test.name: test for test in labs[name]}}
            if progress := progress_of_session(session.config, LABS[name], verdicts.values()):
                labs[name] = [test for test in progress.shown if test in labs[name]]
            summarized = summarized_tests([*verdicts.values()])
            labs[name] = [test for test in labs[name] if test not in summarized]
        limit = None if explains_every_problem(session.config) else 1
        shown = [group[0] for tests in labs.values() for group in group_failures(tests)[:limit]]
        items = sorted(failed, key=lambda item: _priority(failed[item], shown))
        if items and option.minimize > 1 and suite_session(session.config).shrinker.searches_left:
            return items
        return items[: len(shown)]


def _priority(test: TestVerdict, shown: list[TestVerdict]) -> tuple[int, ...]:
    """Rank a generated script first among the shown failures, because most of its steps are noise."""
    return test not in shown, not (test.failure and test.failure.script), *preference(test)
