"""The `Tally`, which counts the runs of one test and groups their failures."""

from __future__ import annotations

import re

from autograder.base.verdict import Verdict
from autograder.base.wording import counted
from autograder.cluster.runner.ending import INTERNAL_ERROR
from autograder.cluster.runner.outcome import Outcome, shortest_failure
from autograder.cluster.shrinking.same_failure import normalize_message

_SOURCE_LINE = re.compile(r"\.py:\d+")
_APOSTROPHE = re.compile(r"(?<=\w)'(?=[st]\b)")  # in "c1's put", it does not start a string
_LABELS = re.compile(r"^\[[^]]*\] ")  # the variant or case in which the test failed


class Tally:
    """The results of one test's runs.

    Runs finish in any order, but count in the order of their seeds. The results of a sweep that is not
    interrupted therefore do not depend on the number of cores.

    Attributes:
        planned: The number of runs if nothing stops the test early.
        max_failures: The number of failed runs that stops the test, or 0 for no limit.
        counted: The outcomes of the first runs, up to the first that has not finished.
        failed: The number of failures that count toward `max_failures`.
        stopped: The reason that the test was stopped early, or "".
    """

    def __init__(self, planned: int, max_failures: int = 0) -> None:
        self.planned = planned
        self.max_failures = max_failures
        self.counted: list[Outcome] = []
        self.stopped = ""
        self.failed = 0
        self._reported = 0  # the position of the run to report, which alone keeps its trace
        self._ahead: dict[int, Outcome] = {}  # runs that finished before an earlier run

    @property
    def is_done(self) -> bool:
        """Whether no more runs are needed."""
        return bool(self.stopped) or len(self.counted) == self.planned

    def add(self, position: int, outcome: Outcome) -> None:
        """Record the outcome of the seed at `position`."""
        self._ahead[position] = outcome
        while not self.is_done and len(self.counted) in self._ahead:
            self._count(self._ahead.pop(len(self.counted)))
        if self.is_done:
            self._ahead.clear()

    def _count(self, outcome: Outcome) -> None:
        self.counted.append(outcome)
        self._drop_a_trace()
        if outcome.verdict is Verdict.PASS or outcome.is_excused or self.is_done:
            return
        self.failed += 1
        if self.failed == self.max_failures:
            self.stopped = f"stopped by {'-x' if self.max_failures == 1 else '--maxfail'}"
        elif outcome.infinite_loop:  # every such run takes seconds
            self.stopped = "stopped because a node exceeded its CPU time"

    def _drop_a_trace(self) -> None:
        """Drop the trace of the newest run, or of the run that it replaces in the report."""
        kept, dropped = self._reported, len(self.counted) - 1
        if shortest_failure([self.counted[kept], self.counted[dropped]]) is not self.counted[kept]:
            kept, dropped = dropped, kept
        self._reported = kept
        if dropped != kept:
            self.counted[dropped] = self.counted[dropped].without_trace()

    def outcomes(self) -> list[Outcome]:
        """Return the outcomes of all finished runs, in the order of their seeds."""
        return self.counted + [self._ahead[position] for position in sorted(self._ahead)]

    def failures(self) -> list[Outcome]:
        """Return the outcomes of the runs that did not pass, unless they are excused and safe."""
        failed = (outcome for outcome in self.outcomes() if outcome.verdict is not Verdict.PASS)
        return [outcome for outcome in failed if outcome.is_unsafe or not outcome.is_excused]

    def groups(self) -> list[list[Outcome]]:
        """Return the failures grouped by rule or else by message: safety first, then by frequency."""
        groups: dict[object, list[Outcome]] = {}
        for outcome in self.failures():
            rule = outcome.failure.rule if outcome.failure else None
            groups.setdefault(rule or _kind(outcome), []).append(outcome)
        return sorted(
            groups.values(), key=lambda runs: (not shortest_failure(runs).is_unsafe, -len(runs))
        )

    def describe(self) -> str:
        """Return a phrase such as "3 of 500 runs failed"."""
        text = failed_of(len(self.failures()), len(self.outcomes()))
        if len(self.outcomes()) == self.planned:
            return text
        return f"{text} ({self.stopped or 'stopped early'}; {self.planned:,} were planned)"


def failed_of(failed: int, runs: int) -> str:
    """Format the number of failed runs."""
    return f"{failed:,} of {counted(runs, 'run')} failed"


def headline(outcome: Outcome) -> str:
    """Return the line of a failure message that identifies the failure."""
    lines = outcome.seen.strip().splitlines() or [""]
    if outcome.seen.startswith(INTERNAL_ERROR):
        return f"{lines[0]} {lines[-1]}"
    return lines[0]


def _kind(outcome: Outcome) -> object:
    """Return a value that is equal for failures that differ only in names, numbers and details.

    This is coarser than `same_failure`, because the evidence below the headline varies with the seed.
    """
    text = _APOSTROPHE.sub("", _LABELS.sub("", headline(outcome)))
    check = outcome.place.rpartition(" > ")[2]
    return outcome.verdict, check, normalize_message(text), *_SOURCE_LINE.findall(text)
