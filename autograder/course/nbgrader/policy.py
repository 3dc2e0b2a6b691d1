"""The course's deadlines, check-offs and adjustments in nbgrader's gradebook.

Their net effect is stored as the submission's late penalty, which is negative for a gain. That value is
always computed from the score and replaced, so it cannot be applied twice.
"""

from __future__ import annotations

import re
import tempfile
from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import partial
from glob import glob
from logging import WARNING, Logger
from pathlib import Path
from typing import Any

from nbformat import NotebookNode
from nbformat.v4 import new_markdown_cell
from nbgrader.api import Gradebook, SubmittedAssignment
from nbgrader.coursedir import CourseDirectory
from nbgrader.plugins import CsvExportPlugin, LateSubmissionPlugin
from nbgrader.preprocessors import AssignLatePenalties
from sqlalchemy import text
from traitlets import List
from traitlets.config import LoggingConfigurable

from autograder.catalog import LABS, Lab
from autograder.course.errors import CourseError
from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.ledger import Ledger, read_ledger
from autograder.course.grades.nbgrader_scores import MAXIMA, NOTEBOOKS, build_scores
from autograder.course.grades.policy import Policy, load_policy
from autograder.course.grades.term import Term
from autograder.course.nbgrader.due_dates import sync_due_date
from autograder.course.nbgrader.feedback_html import escape_all
from autograder.course.nbgrader.generate_feedback import FeedbackPreprocessor
from autograder.course.nbgrader.jobs import RESULTS_DIR
from autograder.course.nbgrader.paths import step_directory, student_of
from autograder.course.nbgrader.points import load_course_settings
from autograder.course.nbgrader.preprocessors import Processed, Resources
from autograder.course.submissions.batches import Located
from autograder.course.submissions.students import Student

_Key = tuple[str, str]  # the assignment of an exported row, and the cells that name its student
# nbgrader quotes no cell, so the student's name may contain commas.
_ROW = re.compile(
    r"(?P<assignment>[^,]*)(,[^,]*){2},(?P<student>.*)(,[^,]*){2},(?P<score>[^,]*),[^,]*"
)


class _Penalties(AssignLatePenalties):  # type: ignore[misc]  # nbgrader has no types
    display_data_priority: Any = List().tag(config=True)  # or `generate_feedback` logs a warning


def has_own_late_policy(parent: LoggingConfigurable) -> bool:
    """Return whether nbgrader is configured to assign late penalties itself."""
    plugin = _Penalties(parent=parent).plugin_class
    return plugin is not LateSubmissionPlugin or plugin(parent=parent).penalty_method != "none"


def find_policy(course: CourseDirectory, assignment: str) -> Policy | None:
    """Return an assignment's policy, if course.toml has one. Raises `CourseError` if it is unusable."""
    root = Path(course.root)
    return load_policy(load_course_settings(root), assignment, root / "results")


def _results(course: CourseDirectory, assignment: str) -> Path:
    return Path(course.root, course.autograded_directory, RESULTS_DIR, assignment)


def _submissions(course: CourseDirectory, lab: Lab) -> dict[str, Located]:
    """List an assignment's submissions, in whichever directory structure nbgrader is set to use."""
    found = {}
    for directory in map(
        Path, sorted(glob(str(step_directory(course, "submitted", "*", lab.assignment))))
    ):
        name = student_of(course, "submitted", directory, lab.assignment)
        if name and directory.is_dir():
            found[name] = Located(Student(name, directory.parent), directory)
    return found


def _open_term(course: CourseDirectory, assignment: str, gradebook: Gradebook) -> Term:
    root = Path(course.root)
    settings, layout = load_course_settings(root), partial(_submissions, course)
    arrivals = Arrivals(settings, settings.assignment(assignment), root / "results", layout=layout)
    rows = (
        gradebook.db.execute(text(query), {"lab": assignment}).all()
        for query in (MAXIMA, NOTEBOOKS)
    )
    return Term(arrivals, _results(course, assignment), build_scores(*rows), is_grading=True)


def prepare_ledger(course: CourseDirectory, assignment: str, log: Logger) -> None:
    """Before grading without a policy, undo an old one, or record the scores if nothing has yet."""
    directory = _results(course, assignment)
    if directory.is_dir() and find_policy(course, assignment) is None:
        ledger = read_ledger(directory)
        if ledger is None or ledger.has_policy:
            apply_policy(course, assignment, log)


def apply_policy(
    course: CourseDirectory, assignment: str, log: Logger, graded: Collection[str] = ()
) -> Ledger:
    """Derive all grades, store the policy's effect in the gradebook, and log changes and holds.

    `graded` is ignored, because the times are always read from the submissions.
    """
    with Gradebook(course.db_url, course.course_id) as gradebook:
        term = _open_term(course, assignment, gradebook)
        failures = list(term.arrivals.record())
        ledger, old = term.grades(), term.reported
        if ledger.has_policy or old.has_policy:
            for submission in gradebook.assignment_submissions(assignment):
                deduction = None
                if ledger.has_policy:
                    _warn_about_own_values(submission, not old.has_policy, log)
                    deduction = submission.score - ledger.statements[submission.student.id].points
                for number, notebook in enumerate(submission.notebooks):
                    notebook.late_submission_penalty = None if number else deduction
            gradebook.db.commit()
    for change in ledger.changes(old).values():
        log.info("%s: changed grade of %s", assignment, change)
    for problem in [*failures, *ledger.problems()]:
        log.warning("%s: %s", assignment, problem)
    for student, score in term.scores.students.items() if term.scores else ():
        if score.stale_cells:
            log.warning(
                "%s: review %s's manual points, which predate the last grading", assignment, student
            )
    ledger.save(term.arrivals.policy, term.directory)
    return ledger


def _warn_about_own_values(submission: SubmittedAssignment, is_first: bool, log: Logger) -> None:
    """Name the values that were entered in nbgrader, and that course.toml overrides."""
    student = submission.student.id
    if is_first and (penalty := submission.late_submission_penalty):
        log.warning("%s: course.toml replaces nbgrader's late penalty of %g", student, penalty)
    if submission.extension:
        log.warning("%s has an extension in nbgrader, but only those in course.toml count", student)


def _has_suite(course: CourseDirectory, assignment: str) -> bool:
    return assignment in LABS or assignment in load_course_settings(Path(course.root)).policies()


def _refresh(parent: LoggingConfigurable, assignment: str) -> Ledger | None:
    """Apply the policy to a graded assignment, since it or the manual points may have changed."""
    course = CourseDirectory(parent=parent)
    if not (_results(course, assignment).is_dir() and _has_suite(course, assignment)):
        return None
    if has_own_late_policy(parent) and find_policy(course, assignment):
        raise CourseError(
            f"nbgrader and course.toml both have a late policy for {assignment}: remove one."
        )
    return apply_policy(course, assignment, parent.log)


class ExplainGrade(FeedbackPreprocessor):
    """A feedback preprocessor that states what was deducted and why. It runs before `GetGrades`."""

    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        self._ledgers: dict[str, Ledger | None] = {}

    def preprocess(self, nb: NotebookNode, resources: Resources) -> Processed:
        info = resources["nbgrader"]
        if info["assignment"] not in self._ledgers:
            self._ledgers[info["assignment"]] = _refresh(self, info["assignment"])
        ledger = self._ledgers[info["assignment"]]
        if ledger and ledger.has_policy and (statement := ledger.statements.get(info["student"])):
            info["explanation"] = statement.sentences()
            html = "".join(f"<p>{escape_all(each)}</p>" for each in statement.sentences())
            nb.cells.insert(0, new_markdown_cell(f"<div>{html}</div>"))
        return nb, resources


class ExportWithPolicy(CsvExportPlugin):  # type: ignore[misc]
    """nbgrader's CSV export with current grades. A grade that is held back has no `score`.

    As in nbgrader itself, a cell that awaits manual grading counts as 0 for now.
    """

    def export(self, gradebook: Gradebook) -> None:
        course, scores = CourseDirectory(parent=self), dict[_Key, str]()
        try:
            for name in [each.name for each in gradebook.assignments]:
                if _has_suite(course, name) and (name in self.assignment or not self.assignment):
                    sync_due_date(course, name)
                    scores.update(self._scores(course, name, gradebook))
        except CourseError as error:
            raise SystemExit(str(error)) from None
        gradebook.db.expire_all()
        destination = Path(self.to or "grades.csv")
        with tempfile.NamedTemporaryFile("r") as draft:
            CsvExportPlugin(
                to=draft.name,
                student=self.student,
                assignment=self.assignment,
                log=Logger("draft", WARNING),
            ).export(gradebook)
            self.log.info("Exporting grades to %s", destination)
            destination.write_text("".join(_with_score(row, scores) for row in draft))

    def _scores(
        self, course: CourseDirectory, name: str, gradebook: Gradebook
    ) -> Iterator[tuple[_Key, str]]:
        """Yield the `score` cell of each student's row for an assignment."""
        logged = (_refresh(self, name) or Ledger()).statements
        term, others = _open_term(course, name, gradebook), Ledger()
        term = replace(term, needs_manual_points=False)
        for student in gradebook.students:
            grade = term.grade(student.id)
            if student.id not in logged:
                others.statements[student.id] = grade
            cells = student.id, student.last_name, student.first_name, student.email
            key = name, ",".join(cell or "" for cell in cells)
            yield key, "" if grade.pending else str(float(grade.points))
        for problem in others.problems():
            self.log.warning("%s: %s", name, problem)


def _with_score(row: str, scores: dict[_Key, str]) -> str:
    if (match := _ROW.fullmatch(row)) is None:
        return row
    score = scores.get((match["assignment"], match["student"]), match["score"])
    return row[: match.start("score")] + score + row[match.end("score") :]
