"""The course's points and tests as students receive them, in a lab's `grading.json`.

`autograder handout` and `nbgrader generate_assignment` derive this file from `course.toml`. It only
affects practice runs: grading a class never reads it. Both share the arithmetic of the safety cap.
"""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Annotated, NamedTuple

import msgspec

from autograder.base.catalog import DEFAULT_CAP, NO_CAP, Lab, is_removed
from autograder.base.verdict import LabVerdict
from autograder.grading.instructor_tests import STUDENT_DIR
from autograder.grading.locations import is_own

POINTS_FILE = "grading.json"


class PointsError(Exception):
    """A `grading.json` is damaged, or lacks the requested milestone."""


class AssignmentPoints(msgspec.Struct, frozen=True):
    """The points of a lab or of one of its milestones.

    Attributes:
        milestone: The milestone's name, or "" for the whole lab.
        points: The points of each visible test that counts.
        hidden_points: The total points of the hidden tests.
        optional: For optional tests without points: true if one runs, and false if it is left out.
        safety_cap: The highest percentage of the points that an unsafe solution can get.
    """

    milestone: str
    points: dict[str, int]
    hidden_points: int = 0
    optional: dict[str, bool] = {}
    safety_cap: Annotated[float, msgspec.Meta(ge=0, le=NO_CAP)] = DEFAULT_CAP


class CoursePoints(msgspec.Struct, frozen=True):
    """The contents of `POINTS_FILE`. The first assignment is the default."""

    assignments: list[AssignmentPoints]


class Practice(NamedTuple):
    """A lab as a student's course grades it, and sentences that explain the difference."""

    lab: Lab
    notes: list[str]


def is_working_in(root: Path) -> bool:
    """Return whether the current directory suggests that a solution directory is the user's own."""
    return is_own(root) or root in (Path.cwd(), Path.cwd().parent)


def for_practice(lab: Lab, root: Path | None, run_its_tests: bool = True) -> Practice:
    """Apply the course's points and visible tests to a lab or milestone, if students received any.

    Args:
        lab: The lab. If it names no milestone, the file's default assignment is used.
        root: A solution directory to search before the autograder's own `labs/`. It must be the
            user's own work, because its tests run without a sandbox.
        run_its_tests: Whether to include the instructor's tests if they are in `root`.

    Raises:
        PointsError: If the file is damaged, or the milestone does not exist or has lost all of its tests.
    """
    files = _points_files(lab, root)
    file = next(filter(Path.is_file, files), None)
    assignments = _read(file) if file else []
    matches = [each for each in assignments if lab.milestone in ("", each.milestone)]
    if lab.milestone and not matches:
        known = ", ".join(each.milestone for each in assignments if each.milestone) or "none"
        raise PointsError(f"{lab.assignment} is not a milestone. Those of {lab.name} are: {known}.")
    if file is None or not matches:
        return Practice(lab, [])
    chosen, tests = matches[0], file.parent / STUDENT_DIR
    if chosen.points and all(is_removed(lab.name, name) for name in chosen.points):
        name = replace(lab, milestone=chosen.milestone).assignment
        raise PointsError(
            f"The tests of {name} were removed from this version. Ask your instructor."
        )
    is_included = tests.is_dir() and (run_its_tests or file == files[-1])
    lab = replace(
        lab,
        milestone=chosen.milestone,
        selected=(*chosen.points, *(name for name, runs in chosen.optional.items() if runs)),
        weights=tuple(chosen.points.items()),
        left_out=tuple(name for name, runs in chosen.optional.items() if not runs),
        visible_tests=str(tests) if is_included else "",
        safety_cap=chosen.safety_cap,
    )
    notes = [f"Using your course's tests and points for {lab.assignment}, from {POINTS_FILE}."]
    if chosen.hidden_points:
        notes.append(f"Hidden tests add up to {chosen.hidden_points} points when you are graded.")
    if lab.safety_cap < NO_CAP:
        notes.append(
            f"A solution that breaks a safety guarantee gets at most {lab.safety_cap:g}% of the "
            "tests' points."
        )
    if tests.is_dir() and not is_included:
        notes.append(f"The tests in {lab.name}/{STUDENT_DIR}/ count too. Run them with pytest.")
    return Practice(lab, notes)


def milestone_tests(lab: Lab, root: Path) -> dict[str, set[str]]:
    """Return the tests that count in each milestone that students received, or raise `PointsError`."""
    file = next(filter(Path.is_file, _points_files(lab, root)), None)
    return {
        each.milestone: {*each.points} for each in (_read(file) if file else []) if each.milestone
    }


def cap_points(points: float, max_points: float, cap: float) -> float:
    """Limit points to `cap` percent of their maximum."""
    return points if cap == NO_CAP else min(points, round(max_points * cap / 100, 2))


def with_cap(lab: LabVerdict, cap: float) -> LabVerdict:
    """Return the verdicts of a whole assignment with the effect of the safety cap."""
    capped = cap_points(lab.points, lab.max_points, cap if lab.broken_guarantees else NO_CAP)
    return msgspec.structs.replace(lab, capped_points=capped if capped < lab.points else None)


def _points_files(lab: Lab, root: Path | None) -> list[Path]:
    return [each / POINTS_FILE for each in (root and root / lab.name, lab.given_dir) if each]


def _read(file: Path) -> list[AssignmentPoints]:
    try:
        return msgspec.json.decode(file.read_bytes(), type=CoursePoints).assignments
    except (OSError, ValueError) as error:
        raise PointsError(f"{file} cannot be read: {error}. Restore it from the handout.") from None
