"""The origin of the late penalties in nbgrader's gradebook, which is its only field for a deduction.

If `course.toml` has a deadline, a check-off or adjustments, the field holds their net effect. Otherwise
it holds nbgrader's own late penalty, plus the effect of the safety cap. This record keeps those apart.
"""

from __future__ import annotations

import math
from pathlib import Path

import msgspec

from autograder.course.files import read_optional, write_json
from autograder.course.grades.ledger import last_reported

_FILE = "penalties.json"  # next to a lab's verdicts


class CappedPenalty(msgspec.Struct, frozen=True):
    """The parts of a capped student's penalty.

    Attributes:
        total: The value in the gradebook. If it has another value, nbgrader has replaced the penalty.
        assigned: The late penalty that nbgrader computed, from the score before the cap.
        late: The late penalty for the capped score.
    """

    total: float
    assigned: float
    late: float


class PenaltySource(msgspec.Struct, frozen=True):
    """The origin of one lab's penalties. `capped` is by student, and empty if `from_course_toml`."""

    from_course_toml: bool
    capped: dict[str, CappedPenalty] = {}

    def late_penalty(self, student: str, stored: float, is_capped: bool = False) -> float:
        """Return nbgrader's own part of the penalty that is `stored` in the gradebook."""
        if self.from_course_toml:
            return 0
        parts = self.capped.get(student)
        if parts is None or not math.isclose(parts.total, stored, abs_tol=1e-6):
            return stored
        return parts.late if is_capped else parts.assigned

    def save(self, directory: Path) -> None:
        """Write this record beside a lab's verdicts."""
        write_json(directory / _FILE, self)


def read_penalty_source(directory: Path) -> PenaltySource:
    """Return the origin of a lab's penalties. Raises `CourseError` if it is unknown."""
    remedy = f"run `nbgrader autograde {directory.name} --force`"
    if source := read_optional(directory / _FILE, PenaltySource, remedy):
        return source
    return PenaltySource(last_reported(directory).has_policy)  # earlier releases kept only that
