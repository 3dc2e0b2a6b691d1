"""The rows of the class tables."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.verdict import Grade, Verdict
from autograder.course.grades.policy import Statement
from autograder.course.runner.grade_one import GradingStatus
from autograder.course.runner.result_store import Record
from autograder.course.settings.grading_config import UNCONFINED
from autograder.course.spreadsheets.cells import MAX_CELL_LENGTH


class TestScore(msgspec.Struct, frozen=True):
    """One test's entry in a row."""

    __test__ = False

    name: str
    points: int
    max_points: int
    verdict: Verdict


class _LastColumns(msgspec.Struct, frozen=True, kw_only=True):
    """The fields that follow the tests' columns, so that no released column moves."""

    broken_guarantees: list[str] | None = None  # None if a failed test has no failure record


class Row(_LastColumns, frozen=True):
    """One student's row. `undecided_points` are included in `max_points` but not in `points`.

    The field names are the CSV columns and JSON keys, and must not change.
    """

    student: str
    points: int
    max_points: int
    undecided_points: int
    status: GradingStatus
    sandbox: str
    unconfined: bool
    secret: str
    suite: str
    hand_in: str
    findings: list[str]
    trouble: str
    tests: list[TestScore]


class PolicyRow(Row, frozen=True):
    """A row with the grade after the safety cap, the late penalty, the check-off and adjustments."""

    final_points: float
    explanation: list[str]
    pending: list[str]


def with_statement(row: Row, statement: Statement) -> PolicyRow:
    """Add a student's final grade to a row."""
    fields = msgspec.structs.asdict(row)
    return PolicyRow(
        **fields,
        final_points=statement.points,
        explanation=statement.steps,
        pending=statement.pending,
    )


def build_row(record: Record, grade: Grade) -> Row:
    """Build a student's row from a record and its weighted grade."""
    (lab,) = grade.labs
    result = record.result
    is_known = all(t.failure for t in lab.tests if t.verdict is Verdict.FAIL and t.max_points)
    return Row(
        student=line(record.student, MAX_SENTENCE),
        points=lab.points,
        max_points=lab.max_points,
        undecided_points=sum(t.max_points for t in lab.tests if t.verdict is Verdict.UNKNOWN),
        status=result.status,
        sandbox=record.sandbox,
        unconfined=record.sandbox == UNCONFINED,
        secret=result.secret,
        suite=grade.provenance.suite,
        hand_in=result.hand_in,
        findings=[*result.findings, *grade.problems],
        trouble=result.trouble,
        tests=[TestScore(t.name, t.points, t.max_points, t.verdict) for t in lab.tests],
        broken_guarantees=lab.broken_guarantees if is_known else None,
    )


def header_row(tests: Sequence[str]) -> list[str]:
    """Return the column names: the fields of a row, with one column per test."""
    return [*_first_columns(), *tests, *_LastColumns.__struct_fields__]


def _first_columns() -> list[str]:
    fields = Row.__struct_fields__
    names = list(fields[: fields.index("tests")])
    # Next to the name, because the final grade is the column that people look for.
    names[1:1] = [name for name in PolicyRow.__struct_fields__ if name not in fields]
    return names


def row_cells(row: PolicyRow, tests: Sequence[str]) -> list[str | float]:
    """Return a row's cells for `header_row(tests)`.

    An undecided test has "?" instead of points, and a test that counts only for other rows is empty.
    """
    fields = [_cell_value(getattr(row, name)) for name in _first_columns()]
    scores: dict[str, str | float] = {
        test.name: "?" if test.verdict is Verdict.UNKNOWN else test.points for test in row.tests
    }
    fields += [scores.get(name, "") for name in tests]
    broken = row.broken_guarantees
    return [*fields, "?" if broken is None else _cell_value("; ".join(broken))]


def _cell_value(value: object) -> str | float:
    """Return a number without a needless `.0`, and any other value as one line of text."""
    if type(value) is int or type(value) is float:
        return int(value) if value % 1 == 0 else value
    return line(_cell_text(value), MAX_CELL_LENGTH)


def _cell_text(value: object) -> str:
    if isinstance(value, list):
        return " ".join(map(str, value))
    if isinstance(value, bool):
        return "yes" if value else "no"
    return str(value.value if isinstance(value, GradingStatus) else value)


def row_json(row: Row) -> str:
    """Serialize a row as JSON."""
    return msgspec.json.encode(row).decode()
