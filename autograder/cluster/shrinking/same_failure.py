"""The comparison of two failures: same rule and location, and same message apart from names and numbers."""

from __future__ import annotations

import re

from autograder.base.verdict import Verdict
from autograder.cluster.runner.outcome import Outcome

# A quote that follows a word character is an apostrophe, as in "c1's put".
_QUOTED = re.compile(r"(?<!\w)b?'(?:[^'\\]|\\.)*'|\"(?:[^\"\\]|\\.)*\"")
_NUMBERS = re.compile(r"\d+(?:\.\d+)?")
_GROUPS = re.compile(r"\b[A-Z]\b")  # as in "group B", or its server "B#"
_LISTS = re.compile(r"(?:[,; ]|\.{3})*#(?:(?:[,; ]|\.{3})+#)*")  # of any length, truncated or not


def same_failure(one: Outcome, other: Outcome) -> bool:
    """Return whether two runs failed in the same way."""
    return (
        one.verdict is other.verdict is Verdict.FAIL
        and _requirement(one) == _requirement(other)
        and one.place == other.place
        and _claim(one) == _claim(other)
    )


def _claim(outcome: Outcome) -> str:
    """Return a message's first line. Later ones list evidence, which a shorter run has less of."""
    return _GROUPS.sub("#", normalize_message(outcome.seen.partition("\n")[0]))


def _requirement(outcome: Outcome) -> object:
    return outcome.failure and (outcome.failure.kind, outcome.failure.rule)


def normalize_message(message: str) -> str:
    """Remove the quoted strings and numbers from a failure message."""
    return _LISTS.sub("#", _NUMBERS.sub("#", _QUOTED.sub("#", message)))
