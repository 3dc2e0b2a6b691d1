"""The limit that `safety_cap` puts on the tests' points of a solution that breaks a guarantee."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from autograder.checkers.labels import counted
from autograder.grading.course_points import cap_points

_HIGH_SCORE = 90  # percent


class Safety(NamedTuple):
    """The tests' part of a score, and the guarantees that they found broken, or None if unknown."""

    points: float = 0
    max_points: float = 0
    broken: Sequence[str] | None = ()

    def excess(self, cap: float) -> float:
        """Return the points above a cap, which is a percentage."""
        return self.points - cap_points(self.points, self.max_points, cap)

    def limit(self, earned: float, cap: float) -> tuple[float, list[str]]:
        """Return a score that includes the tests' points after the cap, and the explanation."""
        if not (self.broken and (excess := self.excess(cap))):
            return earned, []
        step = (
            f"Safety cap of {cap:g}%: the tests count for {self.points - excess:g} points instead "
            f"of {self.points:g}, because your solution breaks {' and '.join(self.broken)}."
        )
        return round(earned - excess, 2), [step]


SAFE = Safety()


def describe_uncapped(scores: Iterable[Safety]) -> list[str]:
    """Return a notice if, without a cap, any unsafe solutions score as well as a harmless slip."""
    count = sum(bool(each.broken and each.excess(_HIGH_SCORE)) for each in scores)
    notice = (
        f"{counted(count, 'submission')} broke a safety guarantee but scored above {_HIGH_SCORE}%. "
        "To limit such scores, set safety_cap in course.toml."
    )
    return [notice] if count else []
