"""Faults that are planted in the grade computation, to show that the oracle notices them.

Each fault runs with one scripted term. To check that the random terms alone catch them all:

    TERM_FAULTS=random pytest tests/course/journeys/whole_term/test_planted_faults.py
"""

from __future__ import annotations

import inspect
import os
import textwrap
from collections.abc import Callable
from functools import partial
from types import CodeType
from typing import Any, NamedTuple

import pytest

from autograder.course.grades import misplaced_work, time_bounds
from autograder.course.grades.doubts import Doubts
from autograder.course.grades.evidence import Evidence
from autograder.course.grades.policy import Policy
from autograder.course.grades.term import Term
from tests.course.journeys.whole_term import test_scripted_terms as scripted
from tests.course.journeys.whole_term.instructor import Instructor, new_course
from tests.course.journeys.whole_term.model import STUB
from tests.course.journeys.whole_term.oracle import NeedlessHoldError, WrongGradeError
from tests.course.journeys.whole_term.scripts import play, term_with_mishaps, term_without_mishaps
from tests.course.journeys.whole_term.test_random_terms import WITH_MISHAPS, WITHOUT_MISHAPS

pytestmark = pytest.mark.slow


class Fault(NamedTuple):
    """A replacement in a function's source, and a term in which the oracle then raises `error`."""

    function: Callable[..., Any]
    old: str
    new: str
    term: Callable[[Instructor], None]
    error: type[AssertionError] = WrongGradeError

    def plant(self, patch: pytest.MonkeyPatch) -> None:
        source, name = inspect.getsource(self.function), self.function.__name__
        assert source.count(self.old) == 1, (
            f"{name} must contain {self.old!r} once: adapt the fault"
        )
        changed = textwrap.dedent(source.replace(self.old, self.new))
        module = compile(changed, "<fault>", "exec")
        [code] = (c for c in module.co_consts if isinstance(c, CodeType) and c.co_name == name)
        patch.setattr(self.function, "__code__", code)


FAULTS = {
    "changed-code-keeps-its-verdict": Fault(
        Term._changed,
        "points.hand_in == self._digest(found)",
        "True",
        scripted.test_new_code_is_held_until_it_is_graded,
    ),
    "zero-ignores-extension": Fault(
        Policy._last_free_moment,
        "self._deadline(self.assignment, student)",
        "self._deadline(self.assignment, '')",
        partial(scripted.test_no_zero_during_an_extension, platform="blackboard"),
    ),
    "earlier-extension-spends-grace-hours": Fault(
        Policy._cases,
        "self._deadline(name, student)",
        "self._deadline(name, student if name == self.assignment else '')",
        scripted.test_extension_saves_the_grace_hours,
    ),
    "zero-ignores-grace-hours": Fault(
        Policy._last_free_moment,
        "self._grace_hours_left(best)",
        "0",
        scripted.test_no_zero_while_grace_hours_are_left,
    ),
    "stub-is-final": Fault(
        Policy.apply,
        "not (earned or pending)",
        "not (has_submitted or pending)",
        partial(scripted.test_early_code_is_not_final_during_an_extension, version=STUB),
    ),
    "partial-download-is-complete": Fault(
        Evidence._complete_until.func,
        "min(times,",
        "max(times,",
        scripted.test_partial_download_proves_no_zero,
    ),
    "stored-doubt-is-ignored": Fault(
        Doubts._stored,
        "self._is_open(doubt, student, batch)",
        "False",
        scripted.test_damaged_file_holds_the_grade,
    ),
    "worksheet-extension-is-ignored": Fault(
        time_bounds._deadline,
        "stated > own",
        "False",
        partial(scripted.test_worksheet_reveals_an_extension, hours=90, grade=100),
    ),
    "last-weeks-upload-counts": Fault(
        misplaced_work.shared_uploads,
        "(each.source, each.upload, each.date) in own",
        "False",
        partial(scripted.test_last_weeks_download, platform="canvas"),
    ),
    "late-push-is-on-time": Fault(
        time_bounds._undated,
        "is_older(lacked_at, deadline)",
        "True",
        scripted.test_push_after_the_deadline_is_not_on_time,
    ),
    "zero-is-held-forever": Fault(
        Policy._unproven_zero,
        "hours_late(now, end)",
        "False",
        scripted.test_upload_for_another_lab_does_not_count,
        NeedlessHoldError,
    ),
}


def play_random_terms() -> None:
    for seed in WITHOUT_MISHAPS:
        play([*term_without_mishaps(seed)])
    for seed in WITH_MISHAPS:
        play([*term_with_mishaps(seed)])


@pytest.mark.parametrize("fault", FAULTS.values(), ids=FAULTS)
def test_oracle_catches_the_fault(fault: Fault, monkeypatch: pytest.MonkeyPatch) -> None:
    fault.plant(monkeypatch)
    if os.environ.get("TERM_FAULTS") == "random":
        with pytest.raises((WrongGradeError, NeedlessHoldError)):
            play_random_terms()
    else:
        with new_course() as term, pytest.raises(fault.error):
            fault.term(term)
