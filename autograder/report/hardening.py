"""The one line that reports a lab's hardening tests, in place of their failures.

A student whose core is right has finished the lab, so a failed hardening test is not a problem to
list. A run of only optional tests is different, because the student has asked for those failures.
"""

from __future__ import annotations

from collections.abc import Sequence

from autograder.base.steps import HARDENING
from autograder.base.verdict import TestVerdict, Verdict
from autograder.base.wording import counted


def summarized_tests(tests: Sequence[TestVerdict]) -> list[TestVerdict]:
    """Return the verdicts that a report of `tests` only counts: those of hardening without points."""
    if not any(test.counts for test in tests):
        return []
    return [test for test in tests if test.hardening and not test.counts]


def explained_tests(tests: Sequence[TestVerdict]) -> list[TestVerdict]:
    """Return the other verdicts, whose failures the report lists."""
    summarized = {test.name for test in summarized_tests(tests)}
    return [test for test in tests if test.name not in summarized]


def describe_hardening(lab: str, tests: Sequence[TestVerdict], in_terminal: bool = True) -> str:
    """Return the line about the hardening tests among `tests`, or "" if it has none to report."""
    summarized = summarized_tests(tests)
    if not summarized:
        return ""
    passed = sum(test.verdict is Verdict.PASS for test in summarized)
    result = f"Hardening (optional): {passed} of {counted(len(summarized), 'test')} passed."
    if passed == len(summarized):
        return result
    if in_terminal:
        return f"{result} See `pytest labs/{lab} --step {HARDENING}`."
    return f'{result} See `check("{lab}", "{HARDENING}")`.'
