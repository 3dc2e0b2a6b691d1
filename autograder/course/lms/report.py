"""`import.csv`, which lists the outcome of importing each file of a download."""

from __future__ import annotations

import enum
from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from autograder.course.files import portable_path
from autograder.course.lms.download import Entry
from autograder.course.lms.import_rows import HEADER as HEADER
from autograder.course.lms.import_rows import Row, read_rows, write_rows
from autograder.course.lms.platform_naming import Submission
from autograder.course.spreadsheets.cells import escape_cell

FILE_NAME = "import.csv"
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
        self.file, self._into, self._lab = file, into, lab
        self._rows = read_rows(file, lab, into)
        self._imported: dict[str, list[Row]] = defaultdict(list)
        self._late: dict[str, Row] = {}
        self._asked: set[str] = set()
        self._rows[into] = [row for row in self._rows[into] if self._still_applies(row)]
        for batch, rows in self._rows.items():
            for row in rows:
                if row["result"] == QUESTION:
                    self._asked.add(row["file"])
                elif row["result"] == IMPORTED:
                    if row["late"]:
                        self._late[row["student"]] = row
                    if batch == into and self._is_here(row):
                        self._imported[row["student"]].append(row)

    def _is_here(self, row: Row) -> bool:
        return Path(row["saved as"]).is_relative_to(self._into / row["student"] / self._lab)

    def _still_applies(self, row: Row) -> bool:
        if row["result"] != IMPORTED:
            return row["result"] == QUESTION
        if self._is_here(row):
            return (self._into / row["student"] / self._lab).is_dir()
        return bool(row["late"])  # for a submission without a receipt, the only record of its flag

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
        names = {each: portable_path(each, self._into.parent) for each in set(sources.values())}
        seen = {("download", escape_cell(str(name))) for name in (*names, *names.values())}
        seen |= {("file", escape_cell(each.entry.path)) for each in outcomes}
        seen |= {("account", s.account) for e in outcomes if (s := e.submission) and s.account}
        flags = {escape_cell(student): escape_cell(flag) for student, flag in late.items()}
        saved = {(each.student, escape_cell(each.entry.path)) for each in outcomes if each.saved_as}
        replaced = set(map(escape_cell, rewritten))

        def is_kept(row: Row, batch: Path) -> bool:
            if row["result"] != IMPORTED:
                return row["result"] == QUESTION and seen.isdisjoint(row.items())
            is_replaced = row["student"] in replaced or (row["student"], row["file"]) in saved
            return batch != self._into or not is_replaced

        rows = {
            batch: [
                row | {"late": flags.get(row["student"], row["late"])}
                for row in earlier
                if is_kept(row, batch)
            ]
            for batch, earlier in self._rows.items()
        }
        for each in outcomes:
            sent = each.submission or Submission("", (), "")
            cells: list[object] = [each.entry.path, each.student, each.result, each.reason]
            cells += [each.saved_as or "", sent.moment or "", late.get(each.student, "")]
            cells += [names[sources[each.entry]], sent.account, sent.upload or ""]
            rows[self._into].append(
                dict(zip(HEADER, map(escape_cell, map(str, cells)), strict=True))
            )
        write_rows(self.file, self._lab, rows)


def late_students(file: Path) -> list[str]:
    """Return the students whom a report lists as late."""
    return list(dict.fromkeys(row["student"] for row in _read(file) if row["late"]))


class Upload(NamedTuple):
    """The platform account that sent a submission, and Canvas's file ID or 0."""

    account: str
    file_id: int


def latest_uploads(file: Path, batch: Path | None = None) -> dict[str, Upload]:
    """Return the latest upload that an `import.csv`, or the record of `batch`, lists for each student."""
    uploads: dict[str, Upload] = {}
    for row in _read(file, batch):
        new = Upload(row["account"], int(row["upload"]) if row["upload"].isdecimal() else 0)
        if row["result"] == IMPORTED and new.file_id >= uploads.get(row["student"], new).file_id:
            uploads[row["student"]] = new
    return uploads


def files_without_owner(file: Path) -> list[str]:
    """Return the files in an `import.csv` whose owner the instructor has yet to specify."""
    return list(dict.fromkeys(row["file"] for row in _read(file) if row["result"] == QUESTION))


def _read(file: Path, batch: Path | None = None) -> list[Row]:
    return [row for rows in read_rows(file, file.parent.name, batch).values() for row in rows]
