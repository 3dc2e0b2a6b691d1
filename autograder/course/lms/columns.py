"""Selection of the gradebook column for a lab's grades, and detection of its maximum points."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from autograder.base.catalog import Lab
from autograder.course.lms.worksheet import time_column
from autograder.course.spreadsheets.column_labels import (
    GRADE,
    IDS,
    NAMES,
    POINTS_POSSIBLE,
    SCALE,
    kind_of,
    normalize_name,
    unaccented_name,
)
from autograder.course.spreadsheets.csv_table import Rows, TableError

NUMBER = re.compile(r"-?\d+(?:([.,])\d+)?\Z")
THOUSANDS = re.compile(r"[1-9]\d{0,2}[.,]\d{3}\Z")  # or three decimals: `1,000` is ambiguous
_MAXIMUM = re.compile(r"(?:MaxPoints|Total Pts): ?([\d.,]+)", re.I)  # Brightspace, Blackboard
# Titles of columns that cannot hold points: totals, feedback, percentages and letter grades.
_NO_POINTS = re.compile(
    r"Total Pts: (?:up to|0 Text)"  # Blackboard
    r"|(?:Numer|Denomin)ator\Z"  # Brightspace
    r"|\AFeedback: |\((?:percent|porcent|pourcent|prozent|letter|l?letra|lettre|"  # Moodle
    r"ehuneko|portzent|nota alfab|graduatoria |"
    r"процент|буква|百分比|分数段|パーセン|文字|백분율|문자)\w*\)\Z"
    r"|\AAufgabe:.*\(Note\)\Z",
    re.IGNORECASE,
)
_DETAILS = re.compile(r"<[^<>]*>\Z")  # Brightspace: these attributes include the column's category
# The parts that Canvas, Blackboard, Brightspace and Moodle add to the title of an assignment.
_DECORATION = re.compile(
    r"\(\d+\)\Z|\[Total Pts:.*|Points Grade\b.*|\(\d+ \w+\)\Z"
    r"|\A(?:assignment|aufgabe|devoir|tarea|tarefa|compito|opdracht|задание|作业|課題|과제) ?:"
    r"|\((?:real|punkte|brut|reale|erreala|punteggio|reëel|значение|分数|実データ|실점수)\)\Z",
    re.IGNORECASE,
)
_FILLER = re.compile(r"(?:lab|labs|assignment|homework|hw|project|grade|points|score)?\d*\Z")
_OTHER_WORK = re.compile(
    r"\b(?:quiz\w*|exam|midterm|paper|reading|essay|survey|discussion|presentation|klausur|examen)\b",
    re.IGNORECASE,
)
_MAX_TITLE = 300  # the maximum number of characters to search


@dataclass(frozen=True)
class Column:
    """The gradebook column that was chosen for a lab's grades.

    Attributes:
        maximum: Its maximum, if the gradebook states one.
        is_guess: Whether its title differs from both the requested title and the lab's name.
        rivals: The titles of the other columns that could hold grades.
        scale: The only values that Moodle accepts, if the assignment is graded on a scale.
        problem: The reason why the value of a full score must be given, or an empty string.
    """

    index: int
    title: str
    maximum: float | None
    is_guess: bool
    rivals: Sequence[str]
    scale: Sequence[str] = ()
    problem: str = ""

    @property
    def is_only_grade(self) -> bool:
        """Whether its title is just `Grade`, as in a worksheet for one assignment."""
        return unaccented_name(self.title[:_MAX_TITLE].partition("(")[0]) in GRADE


def find_column(
    rows: Rows, header: int, students: Collection[int], lab: Lab, requested: str
) -> Column:
    """Find the column titled `requested`, or else the only column whose title has the lab's name.

    `header` and `students` are row numbers. Raises `TableError` unless exactly one column fits.
    """
    titles = [title[:_MAX_TITLE] for title in rows[header]] if header >= 0 else []
    free = [n for n, title in enumerate(titles) if title and not kind_of(title)]
    others = [row for n, row in enumerate(rows) if n > header and n not in students]
    maxima = next(filter(is_maximum_row, others), [])
    totals = {n for n, cell in enumerate(maxima) if cell.startswith("(")}  # Canvas: `(read only)`
    graded = [n for n in free if n not in totals and not _NO_POINTS.search(titles[n])]
    names = {normalize_name(lab.name), normalize_name(lab.title)}
    if lab.milestone:  # a column with only the lab's name is for the whole lab
        names = {normalize_name(lab.assignment), normalize_name(lab.milestone)}
    if requested:
        found, is_guess = _requested(titles, requested)
    else:
        found = [
            n for n in graded if _mentions(titles[n], names) and not _OTHER_WORK.search(titles[n])
        ]
        milestones = {name + normalize_name(each) for name in names for each in lab.milestones}
        found = [n for n in found if not _is_just(titles[n], milestones)] or found
        found = found or [n for n in free if unaccented_name(titles[n]) in GRADE]
        is_guess = not all(_is_just(titles[n], names) for n in found)
    found = [n for n in found if n in graded] or found
    if len(found) != 1:
        known = ", ".join(repr(titles[n]) for n in found or graded or free) or "none"
        problem = f"{len(found)} columns fit" if found else "No column fits"
        raise TableError(
            f"{problem} {requested or lab.milestone or lab.title!r}: name one with --column. "
            f"The columns are {known}."
        )
    (at,) = found
    if kind_of(titles[at]) in (*IDS, *NAMES):
        raise TableError(
            f"The column {titles[at]!r} identifies the students, so it cannot hold grades."
        )
    rivals = [titles[n] for n in graded if n != at and _looks_graded(titles[n])]
    if any(re.match("Manual Posting.", cell) for cell in _cells(others, at)):
        raise TableError(
            f"Canvas hides the scores in {titles[at]!r}, because grading is anonymous. "
            "Turn that off, and export the gradebook again."
        )
    column = Column(at, rows[header][at], None, is_guess, rivals)
    return _with_maximum(column, titles, [rows[n] for n in students], maxima)


def _requested(titles: Sequence[str], requested: str) -> tuple[list[int], bool]:
    """Return the columns whose titles best match `--column`, and whether the match is weak.

    A match is weak if the requested text appears only inside a word.
    """
    columns = [(n, title.casefold()) for n, title in enumerate(titles)]
    requested = requested.strip().casefold()[:_MAX_TITLE]
    exact = [n for n, title in columns if title == requested]
    bare = [n for n, title in columns if _DECORATION.sub("", title).strip() == requested]
    partial = [(n, title) for n, title in columns if requested in title and not kind_of(title)]
    words = [n for n, title in partial if re.search(rf"(?<!\w){re.escape(requested)}(?!\w)", title)]
    best = exact or bare or words
    return best or [n for n, _ in partial], not best


def _words(title: str) -> list[str]:
    words = map(normalize_name, re.split(r"[\s:()\[\]_,/-]+", _DETAILS.sub("", title)))
    return [word for word in words if word]


def _mentions(title: str, names: set[str]) -> bool:
    """Return whether consecutive words of a title spell one of the names."""
    words = _words(title)
    runs = (words[n : n + length] for n in range(len(words)) for length in range(1, 9))
    return any("".join(run) in names for run in runs)


def _is_just(title: str, names: set[str]) -> bool:
    """Return whether a column title is just one of the lab's `names`, ignoring words like `Lab 3`."""
    words = _words(_DECORATION.sub("", title))
    return "".join(word for word in words if not _FILLER.match(word)) in names


def _looks_graded(title: str) -> bool:
    return bool(_DECORATION.search(title) or re.search(r"\d", title))


def is_maximum_row(row: Sequence[str]) -> bool:
    """Return whether a row that is no student's has the columns' maximum points."""
    labeled = any(unaccented_name(cell[:_MAX_TITLE]) in POINTS_POSSIBLE for cell in row)
    return labeled or any(re.fullmatch(r"\(\D+\)", cell) for cell in row)


def _with_maximum(
    column: Column, titles: Sequence[str], students: Rows, maxima: Sequence[str]
) -> Column:
    at = column.index
    if found := _MAXIMUM.search(titles[at]):
        return _with_stated(column, found[1])
    if at < len(maxima):
        return _with_stated(column, maxima[at])
    if not column.is_only_grade:
        return column
    # A worksheet for one assignment repeats the maximum or the scale in every row.
    stated = _cells(students, at + 1)
    if unaccented_name("".join(titles[at + 1 : at + 2])) in SCALE:
        scale = [value.strip() for cell in stated for value in cell.splitlines()]
        return replace(column, scale=scale, problem="is graded on a scale, not in points")
    kinds = list(map(kind_of, titles))
    if "maximum" in kinds:
        stated = _cells(students, kinds.index("maximum"))
    elif "participant" not in kinds or not any(map(NUMBER.match, stated)):
        return column
    # Moodle may write three decimals, but it never groups thousands.
    values = set(map(_positive if time_column(titles) is None else parse_number, stated))
    if len(values) > 1 or None in values:
        shown = " or ".join(map(repr, stated[:3]))
        return replace(column, problem=f"has an unclear maximum, {shown}")
    return replace(column, maximum=next(iter(values), None) or None)


def _with_stated(column: Column, text: str) -> Column:
    is_unclear = text and (THOUSANDS.match(text) or parse_number(text) is None)
    problem = f"has an unclear maximum, {text!r}" if is_unclear else ""
    return replace(column, maximum=_positive(text), problem=problem)


def _cells(rows: Sequence[Sequence[str]], at: int) -> list[str]:
    """Return the distinct values in a column, except for the empty one."""
    return sorted({row[at] for row in rows if at < len(row) and row[at]})


def _positive(text: str) -> float | None:
    return None if THOUSANDS.match(text) else parse_number(text) or None


def parse_number(text: str) -> float | None:
    """Parse a number with a decimal point or a decimal comma, or return None."""
    return float(text.replace(",", ".")) if NUMBER.match(text) else None
