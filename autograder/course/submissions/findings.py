"""The facts that imports have found about one student. The field names are stored as JSON keys."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Annotated

import msgspec

from autograder.course.submissions.status import Status

Moment = Annotated[datetime, msgspec.Meta(tz=True)]
DISTANT_PAST, DISTANT_FUTURE = datetime(1970, 1, 1, tzinfo=UTC), datetime(2400, 1, 1, tzinfo=UTC)
_SAME_OCCASION = timedelta(hours=1)


def is_older(first: datetime | None, second: datetime | None) -> bool:
    """Return whether two files were saved on different occasions, and in this order."""
    return bool(first and second and first + _SAME_OCCASION < second)


class Interval(msgspec.Struct, frozen=True):
    """The bounds of the time at which a download was made."""

    earliest: Moment
    latest: Moment

    def newer(self, other: Interval | None) -> Interval:
        """Return the bounds for the newer of two downloads."""
        other = other or self
        return Interval(max(self.earliest, other.earliest), max(self.latest, other.latest))


NEVER = Interval(DISTANT_PAST, DISTANT_PAST)


class Doubt(msgspec.Struct, frozen=True, omit_defaults=True):
    """A problem with a student's files, which holds the grade.

    Attributes:
        files: The digest of the code in the student's directory. Other code resolves the doubt.
        since: The time of the download, which an older download cannot correct.
        entry: The path and size of the download's file that has the problem.
        missing: Files that the student had before. Only their return resolves the doubt.
        skipped: The time of an upload that was skipped as late. The doubt opens once that is on time.
        is_lasting: Whether it concerns replaced files, which another import would not find again.
    """

    reason: str
    remedy: str
    files: str = ""
    since: Moment | None = None
    entry: str = ""
    missing: list[str] = []
    skipped: Moment | None = None
    is_lasting: bool = False


class Sighting(msgspec.Struct, frozen=True, omit_defaults=True):
    """The downloads that have contained a student's files.

    Attributes:
        files: The digest of the latest uploaded code, and `upload` Canvas's file ID for it.
        first: The first download with that code.
        last: The newest download.
        lacked_at: The time of an earlier download that did not have that code yet.
        status_at: The time of the worksheet that came with the first download.
        committed: In a Git clone, the date of the last commit that changed the code.
    """

    platform: str
    files: str
    first: Interval
    last: Interval
    upload: int = 0
    lacked_at: Moment | None = None
    was_late: bool = False  # a late flag in any download; only earlier releases set it
    status_at: Moment | None = None
    committed: Moment | None = None
    teammates: list[str] = []  # only earlier releases used it


class Findings(msgspec.Struct, frozen=True, omit_defaults=True):
    """Everything that is known about a student's submission, apart from its files and uploads.

    Attributes:
        listed: The time of the newest download whose roster had the student.
        status_at: The time up to which `status` is current.
        withdrawn: A message about files that were assigned to the student by mistake.
        confirmed: The digests of the doubts that the instructor has dismissed.
        confirmed_at: The time at which the instructor stated that nothing else has arrived.
    """

    sighting: Sighting | None = None
    listed: Moment | None = None
    section: str = ""
    status: Status = Status()
    status_at: Moment | None = None
    doubts: list[Doubt] = []
    withdrawn: str = ""
    confirmed: list[str] = []
    confirmed_at: Moment | None = None
