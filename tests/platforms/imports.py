"""What the tests of `autograder import` share: the samples, the command, and what it leaves."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from click.testing import CliRunner, Result

from autograder.commands.import_ import import_command
from autograder.platforms.sorting import TIMESTAMP

SAMPLES = Path(__file__).parent / "samples"
EXPECTED: dict[str, Any] = json.loads((SAMPLES / "expected.json").read_text("utf-8"))["zips"]
ROSTERS = {
    "canvas": "grades.csv",
    "moodle": "worksheet.csv",
    "blackboard": "gc_CS1_fullgc_2026-11-10-08-31-00.xls",
    "brightspace": "CS1_GradesExport.csv",
    "gradescope": "Lock_scores.csv",
    "github": "classroom_roster.csv",
    "google": "grades.csv",
}
CANVAS, CLASS = SAMPLES / "canvas" / "submissions.zip", SAMPLES / "canvas" / "grades.csv"


def bring_in(*words: object) -> Result:
    return CliRunner().invoke(import_command, [*map(str, words), "--lab", "lock"])


def files(student: str) -> list[bytes]:
    """What there is of a student, in any order."""
    folder = Path("submitted", student, "lock")
    return sorted(p.read_bytes() for p in folder.rglob("*") if p.is_file() and p.name != TIMESTAMP)


def students() -> set[str]:
    return {path.name for path in Path("submitted").iterdir()}
