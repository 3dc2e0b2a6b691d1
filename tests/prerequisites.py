"""The pytest plugin that turns skips into failures if the variable REQUIRE_ALL is set.

GitHub's jobs set it, so that a missing sandbox level, browser or tool cannot reduce their coverage
unnoticed. A test that no machine would run starts its reason with `NOT_APPLICABLE`.
"""

from __future__ import annotations

import os
from collections.abc import Generator

import pytest

NOT_APPLICABLE = "not applicable"
_ALLOWED = (NOT_APPLICABLE, "got empty parameter set")

Report = pytest.TestReport | pytest.CollectReport


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport() -> Generator[None, Report, Report]:
    return _fail_if_skipped((yield))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report() -> Generator[None, Report, Report]:
    return _fail_if_skipped((yield))


def _fail_if_skipped(report: Report) -> Report:
    if os.environ.get("REQUIRE_ALL") and report.skipped and not hasattr(report, "wasxfail"):
        reason = report.longrepr[2].removeprefix("Skipped: ")
        if not reason.startswith(_ALLOWED):
            report.outcome = "failed"
            report.longrepr = f"REQUIRE_ALL is set, but a prerequisite is missing: {reason}"
    return report
