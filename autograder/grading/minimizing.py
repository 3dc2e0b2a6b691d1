"""The pytest plugin that spends `--minimize` on the failures that a report shows in full.

They are known only after the last test. The plugin then runs a chosen test again, on its failing seed
and with a search, and passes the new report to `pytest_minimized_report`. Points never change.
"""

from __future__ import annotations

import sys
from collections.abc import Generator
from pathlib import Path

import msgspec
import pytest
from _pytest.runner import runtestprotocol

from autograder.grading.options import lab_options
from autograder.grading.suite_session import is_students_test, suite_session
from autograder.report.summary import gravity, group_failures
from autograder.verdict import PROPERTY, TestVerdict

DEFERRED_PROPERTY = "worth_minimizing"
CHOSEN = pytest.StashKey[TestVerdict]()  # the verdict of a test that runs again to be minimized
_IN_BROWSER = sys.platform == "emscripten"


class Hooks:
    """The specification of this plugin's hook."""

    @pytest.hookspec
    def pytest_minimized_report(self, report: pytest.TestReport) -> None:
        """Process a report that was logged earlier, and now describes a minimized run."""


def can_defer(item: pytest.Item) -> bool:
    """Return whether a test's search can wait until all tests have run.

    The controller of pytest-xdist cannot run tests, and the book's pages cannot revise a result.
    """
    option = lab_options(item.config)
    is_xdist = hasattr(item.config, "workerinput") and not option.forked_workers
    is_alone = len(item.session.items) == 1
    stops_early = option.maxfail or item.config.getoption("usepdb", False)  # its plugin may be off
    return not (is_xdist or is_alone or stops_early or _IN_BROWSER)


class DeferredSearches:
    """A pytest plugin that minimizes failures after the last test."""

    def __init__(self) -> None:
        self._reports: dict[str, pytest.TestReport] = {}

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "call" and not report.passed:
            self._reports[report.nodeid] = report

    @pytest.hookimpl(wrapper=True)
    def pytest_runtestloop(self, session: pytest.Session) -> Generator[None, object, object]:
        result = yield
        for item, verdict in self._candidates(session):
            if not suite_session(session.config).shrinker.searches_left:
                break
            item.stash[CHOSEN], item.user_properties = verdict, []
            for again in runtestprotocol(item, log=False):
                if again.when == "call" and PROPERTY in dict(again.user_properties):
                    report = self._reports[item.nodeid]
                    properties = dict(report.user_properties) | dict(again.user_properties)
                    report.longrepr, report.user_properties = again.longrepr, [*properties.items()]
                    session.config.hook.pytest_minimized_report(report=report)
        return result

    def _candidates(self, session: pytest.Session) -> list[tuple[pytest.Item, TestVerdict]]:
        """Return the failures to minimize, in order. A single search goes only to a shown failure."""
        labs: dict[Path, list[TestVerdict]] = {}
        found = []
        for item in session.items:
            report = self._reports.get(item.nodeid)
            properties = dict(report.user_properties) if report else {}
            if DEFERRED_PROPERTY in properties:
                verdict = msgspec.convert(properties[PROPERTY], TestVerdict)
                labs.setdefault(item.path.parent, []).append(verdict)
                found += [(item, verdict)] if properties[DEFERRED_PROPERTY] else []
        shown = [group[0] for tests in labs.values() for group in group_failures(tests)]
        shown += [verdict for item, verdict in found if is_students_test(item)]
        if lab_options(session.config).minimize == 1:
            found = [each for each in found if each[1] in shown]
        return sorted(found, key=lambda each: _priority(each[1], shown))


def _priority(test: TestVerdict, shown: list[TestVerdict]) -> tuple[object, ...]:
    """Rank a generated script first among the shown failures, because most of its steps are noise."""
    has_script = test.failure and test.failure.script
    position = shown.index(test) if test in shown else test.events
    return test not in shown, not test.counts, not has_script, gravity(test), position
