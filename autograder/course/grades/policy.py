"""The computation of a student's grade from the points of the tests.

`grade-class`, nbgrader and Gradescope all use `Policy.apply`, so they agree. It applies the safety
cap, deducts the late penalty, blends in the check-off, and adds the adjustment, in that order. It runs
no test.

An unknown time is an interval. A later time never lowers a penalty, so the grade is computed for the
best and the worst case, and is final if the two agree.
"""

from __future__ import annotations

import difflib
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta, tzinfo
from itertools import zip_longest
from pathlib import Path
from typing import Literal, NamedTuple

import msgspec

from autograder.base.wording import counted
from autograder.course.grades.safety_cap import SAFE, Safety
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
from autograder.course.settings.unnamed_tables import unnamed_tables
from autograder.course.submissions.findings import DISTANT_FUTURE, DISTANT_PAST
from autograder.course.submissions.receipts import Times, UnknownTime, absent_time, marked_late

# The words in a remedy by which a `Statement` of an earlier release shows the kind of its hold.
_RELEASED_WORDS = {"doubt": "accept the files and time as they are", "time": "submitted_at"}
_MAX_UNKNOWN = 20  # names to list; finding a similar name compares it with every student's


HoldKind = Literal["doubt", "time", "other"]  # a doubt that can be dismissed, or an unknown time


class Hold(NamedTuple):
    """A reason why a grade is not final, and the instructor's step that clears it.

    Attributes:
        fact: A name and the values that identify a doubt, so that it stays dismissed if its reason
            is reworded. Their digest is stored, so a name must not change. A doubt that an import
            has stored needs none, because its text is stored with it.
    """

    reason: str
    remedy: str
    fact: tuple[str, ...] = ()
    kind: HoldKind = "other"


class Statement(msgspec.Struct, frozen=True):
    """A student's grade, and how it came about. The field names are stored as JSON keys.

    Attributes:
        earned: The points before the policy was applied.
        points: The grade.
        steps: A sentence for each rule that applies to the student.
        pending: The reasons why the grade is not final. Nothing is deducted for them.
        remedies: The instructor's step for each of those reasons.
        kinds: The kind of each of those holds, or None if it was not recorded.
    """

    earned: float
    points: float
    max_points: float
    steps: list[str] = []
    pending: list[str] = []
    remedies: list[str] = []
    kinds: list[HoldKind] | None = None

    @classmethod
    def held_for(
        cls,
        holds: Sequence[Hold],
        earned: float = 0,
        points: float = 0,
        max_points: float = 0,
        steps: Sequence[str] = (),
    ) -> Statement:
        """Return the statement of a grade that has these holds, if any."""
        reasons, remedies = [each.reason for each in holds], [each.remedy for each in holds]
        kinds = [each.kind for each in holds] or None
        return cls(earned, points, max_points, [*steps], reasons, remedies, kinds)

    def is_held_for(self, kind: Literal["doubt", "time"]) -> bool:
        """Return whether the grade is held for a doubt that can be dismissed, or for an unknown time."""
        if self.kinds is None:
            return any(_RELEASED_WORDS[kind] in remedy for remedy in self.remedies)
        return kind in self.kinds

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

    def explanation(self, has_policy: bool) -> list[str]:
        """Return the `sentences` for a report, or none if no rule could affect the tests' points."""
        return self.sentences() if has_policy or self.steps else []


class _Timing(NamedTuple):
    """One possible time of a submission, and one possible deadline with its free grace hours."""

    time: datetime
    deadline: datetime


_Case = dict[str, _Timing]  # by assignment, for those that were submitted


@dataclass(frozen=True)
class Policy:
    """The rules of one assignment.

    Attributes:
        checkoff: The check-off scores by student.
        flagged: By assignment, the students whose submission their platform marked as late.
        platform_deadlines: By assignment and student, later deadlines that only the platform has.
        enrolled: The students on the imported rosters.
    """

    settings: CourseSettings
    assignment: str
    checkoff: Mapping[str, float] = field(default_factory=dict)
    flagged: Mapping[str, Collection[str]] = field(default_factory=dict)
    platform_deadlines: Mapping[str, Mapping[str, datetime]] = field(default_factory=dict)
    enrolled: Collection[str] = ()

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
        """Return a warning for each name in the rules that is neither enrolled nor in `students`."""
        students = {*students, *self.enrolled}
        unknown = [each for each in self.named_students().items() if each[0] not in students]
        warnings = [
            f"{key} of {self.assignment} names {name!r}, who has no submission."
            + "".join(
                f" Did you mean {match!r}?"
                for match in difflib.get_close_matches(name.lower().partition("@")[0], students, 1)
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
        return self.describe_unknown(students) + missing + unnamed_tables(self.settings)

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
        safety: Safety = SAFE,
        nbgrader_penalty: float = 0,
    ) -> Statement:
        """Return the grade of a student who earned some points and submitted at `times`.

        `holds` are the doubts about the points. All uploads until `now` are known. A zero is held
        if work could have arrived after that without a penalty. `nbgrader_penalty` is a late penalty
        that nbgrader has assigned, in place of one from these rules.
        """
        rules, pending = self.rules, list(holds)
        points, steps = safety.limit(earned)
        if nbgrader_penalty:
            steps.append(f"Late penalty: {nbgrader_penalty:g} points were deducted.")
            points -= nbgrader_penalty
        has_submitted = self.assignment in times
        if rules.due and has_submitted:
            points -= self._late_deduction(student, points, times, steps, pending)
        if now and not (earned or pending):
            pending += self._unproven_zero(student, times, now)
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
        points = round(max(0.0, points), 2) if rules.has_policy or steps else earned
        return Statement.held_for(pending, earned, points, max_points, steps)

    def late_penalty(self, student: str, points: float, times: Times) -> float:
        """Return the points that `apply` deducts from a submission for lateness."""
        return self._late_deduction(student, points, times, [], []) if self.rules.due else 0

    def on_time_until(self, student: str) -> datetime:
        """Return a student's deadline plus the free grace hours. The assignment must have a due date."""
        due, grace = self._deadline(self.assignment, student)
        return due + grace * HOUR

    def platform_deadline(self, assignment: str, student: str) -> datetime:
        """Return a student's deadline on the platform, or `DISTANT_PAST` if it has no later one."""
        return self.platform_deadlines.get(assignment, {}).get(student, DISTANT_PAST)

    def missing_extension(self, assignment: str, student: str) -> Hold:
        """Return the hold for a grade that depends on the student's deadline on the platform."""
        deadline = self.platform_deadline(assignment, student)
        when = f", {format_time(deadline, self.zone)} or later" if deadline < DISTANT_FUTURE else ""
        return Hold(
            f"the platform has a later deadline for {assignment} than the settings{when}",
            "Enter it as an extension or as due, or correct the platform and import again",
        )

    def _unproven_zero(self, student: str, times: Times, now: datetime) -> Iterator[Hold]:
        extended = self.platform_deadline(self.assignment, student)
        end = self._last_free_moment(student, times) if self.rules.due else extended
        if end == DISTANT_PAST or hours_late(now, end):
            return
        if extended > DISTANT_PAST and self.rules.due:
            yield self.missing_extension(self.assignment, student)
            return
        state = "no test passes" if self.assignment in times else "nothing was submitted"
        known = f"as of {format_time(now, self.zone)}" if now > DISTANT_PAST else "so far"
        yield Hold(
            f"{state} {known}, and a submission is on time until {format_time(end, self.zone)}",
            collect_again(self.assignment),
        )

    def _last_free_moment(self, student: str, times: Times) -> datetime:
        due, grace = self._deadline(self.assignment, student)
        best, _ = self._cases(student, times)
        due = max(due, self.platform_deadline(self.assignment, student))
        return due + (grace + self._grace_hours_left(best)) * HOUR

    def _late_deduction(
        self, student: str, earned: float, times: Times, steps: list[str], holds: list[Hold]
    ) -> float:
        """Return the points that lateness costs. Add the reasons to `steps`, or else to `holds`."""
        best, worst = self._cases(student, times)
        (least, first), (most, second) = self._cost(earned, best), self._cost(earned, worst)
        if least != most:
            holds += self._decisive_unknowns(student, earned, times)
            return 0
        due, grace = self._deadline(self.assignment, student)
        earliest, latest = best[self.assignment].time, worst[self.assignment].time
        extended = " with your extension" if student in self.rules.extensions else ""
        deadline = f"The deadline{extended} was {format_time(due, self.zone)}"
        time = self._time(self.assignment, student, times)
        if not hours_late(latest, due):
            steps.append(f"{deadline}, and your submission counts as on time.")
            return 0
        if isinstance(time, UnknownTime) and not self.penalty:
            steps.append(f"Lateness was not checked, because {time.reason}.")
            return 0
        when = f"you submitted at {format_time(latest, self.zone or due.tzinfo)}"
        if earliest != latest:
            when = "the exact time of your submission does not affect the grade"
        steps.append(f"{deadline}, and {when}.")
        if grace:
            steps.append(f"The grace period is {counted(grace, 'hour')}.")
        steps += [step for step in first if step in second]
        if most and first[-1] != second[-1]:
            steps.append(f"Late penalty of {self.penalty}: {most:g} points were deducted.")
        return most

    def _decisive_unknowns(self, student: str, earned: float, times: Times) -> list[Hold]:
        """Return a hold for each unknown that changes the penalty, going from best case to worst."""
        (case, worst), holds = self._cases(student, times), []
        for name, timing in worst.items():
            for step in case[name]._replace(time=timing.time), timing:
                before, is_time = self._cost(earned, case)[0], step.time != case[name].time
                case[name], time = step, self._time(name, student, times)
                if self._cost(earned, case)[0] == before:
                    continue
                if is_time and isinstance(time, UnknownTime):
                    holds.append(Hold(time.reason, f"{time.remedy}, and grade again", kind="time"))
                else:
                    holds.append(self.missing_extension(name, student))
        return holds

    def _cost(self, earned: float, case: _Case) -> tuple[float, list[str]]:
        """Return the late penalty for exact times, and its explanation."""
        (submitted, due), steps = case[self.assignment], []
        if self.settings.grace_hours_per_term and (needed := hours_late(submitted, due)):
            left = self._grace_hours_left(case)
            used = min(left, needed)
            steps.append(
                f"This used {used} of the term's grace hours, and you have {left - used} left."
            )
            due += used * HOUR
        if not (self.penalty and hours_late(submitted, due)):
            return 0, steps
        penalty = parse_penalty(self.penalty)
        periods = {"hour": hours_late(submitted, due), "day": days_late(submitted, due, self.zone)}
        count = periods.get(penalty.period, 1)
        deduction = round(penalty.deduction(earned, count), 2)
        length = f" for {counted(count, penalty.period)}" if penalty.period else ""
        steps.append(f"Late penalty of {self.penalty}{length}: {deduction:g} points were deducted.")
        return deduction, steps

    def _grace_hours_left(self, case: _Case) -> int:
        used = sum(hours_late(*timing) for name, timing in case.items() if name != self.assignment)
        return max(0, self.settings.grace_hours_per_term - used)

    def _cases(self, student: str, times: Times) -> tuple[_Case, _Case]:
        """Return the times and deadlines that are best for a student, and those that are worst."""
        best, worst = {}, {}
        for name in filter(times.__contains__, [self.assignment, *self.earlier_assignments()]):
            due, grace = self._deadline(name, student)
            earliest, latest = self._bounds(name, self._time(name, student, times))
            extended = max(due, self.platform_deadline(name, student))
            best[name] = _Timing(earliest, extended + grace * HOUR)
            worst[name] = _Timing(latest, due + grace * HOUR)
        return best, worst

    def _bounds(self, assignment: str, time: datetime | UnknownTime) -> tuple[datetime, datetime]:
        if isinstance(time, datetime):
            return time, time
        due, latest = self.settings.policies()[assignment].due, time.latest or DISTANT_FUTURE
        earliest = due + timedelta(minutes=1) if due and time.is_late else time.earliest
        return min(earliest or DISTANT_PAST, latest), latest

    def _deadline(self, assignment: str, student: str) -> tuple[datetime, int]:
        """Return a student's deadline for an assignment that has one, and its free grace hours."""
        rules = self.settings.policies()[assignment]
        assert rules.due is not None
        grace = self.settings.grace_hours if rules.grace_hours is None else rules.grace_hours
        return rules.extensions.get(student, rules.due), grace

    def _time(self, assignment: str, student: str, times: Times) -> datetime | UnknownTime:
        """Return the time of a submission. It is `DISTANT_PAST` if it is assumed to be on time."""
        time = times[assignment] or absent_time(assignment)
        entered = self.entered(assignment, student)
        if isinstance(time, datetime) or (entered and not time.overrides_entry):
            return entered or time
        if time.is_absent and student in self.flagged.get(assignment, ()):
            return marked_late(assignment)
        return DISTANT_PAST if time.is_absent and self.settings.assume_on_time else time


def collect_again(assignment: str) -> str:
    """Return the remedy for a grade that an upload before the student's deadline could change."""
    return (
        "Collect the whole class again after that time. If nothing else has arrived, "
        f"run `autograder confirm-time --lab {assignment} STUDENT`"
    )


def load_policy(settings: CourseSettings, assignment: str, results: Path) -> Policy | None:
    """Return an assignment's policy, if it has one. `results` has the reports of `autograder import`.

    Raises:
        CourseError: If the check-off scores are invalid.
    """
    rules = settings.policies().get(assignment)
    if rules is None or not rules.has_policy:
        return None
    flagged = {
        name: [
            each.removeprefix("'")
            for each in report.late_students(results / name / report.FILE_NAME)
        ]
        for name in [assignment, *Policy(settings, assignment).earlier_assignments()]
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
