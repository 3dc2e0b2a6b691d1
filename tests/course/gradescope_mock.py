"""A mock of Gradescope, built from its documentation. It was not compared with the live platform.

Sources, in github.com/gradescope/autograder_samples at af5dee4: [M] docs/submission_metadata.md,
[S] docs/specs.md, [B] docs/best_practices.md, and [R] a real file in that repository's issue 60.

    created_at                    ISO 8601 with an offset; a regrade keeps it [M]
    assignment.due_date           the same format [M]
    users                         one student, or a group [M]
      email                       text [M]
      sid                         absent [M] or null [R]; we assume text or a number otherwise
      assignment.due_date         absent [M] or a time [R]; we assume that an extension changes only it
    previous_submissions          any number, in no documented order [M]
      submission_time             like created_at [M]
      autograder_error            true or false [M]; documented since January 2025
      results                     only in the latest entry [M]; its extra_data is optional [S]

Regrading reruns only each student's active submission [B]. No source states the `results` of a failed
run, or whether a regrade lists the submission itself and later ones, so the tests try each possibility.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

DUE = "2026-10-31T20:59:00.000000-07:00"


def user(email: str = "a@x.edu", due: Any = DUE, sid: Any = None) -> dict:
    return {"id": 1, "name": "A Name", "email": email, "sid": sid, "assignment": {"due_date": due}}


@dataclass
class Upload:
    time: Any
    files: str
    results: Any = None
    autograder_error: bool = False


def describe(time: Any, users: list[dict], previous: Sequence[Upload] = (), due: str = DUE) -> dict:
    """Return the contents of `submission_metadata.json`."""
    return {
        "created_at": time,
        "assignment": {"due_date": due, "late_due_date": None},
        "users": users,
        "previous_submissions": [
            {"submission_time": each.time, "score": 0.0, "autograder_error": each.autograder_error}
            | ({"results": each.results} if each is previous[-1] else {})
            for each in previous
        ],
    }


@dataclass
class Gradescope:
    """One student's or group's uploads. `autograder` turns files and metadata into results."""

    autograder: Callable[[str, dict], dict]
    users: list[dict] = field(default_factory=lambda: [user()])
    uploads: list[Upload] = field(default_factory=list)
    due: str = DUE

    def upload(self, time: Any, files: str = "A") -> dict:
        self.uploads.append(Upload(time, files))
        return self.regrade()

    def regrade(self, active: int = -1, lists_all: bool = False) -> dict:
        upload, listed = self.uploads[active], self.uploads if lists_all else self.uploads[:active]
        metadata = describe(upload.time, self.users, listed, self.due)
        upload.results, upload.autograder_error = self.autograder(upload.files, metadata), False
        return upload.results
