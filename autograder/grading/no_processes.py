"""The pytest plugin for systems that cannot run nodes as processes: Windows and browsers."""

from __future__ import annotations

import pytest

from autograder.base.shell import escape_unencodable_output
from autograder.base.verdict import NEEDS_PROCESSES
from autograder.grading.options import lab_options
from autograder.grading.tests import skip_reason
from autograder.report.wrapping import wrap


class NoProcesses:
    """A plugin that rejects unavailable hosts, and lists the tests that could not run."""

    def pytest_sessionstart(self, session: pytest.Session) -> None:
        escape_unencodable_output()  # pytest would escape the whole report, including its newlines
        host = lab_options(session.config).host
        if host in ("process", "command"):
            raise pytest.UsageError(f"--host {host} needs Linux, macOS or WSL2: omit --host")

    def pytest_report_header(self) -> str:
        return wrap(
            "this system cannot fork processes, so nodes run inline and some tests cannot run"
        )

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        reports = terminalreporter.stats.get("skipped", [])
        skipped = [report for report in reports if skip_reason(report) == NEEDS_PROCESSES]
        if not skipped:
            return
        terminalreporter.section("tests that cannot run on this system")
        for report in skipped:
            terminalreporter.line(report.nodeid.rpartition("::")[2])
        terminalreporter.line(
            wrap(
                "These tests need a process for each node. They count in your grade, so run them on "
                "Linux, macOS or WSL2 before you submit."
            )
        )
