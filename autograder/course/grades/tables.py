"""Export of a class's results as CSV, JSON, an Excel workbook and one HTML report per student.

The files are written one record at a time, so memory use does not grow with the size of the class.
"""

from __future__ import annotations

import csv
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import chain
from pathlib import Path
from urllib.parse import unquote_to_bytes

import msgspec

from autograder.base.catalog import Lab
from autograder.base.verdict import Grade
from autograder.course.files import EMPTY_SUBMISSION_HASH, writing_private
from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.edited_tables import keep_additions, require_no_edits
from autograder.course.grades.grade_migration import GradeMigration
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.page_stamps import class_stamp
from autograder.course.grades.table_rows import (
    Row,
    build_row,
    header_row,
    row_cells,
    row_json,
    with_statement,
)
from autograder.course.grades.term import Term
from autograder.course.grades.verdicts import JSON_FILE
from autograder.course.runner.grade_one import GradingStatus
from autograder.course.runner.result_store import Record, RecordOwner, ResultStore
from autograder.course.settings.course_toml import CourseSettings, apply_weights, included_tests
from autograder.course.settings.grading_config import UNCONFINED
from autograder.course.spreadsheets.cells import escape_cell
from autograder.course.spreadsheets.xlsx_writer import writing_workbook
from autograder.course.submissions.students import Student
from autograder.course.submissions.unreadable import UNREADABLE_PREFIX
from autograder.grading.course_points import with_cap
from autograder.grading.provenance import suite_version
from autograder.report.figure_files import figures_in
from autograder.report.page import Pictures, grade_page

CSV_FILE, WORKBOOK = "class.csv", "class.xlsx"
_MAX_LISTED = 20  # the number of undecided students to list by name


@dataclass
class ClassSummary:
    """Totals for the students who were graded in this run."""

    students: int = 0
    points: int = 0
    max_points: int = 0
    undecided: list[str] = field(default_factory=list)  # the first few, with reasons
    undecided_students: int = 0
    full: int = 0  # students with full points
    unread: list[str] = field(default_factory=list)  # students with only unreadable files
    absent: list[str] = field(default_factory=list)  # students who submitted nothing
    kept: int = 0  # students from earlier runs who are also in the tables
    damaged: list[str] = field(default_factory=list)  # unreadable records from earlier runs
    backups: list[Path] = field(default_factory=list)  # of tables with the instructor's additions
    ledger: Ledger | None = None  # the grades
    changes: list[str] = field(default_factory=list)  # since the tables were last written
    only_enrolled: int = 0  # students without a directory, who do not affect the exit code

    def add(self, row: Row) -> None:
        """Add one student's row to the totals."""
        self.students += 1
        self.points += row.points
        self.max_points = row.max_points
        self.full += row.points == row.max_points
        if row.hand_in == EMPTY_SUBMISSION_HASH and row.status is GradingStatus.GRADED:
            if row.trouble.startswith(UNREADABLE_PREFIX):
                self.unread.append(f"{row.student} ({row.trouble.removeprefix(UNREADABLE_PREFIX)})")
            else:
                self.absent.append(row.student)
        if row.undecided_points:
            self.undecided_students += 1
            reason = row.trouble.partition("\n")[0] or "a test reached no verdict"
            self.undecided += [f"{row.student}: {reason}"][: _MAX_LISTED - len(self.undecided)]


@dataclass(frozen=True)
class Tables:
    """The export of a class's stored records, weighted according to `settings`.

    It includes every student in the store, so that grading a late submission removes nobody's row.
    """

    students: Sequence[Student]
    lab: Lab
    settings: CourseSettings
    store: ResultStore
    settings_file: str = ""  # recorded, so that later commands read the same file

    def write(self) -> ClassSummary:
        """Write the tables and reports, and return the totals.

        Raises:
            EditedGrades: If that would erase an edited grade. Nothing is written then.
        """
        folder, batches = self.store.folder, sorted({each.folder.parent for each in self.students})
        term = Term(
            Arrivals(self.settings, self.lab, folder.parent, batches), folder, is_grading=True
        )
        ledger = term.grades()
        require_no_edits(term, ledger)
        ledger.settings, ledger.suite = self.settings_file, suite_version()
        summary = ClassSummary(ledger=ledger, changes=[*ledger.changes(term.reported).values()])
        tests = self._test_columns(term)
        header = header_row(tests)
        with (
            writing_private(folder / CSV_FILE) as csv_file,
            writing_workbook(folder / WORKBOOK) as add_row,
            writing_private(folder / JSON_FILE) as json_file,  # it is replaced first
        ):
            sheet = csv.writer(csv_file, quoting=csv.QUOTE_ALL)
            sheet.writerow(header)
            add_row(header)
            json_file.write(f'{{"lab": "{self.lab.assignment}", "students": [')
            separator = ""
            for student, record in self.records(summary):
                row, grade = self.row(record)
                if row.student not in ledger.origins:  # a job finished after an interruption
                    continue
                remarks = [f"Milestone: {self.lab.assignment}."] if self.lab.milestone else []
                statement = ledger.statements[row.student]
                row = with_statement(row, statement)
                remarks += statement.explanation(ledger.has_policy)
                capped = with_cap(grade.labs[0], term.safety(row.student).cap)
                grade = msgspec.structs.replace(grade, labs=[capped])
                cells = row_cells(row, tests)
                sheet.writerow([escape_cell(str(value)) for value in cells])
                add_row(cells)
                json_file.write(f"{separator}\n{row_json(row)}")
                separator = ","
                diagrams = figures_in(self.store.pictures(student))
                stamp = class_stamp(
                    self.store.file(student),
                    statement,
                    ledger.has_policy,
                    self.settings.of(self.lab.name),
                )
                _write_page(self.store.page(student), record, grade, diagrams, remarks, stamp)
                if isinstance(student, Student):
                    summary.add(row)
                    is_empty = row.hand_in == EMPTY_SUBMISSION_HASH
                    summary.only_enrolled += is_empty and not student.folder.exists()
            json_file.write("\n]}\n")
            summary.backups = _remove_spreadsheets(folder)
        ledger.save(term.arrivals.policy, folder)
        return summary

    def _test_columns(self, term: Term) -> list[str]:
        """Return the tests that count, and then any that count only in older verdicts."""
        stored = (test.name for points in term.points.values() if points for test in points.tests)
        return list(dict.fromkeys(chain(included_tests(self.settings, self.lab), stored)))

    def records(self, sums: ClassSummary) -> Iterator[tuple[RecordOwner, Record]]:
        """Yield each stored record in name order. Raises `OSError` if one of `students` has none."""
        owners: list[RecordOwner] = [*self.students, *self.store.others(self.students)]
        for owner in sorted(owners, key=lambda owner: unquote_to_bytes(owner.file_name)):
            record = self.store.read(owner)
            if record is not None:
                sums.kept += not isinstance(owner, Student)
                yield owner, record
            elif isinstance(owner, Student):
                raise OSError(f"the record of {owner.shown} cannot be read")
            else:
                sums.damaged.append(str(self.store.file(owner)))

    def row(self, record: Record) -> tuple[Row, Grade]:
        """Return a student's row and weighted grade."""
        stored = record.result.grade
        grade = apply_weights(self.settings, self._migration.update_to_current_suite(stored))
        row = build_row(record, grade)
        left_out = self.settings.of(self.lab.name).left_out
        if newer := [test for test in self._migration.newer_tests(stored) if test not in left_out]:
            note = f"Graded before the suite had {', '.join(newer)}. Grade this submission again."
            row = msgspec.structs.replace(row, trouble=f"{note}\n{row.trouble}".rstrip())
        return row, grade

    @cached_property
    def _migration(self) -> GradeMigration:
        return GradeMigration(self.lab)


def _remove_spreadsheets(folder: Path) -> list[Path]:
    """Remove the old tables, and return the backups of those with the instructor's additions.

    If the process were killed, an old table beside the new JSON would look edited.
    """
    backups = list(keep_additions(folder))
    for name in CSV_FILE, WORKBOOK:
        (folder / name).unlink(missing_ok=True)
    return backups


def _write_page(
    file: Path, record: Record, grade: Grade, diagrams: Pictures, remarks: Sequence[str], stamp: str
) -> None:
    """Write a student's HTML report."""
    provenance = grade.provenance
    if record.sandbox == UNCONFINED:  # the grade omits this if no node ran
        provenance = msgspec.structs.replace(provenance, sandbox=UNCONFINED)
    with writing_private(file) as page:
        reported = msgspec.structs.replace(grade, provenance=provenance)
        notes = [*remarks, *record.result.findings]
        page.write(grade_page(reported, diagrams, record.student, notes) + stamp)
