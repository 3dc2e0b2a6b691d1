"""The students' real work, and its grade according to the guide. Nothing here concerns downloads."""

from __future__ import annotations

import hashlib
import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from itertools import count, takewhile
from typing import Any, NamedTuple
from zoneinfo import ZoneInfo

from autograder.base.catalog import LABS
from autograder.grading.tests import list_tests

STUDENTS = ("alee", "bkim", "cdiaz")
# New York's clocks change between the first two deadlines.
DUE = {
    "lock-first": datetime(2020, 10, 30, 23, 59),
    "lock": datetime(2020, 11, 6, 23, 59),
    "storage": datetime(2020, 11, 13, 23, 59),
}
START = datetime(2020, 10, 1, tzinfo=UTC)
POINTS = {lab: {t.name: t.points for t in list_tests(LABS[lab])} for lab in ("lock", "storage")}
COURSE = "course"  # the scope of the settings for all labs
HOUR, DAY = timedelta(hours=1), timedelta(days=1)
CORRECT, STUB = 0, -1  # every other version of the code passes some tests


class Run(NamedTuple):
    """The inputs of a verdict."""

    version: int
    seeds: int | None
    secret: str
    tests: frozenset[str] = frozenset()

    def passes(self, test: str) -> bool:
        if self.version in (CORRECT, STUB):
            return self.version == CORRECT
        inputs = repr((self.version, self.seeds, self.secret, test))
        return hashlib.sha256(inputs.encode()).digest()[0] % 3 > 0


@dataclass(eq=False)
class Upload:
    """An upload or a push. A note has the version of the code before it."""

    time: datetime
    version: int
    number: int
    files: dict[str, bytes]


class Account(NamedTuple):
    """An account of a student's work on an assignment. Without a version, nothing was submitted."""

    deadline: datetime
    version: int | None = None
    time: datetime = START


@dataclass
class Work:
    """The facts about one student's work on one assignment.

    Attributes:
        uploads: The uploads in order, including those that the student is yet to make.
        extension: An extension that was granted on the platform, and is missing from the settings.
        entered_for: The version to which `submitted_at` refers.
    """

    uploads: list[Upload] = field(default_factory=list)
    extension: datetime | timedelta | None = None
    entered_for: int | None = None
    checkoff: int | None = None
    verdict: Run | None = None


def lab_of(assignment: str) -> str:
    return assignment.partition("-")[0]


def hours_after(deadline: datetime, time: datetime) -> int:
    """Count the started hours. The deadline's whole minute is on time."""
    return max(0, math.ceil((time.replace(second=0) - deadline) / HOUR))


def last_change(uploads: Iterable[Upload]) -> Upload | None:
    """Return the upload since which the code has stayed the same."""
    newest = sorted(uploads, key=lambda upload: upload.time, reverse=True)
    return [None, *takewhile(lambda upload: upload.version == newest[0].version, newest)][-1]


class Model:
    """The facts of a term. The model shares no grading code with the product."""

    def __init__(self) -> None:
        self.now = START
        self.work = {(student, name): Work() for student in STUDENTS for name in DUE}
        self.settings: dict[str, dict[str, Any]] = {name: {"due": DUE[name]} for name in DUE}
        self.settings["lock-first"]["tests"] = list(POINTS["lock"])[:4]
        self.settings[COURSE] = {
            "timezone": "UTC",
            "late_penalty": "10% per day",
            "assume_on_time": True,
        }

    def setting(self, name: str, key: str, default: Any = None) -> Any:
        """Return the value for an assignment, or else for its lab, or else for the course."""
        scopes = (self.settings[scope] for scope in (name, lab_of(name), COURSE))
        return next((scope[key] for scope in scopes if key in scope), default)

    @property
    def zone(self) -> ZoneInfo:
        return ZoneInfo(self.settings[COURSE]["timezone"])

    def moment(self, time: datetime) -> datetime:
        return time.replace(tzinfo=time.tzinfo or self.zone).astimezone(UTC)

    def due(self, name: str) -> datetime:
        return self.moment(self.settings[name]["due"])

    def deadline(self, student: str, name: str, as_entered: bool = False) -> datetime:
        """Return the due date with the student's extension."""
        due = self.settings[name]["due"]
        granted = None if as_entered else self.work[student, name].extension
        extension = granted or self.settings[name].get(f"extensions.{student}", due)
        return self.moment(due + extension if isinstance(extension, timedelta) else extension)

    def earlier(self, name: str) -> list[str]:
        return sorted((each for each in DUE if self.due(each) < self.due(name)), key=self.due)

    def weights(self, name: str) -> dict[str, int]:
        points = POINTS[lab_of(name)]
        tests = set(self.setting(name, "tests", points)) - set(self.setting(name, "left_out", ()))
        return {test: self.setting(name, f"weights.{test}", points[test]) for test in tests}

    def uploads_so_far(self, student: str, name: str) -> list[Upload]:
        return [each for each in self.work[student, name].uploads if each.time <= self.now]

    def truth(self, student: str, name: str) -> Account:
        """Return the account that is true once the student has made every upload."""
        deadline, last = self.deadline(student, name), last_change(self.work[student, name].uploads)
        return Account(deadline, last.version, last.time) if last else Account(deadline)

    def earned(self, student: str, name: str, version: int | None) -> int:
        """Return the points of the tests, under the secret with which the student was graded."""
        verdict = self.work[student, name].verdict
        secret = verdict.secret if verdict else ""
        run = Run(STUB if version is None else version, self.setting(name, "seeds"), secret)
        return sum(points for test, points in self.weights(name).items() if run.passes(test))

    def grade(self, student: str, name: str, accounts: Mapping[str, Account]) -> float | None:
        """Return the grade for accounts of this and the earlier work, or None before the check-off."""
        own, checkoff = self.settings[name], self.work[student, name].checkoff
        points: float = self.earned(student, name, accounts[name].version)
        points -= self._deduction(student, name, accounts, points)
        if share := own.get("checkoff_weight", 0) / 100:
            if accounts[name].version is not None and checkoff is None:
                return None
            points += share * (sum(self.weights(name).values()) * (checkoff or 0) / 100 - points)
        return max(0.0, points + float(own.get(f"adjustments.{student}", 0)))

    def end_of_grace(self, student: str, name: str, accounts: Mapping[str, Account]) -> datetime:
        def end(each: str) -> datetime:
            return accounts[each].deadline + int(self.setting(each, "grace_hours", 0)) * HOUR

        used = sum(
            hours_after(end(each), self._time(student, each, accounts[each]))
            for each in self.earlier(name)
        )
        return end(name) + max(0, int(self.setting(name, "grace_hours_per_term", 0)) - used) * HOUR

    def _time(self, student: str, name: str, account: Account) -> datetime:
        entered = self.settings[name].get(f"submitted_at.{student}")
        applies = entered and account.version == self.work[student, name].entered_for
        return self.moment(entered) if applies else account.time

    def _deduction(
        self, student: str, name: str, accounts: Mapping[str, Account], earned: float
    ) -> float:
        time = self._time(student, name, accounts[name])
        end = self.end_of_grace(student, name, accounts)
        hours, local = hours_after(end, time), end.astimezone(self.zone)
        days = next(n for n in count() if not hours_after(self.moment(local + n * DAY), time))
        costs = {
            None: 0,
            "10% per day": earned * days / 10,
            "2 points per hour": 2 * hours,
            "50%": earned / 2 if hours else 0,
        }
        return min(earned, costs[self.setting(name, "late_penalty")])
