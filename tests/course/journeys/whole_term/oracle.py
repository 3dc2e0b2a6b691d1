"""The grades that `marks` may write: the true one, and others only where evidence is missing.

The oracle never predicts a hold. It lists the ways in which the inputs can hide the truth.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import datetime
from typing import NamedTuple

from tests.course.journeys.whole_term.model import (
    START,
    STUDENTS,
    Account,
    Model,
    Upload,
    hours_after,
    last_change,
)
from tests.course.journeys.whole_term.platforms import Download


class WrongGradeError(AssertionError):
    """`marks` wrote a grade that is not the true one, although the inputs had the evidence."""


class NeedlessHoldError(AssertionError):
    """`marks` wrote no grade, although the instructor had done everything."""


class Sighting(NamedTuple):
    upload: Upload
    download: Download
    batch: str


@dataclass
class Evidence:
    """The inputs about one student's work on one assignment.

    Attributes:
        sightings: The uploads whose files were collected.
        mentioned: The uploads that a worksheet or a damaged file revealed.
        checked: The time of the last download that seemed to have all of the student's work.
        extension: The extension in the newest worksheet that had one.
        stamps: The times that the instructor wrote into timestamp.txt.
    """

    sightings: list[Sighting] = field(default_factory=list)
    mentioned: set[Upload] = field(default_factory=set)
    checked: datetime = START
    extension: datetime | None = None
    stamps: dict[Upload, datetime] = field(default_factory=dict)

    @property
    def seen(self) -> set[Upload]:
        return {each.upload for each in self.sightings}

    def forget(self, batch: str) -> None:
        self.sightings = [each for each in self.sightings if each.batch != batch]


class Oracle:
    """A record of the inputs that the instructor gave to the product."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.evidence = {key: Evidence() for key in model.work}

    def record(self, name: str, download: Download, batch: str, damaged: str | None) -> None:
        everyone = {student: self.evidence[student, name] for student in STUDENTS}
        seems_complete = all(s in download.uploads for s in STUDENTS if everyone[s].sightings)
        # Adding files by hand looks like a complete copy that skips the unchanged files.
        seems_complete |= download.platform == "exchange" and batch == "submitted"
        for student, evidence in everyone.items():
            uploads = download.uploads.get(student, [])
            if student == damaged:
                evidence.mentioned.update(uploads[-1:])
            else:
                evidence.sightings += [Sighting(each, download, batch) for each in uploads]
            if uploads or seems_complete:
                evidence.checked = max(evidence.checked, download.time)
            if upload := download.roster.uploads.get(student):
                evidence.mentioned.add(upload)
            if download.roster.extensions.get(student) == self.model.deadline(student, name):
                evidence.extension = download.roster.extensions[student]

    def true_grade(self, student: str, name: str) -> float | None:
        names = [*self.model.earlier(name), name]
        return self.model.grade(student, name, {n: self.model.truth(student, n) for n in names})

    def grades(self, student: str, name: str) -> set[float]:
        """Return the true grade, and those that missing evidence excuses."""
        terms: list[dict[str, Account]] = [{}]
        for each in [*self.model.earlier(name), name]:
            terms = [
                earlier | {each: account}
                for earlier in terms
                for account in set(self._accounts(student, each, earlier))
            ]
        grades = (self.model.grade(student, name, accounts) for accounts in terms)
        return {each for each in grades if each is not None}

    def _accounts(self, student: str, name: str, earlier: dict[str, Account]) -> Iterator[Account]:
        """Yield the truth, and the accounts without the facts that left no trace."""
        yield self.model.truth(student, name)
        evidence, deadline = self.evidence[student, name], self._known_deadline(student, name)
        known = evidence.seen | evidence.mentioned | self._foreseeable(student, name, earlier)
        if not known:
            yield Account(deadline)
            return
        newest = max(known, key=lambda upload: upload.time)
        # A mention does not reveal the code, so it cannot date the code of a later upload.
        for last in filter(None, map(last_change, (known, evidence.seen | {newest}))):
            yield Account(deadline, last.version, last.time)
            yield Account(deadline, last.version, evidence.stamps.get(last, last.time))
            if self.model.setting(name, "assume_on_time") and _seems_on_time(
                last, evidence, deadline
            ):
                yield Account(deadline, last.version)

    def _known_deadline(self, student: str, name: str) -> datetime:
        is_stated = self.evidence[student, name].extension == self.model.deadline(student, name)
        return self.model.deadline(student, name, as_entered=not is_stated)

    def _foreseeable(self, student: str, name: str, earlier: dict[str, Account]) -> set[Upload]:
        """Return the punctual uploads after the last download, whose early date is the evidence."""
        model, evidence = self.model, self.evidence[student, name]
        end, last = self._known_deadline(student, name), last_change(evidence.seen)
        earned = model.earned(student, name, last.version if last else None)
        if not earned:
            end = model.end_of_grace(student, name, earlier | {name: Account(end)})
        elif self._seems_finished(name, earned, evidence):
            return set()
        elif end == model.due(name) and evidence.sightings[-1].download.platform == "exchange":
            return set()  # a copy by hand may keep the uploads' times, so its own time is unknown
        uploads = model.work[student, name].uploads
        return {u for u in uploads if u.time > evidence.checked and not hours_after(end, u.time)}

    def _seems_finished(self, name: str, earned: int, evidence: Evidence) -> bool:
        """Return whether the guide lets `marks` write points that a student could still replace."""
        due = self.model.due(name)
        is_early_feedback = not hours_after(due, self.model.now)
        has_used_extension = any(hours_after(due, each.time) for each in evidence.seen)
        is_perfect = earned == sum(self.model.weights(name).values())
        return is_early_feedback or has_used_extension or is_perfect


def _seems_on_time(upload: Upload, evidence: Evidence, deadline: datetime) -> bool:
    """Return whether an upload has no time, and no input shows that it is late."""
    sources = [each.download for each in evidence.sightings if each.upload is upload]
    if any(each.platform == "git" for each in sources):
        return not any(deadline <= each.download.time < upload.time for each in evidence.sightings)
    return any(each.platform == "canvas" and upload not in each.flagged for each in sources)
