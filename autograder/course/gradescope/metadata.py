"""Gradescope's `submission_metadata.json`, and the time since which the files have been unchanged.

Only the latest previous submission comes with its results. Each run therefore passes the time on to
the next one in `extra_data`. An upload without results may have had any files, so the time is a range.
"""

from __future__ import annotations

from datetime import datetime
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from autograder.course.files import EMPTY_SUBMISSION_HASH
from autograder.course.submissions.receipts import Arrival, UnknownTime
from autograder.course.submissions.timestamps import lacks_zone, parse_date

METADATA = "submission_metadata.json"
_KEYS = ("unchanged_since_earliest", "unchanged_since_latest")


def _time(value: object) -> datetime | None:
    return parse_date(value, None) if isinstance(value, str) and not lacks_zone(value) else None


class Since(NamedTuple):
    """The bounds of the time since which all uploads have had the same files. None is no bound."""

    earliest: datetime | None
    latest: datetime | None

    def extra_data(self) -> dict[str, str]:
        return {key: time.isoformat() for key, time in zip(_KEYS, self, strict=True) if time}


class _Dates(msgspec.Struct):
    due_date: Any = None


class User(msgspec.Struct):
    """One author of a submission. `assignment` has the dates that apply to this student."""

    email: str | None = None
    sid: str | int | None = None
    assignment: _Dates | None = None

    def identifiers(self) -> set[str]:
        email = (self.email or "").casefold()
        return {email, email.partition("@")[0], str(self.sid or "").casefold()} - {""}


class _Previous(msgspec.Struct):
    submission_time: Any = None
    autograder_error: Any = False
    results: Any = None

    def extra_data(self, assignment: str) -> dict[str, Any]:
        """Return the data of a run that identified the assignment's files, or else nothing."""
        match self.results:
            case {"extra_data": {"status": "fault", "hand_in": files}} if (
                files == EMPTY_SUBMISSION_HASH
            ):
                return {}
            case {"extra_data": {"hand_in": str(files)} as data} if files:
                is_usable = not self.autograder_error and data.get("lab", assignment) == assignment
                return dict(data) if is_usable else {}
        return {}


class Metadata(msgspec.Struct):
    """The fields that a grade depends on. One unreadable time leaves the other fields usable."""

    created_at: Any = None
    assignment: _Dates | None = None
    users: list[User] = []
    previous_submissions: list[_Previous] | None = None

    def own_deadline(self, user: User) -> datetime | None:
        """Return a due date that is not the class's. An unreadable one may cover this upload."""
        own, usual = ((each or _Dates()).due_date for each in (user.assignment, self.assignment))
        return None if own in (None, usual) else _time(own) or _time(self.created_at)

    def unchanged_since(self, assignment: str, digest: str) -> Since:
        """Follow the uploads back from this one, whose files have `digest`."""
        created, previous = _time(self.created_at), self.previous_submissions or []
        dated = [(time, each) for each in previous if (time := _time(each.submission_time))]
        if not created or len(dated) < len(previous):
            return Since(None, created)
        earliest, latest, is_certain = created, created, True
        for time, upload in sorted(dated, key=lambda each: each[0], reverse=True):
            data = upload.extra_data(assignment)
            is_same = data.get("hand_in") == digest
            if time > created or (time == created and not is_same):  # this run is a regrade
                continue
            if data and not is_same:
                break
            is_certain &= is_same
            carried = Since(*(_time(data.get(key)) for key in _KEYS))
            if carried.latest:
                return carried if is_certain else Since(carried.earliest, latest)
            earliest, latest = time, time if is_certain else latest
        return Since(earliest, latest)

    def arrival(self, assignment: str, digest: str, entered: datetime | None) -> Arrival:
        """Return the files' time. An `entered` time is certain only if no upload had other files."""
        earliest, latest = self.unchanged_since(assignment, digest)
        times = [_time(each.submission_time) for each in self.previous_submissions or ()]
        if entered and not all(time and latest and time >= latest for time in times):
            return UnknownTime(
                "the entered time may be that of another upload",
                overrides_entry=True,
                earliest=earliest and min(earliest, entered),
                latest=latest and max(latest, entered),
            )
        if not latest:
            return UnknownTime("Gradescope's time of the submission is unreadable")
        if earliest == latest:
            return latest
        reason = "Gradescope does not show whether your earlier uploads had the same files"
        return UnknownTime(reason, earliest=earliest, latest=latest)


def read_metadata(file: Path) -> Metadata:
    """Read the file. If it is missing or damaged, the result has no student and no time."""
    try:
        return msgspec.json.decode(file.read_bytes(), type=Metadata)
    except (OSError, ValueError):
        return Metadata()
