"""The pytest plugin that fits the report of a failed cluster test to the terminal."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

import pytest

from autograder.report.failure_text import wrap_fields
from autograder.verdict import PROPERTY

_OBSERVED = re.compile(r"^observed +(.*)", re.MULTILINE)


@dataclass(frozen=True)
class _Summary:
    message: str

    def __str__(self) -> str:
        return self.message


@dataclass(frozen=True)
class _Failure:
    """A report's `longrepr`. Pytest shows its `reprcrash` after `FAILED` in the short summary."""

    text: str
    reprcrash: _Summary

    def __str__(self) -> str:
        return self.text

    def toterminal(self, writer: Any) -> None:
        writer.line(wrap_fields(self.text))


class FailureReports:
    """A pytest plugin that wraps failure reports, and summarizes each by the observed behavior."""

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Replace a report's text. With pytest-xdist, this also runs in the process that prints."""
        text = report.longrepr
        has_verdict = report.when == "call" and PROPERTY in dict(report.user_properties)
        if has_verdict and isinstance(text, str):
            observed = _OBSERVED.search(text)
            summary = _Summary(observed[1] if observed else text)
            report.longrepr = _Failure(text, summary)  # type: ignore[assignment]
