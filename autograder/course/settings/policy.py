"""The settings in `course.toml` that turn an assignment's test points into a student's grade."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime, tzinfo
from typing import Annotated, Any

import msgspec

from autograder.base.catalog import DEFAULT_CAP, NO_CAP
from autograder.course.settings.deadlines import parse_extension, parse_penalty, parse_time

Text = Annotated[str, msgspec.Meta(min_length=1)]
Hours = Annotated[int, msgspec.Meta(ge=0, le=10_000)]
BY_STUDENT = ("extensions", "adjustments", "submitted_at")
# The settings that a milestone inherits from its lab.
INHERITED = ("late_penalty", "grace_hours", "checkoff_scores", "safety_cap")
ENTER_DUE = (
    "If the lab has a late_penalty, a date from `nbgrader db assignment add LAB --duedate TIME` "
    "counts too"
)


class SettingsError(Exception):
    """A `course.toml` is invalid. The message is one line that names the offending setting."""


class Adjustment(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Points that are added to one student's grade, and the reason that the student reads."""

    points: Annotated[float, msgspec.Meta(ge=-10_000, le=10_000)]
    reason: Text


class PolicySettings(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """The policy of one lab or milestone. The tables are by student, and extensions are deadlines."""

    due: datetime | None = None
    late_penalty: Text | None = None
    grace_hours: Hours | None = None
    extensions: dict[str, datetime] = {}
    submitted_at: dict[str, datetime] = {}
    adjustments: dict[str, Adjustment] = {}
    checkoff_weight: Annotated[float, msgspec.Meta(ge=0, le=100)] = 0
    checkoff_scores: Text | None = None
    safety_cap: float | None = None

    def cap(self, default: float = DEFAULT_CAP) -> float:
        """Return the safety cap, which is `default` unless the course sets one."""
        return default if self.safety_cap is None else self.safety_cap

    @property
    def has_policy(self) -> bool:
        """Whether the course has set a rule that can change the points of the tests."""
        return self.cap(NO_CAP) < NO_CAP or self.depends_on_student

    @property
    def depends_on_student(self) -> bool:
        """Whether the same code can give two students different grades."""
        return bool(self.due or self.adjustments or self.checkoff_weight)


@contextmanager
def at_key(key: str) -> Iterator[None]:
    """Convert a `ValueError` into a `SettingsError` that names a setting."""
    try:
        yield
    except ValueError as error:
        raise SettingsError(f"{key}: {error}.") from None


def check_penalty(table: dict[str, Any], prefix: str) -> None:
    """Raise `SettingsError` if a table's `late_penalty` is invalid."""
    if "late_penalty" in table:
        with at_key(f"{prefix}late_penalty"):
            parse_penalty(str(table["late_penalty"]))


def check_cap(table: dict[str, Any], prefix: str) -> None:
    """Raise `SettingsError` if a table's `safety_cap` is invalid, or looks like a fraction."""
    cap = table.get("safety_cap", NO_CAP)
    if type(cap) not in (int, float) or not (cap == 0 or 1 < cap <= NO_CAP):
        raise SettingsError(
            f"{prefix}safety_cap: expected a percentage without quotes or a % sign, such as 70 "
            f"(not 0.7). The maximum, {NO_CAP}, turns the cap off."
        )


def resolve_times(table: Any, key: str, zone: tzinfo | None) -> Any:
    """Return an assignment's TOML table with exact moments for its times. Raises `SettingsError`."""
    if not isinstance(table, dict):
        return table
    check_penalty(table, f"{key}.")
    check_cap(table, f"{key}.")
    for name in BY_STUDENT:
        _check_students(table.get(name, {}), f"{key}.{name}", name == "adjustments")
    if "due" not in table:
        for name in ("late_penalty", "grace_hours", "extensions", "submitted_at"):
            if name in table and not (name in INHERITED and _has_due_milestone(table)):
                raise SettingsError(f"{key}.{name} has no effect without {key}.due. {ENTER_DUE}.")
        return table
    with at_key(f"{key}.due"):
        due = parse_time(table["due"], zone)
    extensions, times = {}, {}
    for student, value in table.get("extensions", {}).items():
        with at_key(f"{key}.extensions.{student}"):
            extensions[student] = parse_extension(value, due, zone)
    for student, value in table.get("submitted_at", {}).items():
        with at_key(f"{key}.submitted_at.{student}"):
            times[student] = parse_time(value, zone, due)
    return table | {"due": due, "extensions": extensions, "submitted_at": times}


def _has_due_milestone(table: dict[str, Any]) -> bool:
    milestones = table.get("milestones")
    return isinstance(milestones, dict) and any(
        isinstance(each, dict) and "due" in each for each in milestones.values()
    )


def _check_students(students: Any, key: str, is_adjustments: bool) -> None:
    if not isinstance(students, dict):
        raise SettingsError(f"{key}: expected one line for each student, as in {key}.alee = ...")
    for student, value in students.items():
        is_nested = isinstance(value, dict) and (
            not is_adjustments or any(isinstance(each, dict) for each in value.values())
        )
        if is_nested:
            raise SettingsError(f'{key}.{student}: put a name with a dot in quotes, as in "a.lee".')
        if is_adjustments:
            try:
                msgspec.convert(value, Adjustment)
            except msgspec.ValidationError:
                example = '{ points = -5, reason = "..." }'
                raise SettingsError(f"{key}.{student}: expected {example}.") from None
