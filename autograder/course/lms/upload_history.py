"""Merging of an import's uploads with those that a submission's receipt already lists.

Downloads can be imported twice or out of order, so an upload may be known, old or new. Most platforms
attach a time or a file ID to the files, which decides this. Git has neither, and Moodle's time comes
from a separate worksheet, which may not match the files. Their uploads are compared by their code.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, tzinfo
from enum import StrEnum

from msgspec import Struct
from msgspec.structs import replace

from autograder.course.lms.worksheet import contradicts, is_zone_shift
from autograder.course.submissions.receipts import Version, since_last_change
from autograder.course.submissions.timestamps import exact_time, parse_date


class TimeProblem(StrEnum):
    """The reasons why an upload has no time although it should. Receipts store the values."""

    MISMATCH = "the worksheet does not match the download"
    OTHER_LAB = "the worksheet is for another assignment, because its participant number differs"
    UNDATED_CHANGE = "the code changed, but the new upload has no time"
    NOT_IN_METADATA = "submission_metadata.yml has no time for it"


class Upload(Struct, frozen=True):
    """A receipt's `Version`, whose stored date is split into `date` and `problem`."""

    source: str
    files: str
    date: str = ""  # a readable time in ISO 8601
    late: str | None = None
    file_id: int = 0
    problem: str = ""  # a `TimeProblem`, or the platform's unreadable text

    @classmethod
    def from_version(cls, stored: Version) -> Upload:
        return cls(stored.source, stored.files, "", stored.late, stored.upload).dated(stored.date)

    def to_version(self) -> Version:
        return Version(self.source, self.files, self.date or self.problem, self.late, self.file_id)

    def dated(self, text: str) -> Upload:
        """Return a copy with this time, or with the text as its problem if it is not a time."""
        date, problem = (text, "") if parse_date(text, None) else ("", text)
        return replace(self, date=date, problem=problem)


@dataclass
class History:
    """The uploads of a submission, oldest first. `deadlines` are those that Moodle may have used."""

    uploads: list[Upload]
    zone: tzinfo | None
    deadlines: Sequence[datetime]

    def add(self, uploads: Sequence[Upload]) -> int:
        """Merge in the uploads of an import, oldest first, and return the last one's position."""
        *earlier, latest = uploads
        known_code = {each.files for each in self.uploads}
        known_ids = {each.file_id for each in self.uploads} - {0}
        for each in earlier:
            if not each.files and each.file_id in known_ids:
                continue  # a known note, whose record has the code that it accompanied
            is_new = each.files not in known_code and [latest] != self.uploads[-1:]
            if is_new or each.file_id or each.date:
                self.insert(each)
        return self.insert(latest)

    def insert(self, new: Upload) -> int:
        """Add an upload or update its record, and return its position."""
        if new.source != "Moodle" and (new.file_id or new.date):
            for at, old in enumerate(self.uploads):
                if self._has_same_id_or_time(old, new):
                    return self._update(at, new)
            for at, old in enumerate(self.uploads):
                if self._precedes(new, old):
                    self.uploads.insert(at, new)
                    return at
        if self.uploads and self._describes_last(new):
            return self._update(len(self.uploads) - 1, new)
        if self.uploads and (new.problem == TimeProblem.MISMATCH or self._has_old_time(new)):
            return self._add_mismatched(new)
        return self._append(new)

    def has_later(self, at: int) -> bool:
        """Return whether a time or a file ID shows that an upload is not the latest."""
        return any(self._precedes(self.uploads[at], each) for each in self.uploads[at + 1 :])

    def is_superseded(self, at: int) -> bool:
        """Return whether the submission has a later upload or other code than this one."""
        return self.has_later(at) or self.uploads[at].files != self.uploads[-1].files

    def time_problem(self) -> str:
        """Return the reason why the latest code's time cannot be used, or ""."""
        first = since_last_change(self.uploads, lambda each: each.files)[0]
        if self._contradicts_status(first):
            return (
                f"{first.date} contradicts Moodle's status; check the zone, due date and extensions"
            )
        if first.date and not exact_time(first.date, self.zone):
            return f"{first.date} is skipped or repeated by a clock change"
        return first.problem

    def _append(self, new: Upload) -> int:
        """Add the latest upload. Without a time or a flag, it must not make late work look punctual."""
        if self.uploads and new.late is None and not new.date:
            last = self.uploads[-1]
            problem = TimeProblem.UNDATED_CHANGE if last.date or last.problem else ""
            new = replace(new, problem=new.problem or problem, late=last.late or None)
        self.uploads.append(new)
        return len(self.uploads) - 1

    def _add_mismatched(self, new: Upload) -> int:
        """Place an upload by its code, because the worksheet's row describes another upload."""
        if self._has_last_code(new):
            return len(self.uploads) - 1
        same = [at for at, old in enumerate(self.uploads) if old.files == new.files]
        if same and (new.files or new in self.uploads) and self.has_later(same[-1]):
            return same[-1]  # an old download
        new = replace(new, date="", problem=TimeProblem.MISMATCH, late=new.late or None)
        return self._append(new)

    def _update(self, at: int, new: Upload) -> int:
        """Replace the record of an upload, but keep the facts that the new one lacks."""
        old = self.uploads[at]
        # A worksheet without times can vouch for a first upload, but not for a change.
        now_matches = old.problem == TimeProblem.MISMATCH and new.late is not None and at == 0
        if not (new.date or new.problem or now_matches):
            source = new.source if new.file_id else old.source or new.source
            new = replace(new, source=source, date=old.date, problem=old.problem)
        late = old.late if new.late is None else new.late
        self.uploads[at] = replace(new, late=late, file_id=new.file_id or old.file_id)
        return at

    def _describes_last(self, new: Upload) -> bool:
        """Return whether a record is about the last known upload, rather than a repetition of it."""
        old = self.uploads[-1]
        has_other_id = old.file_id and new.file_id
        if has_other_id or not self._has_last_code(new) or new.problem == TimeProblem.MISMATCH:
            return False
        if (before := self._time(old)) and (after := self._time(new)):
            # The instructor may have corrected the zone in Moodle, and exported the worksheet again.
            may_be_shifted = new.source == "Moodle" and (old.late or self._contradicts_status(old))
            is_shifted = may_be_shifted and old.late == new.late and is_zone_shift(after - before)
            return before == after or bool(is_shifted)
        became_late = old.late == "" and new.late
        return not (became_late or (old.date and new.problem) or self._has_old_time(new))

    def _has_last_code(self, new: Upload) -> bool:
        old = self.uploads[-1]
        if old.files or new.files:
            return old.files == new.files
        return (old.date, old.problem) == (new.date, new.problem)  # neither has readable code

    def _has_same_id_or_time(self, old: Upload, new: Upload) -> bool:
        if new.file_id:
            return old.file_id == new.file_id
        # A timestamp without a history may have been computed in the computer's zone.
        zones = [self.zone] if old.source or old.files != new.files else [self.zone, None]
        return self._time(old) in [parse_date(new.date, zone) for zone in zones]

    def _has_old_time(self, new: Upload) -> bool:
        moment = self._time(new)
        return any(moment and moment <= known for known in map(self._time, self.uploads) if known)

    def _contradicts_status(self, upload: Upload) -> bool:
        moment = self._time(upload)
        if upload.source != "Moodle" or upload.late is None or not (moment and self.deadlines):
            return False
        deadlines = self.deadlines if upload.late else [max(self.deadlines)]
        return all(contradicts(upload.late, moment, deadline) for deadline in deadlines)

    def _precedes(self, first: Upload, second: Upload) -> bool:
        before, after = self._time(first), self._time(second)
        return before < after if before and after else 0 < first.file_id < second.file_id

    def _time(self, upload: Upload) -> datetime | None:
        return parse_date(upload.date, self.zone)
