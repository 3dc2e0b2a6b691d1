"""`import.csv`, which lists the outcome of importing each file of a download."""

from __future__ import annotations

import csv
import enum
from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from autograder.course.files import writing_csv
from autograder.course.lms.download import Entry
from autograder.course.lms.platform_naming import Submission
from autograder.course.spreadsheets.cells import escape_cell

FILE_NAME = "import.csv"
HEADER: tuple[str, ...] = "file", "student", "result", "reason", "saved as"
HEADER += "submitted", "late", "download", "account", "upload"
IMPORTED, LEFT_OUT, QUESTION = "imported", "left out", "question"


class Level(enum.IntEnum):
    """The severity of an outcome. All outcomes except routine ones are printed."""

    ROUTINE = 0
    NOTE = 1
    CHECK = 2
    DAMAGED = 3


@dataclass(frozen=True)
class Outcome:
    """The result of importing one file. A team's file has an outcome for each member."""

    entry: Entry
    result: str
    reason: str = ""
    level: Level = Level.ROUTINE
    student: str = ""
    saved_as: Path | None = None
    submission: Submission | None = None


class Report:
    """A lab's `import.csv`, initialized with the rows of earlier imports into the same directory."""

    def __init__(self, file: Path, into: Path, lab: str) -> None:
        self.file = file
        self._imported: dict[str, list[dict[str, str]]] = defaultdict(list)
        self._questions: list[dict[str, str]] = []
        self._late: dict[str, dict[str, str]] = {}
        for row in _read(file):
            student = row["student"]
            is_here = Path(row["saved as"]).is_relative_to(into / student / lab)
            is_deleted = is_here and not (into / student / lab).is_dir()
            if row["late"] and row["result"] == IMPORTED and not is_deleted:
                self._late[student] = row
            if row["result"] == IMPORTED and is_here and not is_deleted:
                self._imported[student].append(row)
            elif row["result"] == QUESTION:
                self._questions.append(row)
        self._asked = {row["file"] for row in self._questions}

    def was_asked(self, submission: Submission) -> bool:
        """Return whether the previous import asked the instructor who owns this submission."""
        return any(escape_cell(entry.path) in self._asked for entry in submission.entries)

    def earlier_files(self) -> dict[str, set[str]]:
        """Return the paths that earlier imports gave to each student, as the report shows them."""
        return {name: {row["file"] for row in rows} for name, rows in self._imported.items()}

    def accounts(self, student: str) -> set[str]:
        """Return the platform accounts from which earlier imports took a student's files."""
        return {row["account"] for row in self._imported.get(student, ())} - {""}

    def last_upload(self, student: str) -> int:
        """Return the highest Canvas file id that earlier imports gave to a student, or 0."""
        uploads = (row["upload"] for row in self._imported.get(student, ()))
        return max(map(int, filter(str.isdecimal, uploads)), default=0)

    def late_flag(self, student: str) -> str:
        """Return the evidence that a student's earlier import was late, or ""."""
        return self._late.get(escape_cell(student), {}).get("late", "")

    def write(
        self,
        outcomes: Sequence[Outcome],
        late: Mapping[str, str],
        sources: Mapping[Entry, Path],
        rewritten: Collection[str],
    ) -> None:
        """Write the outcomes, after the earlier rows that still apply.

        Earlier rows are kept for the files of students who are not in `rewritten`, and for other
        downloads' open questions. `late` has the flag, or "", of every student in this import.
        """
        seen = {("download", escape_cell(str(source))) for source in set(sources.values())}
        seen |= {("file", escape_cell(each.entry.path)) for each in outcomes}
        seen |= {("account", s.account) for e in outcomes if (s := e.submission) and s.account}
        earlier = [row for rows in self._imported.values() for row in rows]
        # For a submission without a receipt, such a row is the only record of its late flag.
        earlier += [row for student, row in self._late.items() if student not in self._imported]
        flags = {escape_cell(student): escape_cell(flag) for student, flag in late.items()}
        saved = {(each.student, escape_cell(each.entry.path)) for each in outcomes if each.saved_as}
        replaced = set(map(escape_cell, rewritten))
        self.file.parent.mkdir(parents=True, exist_ok=True)
        with writing_csv(self.file) as sheet:
            sheet.writerow(HEADER)
            for row in earlier:
                if row["student"] not in replaced and (row["student"], row["file"]) not in saved:
                    sheet.writerow(
                        (row | {"late": flags.get(row["student"], row["late"])}).values()
                    )
            sheet.writerows(row.values() for row in self._questions if seen.isdisjoint(row.items()))
            for each in outcomes:
                sent = each.submission or Submission("", (), "")
                cells: list[object] = [each.entry.path, each.student, each.result, each.reason]
                cells += [each.saved_as or "", sent.moment or "", late.get(each.student, "")]
                cells += [sources[each.entry], sent.account, sent.upload or ""]
                sheet.writerow(escape_cell(str(cell)) for cell in cells)


def late_students(file: Path) -> list[str]:
    """Return the students whom a report lists as late."""
    return list(dict.fromkeys(row["student"] for row in _read(file) if row["late"]))


class Upload(NamedTuple):
    """The platform account that sent a submission, and Canvas's file ID or 0."""

    account: str
    file_id: int


def latest_uploads(file: Path) -> dict[str, Upload]:
    """Return the latest upload that an `import.csv` lists for each student."""
    uploads: dict[str, Upload] = {}
    for row in _read(file):
        new = Upload(row["account"], int(row["upload"]) if row["upload"].isdecimal() else 0)
        if row["result"] == IMPORTED and new.file_id >= uploads.get(row["student"], new).file_id:
            uploads[row["student"]] = new
    return uploads


def files_without_owner(file: Path) -> list[str]:
    """Return the files in an `import.csv` whose owner the instructor has yet to specify."""
    return list(dict.fromkeys(row["file"] for row in _read(file) if row["result"] == QUESTION))


def _read(file: Path) -> list[dict[str, str]]:
    try:
        with file.open(encoding="utf-8-sig", errors="replace", newline="") as opened:
            return [{key: row.get(key) or "" for key in HEADER} for row in csv.DictReader(opened)]
    except (OSError, csv.Error):
        return []
