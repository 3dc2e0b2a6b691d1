"""The pytest plugin for optional tests, which are run and reported but do not fail the session.

They run last, so that they use no time that a graded test needs. One that does not pass is reported
to pytest as skipped, which leaves the exit code alone, and gets its own section and count in the
terminal. It fails like any other test if the course gives it points. So does a test on the student's
own layers, which runs only on request.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import NoReturn

import pytest

from autograder.base.verdict import TestVerdict, Verdict
from autograder.cluster.runner.decorators import (
    ON_OWN_LAYERS,
    WITHOUT_FALLBACK,
    is_optional,
)
from autograder.cluster.runner.outcome import Outcome
from autograder.grading.options import lab_options
from autograder.report.wrapping import format_fields, wrap, wrap_fields

OWN_LAYERS_HELP = (
    "run the group tests on your own lower layers, such as your Raft, instead of the suite's fakes"
)
EXPLAINED = pytest.StashKey[set[pytest.TestReport]]()  # the tests that a short report covers
_FAILED, _NOT_ATTEMPTED = "optional failed", "not attempted"  # categories in pytest's summary
_RESULT, _NOTICE = "optional_result", "fallback_notice"  # user properties


def fail(item: pytest.Item, verdict: TestVerdict, report: str) -> NoReturn:
    """End a test that did not pass. `report` is the text that explains its failure."""
    __tracebackhide__ = True  # `--pdb` stops in the caller, which has the failed run
    if not verdict.optional or is_binding(item, verdict.is_attempted):
        pytest.fail(report, pytrace=False)
    item.user_properties.append(
        (_RESULT, (_FAILED if verdict.is_attempted else _NOT_ATTEMPTED, report))
    )
    pytest.skip(verdict.evidence.partition("\n")[0])


def is_binding(item: pytest.Item, is_attempted: bool = True) -> bool:
    """Return whether the failure of an optional test fails the session."""
    is_counted = item.name in lab_options(item.config).counted
    return is_counted or (_is_on_own_layers(item) and is_attempted)


def note_fallback(
    item: pytest.Function, outcomes: Iterable[Outcome], command: Callable[[int], str]
) -> None:
    """Attach a notice if a test passed only through its fallback, and no other test will report that."""
    name = item.name + WITHOUT_FALLBACK
    seeds = [each.seed for each in outcomes if each.used_fallback and each.verdict is Verdict.PASS]
    if (
        seeds
        and hasattr(item.module, name)
        and all(name != each.name for each in item.session.items)
    ):
        repeat = command(seeds[0]).replace(f"::{item.name}", f"::{name}")
        item.user_properties.append((_NOTICE, repeat))


def reports_with(
    terminal: pytest.TerminalReporter, name: str
) -> Iterator[tuple[str | None, object]]:
    """Yield the title of each test that has run and has this user property, with its value."""
    for category in ("failed", _FAILED, _NOT_ATTEMPTED, "passed"):
        for report in terminal.stats.get(category, []):
            for key, value in getattr(report, "user_properties", ()):
                if key == name:
                    yield report.head_line, value


class OptionalTests:
    """A pytest plugin that selects, orders and reports the optional tests."""

    def pytest_collection_modifyitems(
        self, config: pytest.Config, items: list[pytest.Item]
    ) -> None:
        """Keep the tests on the student's own layers only on request, and run those without points last."""
        named = {argument.rpartition("::")[2] for argument in config.args}
        if lab_options(config).own_layers:
            items[:] = filter(_is_on_own_layers, items)
        else:
            items[:] = [item for item in items if item.name in named or not _is_on_own_layers(item)]
        items.sort(
            key=lambda item: _is_optional(item) and item.name not in lab_options(config).counted
        )

    def pytest_report_collectionfinish(
        self, config: pytest.Config, items: list[pytest.Item]
    ) -> str:
        """Explain an empty selection with `--own-layers`."""
        if lab_options(config).own_layers and not items:
            return "--own-layers: your selection has no group test of replicated, shards or twopc"
        return ""

    @pytest.hookimpl(tryfirst=True)
    def pytest_report_teststatus(self, report: pytest.TestReport) -> tuple[str, str, str] | None:
        """Count an optional test that did not pass in a category of its own."""
        match dict(getattr(report, "user_properties", ())).get(_RESULT):
            case [str(category), _] if report.skipped:
                return category, "o", category.upper()
        return None

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print the optional tests that did not pass."""
        lines = [
            wrap(
                f"{test} passed, but only on the suite's fake. To see why it failed on your own code:"
            )
            + "\n"
            + format_fields(("repeat", str(command)))
            for test, command in reports_with(terminalreporter, _NOTICE)
        ]
        explained = {each.head_line for each in terminalreporter.config.stash.get(EXPLAINED, ())}
        has_failed = bool(terminalreporter.stats.get("failed"))
        for test, result in reports_with(terminalreporter, _RESULT):
            match result:
                case [category, _] if test in explained and (category == _FAILED or has_failed):
                    pass
                case [category, str(text)] if category == _FAILED:
                    lines.append(f"{test} failed\n{wrap_fields(text)}\n")
                case [_, str(text)]:
                    lines.append(wrap(f"{test}: {text}"))
        if lines:
            terminalreporter.section("optional tests, which cost no points", yellow=True)
            terminalreporter.line("\n".join(lines))


def _is_optional(item: pytest.Item) -> bool:
    return (
        isinstance(item, pytest.Function)
        and "cluster" in item.fixturenames
        and is_optional(item.function)
    )


def _is_on_own_layers(item: pytest.Item) -> bool:
    return _is_optional(item) and item.name.endswith(ON_OWN_LAYERS)
