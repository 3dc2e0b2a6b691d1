"""The computation of a student's grade from the points of the tests.

`grade-class`, nbgrader and Gradescope all use `Policy.apply`, so they agree. It deducts the late
penalty, blends in the check-off, and adds the adjustment, in that order. It runs no test.
"""

from __future__ import annotations

import difflib
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, tzinfo
from itertools import zip_longest
from pathlib import Path
from typing import NamedTuple

import msgspec

from autograder.checkers.labels import counted
from autograder.course.lms import report
from autograder.course.settings.checkoff_scores import read_checkoff_scores
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.settings.deadlines import (
    HOUR,
    days_late,
    format_time,
    hours_late,
    parse_penalty,
)
from autograder.course.settings.policy import BY_STUDENT, PolicySettings
from autograder.course.submissions.receipts import ENTER_TIME, Times, UnknownTime, marked_late

_MAX_UNKNOWN = 20  # names to list; finding a similar name compares it with every student's


class Hold(NamedTuple):
    """A reason why a grade is not final, and the instructor's step that clears it."""

    reason: str
    remedy: str


class Statement(msgspec.Struct, frozen=True):
    """A student's grade, and how it came about. The field names are stored as JSON keys.

    Attributes:
        earned: The points before the policy was applied.
        points: The grade.
        steps: A sentence for each rule that applies to the student.
        pending: The reasons why the grade is not final. Nothing is deducted for them.
        remedies: The instructor's step for each of those reasons.
    """

    earned: float
    points: float
    max_points: float
    steps: list[str] = []
    pending: list[str] = []
    remedies: list[str] = []

    def holds(self) -> list[str]:
        """Return each reason to hold the grade back with its remedy, for the instructor."""
        pairs = zip_longest(self.pending, self.remedies, fillvalue="Grade again")
        return [f"{reason}. {remedy}." for reason, remedy in pairs]

    def sentences(self) -> list[str]:
        """Return the explanation for the student."""
        label = "Provisional grade" if self.pending else "Grade"
        origin = f", from {self.earned:g} earned" if self.points != self.earned else ""
        return [
            f"{label}: {self.points:g} of {self.max_points:g} points{origin}.",
            *self.steps,
            *(f"Your instructor must still review this: {reason}." for reason in self.pending),
        ]


class _UnknownTimeError(Exception):
    """A submission's time is needed, but unknown."""

    def __init__(self, time: UnknownTime) -> None:
        super().__init__(time.reason)
        self.hold = Hold(time.reason, f"{time.remedy}, and grade again")


@dataclass(frozen=True)
class Policy:
    """The rules of one assignment.

    Attributes:
        checkoff: The check-off scores by student.
        flagged: By assignment, the students whose submission their platform marked as late.
    """

    settings: CourseSettings
    assignment: str
    checkoff: Mapping[str, float] = field(default_factory=dict)
    flagged: Mapping[str, Collection[str]] = field(default_factory=dict)

    @property
    def rules(self) -> PolicySettings:
        return self.settings.policies().get(self.assignment, PolicySettings())

    @property
    def zone(self) -> tzinfo | None:
        return self.settings.zone

    @property
    def penalty(self) -> str | None:
        """The late penalty as it was written, or None if lateness costs nothing."""
        return self.rules.late_penalty or self.settings.late_penalty

    def earlier_assignments(self) -> list[str]:
        """Return the assignments that draw on the term's grace hours before this one, in order."""
        if not (self.settings.grace_hours_per_term and self.rules.due):
            return []
        dated = [(each.due, name) for name, each in self.settings.policies().items() if each.due]
        names = [name for _, name in sorted(dated)]
        return names[: names.index(self.assignment)]

    def named_students(self) -> dict[str, str]:
        """Return the students whom the rules name, each with the setting that does so."""
        named = dict.fromkeys(self.checkoff, "checkoff_scores")
        return named | {name: key for key in BY_STUDENT for name in getattr(self.rules, key)}

    def describe_unknown(self, students: Collection[str]) -> list[str]:
        """Return a warning for each name in the rules that is not one of `students`."""
        unknown = [each for each in self.named_students().items() if each[0] not in students]
        warnings = [
            f"{key} of {self.assignment} names {name!r}, who has no submission."
            + "".join(
                f" Did you mean {match!r}?"
                for match in difflib.get_close_matches(name.lower(), students, 1)
            )
            for name, key in unknown[:_MAX_UNKNOWN]
        ]
        if more := len(unknown) - len(warnings):
            warnings.append(f"The settings name {more} more without a submission.")
        return warnings

    def warnings(self, students: Collection[str]) -> list[str]:
        """Return the problems with the rules that concern none of the graded `students`."""
        file = self.rules.checkoff_weight and checkoff_file(self.settings, self.assignment)
        missing = (
            [f"checkoff_scores: {file} does not exist yet."] if file and not file.exists() else []
        )
        return self.describe_unknown(students) + missing

    def entered(self, assignment: str, student: str) -> datetime | None:
        """Return a student's `submitted_at`, if there is one."""
        return self.settings.policies().get(assignment, PolicySettings()).submitted_at.get(student)

    def apply(
        self,
        student: str,
        earned: float,
        max_points: float,
        times: Times,
        holds: Sequence[Hold] = (),
        now: datetime | None = None,
    ) -> Statement:
        """Return the grade of a student who earned some points and submitted at `times`.

        `holds` are the doubts about the points. A missing submission is also held while it could
        still arrive without a penalty, as of `now`.
        """
        rules, points, pending = self.rules, earned, list(holds)
        steps: list[str] = []
        has_submitted = self.assignment in times
        if rules.due and has_submitted:
            try:
                points -= self._late_deduction(student, earned, times, steps)
            except _UnknownTimeError as unknown:
                if self.penalty:
                    pending.append(unknown.hold)
                else:
                    steps.append(f"Lateness was not checked, because {unknown}.")
        elif (
            rules.due and now and not hours_late(now, end := self._last_free_moment(student, times))
        ):
            when = format_time(end, self.zone)
            reason = f"nothing was submitted so far, and a submission is on time until {when}"
            pending.append(Hold(reason, "Import or collect again after that time, and grade again"))
        if rules.checkoff_weight and student in self.checkoff:
            share, score = rules.checkoff_weight / 100, self.checkoff[student]
            blended = round((1 - share) * points + share * max_points * score / 100, 2)
            steps.append(
                f"Check-off: your score of {score:g} out of 100 counts for {rules.checkoff_weight:g}% "
                f"of the grade, which then comes to {blended:g} points."
            )
            points = blended
        elif rules.checkoff_weight and has_submitted:
            file = rules.checkoff_scores or self.settings.checkoff_scores
            remedy = f"Enter it in {file}, and grade again"
            pending.append(Hold("there is no check-off score yet", remedy))
        if adjustment := rules.adjustments.get(student):
            steps.append(f"Adjustment of {adjustment.points:+g} points: {adjustment.reason}")
            points += adjustment.points
        reasons, remedies = [each.reason for each in pending], [each.remedy for each in pending]
        points = round(max(0.0, points), 2) if rules.has_policy else earned
        return Statement(earned, points, max_points, steps, reasons, remedies)

    def _last_free_moment(self, student: str, times: Times) -> datetime:
        due, grace = self._deadline(self.assignment, student)
        try:
            return due + (grace + self._grace_hours_left(student, times)) * HOUR
        except _UnknownTimeError:
            return due + (grace + self.settings.grace_hours_per_term) * HOUR

    def _late_deduction(self, student: str, earned: float, times: Times, steps: list[str]) -> float:
        """Return the points that lateness costs, and add the reasons to `steps`."""
        due, grace = self._deadline(self.assignment, student)
        submitted = self._time(self.assignment, student, times)
        extended = " with your extension" if student in self.rules.extensions else ""
        deadline = f"The deadline{extended} was {format_time(due, self.zone)}"
        if submitted is None or not hours_late(submitted, due):
            steps.append(f"{deadline}, and your submission counts as on time.")
            return 0
        when = format_time(submitted, self.zone or due.tzinfo)
        steps.append(f"{deadline}, and you submitted at {when}.")
        if grace:
            steps.append(f"The grace period is {counted(grace, 'hour')}.")
        due += grace * HOUR
        if self.settings.grace_hours_per_term and (needed := hours_late(submitted, due)):
            left = self._grace_hours_left(student, times)
            used = min(left, needed)
            steps.append(
                f"This used {used} of the term's grace hours, and you have {left - used} left."
            )
            due += used * HOUR
        if not (self.penalty and hours_late(submitted, due)):
            return 0
        penalty = parse_penalty(self.penalty)
        periods = {"hour": hours_late(submitted, due), "day": days_late(submitted, due, self.zone)}
        count = periods.get(penalty.period, 1)
        deduction = round(penalty.deduction(earned, count), 2)
        length = f" for {counted(count, penalty.period)}" if penalty.period else ""
        steps.append(f"Late penalty of {self.penalty}{length}: {deduction:g} points were deducted.")
        return deduction

    def _grace_hours_left(self, student: str, times: Times) -> int:
        left = self.settings.grace_hours_per_term
        for name in self.earlier_assignments():
            if name in times and (submitted := self._time(name, student, times)):
                due, grace = self._deadline(name, student)
                left = max(0, left - hours_late(submitted, due + grace * HOUR))
        return left

    def _deadline(self, assignment: str, student: str) -> tuple[datetime, int]:
        """Return a student's deadline for an assignment that has one, and its free grace hours."""
        rules = self.settings.policies()[assignment]
        assert rules.due is not None
        grace = self.settings.grace_hours if rules.grace_hours is None else rules.grace_hours
        return rules.extensions.get(student, rules.due), grace

    def _time(self, assignment: str, student: str, times: Times) -> datetime | None:
        """Return the time of a submission, or None if it is absent but counts as on time."""
        time, entered = times[assignment], self.entered(assignment, student)
        if isinstance(time, UnknownTime):
            if time.overrides_entry or not entered:
                raise _UnknownTimeError(time)
            return entered
        if entered or time:
            return entered or time
        if student in self.flagged.get(assignment, ()):
            raise _UnknownTimeError(marked_late(assignment))
        if self.settings.assume_on_time:
            return None
        reason = f"the time of the {assignment} submission is unknown"
        raise _UnknownTimeError(UnknownTime(reason, f"{ENTER_TIME} or set assume_on_time"))


def load_policy(settings: CourseSettings, assignment: str, results: Path) -> Policy | None:
    """Return an assignment's policy, if it has one. `results` has the reports of `autograder import`.

    Raises:
        CourseError: If the check-off scores are invalid.
    """
    rules = settings.policies().get(assignment)
    if rules is None or not rules.has_policy:
        return None
    flagged = {
        name: [each.removeprefix("'") for each in report.late_students(path)]
        for name in settings.policies()
        if (path := results / name / report.FILE_NAME).exists()
    }
    return Policy(settings, assignment, load_checkoff(settings, assignment), flagged)


def load_checkoff(settings: CourseSettings, assignment: str) -> dict[str, float]:
    """Return an assignment's check-off scores. Until their file exists, there are none.

    Raises:
        CourseError: If the file is invalid.
    """
    file = checkoff_file(settings, assignment)
    return read_checkoff_scores(file, assignment) if file and file.exists() else {}


def checkoff_file(settings: CourseSettings, assignment: str) -> Path | None:
    """Return the path of an assignment's check-off scores, or None if they do not count."""
    rules = settings.policies()[assignment]
    name = rules.checkoff_scores or settings.checkoff_scores
    return Path(settings.folder, name) if name and rules.checkoff_weight else None
