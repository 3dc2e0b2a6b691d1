"""The summary of a sweep, with each kind of failure and a command that repeats it."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from autograder.base import sanitize
from autograder.base.wording import counted
from autograder.cluster.runner.outcome import shortest_failure
from autograder.grading.sweep.tally import Tally, failed_of, headline
from autograder.report.wrapping import wrap

MAX_GROUPS = 20  # kinds of failure that are listed for one test
_HEADLINE_LENGTH = 240  # characters


class SweptTest(NamedTuple):
    """A test's name and results, and a function that returns the repeat command for a seed."""

    name: str
    tally: Tally
    command: Callable[[int], str]


def summary_lines(tests: Sequence[SweptTest], requested: int) -> Iterator[str]:
    """Yield the results of each test that failed or was stopped, and then the totals."""
    for test in tests:
        tally = test.tally
        if len(tests) == 1 or tally.failures() or len(tally.outcomes()) < tally.planned:
            yield wrap(f"{test.name}: {tally.describe()}")
            yield from _group_lines(test)
    if len(tests) > 1:
        failed = sum(len(test.tally.failures()) for test in tests)
        runs = sum(len(test.tally.outcomes()) for test in tests)
        yield f"total for {len(tests):,} tests: {failed_of(failed, runs)}"
    if any(test.tally.planned < requested for test in tests):
        yield wrap(f"Long tests and tests with several variants get fewer than {requested:,} runs.")


def _group_lines(test: SweptTest) -> Iterator[str]:
    groups = test.tally.groups()
    for group in groups[:MAX_GROUPS]:
        shortest = shortest_failure(group)
        message = sanitize.line(headline(shortest), _HEADLINE_LENGTH)
        if shortest.failure and (rule := shortest.failure.rule):
            message = f"broke {sanitize.line(rule.citation, _HEADLINE_LENGTH)}\n{message}"
        yield wrap(message, label=f"  {counted(len(group), 'run'):<9} ")
        yield f"{'':12}{test.command(shortest.seed)}"
    if rest := groups[MAX_GROUPS:]:
        runs = counted(sum(map(len, rest)), "run")
        yield wrap("failed in other ways; --logs DIR saves every failed run", label=f"  {runs:<9} ")
