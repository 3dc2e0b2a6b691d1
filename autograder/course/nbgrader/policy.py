"""The course's safety cap, deadlines, check-offs and adjustments in nbgrader's gradebook.

Their net effect is stored as the submission's late penalty, which is negative for a gain. That value is
always computed from the score and replaced, so it cannot be applied twice.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import UTC
from functools import partial
from glob import glob
from logging import Logger
from pathlib import Path

from nbgrader.api import Gradebook, SubmittedAssignment
from nbgrader.coursedir import CourseDirectory
from sqlalchemy import text
from traitlets.config import LoggingConfigurable

from autograder.catalog import Lab
from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.ledger import Ledger, read_ledger
from autograder.course.grades.nbgrader_scores import MAXIMA, NOTEBOOKS, build_scores
from autograder.course.grades.penalty_source import penalties_are_ours, record_penalties
from autograder.course.grades.policy import Policy, load_policy
from autograder.course.grades.term import Term
from autograder.course.nbgrader.assignments import (
    course_settings,
    require_one_policy,
)
from autograder.course.nbgrader.due_dates import sync_due_date
from autograder.course.nbgrader.jobs import RESULTS_DIR
from autograder.course.nbgrader.paths import step_directory, student_of
from autograder.course.submissions.batches import Located
from autograder.course.submissions.students import Student


def find_policy(course: CourseDirectory, assignment: str) -> Policy | None:
    """Return an assignment's policy, if course.toml has one. Raises `CourseError` if it is unusable."""
    root = Path(course.root)
    return load_policy(course_settings(course), assignment, root / "results")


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


def open_term(course: CourseDirectory, assignment: str, gradebook: Gradebook) -> Term:
    """Return the facts from which a lab's grades are derived."""
    root = Path(course.root)
    settings, layout = course_settings(course), partial(_submissions, course)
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
        if ledger is None or penalties_are_ours(directory):
            apply_policy(course, assignment, log)


def apply_policy(
    course: CourseDirectory, assignment: str, log: Logger, graded: Collection[str] = ()
) -> Ledger:
    """Derive all grades, store the policy's effect in the gradebook, and log changes and holds.

    `graded` is ignored, because the times are always read from the submissions.
    """
    with Gradebook(course.db_url, course.course_id) as gradebook:
        term = open_term(course, assignment, gradebook)
        failures = list(term.arrivals.record())
        ledger, old = term.grades(), term.reported
        were_ours = term.has_our_penalties
        if ledger.has_policy or were_ours:
            record_penalties(term.directory, are_ours=True)  # first, in case of a crash
            for submission in gradebook.assignment_submissions(assignment):
                deduction = None
                if ledger.has_policy:
                    _warn_about_own_values(submission, term.arrivals.policy, not were_ours, log)
                    deduction = submission.score - ledger.statements[submission.student.id].points
                for number, notebook in enumerate(submission.notebooks):
                    notebook.late_submission_penalty = None if number else deduction
            gradebook.db.commit()
        if not ledger.has_policy:
            record_penalties(term.directory, are_ours=False)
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


def _warn_about_own_values(
    submission: SubmittedAssignment, policy: Policy, is_first: bool, log: Logger
) -> None:
    """Name the values that were entered in nbgrader, and that course.toml overrides."""
    student = submission.student.id
    if is_first and (penalty := submission.late_submission_penalty):
        log.warning("%s: course.toml replaces nbgrader's late penalty of %g", student, penalty)
    if submission.extension and not (
        submission.assignment.duedate
        and submission.duedate.replace(tzinfo=UTC) == policy.rules.extensions.get(student)
    ):
        log.warning("%s has an extension in nbgrader, but only those in course.toml count", student)


def refresh_policy(
    parent: LoggingConfigurable, course: CourseDirectory, assignment: str
) -> Ledger | None:
    """Apply the policy to a graded lab, since it or the manual points may have changed."""
    sync_due_date(course, assignment)
    if not _results(course, assignment).is_dir():
        return None
    require_one_policy(parent, course_settings(course), assignment)
    return apply_policy(course, assignment, parent.log)
