"""An assignment's grades with their origins, and the differences from the grades last reported."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import msgspec

from autograder.course.errors import CourseError
from autograder.course.files import read_optional, write_json
from autograder.course.grades.policy import Policy, Statement
from autograder.course.grades.verdicts import Origin, read_rows
from autograder.course.submissions.findings import Moment
from autograder.course.submissions.receipts import Times

LEDGER_FILE = "policy.json"


class Ledger(msgspec.Struct):
    """The grades of one assignment. `LEDGER_FILE` has those that the tables and reports show.

    Attributes:
        statements: The grades by student.
        times: The submission times by student. See `read_last_seen`.
        warnings: Problems with the settings that concern no graded student.
        origins: The inputs of each student's points, which explain a later change.
        batches: The directory in which each student's submission was found.
        has_policy: Whether the course had set a safety cap, a deadline, a check-off or adjustments.
        settings: The path of the settings file, or "".
        suite: The version of the suite that wrote the tables.
        zeros: For each final zero, the time up to which the student's uploads were known.
        earlier: The points in former tables. Only an earlier release wrote and used them.
    """

    statements: dict[str, Statement] = {}
    times: dict[str, Times] = {}
    warnings: list[str] = []
    origins: dict[str, Origin] = {}
    batches: dict[str, str] = {}
    has_policy: bool = True
    settings: str = ""
    suite: str = ""
    zeros: dict[str, Moment] = {}
    earlier: dict[str, list[tuple[float, float]]] = {}

    def batch(self, student: str, course: Path) -> Path:
        """Return the directory in which a student's submission was last found."""
        return course / self.batches.get(student, "submitted")

    def problems(self) -> Iterator[str]:
        """Yield everything that the instructor must review before the grades are final."""
        yield from self.warnings
        by_hold: dict[str, list[str]] = {}
        for student, statement in self.statements.items():
            for hold in statement.holds():
                by_hold.setdefault(hold, []).append(student)
        for hold, students in by_hold.items():
            yield f"Held ({len(students)}): {', '.join(students)}: {hold}"

    def changes(self, old: Ledger) -> dict[str, str]:
        """Describe each grade that has changed or become final since `old`, by student."""
        changes = {}
        for name, new in self.statements.items():
            was = old.statements.get(name)
            if not (was and was.max_points and new.max_points):
                continue
            is_same = (was.points, was.max_points) == (new.points, new.max_points)
            if is_same and (new.pending or not was.pending):
                continue
            reasons = self.origins.get(name, Origin()).changes(old.origins.get(name, Origin()))
            before, after = old.batches.get(name), self.batches.get(name)
            if before and after and before != after:
                reasons.append(f"The files in {after} count instead of those in {before}.")
            if not new.pending:  # a held grade lacks some steps
                dropped = " ".join(step for step in was.steps if step not in new.steps)
                added = [step for step in new.steps if step not in was.steps]
                reasons += added if added or not dropped else [f"This no longer applies: {dropped}"]
            if was.is_held_for("doubt") and not new.pending:
                reasons.append(f"It was held because {' and '.join(was.pending)}.")
            if not (reasons or was.pending or new.pending):
                reasons = ["The tests' results or points have changed."]
            changes[name] = " ".join([f"{name}: {_difference(was, new)}.", *reasons])
        return changes

    def save(self, policy: Policy, directory: Path) -> None:
        """Check the policy's names against the graded students, and write the file."""
        self.warnings = policy.warnings(self.statements)
        if self != read_ledger(directory):
            write_json(directory / LEDGER_FILE, self)


def _difference(old: Statement, new: Statement) -> str:
    """Return a text such as `100 -> 90` or `held -> 90`. A held grade's points are provisional."""
    if bool(old.pending) != bool(new.pending):
        return f"held -> {new.points:g}" if old.pending else f"{old.points:g} -> held"
    text = f"{old.points:g} -> {new.points:g}"
    if new.max_points != old.max_points:
        text += f", now out of {new.max_points:g} instead of {old.max_points:g}"
    return f"{text}, still held" if new.pending else text


def read_ledger(directory: Path) -> Ledger | None:
    """Return the ledger in an assignment's results, if any. Raises `CourseError` if it is unusable."""
    return read_optional(directory / LEDGER_FILE, Ledger, "grade the class again")


def last_reported(directory: Path) -> Ledger:
    """Return the grades last reported. Without a ledger, as in earlier releases, the table has them."""
    if ledger := read_ledger(directory):
        return ledger
    try:
        rows = read_rows(directory).items()
    except CourseError:  # grading rebuilds the table
        return Ledger(has_policy=False)
    statements = {
        name: Statement(
            row.points,
            row.points if row.final_points is None else row.final_points,
            row.max_points,
            row.explanation,
            row.pending,
        )
        for name, row in rows
    }
    origins = {name: Origin(row.hand_in or None, row.suite or None) for name, row in rows}
    has_policy = any(row.final_points is not None for _, row in rows)
    return Ledger(statements, origins=origins, has_policy=has_policy)
