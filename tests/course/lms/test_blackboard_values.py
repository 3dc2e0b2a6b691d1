"""The list of files in Blackboard's receipt, as quoted by other importers. Its source is closed."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.course.lms.download import opened
from autograder.course.lms.platform_naming import blackboard
from tests.course.lms.imports import pack

ATTEMPT = "Lock_alee_attempt_2026-11-09-12-00-00"
NAMES = "notes.md", "lock.py"


@pytest.mark.parametrize("present", [0, 1, 2])
def test_a_listed_file_that_is_missing_is_a_doubt(present: int) -> None:
    listed = (f"\tOriginal filename: {name}\n\tFilename: {ATTEMPT}_{name}\n" for name in NAMES)
    files = {f"{ATTEMPT}.txt": "Name: Anna Lee (alee)\n\nFiles:\n" + "\n".join(listed)}
    files |= {f"{ATTEMPT}_{name}": "a = 1" for name in NAMES[:present]}
    with opened([Path(pack(files))]) as (download,):
        (submission,) = blackboard(download.entries)
    assert bool(submission.doubts) == (present < len(NAMES))
