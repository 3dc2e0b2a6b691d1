"""A platform's description of a student's submission, which is known even if the files are missing."""

from __future__ import annotations

import msgspec


class Status(msgspec.Struct, frozen=True, omit_defaults=True):
    """The facts in one row of a worksheet. The field names are stored as JSON keys.

    A time is in ISO 8601, without an offset unless the platform wrote one, or is an unreadable text.

    Attributes:
        text: The platform's own words, or "" if the roster does not describe submissions.
        has_work: Whether the platform has an upload, or None if that is unknown.
        doubt: The reason why the status needs the instructor's decision, such as a draft.
        modified: The time of the last upload.
        extension: The end of an extension that was granted on the platform.
        delay: The fewest and the most seconds by which the platform considers the upload late.
            Both are 0 if it is on time.
        participant: Moodle's number for the student, which differs between assignments.
    """

    text: str = ""
    has_work: bool | None = None
    doubt: str = ""
    modified: str = ""
    extension: str = ""
    delay: tuple[int, int] | None = None
    participant: str = ""

    @property
    def is_unknown(self) -> bool:
        """Whether the platform's words may or may not mean that it has an upload."""
        return bool(self.text) and self.has_work is None

    def adds_to(self, other: Status) -> bool:
        """Return whether this status may show an upload or an extension that another one lacks."""
        pairs = (self.modified, other.modified), (self.extension, other.extension)
        adds_work = (self.has_work and not other.has_work) or (self.is_unknown and not other.text)
        return adds_work or any(new > old for new, old in pairs)
