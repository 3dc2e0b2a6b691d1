"""Random terms, in which every written grade is the true one unless the inputs hide the truth.

For a longer search, which also shortens each failing script, set the number of terms:

    TERM_EXAMPLES=1000 pytest -x tests/course/journeys/whole_term/test_random_terms.py
"""

from __future__ import annotations

import os

import pytest

from tests.course.journeys.whole_term.scripts import (
    Step,
    failure,
    play,
    shorten,
    term_with_mishaps,
    term_without_mishaps,
)
from tests.tiers import sampled

pytestmark = pytest.mark.slow

EXAMPLES = int(os.environ.get("TERM_EXAMPLES", "0"))
WITH_MISHAPS, WITHOUT_MISHAPS = range(EXAMPLES or 20), range(EXAMPLES // 3 or 10)


def check(script: list[Step]) -> None:
    if not EXAMPLES:
        play(script)
    elif failure(script):
        play(shorten(script))


@pytest.mark.parametrize("seed", sampled(WITHOUT_MISHAPS, *WITHOUT_MISHAPS[:1]))
def test_term_without_mishaps_has_no_holds(seed: int) -> None:
    check([*term_without_mishaps(seed)])


@pytest.mark.parametrize("seed", sampled(WITH_MISHAPS, *WITH_MISHAPS[:2]))
def test_mishaps_cause_no_wrong_grade_and_no_lasting_hold(seed: int) -> None:
    check([*term_with_mishaps(seed)])
