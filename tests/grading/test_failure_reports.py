"""Pytest shows one failure for each problem, but counts and exports all of them."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.warm import run_pytest

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(("option", "shown"), [("-n1", 1), ("-v", 2)])
def test_failures_with_one_cause_are_one_problem(option: str, shown: int, tmp_path: Path) -> None:
    junit, tests = tmp_path / "junit.xml", "test_acquire_and_release or test_nested"
    options = "--seeds=1", "--host=inline", option, f"--junitxml={junit}"
    result = run_pytest("labs/lock", "-k", tests, *options)
    assert result.returncode == 1
    overview, failures = result.stdout.split(" FAILURES ")
    assert "lock: 0 of 8 points; not written yet (2 of " in overview
    assert "Lock.__init__ is not written yet, in 2 tests" in failures
    assert len(re.findall("^observed ", failures, re.MULTILINE)) == shown
    assert len(re.findall("^FAILED ", failures, re.MULTILINE)) == 2
    assert "2 failed" in failures
    assert junit.read_text().count("<failure ") == 2
