"""`whose.csv`, the table in which the instructor specifies the owners of ambiguous submissions.

An answer applies to one lab, because teams change. Earlier releases wrote no `lab` column; their
answers are read as having an empty lab. If an answer applies only to certain contents, its `why` cell
ends with their digest. A column of its own would break scripts that append rows.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from pathlib import Path

from autograder.base.catalog import assignment_named
from autograder.course.files import writing_csv
from autograder.course.lms.platform_naming import Submission
from autograder.course.spreadsheets.cells import escape_cell
from autograder.course.spreadsheets.column_labels import normalize_id
from autograder.course.spreadsheets.csv_table import TableError, read_tables, require_fit

HEADER = "file", "why", "one of", "lab", "student"
NOBODY = "-"
CHANGED = "its contents have changed since you answered"
_DIGEST = re.compile(r" ?\[contents (\w+)\]")

_Row = dict[str, str]


@dataclass(frozen=True)
class Question:
    """A request to the instructor to name a submission's owner, with the reason and the candidates."""

    submission: Submission
    why: str
    candidates: Collection[str] = ()
    digest: str = ""  # of the contents, if the answer will apply only to them


class Answers:
    """The owners that the instructor entered in `whose.csv`, as they apply to one lab.

    Methods identify a submission by `place`, its name in the `file` column.
    """

    def __init__(self, file: Path, lab: str) -> None:
        """Read the file if it exists. Raises `TableError` if it is unreadable or contradicts itself."""
        self.file = file
        self._lab = lab
        self._rows = _read(file) if file.exists() else []
        self._by_place: dict[str, list[_Row]] = defaultdict(list)
        self._changed = False
        seen: dict[tuple[str, str], str] = {}
        for row in self._rows:
            self._by_place[_cell(row["file"])].append(row)
            if row["lab"] and not assignment_named(row["lab"]):
                raise TableError(
                    f"{file} has {row['lab']!r} in the lab column, which is not a lab. Answers "
                    "belong in the student column."
                )
            answer = row["student"]
            if answer and seen.setdefault((row["file"], row["lab"]), answer) != answer:
                raise TableError(f"{file} has two different answers for {row['file']}: remove one.")

    def _find(self, place: str, lab: str) -> list[_Row]:
        return [row for row in self._by_place.get(_cell(place), ()) if row["lab"] == lab]

    def for_this_lab(self, place: str) -> str:
        """Return the owner entered for the submission `place` in this lab, or an empty string."""
        return next(filter(None, (row["student"] for row in self._find(place, self._lab))), "")

    def without_lab(self, place: str) -> str:
        """Return the owner from a row with an empty lab, unless this lab has a row for `place`."""
        rows = [] if self._find(place, self._lab) else self._find(place, "")
        return next(filter(None, (row["student"] for row in rows)), "")

    def has_answer(self, place: str) -> bool:
        """Return whether an owner was entered for the submission `place`, for this lab or no lab."""
        return bool(self.for_this_lab(place) or self.without_lab(place) or self.expired(place))

    def bind(self, place: str, digest: str) -> None:
        """Tie an answer to the contents with this digest, or clear it if it was for other contents."""
        for row in self._find(place, self._lab) or self._find(place, ""):
            if not (bound := _DIGEST.search(row["why"])):
                row["why"], self._changed = _with_digest(row["why"], digest), True
            elif row["student"] and bound[1] != digest:
                if not row["lab"]:  # the answer may still be right for another lab
                    self._rows.append(row := row | {"lab": self._lab})
                    self._by_place[_cell(place)].append(row)
                row.update(why=f"{CHANGED} {row['student']}", student="")

    def expired(self, place: str) -> str:
        """Return the answer that `bind` has cleared, or "" once there is a new one."""
        rows = [] if self.for_this_lab(place) else self._find(place, self._lab)
        return next(filter(None, map(_cleared_answer, rows)), "")

    def for_other_labs(self, place: str) -> list[str]:
        """Return hints for the instructor: the owners entered for `place` in other labs."""
        rows = self._by_place.get(_cell(place), ())
        return [
            f"the answer for {row['lab'] or 'an earlier lab'} was {row['student']}"
            for row in rows
            if row["student"] and row["lab"] != self._lab
        ]

    def confirm(self, place: str) -> None:
        """Set the lab to this one in the rows for the submission `place` that name no lab."""
        for row in self._find(place, ""):
            row["lab"], self._changed = self._lab, True

    def save(self, questions: Sequence[Question], add_lab_column: bool) -> None:
        """Replace this lab's open questions. All answers and all other labs' rows are kept."""
        rows = [
            row
            for row in self._rows
            if row["student"] or _cleared_answer(row) or row["lab"] not in ("", self._lab)
        ]
        if not (questions or add_lab_column or self._changed):
            return
        by_place: dict[str, list[Question]] = defaultdict(list)
        for question in questions:
            by_place[question.submission.place].append(question)
        for place, asked in by_place.items():
            row = next(iter(self._find(place, self._lab)), {"file": place, "lab": self._lab})
            why = "; ".join(dict.fromkeys(question.why for question in asked))
            row["why"] = _with_digest(why, asked[0].digest)
            row["one of"] = ", ".join(dict.fromkeys(k for each in asked for k in each.candidates))
            rows += [] if row.get("student") or _cleared_answer(row) else [row]
        columns = list(dict.fromkeys([*HEADER, *(label for row in rows for label in row)]))
        with writing_csv(self.file) as sheet:
            sheet.writerow(map(escape_cell, columns))
            sheet.writerows([escape_cell(row.get(label, "")) for label in columns] for row in rows)


def _with_digest(why: str, digest: str) -> str:
    return f"{why} [contents {digest}]".strip() if digest else why


def _cleared_answer(row: _Row) -> str:
    why = _DIGEST.sub("", row["why"])
    return why.removeprefix(CHANGED).strip() if why.startswith(CHANGED) else ""


def _cell(text: str) -> str:
    """Normalize text as writing it to `whose.csv` and reading it back would, for comparisons."""
    return _unquoted(escape_cell(text).strip())


def _unquoted(cell: str) -> str:
    return cell[1:] if cell.startswith("'") and escape_cell(cell[1:]) == cell else cell


def _read(file: Path) -> list[_Row]:
    rows = next((rows for _, rows in read_tables(file)), [])
    if not rows:
        return []
    headers = ([normalize_id(cell) for cell in row] for row in rows)
    at, header = next(
        ((n, h) for n, h in enumerate(headers) if {"file", "student"} <= {*h}), (0, [])
    )
    if not header:
        raise TableError(f"{file} needs a header with the columns file and student.")
    found = []
    for cells in rows[at + 1 :]:
        row = dict.fromkeys(HEADER, "")
        for n, cell in enumerate(cells):
            label = header[n] if n < len(header) else ""
            if label or cell:
                row[label or f"column {n + 1}"] = _unquoted(cell)
        # A team that was typed without quotes spills into further cells.
        if header[-1] == "student":
            spilled = [row.pop(f"column {n + 1}", "") for n in range(len(header), len(cells))]
            row["student"] = ", ".join(filter(None, [row["student"], *spilled]))
        else:
            require_fit(file, rows[at], cells)
        found.append(row | {"lab": normalize_id(row["lab"])})
    return found
