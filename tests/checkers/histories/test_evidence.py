"""The counterexample of `autograder check` shows the operations that a reader needs, and no others."""

from __future__ import annotations

import pytest

from autograder.checkers.histories.evidence_search import MAX_EVIDENCE
from autograder.checkers.histories.judge import judge
from tests.checkers.histories.helpers import asked, lines


def writes(value, start, count=1):
    return [asked("w", "write", value, at=(at, at + 0.5)) for at in range(start, start + count)]


def evidence(*operations):
    judged = judge(lines(*operations).encode(), "register")
    return [(each.name, *each.args, each.result) for each in judged.evidence]


STALE = [*writes(1, 0), *writes(2, 1), asked("r", "read", at=(3, 4), gives=1)]
STALE_EVIDENCE = [("write", 1, None), ("write", 2, None), ("read", 1)]


@pytest.mark.parametrize("later", [3, MAX_EVIDENCE])
def test_later_writes_of_a_stale_value_are_left_out(later):
    assert evidence(*STALE, *writes(1, 5, later)) == STALE_EVIDENCE


@pytest.mark.parametrize("later", [3, MAX_EVIDENCE])
def test_a_slow_read_is_not_blamed_for_seeing_a_write_that_was_left_out(later):
    slow = asked("slow", "read", at=(2, 7), gives=3)
    assert evidence(*STALE, slow, *writes(3, 5), *writes(1, 8, later)) == STALE_EVIDENCE


def test_a_read_from_the_future_is_shown_with_the_writes_of_its_value():
    early = asked("r", "read", at=(0, 1), gives=1)
    assert evidence(early, *writes(1, 2, 2)) == [("read", 1), *[("write", 1, None)] * 2]
