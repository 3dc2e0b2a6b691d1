"""The warning that pytest prints for a test that passed although a background task raised."""

from __future__ import annotations

from collections.abc import Callable, Iterable

import pytest

from autograder.cluster.runner.outcome import Outcome
from autograder.report.wrapping import format_fields, wrap

_PROPERTY = "task_warning"


def attach_warning(
    item: pytest.Item, outcomes: Iterable[Outcome], command: Callable[[int], str]
) -> None:
    """Attach the first warning of a test's runs to its report. `command` repeats a seed's run."""
    if outcome := next((outcome for outcome in outcomes if outcome.warning), None):
        item.user_properties.append((_PROPERTY, (outcome.warning, command(outcome.seed))))


class TaskWarnings:
    """A pytest plugin that prints the first warning and counts the others.

    It avoids Python's warnings, because `-W error` would turn those into failures.
    """

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print the warning below the test results, unless a failure needs the room."""
        warnings = [
            (report.head_line, *warning)
            for report in terminalreporter.stats.get("passed", [])
            for name, warning in report.user_properties
            if name == _PROPERTY
        ]
        if warnings and (
            terminalreporter.verbosity > 0 or not terminalreporter.stats.get("failed")
        ):
            (test, text, command), others = warnings[0], len(warnings) - 1
            more = f" (and {others} more)" if others else ""
            terminalreporter.section("warning", yellow=True)
            terminalreporter.line(wrap(f"{test}{more} passed, but {text}"))
            terminalreporter.line(format_fields(("repeat", command)))
