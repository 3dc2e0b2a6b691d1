"""The price of a safety violation that only audits have found: one test, so that it is never free."""

from __future__ import annotations

import copy
from collections.abc import Container, Generator
from pathlib import Path

import msgspec
import pytest

from autograder.base.failure import Failure, Kind
from autograder.base.verdict import PROPERTY, AuditFinding, TestVerdict, Verdict
from autograder.cluster.runner.failure_parts import parts_of
from autograder.report.failure_text import format_failure

BINDING_PROPERTY = "binding"  # marks an optional test whose failure fails pytest
DEFERRED_PROPERTY = "worth_explaining"  # marks a failure that is not yet minimized or replayed
_CHARGED = (
    "(This test is about other rules, but a safety violation always fails at least one test.)"
)


def charge_findings(tests: list[TestVerdict], binding: Container[str] = ()) -> list[TestVerdict]:
    """Fail the cheapest test that found a safety violation, unless a test has failed for it already.

    Only tests with points take part, and after them the optional tests named in `binding`. Earlier
    charges are refunded first, so the result depends only on the present weights and selection.
    """
    earlier = {test.name: test for test in tests if test.charged}
    tests = [_refunded(test) if test.charged else test for test in tests]
    counted = {test.name: test for test in tests if test.max_points or test.name in binding}
    passed = [test for test in counted.values() if test.verdict is Verdict.PASS]
    for test in sorted(passed, key=lambda test: (test.optional, test.points, test.name)):
        failures = [each.failure for each in counted.values() if each.failure]
        if unpaid := [each for each in test.findings if _is_unpaid(each.failure, failures)]:
            old = earlier.get(test.name)  # it may have the code and the state of a replay
            is_same = old and old.failure and _is_unpaid(old.failure, failures)
            counted[test.name] = old if old and is_same else _failed(test, unpaid[0])
    return [counted.get(test.name, test) for test in tests]


def _is_unpaid(found: Failure, failures: list[Failure]) -> bool:
    is_paid = any(each.rule == found.rule or each.guarantee == found.guarantee for each in failures)
    return found.kind is Kind.SAFETY and not is_paid


def _failed(test: TestVerdict, finding: AuditFinding) -> TestVerdict:
    parts = parts_of(finding.evidence, finding.failure)
    parts = msgspec.structs.replace(parts, message=f"{parts.message}\n{_CHARGED}")
    return msgspec.structs.replace(
        test,
        points=0,
        verdict=Verdict.FAIL,
        evidence=parts.text,
        failure=msgspec.structs.replace(finding.failure, parts=parts),
        seed=finding.seed,
        command=finding.command,
        charged=True,
    )


def _refunded(test: TestVerdict) -> TestVerdict:
    return msgspec.structs.replace(
        test,
        points=test.max_points,
        verdict=Verdict.PASS,
        evidence="",
        failure=None,
        events=0,
        code="",
        excerpt=(),
        state="",
        smaller="",
        charged=False,
    )


class ChargedFindings:
    """A pytest plugin that logs a second, failed report for each test that `charge_findings` fails."""

    def __init__(self) -> None:
        self._labs: dict[str, dict[str, pytest.TestReport]] = {}

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "call" and (verdict := verdict_of(report)):
            lab = Path(report.nodeid.partition("::")[0]).parent.name
            self._labs.setdefault(lab, {})[verdict.name] = report

    @pytest.hookimpl(wrapper=True)
    def pytest_runtestloop(self, session: pytest.Session) -> Generator[None, object, object]:
        result = yield
        if not hasattr(session.config, "workerinput"):  # a worker has seen only some of the tests
            for reports in self._labs.values():
                _charge(session.config, reports)
        return result


def _charge(config: pytest.Config, reports: dict[str, pytest.TestReport]) -> None:
    binding = [name for name in reports if BINDING_PROPERTY in dict(reports[name].user_properties)]
    for verdict in charge_findings([*filter(None, map(verdict_of, reports.values()))], binding):
        if verdict.charged and reports[verdict.name].passed:
            _log_failure(config, reports[verdict.name], verdict)


def verdict_of(report: pytest.TestReport) -> TestVerdict | None:
    """Return the verdict in a report, or None if it is not that of a cluster test."""
    try:
        return msgspec.convert(dict(report.user_properties).get(PROPERTY), TestVerdict)
    except msgspec.ValidationError:
        return None


def _log_failure(config: pytest.Config, passed: pytest.TestReport, verdict: TestVerdict) -> None:
    if terminal := config.pluginmanager.get_plugin("terminalreporter"):
        terminal.stats["passed"].remove(passed)
    failed = copy.copy(passed)
    failed.outcome, failed.longrepr = "failed", format_failure(verdict, None)
    changed = {PROPERTY: msgspec.to_builtins(verdict), DEFERRED_PROPERTY: True}
    failed.user_properties = [*(dict(passed.user_properties) | changed).items()]
    config.hook.pytest_runtest_logreport(report=failed)
