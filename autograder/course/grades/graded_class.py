"""Read access to a class's stored results and reports, from `grade-class` or from nbgrader."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from autograder.course.errors import CourseError
from autograder.course.files import EMPTY_SUBMISSION_HASH, STAMP_START
from autograder.course.grades.final_grades import GRADE_CLASS, NBGRADER, open_term
from autograder.course.grades.grade_migration import GradeMigration
from autograder.course.grades.nbgrader_scores import DATABASE, VERDICTS
from autograder.course.grades.page_stamps import (
    Cell,
    class_stamp,
    nbgrader_stamp,
    read_cells,
)
from autograder.course.grades.policy import Statement
from autograder.course.grades.term import Term
from autograder.course.grades.unstamped_pages import shows_notebook, shows_verdicts
from autograder.course.runner.result_store import Record, ResultStore, StoredStudent
from autograder.course.settings.course_toml import CourseSettings, apply_weights


@dataclass(frozen=True)
class GradedClass:
    """The results of one assignment.

    Attributes:
        source: The tool that graded it, `GRADE_CLASS` or `NBGRADER`.
        course: The directory that contains `results/` and nbgrader's directories.
    """

    name: str
    source: str
    course: Path
    store: ResultStore

    def term(self, settings: CourseSettings, *batches: Path) -> Term:
        """Return the facts from which these results' grades are derived."""
        database = self.course / DATABASE if self.source == NBGRADER else None
        return open_term(settings, self.name, self.store.folder.parent, database, batches)

    def records(self) -> Iterator[tuple[StoredStudent, Record]]:
        """Yield the records in name order. Raises `CourseError` if one is damaged."""
        for owner in sorted(self.store.others([])):
            if (record := self.store.read(owner)) is None:
                raise CourseError(f"{self.store.file(owner)} cannot be read: grade again.")
            yield owner, record

    def page(self, owner: StoredStudent, record: Record) -> Path:
        """Return the path of a student's report."""
        if self.source == GRADE_CLASS:
            return self.store.page(owner)
        directory = self.course / "feedback" / record.student / self.name
        return directory / f"{record.result.lab}.html"

    def page_problem(
        self,
        owner: StoredStudent,
        record: Record,
        submitted: Path,
        term: Term,
        grade: Statement | None,
    ) -> str:
        """Return the reason why the report of a final grade cannot be sent, or an empty string."""
        is_empty = record.result.hand_in == EMPTY_SUBMISSION_HASH
        is_absent = is_empty and record.student in term.arrivals.evidence.enrolled
        if not (is_absent or (submitted / record.student).is_dir()):
            return f"is no longer in {submitted}"
        if record.result.undecided:
            return "has undecided tests"
        try:
            if grade and self._is_current(owner, record, term, grade):
                return ""
        except PermissionError as error:
            return f"the report cannot be read: {error.strerror}"
        except (OSError, ValueError):
            pass
        command = "nbgrader generate_feedback" if self.source == NBGRADER else GRADE_CLASS
        return f"the report is missing or out of date: run {command}"

    def _is_current(
        self, owner: StoredStudent, record: Record, term: Term, grade: Statement
    ) -> bool:
        page = self.page(owner, record).read_text("utf-8").rstrip()
        settings, has_policy = term.arrivals.settings, term.arrivals.policy.rules.has_policy
        explanation = grade.explanation(has_policy)
        is_unstamped = STAMP_START not in page and page.endswith("</html>")
        if self.source == NBGRADER:
            directory = self.course / VERDICTS.parent / record.student / self.name
            notebook, cells = (
                directory / f"{term.lab.name}.ipynb",
                self._cells.get(record.student, []),
            )
            if is_unstamped:
                total = grade.points, grade.max_points
                return shows_notebook(page, notebook, cells, total, explanation)
            return nbgrader_stamp(notebook, record.result.hand_in, grade, has_policy, cells) in page
        if is_unstamped:
            graded = apply_weights(
                settings, GradeMigration(term.lab).as_graded(record.result.grade)
            )
            return shows_verdicts(page, record.result, graded, explanation)
        return (
            class_stamp(self.store.file(owner), grade, has_policy, settings.of(term.lab.name))
            in page
        )

    @cached_property
    def _cells(self) -> dict[str, list[Cell]]:
        return read_cells(self.course, self.name)


def open_graded_class(name: str, results: Path, source: str | None) -> GradedClass:
    """Open an assignment's results. Without a `source`, nbgrader's are preferred, as in `marks`.

    Raises:
        CourseError: If the assignment has not been graded.
    """
    directories = {NBGRADER: results.parent / VERDICTS / name, GRADE_CLASS: results / name}
    for tool, directory in directories.items():
        if source in (None, tool) and any(directory.glob("students/*.json")):
            return GradedClass(name, tool, results.parent, ResultStore(directory))
    raise CourseError(
        f"{directories[source or GRADE_CLASS]} has no results: grade the class first."
    )
