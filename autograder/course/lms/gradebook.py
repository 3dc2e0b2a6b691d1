"""Entry of grades into a gradebook that a platform exported. Only cells in the lab's column change.

A cell without a new grade keeps its content. No row is added, because a platform treats an unknown
student as an error. `upload.py` extracts the part to upload.
"""

from __future__ import annotations

import math
import re
import stat
from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple

from autograder.base.catalog import Lab
from autograder.course.files import new_backup, write_bytes
from autograder.course.lms.columns import NUMBER, THOUSANDS, Column, find_column, parse_number
from autograder.course.lms.roster import Person, header_of, people_in
from autograder.course.lms.roster_matching import Roster
from autograder.course.lms.statuses import status_of
from autograder.course.spreadsheets.csv_table import Rows, TableError

_EXCUSED = "ex", "n/a"  # Canvas: excused, and not assigned
_ATTEMPTED = "needs grading", "needs marking", "in progress"  # Blackboard
_EMPTY = "", "-", "'-", *_ATTEMPTED  # Moodle writes a dash, which it may escape


class ReviewRow(NamedTuple):
    """A zero, penalty or exception for the instructor to check. The points are not scaled."""

    what: str
    points: str
    time: str
    source: str


@dataclass(frozen=True)
class FinalGrade:
    """A student's grade.

    Attributes:
        pending: The reason why the points are not final, or an empty string.
        note: Details that `review` lacks, such as the parts of nbgrader's score.
        needs_review: Whether the instructor should look at the grade before uploading it.
        is_absent: Whether the grade is a zero because no submission was found.
        leftovers: The result files, if they have outlived the submission.
        review: The zeros, penalties and exceptions in a final grade.
        holds: The parts of `pending`. Their commands have STUDENT in place of the name.
    """

    student: str
    points: float
    max_points: float
    pending: str = ""
    note: str = ""
    needs_review: bool = False
    is_absent: bool = False
    leftovers: str = ""
    review: tuple[ReviewRow, ...] = ()
    holds: tuple[str, ...] = ()


class Change(NamedTuple):
    """A planned update of one student's gradebook cell, with its current content and the new grade."""

    row: int
    student: str
    old: str
    new: str
    grade: FinalGrade

    @property
    def is_same(self) -> bool:
        """Whether the cell already has this grade."""
        old, new = parse_number(self.old), parse_number(self.new)
        return old is not None and new is not None and math.isclose(old, new, abs_tol=1e-9)

    @property
    def replaces(self) -> bool:
        """Whether writing the grade would destroy a different value."""
        return self.old.casefold() not in _EMPTY and not self.is_same


@dataclass
class Plan:
    """The grades to enter into a gradebook, and the students who get no grade.

    Attributes:
        out_of: The value of a full score.
        pending: The reasons why grades are not final, each as `student: reason`.
        ambiguous: Grades that fit several students, or students with several grades.
        absent: Students in the gradebook who were not graded.
        unknown: Graded students who are not in the gradebook.
    """

    column: Column
    out_of: float
    changes: list[Change] = field(default_factory=list)
    pending: list[str] = field(default_factory=list)
    ambiguous: list[str] = field(default_factory=list)
    excused: list[str] = field(default_factory=list)
    absent: list[str] = field(default_factory=list)
    unknown: list[str] = field(default_factory=list)


def plan(
    rows: Rows, grades: Sequence[FinalGrade], lab: Lab, requested: str, out_of: float | None
) -> Plan:
    """Compute the changes to the gradebook without applying them.

    Raises:
        TableError: No column or several columns fit, a guessed column already has other values, or
            the column's maximum is unusable.
    """
    people = people_in(rows)
    if not people:
        raise TableError("It lists no students: export the gradebook with usernames or emails.")
    column = find_column(rows, header_of(rows), people, lab, requested)
    if column.problem and not out_of:
        raise TableError(
            f"{column.title!r} {column.problem}. Export a gradebook with the maximum points, "
            "or give the value of a full score with --out-of."
        )
    result = Plan(column, out_of or column.maximum or max(each.max_points for each in grades))
    owned = _match(grades, list(dict.fromkeys(people.values())), result)
    sign = _decimal_sign(rows)
    cells = {n: rows[n][column.index] if column.index < len(rows[n]) else "" for n in people}
    for row, person in people.items():
        if person not in owned:
            result.absent.append(person.shown)
        elif cells[row].casefold() in _EXCUSED:
            result.excused.append(person.shown)
        elif (grade := owned[person]) and grade.pending:
            holds = [*(grade.holds or [grade.pending])]
            holds += [] if cells[row].casefold() in _EMPTY else [f"the cell keeps {cells[row]}."]
            result.pending += [f"{grade.student}: {hold}" for hold in holds]
        elif grade:
            value = grade.points * result.out_of / (grade.max_points or 1)
            text = f"{value:.2f}".rstrip("0").rstrip(".").replace(".", sign)
            change = Change(row, person.shown, cells[row], text, grade)
            if not change.is_same and (obstacle := _obstacle(change, person, column)):
                result.pending.append(f"{grade.student}: {obstacle}.")
            else:
                result.changes.append(change)
    ours = {change.row for change in result.changes if change.is_same}
    filled = [n for n, cell in cells.items() if cell.casefold() not in (*_EMPTY, *_EXCUSED)]
    if column.is_guess and (others := [n for n in filled if n not in ours]):
        raise TableError(
            f"{column.title!r} may not be the column for {lab.assignment}, and it already has "
            "other values, "
            f"such as {cells[others[0]]} for {people[others[0]].shown}. Name the column with --column."
        )
    return result


def _obstacle(change: Change, person: Person, column: Column) -> str:
    """Return the reason why the student's own row rules out the new grade, or an empty string."""
    is_attempted = change.old.casefold().startswith(_ATTEMPTED)
    if change.grade.is_absent and (is_attempted or status_of(person).has_work):
        shown = change.old if is_attempted else person.status or person.modified
        return (
            f"no submission was graded, but the gradebook has {shown!r}; "
            f"import a new download, or enter {change.new} in the cell"
        )
    if person.is_locked:
        return f"Moodle would ignore {change.new}; unlock the grade, and export the worksheet again"
    if column.scale and change.new not in column.scale:
        return (
            f"Moodle would ignore {change.new}, which is not on the assignment's scale; "
            "grade the assignment in points, and export the worksheet again"
        )
    return ""


def held_back(grade: FinalGrade, lab: Lab, results: Path, has_questions: bool) -> FinalGrade:
    """Return the grade, marked as pending if `autograder import` has put it in doubt.

    That is the case if the import moved the graded files away, or if the student has no points and
    may own a file that is still unassigned (`has_questions`). `results` is the directory with all
    labs' results.
    """
    moved = results / lab.assignment / "replaced" / grade.student
    submitted = results.parent / "submitted"
    if grade.pending or (submitted / grade.student / lab.assignment).is_dir():
        return grade
    if grade.points and submitted.is_dir() and moved.is_dir():
        return replace(grade, pending=f"import has moved the graded files to {moved}")
    if has_questions and not grade.points:
        return replace(grade, pending="may own a file that import has not assigned")
    return grade


def _match(
    grades: Sequence[FinalGrade], people: Sequence[Person], result: Plan
) -> dict[Person, FinalGrade | None]:
    """Pair the gradebook's students with their grades. None means that the pairing is ambiguous.

    Ambiguous grades and grades of unknown students are also recorded in `result`.
    """
    roster = Roster(people)
    found: dict[Person, list[FinalGrade]] = defaultdict(list)
    unsure: set[Person] = set()
    for grade in grades:
        owners = directory_owners(grade.student, roster)
        if len(owners) == 1:
            found[owners.pop()].append(grade)
        elif owners:
            unsure |= owners
            shown = " and ".join(sorted(person.shown for person in owners))
            result.ambiguous.append(f"{grade.student} fits {shown}")
        elif grade.points or grade.pending or not grade.is_absent:  # otherwise the student has left
            remedy = f": if this is no student, delete {grade.leftovers}, and grade again"
            result.unknown.append(grade.student + (remedy if grade.leftovers else ""))
    for person, own in found.items():
        # Two rosters may list a student under two names, only one of which has the work.
        own[:] = [each for each in own if each.points or each.pending or not each.is_absent] or own[
            :1
        ]
        if len(own) > 1:
            names = " and ".join(grade.student for grade in own)
            result.ambiguous.append(f"{person.shown} was graded as {names}")
    return dict.fromkeys(unsure) | {
        p: own[0] if len(own) == 1 else None for p, own in found.items()
    }


def directory_owners(directory: str, roster: Roster) -> set[Person]:
    """Return the students whom a graded directory may belong to."""
    # A numbered namesake's key depends on the order of rows, so it identifies nobody in another table.
    found = {p for p in roster.look_up(directory) if p.ids or not re.search(r" \(\d+\)\Z", p.key)}
    if found:
        return found
    if namesakes := roster.named(re.sub(r" \(\d+\)\Z", "", directory)):
        return namesakes if len(namesakes) > 1 else set()
    # Without a roster, `import` names a directory by the platform's name and id.
    name, _, id = directory.rpartition(" ")
    return roster.named(name) & roster.with_id(id, "number", "participant")


def _decimal_sign(rows: Rows) -> str:
    numbers = (NUMBER.match(cell) for row in rows for cell in row if not THOUSANDS.match(cell))
    signs = [found[1] for found in numbers if found]
    return "," if signs.count(",") > signs.count(".") else "."


def save(file: Path, data: bytes) -> Path:
    """Replace a file's content after copying it to a new backup, and return the backup's path.

    Both files become private, except to a group that may edit the gradebook.
    """
    real = file.resolve()
    old, mode = real.read_bytes(), real.stat().st_mode
    backup = new_backup(file)
    try:
        for path, content in ((backup, old), (real, data)):
            write_bytes(path, content)
            if mode & stat.S_IWGRP:
                path.chmod(mode & ~stat.S_IRWXO)
    except BaseException:
        with suppress(OSError):
            if real.read_bytes() == old:
                backup.unlink()
        raise
    return backup
