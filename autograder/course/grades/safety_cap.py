"""The limit that `safety_cap` puts on the tests' points of a solution that breaks a guarantee."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from autograder.base.catalog import NO_CAP
from autograder.grading.course_points import cap_points


class Safety(NamedTuple):
    """The tests' part of a score, and the facts that decide whether it is capped.

    Attributes:
        broken: The guarantees that the tests found broken, or None if that is unknown.
        cap: The highest percentage of `max_points` that an unsafe solution can get.
    """

    points: float = 0
    max_points: float = 0
    broken: Sequence[str] | None = ()
    cap: float = NO_CAP

    @property
    def excess(self) -> float:
        """The points above the cap."""
        return self.points - cap_points(self.points, self.max_points, self.cap)

    @property
    def deduction(self) -> float:
        """The points that the cap removes."""
        return self.excess if self.broken else 0

    def limit(self, earned: float) -> tuple[float, list[str]]:
        """Return a score that includes the tests' points after the cap, and the explanation."""
        if not (self.broken and self.excess):
            return earned, []
        step = (
            f"Safety cap of {self.cap:g}%: the tests count for {self.points - self.excess:g} points "
            f"instead of {self.points:g}, because your solution breaks {' and '.join(self.broken)}."
        )
        return round(earned - self.excess, 2), [step]


SAFE = Safety()
