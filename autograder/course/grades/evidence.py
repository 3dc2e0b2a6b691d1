"""The stored findings about one assignment, and the time up to which they cover each student."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property, reduce
from pathlib import Path

from autograder.base.catalog import Lab
from autograder.course.errors import CourseError
from autograder.course.grades.last_seen import LastSeen, Seen
from autograder.course.grades.policy import Policy
from autograder.course.lms.directory_submissions import CLONES
from autograder.course.lms.platform_naming import PLATFORMS
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.settings.deadlines import hours_late
from autograder.course.settings.policy import PolicySettings
from autograder.course.submissions.batches import Located
from autograder.course.submissions.collection_times import last_collected, modified_at, placed_at
from autograder.course.submissions.findings import (
    DISTANT_PAST,
    NEVER,
    Findings,
    Interval,
    Sighting,
    is_older,
)
from autograder.course.submissions.import_log import ImportLog, Unowned, read_log
from autograder.course.submissions.receipts import Receipt, read_receipt
from autograder.course.submissions.status import Status

_BY_HAND = ""  # the platform of files that no command collected
_DATED_BY_FILES = ("Canvas", CLONES)  # their files have the time of the download


@dataclass(frozen=True)
class Evidence:
    """The findings in all of an assignment's batches.

    Attributes:
        located: The submission that counts for each student who has one.
        last_seen: The submissions at the last grading, or None if there was none.
        statuses: The statuses in the gradebook that is being filled in, which may be newer.
    """

    settings: CourseSettings
    lab: Lab
    batches: Sequence[Path]
    located: Mapping[str, Located]
    last_seen: LastSeen | None
    statuses: Mapping[str, Status] = field(default_factory=dict)
    _digests: dict[str, str] = field(default_factory=dict)

    @cached_property
    def policies(self) -> dict[str, PolicySettings]:
        return self.settings.policies()

    @cached_property
    def rules(self) -> PolicySettings:
        return self.policies.get(self.lab.assignment, PolicySettings())

    @cached_property
    def logs(self) -> dict[Path, ImportLog]:
        """The import log of each batch."""
        distinct = {batch.resolve(): batch for batch in self.batches}.values()
        return {batch: read_log(batch, self.lab) for batch in distinct}

    @cached_property
    def students(self) -> list[str]:
        """Everyone about whom something is known."""
        logged = (name for log in self.logs.values() for name in (*log.students, *log.unfinished))
        return sorted({*self.located, *self.statuses, *logged})

    @cached_property
    def enrolled(self) -> dict[str, Findings]:
        """The students on any roster, each with the findings that have the newest one."""
        listed = [each for log in self.logs.values() for each in log.students.items()]
        listed.sort(key=lambda each: each[1].listed or DISTANT_PAST)
        return {name: findings for name, findings in listed if findings.listed}

    @cached_property
    def unowned(self) -> dict[str, Unowned]:
        return {path: each for log in self.logs.values() for path, each in log.unowned.items()}

    def findings(self, student: str) -> list[Findings]:
        """Return a student's findings from each batch."""
        return [log.of(student) for log in self.logs.values()] or [Findings()]

    def seen(self, student: str) -> Seen | None:
        return (self.last_seen or {}).get(student)

    def receipt(self, student: str) -> Receipt:
        """Return the receipt of the submission that counts, or an empty one."""
        return self._receipts.get(student, Receipt())

    def sighting(self, student: str) -> Sighting | None:
        """Return the downloads from which the submission that counts was imported."""
        return (self.receipt(student).findings or Findings()).sighting

    def digest(self, student: str) -> str:
        """Return the digest of a student's code, or "" if there is none."""
        if student not in self._digests and (found := self.located.get(student)):
            with suppress(Exception):  # grading reports our bug, which must not stop the class
                self._digests[student] = found.work_digest(self.lab)
        return self._digests.get(student, "")

    def status(self, student: str) -> Status:
        """Return the platform's latest description of a student's submission."""
        stored = max(self.findings(student), key=lambda each: each.status_at or DISTANT_PAST).status
        other = self.statuses.get(student, stored)
        return other if other.adds_to(stored) else stored

    def is_late(self, student: str, time: datetime) -> bool:
        """Return whether a time is after a student's deadline and free grace hours."""
        policy = Policy(self.settings, self.lab.assignment)
        return bool(self.rules.due and hours_late(time, policy.on_time_until(student)))

    def withdrawal(self, student: str) -> str:
        """Return a message if a student has had no files since someone else's were taken away."""
        return max("" if each.sighting else each.withdrawn for each in self.findings(student))

    def last_download(self, student: str) -> Interval | None:
        """Return the time of the newest download or collection that had a student's files."""
        time = None
        for each in self.findings(student):
            time = each.sighting.last.newer(time) if each.sighting else time
        if self._collected > DISTANT_PAST and self._platforms.get(student):
            return Interval(self._collected, self._collected).newer(time)
        return time

    def lacked_at(self, student: str) -> datetime:
        """Return the time of the last download that lacked a student's present code."""
        own = self.sighting(student)
        times = [DISTANT_PAST, own.lacked_at if own else None]
        others = (each.sighting for each in self.findings(student) if each.sighting != own)
        times += [
            each.last.latest for each in others if each and each.files != self.digest(student)
        ]
        if self._platforms[student] != self.main_platform:  # it came by email, for example
            arrived = own.first.latest if own else self.copied.get(student, NEVER).earliest
            taken = [
                each.time.earliest for log in self.logs.values() for each in log.downloads.values()
            ]
            times += [time for time in (*taken, self._collected) if is_older(time, arrived)]
        return max(filter(None, times))

    def known_until(self, student: str) -> datetime:
        """Return the time up to which every upload of a student is known."""
        listed = self.enrolled.get(student, Findings()).listed
        own = self.last_download(student)
        times = [self._collected, own.earliest if own else None, self._complete_until[listed]]
        for each in self.findings(student):
            times += [each.confirmed_at, each.status_at if each.status.has_work is False else None]
        is_extended = student in self.rules.extensions or self.status(student).extension
        if not is_extended and not any(is_older(listed, each) for each in self._complete_until):
            times.append(self._unpacked_at)
        return max(filter(None, times))

    @cached_property
    def copied(self) -> dict[str, Interval]:
        """The bounds of the time at which each submission was copied in by hand."""
        copied = {name: Interval(e.copied, e.placed) for name, e in (self.last_seen or {}).items()}
        for name, found in self.located.items():
            if self._platforms[name] == _BY_HAND:
                old = self.seen(name)
                if not old or old.files != self.digest(name) or copied[name] == NEVER:
                    paths = [found.directory, *found.directory.glob("[!.]*")]
                    copied[name] = Interval(modified_at(paths), placed_at(paths))
        return copied

    @cached_property
    def main_platform(self) -> str:
        """The source of most submissions. In a tie, a platform outranks files that came by email."""
        counts = Counter(self._platforms.values())
        return max(counts, key=lambda name: (counts[name], name in PLATFORMS), default=_BY_HAND)

    @cached_property
    def _complete_until(self) -> dict[datetime | None, datetime]:
        """The time up to which nobody's upload is missing, for the students of each roster.

        A download that lacks a known submission is partial, so the oldest submission's download
        counts. Students who have left the roster since are ignored, as are confirmed submissions.
        """
        rosters = {None, *(each.listed for each in self.enrolled.values())}
        if self.main_platform == _BY_HAND:
            return dict.fromkeys(rosters, self._filled.earliest)
        names = [name for name, each in self._platforms.items() if each == self.main_platform]
        unreviewed = [
            n for n in names if not any(e.confirmed or e.confirmed_at for e in self.findings(n))
        ]
        downloads = {
            (self.enrolled.get(name, Findings()).listed, self.last_download(name))
            for name in unreviewed or names
        }
        complete = {}
        for roster in rosters:
            relevant = (time for at, time in downloads if not (at and roster) or at >= roster)
            times = [time.earliest if time else DISTANT_PAST for time in relevant]
            oldest = min(times, default=DISTANT_PAST)
            complete[roster] = min(oldest, roster or oldest)
        return complete

    @cached_property
    def _filled(self) -> Interval:
        """The time of the last copy into the class's batch. Later batches have only late work."""
        batches = {name: each.student.folder.parent for name, each in self.located.items()}
        main = next((batch for batch in self.logs if batch in batches.values()), None)
        if copies := [time for n, time in self.copied.items() if batches.get(n, main) == main]:
            return reduce(Interval.newer, copies)
        students = [path for batch in self.batches for path in batch.glob("[!.]*/")]
        return Interval(modified_at(students), modified_at(students))

    @cached_property
    def _unpacked_at(self) -> datetime:
        """The time at which the class's files were unpacked, if their own times date no download.

        Copies and archives can preserve the times at which students saved their files, and those
        precede the due date however late the class was collected.
        """
        due, platform = self.rules.due, self.main_platform
        if not due or platform in _DATED_BY_FILES:
            return DISTANT_PAST
        names = (name for name, each in self._platforms.items() if each == platform)
        times = [self.last_download(n) or NEVER for n in names] if platform else [self._filled]
        early = sorted(each.earliest for each in times if not hours_late(each.earliest, due))
        # If several students' files have the same time, the platform dated them as it packed.
        is_dated = platform in PLATFORMS and early[1:] and not is_older(early[0], early[-1])
        return min(each.latest for each in times) if early and not is_dated else DISTANT_PAST

    @cached_property
    def _platforms(self) -> dict[str, str]:
        """The source of each submission, or of each former one if all have been archived."""
        platforms = {}
        for name in self.students:
            own = [each.sighting.platform for each in self.findings(name) if each.sighting]
            if name in self.located or (own and self.seen(name) and not self.located):
                sources = [each.source for each in self.receipt(name).versions]
                platforms[name] = next(filter(None, own + sources[::-1]), _BY_HAND)
        return platforms

    @cached_property
    def _collected(self) -> datetime:
        return last_collected(self.batches, self.lab.assignment)

    @cached_property
    def _receipts(self) -> dict[str, Receipt]:
        receipts = {}
        for name, found in self.located.items():
            with suppress(CourseError):  # `Doubts` reports it
                receipts[name] = read_receipt(found.directory, self.lab)
        return receipts
