"""A model of the instructor guide's rules for grades. It shares no grading code with the product."""

from __future__ import annotations

import hashlib
import math
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from itertools import count
from typing import Any, Literal, NamedTuple
from zoneinfo import ZoneInfo

from autograder.catalog import LABS
from autograder.grading.tests import list_tests

STUDENTS = ("alee", "bkim")
BATCHES = ("submitted", "late")
# New York's clocks change between the first two deadlines.
DUE = {
    "lock-first": datetime(2026, 10, 30, 23, 59),
    "lock": datetime(2026, 11, 2, 23, 59),
    "storage": datetime(2026, 11, 5, 23, 59),
}
POINTS = {lab: {t.name: t.points for t in list_tests(LABS[lab])} for lab in ("lock", "storage")}
COURSE = "course"  # the scope of the settings for all labs
HOUR, DAY = timedelta(hours=1), timedelta(days=1)
NOT_GRADED = "the code has no current verdict"
# A doubtful time is unreadable, or is only a late flag. Nobody recorded an absent time.
Time = datetime | Literal["doubtful", "absent"]


class HeldError(Exception):
    """The facts do not determine a grade."""


class UnspecifiedError(Exception):
    """The guide has no rule for the facts."""


class Run(NamedTuple):
    """The inputs of a verdict. Version 0 of a student's code is correct."""

    version: int
    seeds: int | None
    secret: str
    tests: frozenset[str]

    def passes(self, test: str) -> bool:
        inputs = repr((self.version, self.seeds, self.secret, test))
        return self.version == 0 or hashlib.sha256(inputs.encode()).digest()[0] % 3 > 0


@dataclass
class Submission:
    version: int
    time: Time
    imported: Time = field(default="doubtful", compare=False)  # before any edit of timestamp.txt
    last_upload: datetime | None = field(default=None, compare=False)


@dataclass
class Work:
    """The facts about one student's work on one assignment."""

    copies: dict[str, Submission] = field(default_factory=dict)  # by batch
    verdict: Run | None = None
    uploaded_since_grading: set[str] = field(default_factory=set)  # batches
    entered: datetime | None = None  # the last `submitted_at` that a command saw
    entered_for: int | None = None  # the version that counted then
    checkoff: int | None = None

    def latest(self) -> Submission:
        """Return the submission that counts."""
        first, *others = copies = list(self.copies.values())
        if not others or others == [first]:
            return first
        timed = all(isinstance(copy.time, datetime) for copy in copies)
        if not timed and first.version == others[0].version:
            raise UnspecifiedError("two batches have the same code, and one has no time")
        if not timed or first.time == others[0].time:
            raise HeldError("the times do not order the batches")
        older, newer = sorted(copies, key=lambda copy: copy.time)
        if older.version == newer.version:
            return older
        if older.last_upload and older.last_upload >= newer.time:
            raise HeldError("the older code was uploaded again")
        return newer


def lab_of(assignment: str) -> str:
    return assignment.partition("-")[0]


def hours_after(deadline: datetime, time: datetime) -> int:
    """Count the started hours. The deadline's whole minute is on time."""
    return max(0, math.ceil((time.replace(second=0) - deadline) / HOUR))


class Model:
    """The facts of a term, and the grades that follow from them."""

    def __init__(self) -> None:
        self.now = datetime(2026, 10, 1, tzinfo=UTC)
        self.imported: dict[str, datetime] = {}  # the time of the last import, by assignment
        self.work = {(student, name): Work() for student in STUDENTS for name in DUE}
        self.settings: dict[str, dict[str, Any]] = {name: {"due": DUE[name]} for name in DUE}
        self.settings["lock-first"]["tests"] = list(POINTS["lock"])[:4]
        self.settings[COURSE] = {"timezone": "UTC", "late_penalty": "10% per day"}

    def setting(self, name: str, key: str, default: Any = None) -> Any:
        """Return the value for an assignment, or else for its lab, or else for the course."""
        scopes = (self.settings[scope] for scope in (name, lab_of(name), COURSE))
        return next((scope[key] for scope in scopes if key in scope), default)

    @property
    def zone(self) -> ZoneInfo:
        return ZoneInfo(self.settings[COURSE]["timezone"])

    def moment(self, local: datetime) -> datetime:
        return local.replace(tzinfo=self.zone).astimezone(UTC)

    def tests(self, name: str) -> frozenset[str]:
        return frozenset(self.setting(name, "tests", POINTS[lab_of(name)]))

    def receive(
        self, student: str, name: str, batch: str, upload: Submission, with_history: bool
    ) -> None:
        """Record an imported upload. Unchanged code keeps its time, unless all uploads are dated."""
        copies = self.work[student, name].copies
        is_dated = with_history and isinstance(upload.time, datetime)
        if is_dated or batch not in copies or copies[batch].version != upload.version:
            copies[batch] = Submission(upload.version, upload.time, upload.time)
        elif copies[batch].time == "doubtful":  # the import replaces an unreadable timestamp.txt
            copies[batch].time = copies[batch].imported

    def see_entered_time(self, student: str, name: str) -> None:
        """Tie a new `submitted_at` to the code that is present."""
        work, entered = self.work[student, name], self.settings[name].get(f"submitted_at.{student}")
        if entered and work.copies and entered != work.entered:
            work.entered = entered
            try:
                work.entered_for = work.latest().version
            except (HeldError, UnspecifiedError):
                work.entered_for = work.copies["submitted"].version

    def record(self, student: str, name: str, run: Run) -> None:
        """Accept a new verdict, unless a new secret is the only reason for it."""
        work = self.work[student, name]
        old = work.verdict
        only_secret = old and old.secret and old._replace(secret=run.secret) == run
        if work.uploaded_since_grading or not only_secret:
            work.verdict = run

    def is_graded(self, student: str, name: str) -> bool:
        work = self.work[student, name]
        return (
            work.verdict is not None
            and work.verdict.version == work.latest().version
            and work.verdict.seeds == self.setting(name, "seeds")
            and work.verdict.tests >= self.weights(name).keys()
        )

    def weights(self, name: str) -> dict[str, int]:
        tests = self.tests(name) - set(self.setting(name, "left_out", ()))
        return {t: self.setting(name, f"weights.{t}", POINTS[lab_of(name)][t]) for t in tests}

    def grade(self, student: str, name: str) -> float:
        """Return the points, or raise `HeldError`."""
        work, own, weights = self.work[student, name], self.settings[name], self.weights(name)
        points = 0.0
        if work.copies:
            work.latest()
            if not (work.verdict and self.is_graded(student, name)):
                raise HeldError(NOT_GRADED)
            points = sum(weights[test] for test in weights if work.verdict.passes(test))
            points -= self._deduction(student, name, points)
        elif not any(self.work[student, other].copies for other in DUE):
            raise HeldError("the student has no directory")
        elif self._may_still_submit(student, name):
            raise HeldError("the student may still submit")
        if share := own.get("checkoff_weight", 0) / 100:
            if work.copies and work.checkoff is None:
                raise HeldError("there is no check-off score")
            points += share * (sum(weights.values()) * (work.checkoff or 0) / 100 - points)
        return max(0.0, points + float(own.get(f"adjustments.{student}", 0)))

    def _may_still_submit(self, student: str, name: str) -> bool:
        late = hours_after(self._deadline(student, name), self.imported.get(name, self.now))
        if late > self.setting(name, "grace_hours_per_term", 0):
            return False
        return not late or late <= self._hours_left(student, name)

    def _deadline(self, student: str, name: str) -> datetime:
        """Return the deadline with the student's extension and the free grace hours."""
        due = self.settings[name]["due"]
        extension = self.settings[name].get(f"extensions.{student}", due)
        local = due + extension if isinstance(extension, timedelta) else extension
        return self.moment(local) + int(self.setting(name, "grace_hours", 0)) * HOUR

    def _time(self, student: str, name: str) -> datetime:
        work = self.work[student, name]
        submission = work.latest()
        if entered := self.settings[name].get(f"submitted_at.{student}"):
            if entered == work.entered and submission.version != work.entered_for:
                raise HeldError(f"the code of {name} changed after submitted_at")
            return self.moment(entered)
        if isinstance(submission.time, datetime):
            return submission.time
        if submission.time == "absent" and self.setting(name, "assume_on_time"):
            return self._deadline(student, name)
        raise HeldError(f"the time of {name} is {submission.time}")

    def _hours_left(self, student: str, name: str) -> int:
        left: int = self.setting(name, "grace_hours_per_term", 0)
        earlier = [each for each in DUE if self.settings[each]["due"] < self.settings[name]["due"]]
        for each in earlier if left else ():
            if not any(self.work[anyone, each].copies for anyone in STUDENTS):
                raise HeldError(f"{each} has not been imported")
            if self.work[student, each].copies:
                left -= hours_after(self._deadline(student, each), self._time(student, each))
        return max(0, left)

    def _deduction(self, student: str, name: str, earned: float) -> float:
        if not (penalty := self.setting(name, "late_penalty")):
            return 0
        time, deadline = self._time(student, name), self._deadline(student, name)
        if hours_after(deadline, time):
            deadline += self._hours_left(student, name) * HOUR
        hours, local = hours_after(deadline, time), deadline.astimezone(self.zone)
        days = next(n for n in count() if not hours_after(self.moment(local + n * DAY), time))
        costs = {
            "10% per day": earned * days / 10,
            "2 points per hour": 2 * hours,
            "50%": earned / 2 if hours else 0,
        }
        return min(earned, costs[penalty])
