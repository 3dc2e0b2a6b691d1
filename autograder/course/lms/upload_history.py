"""Merging of an import's uploads with those that a submission's receipt already lists."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, tzinfo

from msgspec.structs import replace

from autograder.course.lms.worksheet import contradicts, is_zone_shift
from autograder.course.submissions.receipts import Version, unchanged
from autograder.course.submissions.timestamps import exact_time, parse_date

OLD_WORKSHEET = "the worksheet does not match the download"
_UNDATED = "the code changed, but the new upload has no time"


@dataclass
class History:
    """The versions of a submission, oldest first. `deadlines` are those that Moodle may have used."""

    versions: list[Version]
    zone: tzinfo | None
    deadlines: Sequence[datetime]

    def add(self, uploads: Sequence[Version]) -> int:
        """Merge in the uploads of an import, oldest first, and return the last one's position."""
        *earlier, latest = uploads
        known = {each.files for each in self.versions}
        for each in earlier:
            if (
                not each.files
                and each.upload
                and each.upload in (old.upload for old in self.versions)
            ):
                continue  # a known note, whose record has the code that it accompanied
            is_new = each.files not in known and [latest] != self.versions[-1:]
            if is_new or each.upload or self._time(each):
                self.insert(each)
        return self.insert(latest)

    def insert(self, new: Version) -> int:
        """Add an upload or update its record, and return its position."""
        if new.source == "Moodle" or not (new.upload or self._time(new)):
            return self._append(new)
        for at, old in enumerate(self.versions):
            if self._is_same_upload(old, new):
                return self._update(at, new)
        for at, old in enumerate(self.versions):
            if self._precedes(new, old):
                self.versions.insert(at, new)
                return at
        return self._append(new)

    def has_later(self, at: int) -> bool:
        """Return whether a time or a file ID shows that a version is not the latest."""
        return any(self._precedes(self.versions[at], each) for each in self.versions[at + 1 :])

    def doubt(self) -> str:
        """Return the reason why the latest code's time cannot be used, or ""."""
        first = unchanged(self.versions)[0]
        if self._is_contradictory(first):
            return (
                f"{first.date} contradicts Moodle's status; check the zone, due date and extensions"
            )
        if not self._time(first):
            return first.date
        is_exact = exact_time(first.date, self.zone)
        return "" if is_exact else f"{first.date} is skipped or repeated by a clock change"

    def _append(self, new: Version) -> int:
        """Add an upload as the latest, unless it describes a known upload again."""
        if self.versions:
            end, last = len(self.versions) - 1, self.versions[-1]
            is_identical = new.files == last.files and bool(new.files or new.date == last.date)
            if is_identical and self._is_correction(last, new):
                return self._update(end, new)
            if new.date == OLD_WORKSHEET or self._is_outdated(new):
                if is_identical:
                    return end
                same = [at for at, old in enumerate(self.versions) if old.files == new.files]
                if same and (new.files or new in self.versions) and self.has_later(same[-1]):
                    return same[-1]  # an old download
                new = replace(new, date=OLD_WORKSHEET, late=new.late or None)
            if new.late is None and not self._time(new):
                new = replace(
                    new, date=new.date or (last.date and _UNDATED), late=last.late or None
                )
        self.versions.append(new)
        return len(self.versions) - 1

    def _is_correction(self, old: Version, new: Version) -> bool:
        """Return whether two records with the same code describe one upload rather than two."""
        if new.date == OLD_WORKSHEET or (old.upload and new.upload):
            return False
        before, after = self._time(old), self._time(new)
        if before and after:
            may_be_shifted = new.source == "Moodle" and (old.late or self._is_contradictory(old))
            is_shifted = may_be_shifted and old.late == new.late and is_zone_shift(after - before)
            return before == after or bool(is_shifted)
        is_late_copy = old.late == "" and new.late
        return not (is_late_copy or (before and new.date) or self._is_outdated(new))

    def _update(self, at: int, new: Version) -> int:
        old = self.versions[at]
        self.versions[at] = Version(
            new.source if new.date or new.upload else old.source or new.source,
            new.files,
            new.date or old.date,
            old.late if new.late is None else new.late,
            new.upload or old.upload,
        )
        return at

    def _is_same_upload(self, old: Version, new: Version) -> bool:
        if new.upload:
            return old.upload == new.upload
        # A timestamp without a history may have been computed in the computer's zone.
        zones = [self.zone] if old.source or old.files != new.files else [self.zone, None]
        return self._time(old) in [parse_date(new.date, zone) for zone in zones]

    def _is_outdated(self, new: Version) -> bool:
        moment = self._time(new)
        return any(moment and moment <= known for known in map(self._time, self.versions) if known)

    def _is_contradictory(self, version: Version) -> bool:
        moment = self._time(version)
        if version.source != "Moodle" or version.late is None or not (moment and self.deadlines):
            return False
        deadlines = self.deadlines if version.late else [max(self.deadlines)]
        return all(contradicts(version.late, moment, deadline) for deadline in deadlines)

    def _precedes(self, first: Version, second: Version) -> bool:
        before, after = self._time(first), self._time(second)
        return before < after if before and after else 0 < first.upload < second.upload

    def _time(self, version: Version) -> datetime | None:
        return parse_date(version.date, self.zone)
