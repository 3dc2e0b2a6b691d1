"""Read access to a class's stored results and reports, from `grade-class` or from nbgrader."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from autograder.catalog import Lab
from autograder.course.errors import CourseError
from autograder.course.grades.final_grades import GRADE_CLASS, NBGRADER, open_term
from autograder.course.grades.ledger import LEDGER_FILE
from autograder.course.grades.nbgrader_scores import DATABASE, VERDICTS
from autograder.course.grades.term import Term
from autograder.course.runner.result_store import Record, ResultStore, StoredStudent
from autograder.course.settings.course_toml import CourseSettings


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

    def page_problem(self, owner: StoredStudent, record: Record, submitted: Path, lab: Lab) -> str:
        """Return the reason why the report of a final grade cannot be sent, or an empty string."""
        page = self.page(owner, record)
        if not (submitted / record.student).is_dir():
            return f"is no longer in {submitted}"
        if record.result.undecided:
            return "has undecided tests"
        inputs = [self.store.file(owner)]
        if self.source == NBGRADER:  # its scores change without a new record or page
            inputs += filter(Path.exists, [self.course / DATABASE, self.store.folder / LEDGER_FILE])
        if not page.is_file() or page.stat().st_mtime < max(p.stat().st_mtime for p in inputs):
            command = "nbgrader generate_feedback" if self.source == NBGRADER else GRADE_CLASS
            return f"the report is missing or out of date: run {command}"
        return ""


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
