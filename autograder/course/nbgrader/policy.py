"""The course's safety cap, deadlines, check-offs and adjustments in nbgrader's gradebook."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC
from functools import partial
from glob import glob
from logging import Logger
from pathlib import Path

from nbgrader.api import Gradebook, SubmittedAssignment
from nbgrader.coursedir import CourseDirectory
from sqlalchemy import text
from traitlets.config import LoggingConfigurable

from autograder.base.catalog import Lab
from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.ledger import Ledger, read_ledger
from autograder.course.grades.nbgrader_scores import MAXIMA, NOTEBOOKS, Scores, build_scores
from autograder.course.grades.policy import Policy
from autograder.course.grades.term import Term
from autograder.course.nbgrader.assignments import (
    course_settings,
    own_late_plugin,
    require_one_policy,
)
from autograder.course.nbgrader.due_dates import sync_due_date
from autograder.course.nbgrader.jobs import RESULTS_DIR
from autograder.course.nbgrader.paths import step_directory, student_of
from autograder.course.nbgrader.penalties import (
    add_safety_caps,
    restore_own_penalties,
    store_grades,
)
from autograder.course.submissions.batches import Located
from autograder.course.submissions.students import Student


def results_directory(course: CourseDirectory, assignment: str) -> Path:
    """Return the directory with an assignment's stored verdicts and figures."""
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
    scores = _scores(gradebook, assignment)
    return Term(arrivals, results_directory(course, assignment), scores, is_grading=True)


def _scores(gradebook: Gradebook, assignment: str) -> Scores:
    rows = (
        gradebook.db.execute(text(query), {"lab": assignment}).all()
        for query in (MAXIMA, NOTEBOOKS)
    )
    return build_scores(*rows)


def record_grades(parent: LoggingConfigurable, course: CourseDirectory, assignment: str) -> None:
    """Record the gradebook's grades if nothing has yet, so that grading can list its changes."""
    directory = results_directory(course, assignment)
    has_policy = Policy(course_settings(course), assignment).rules.has_policy
    if directory.is_dir() and not has_policy and read_ledger(directory) is None:
        apply_policy(parent, course, assignment)


def remove_policy(course: CourseDirectory, assignment: str) -> None:
    """Remove the policy's effect from the gradebook, so that nbgrader finds only its own penalties."""
    with Gradebook(course.db_url, course.course_id) as gradebook:
        restore_own_penalties(gradebook, assignment, results_directory(course, assignment))


def apply_policy(parent: LoggingConfigurable, course: CourseDirectory, assignment: str) -> Ledger:
    """Derive all grades, store the policy's effect in the gradebook, and log changes and holds."""
    log = parent.log
    with Gradebook(course.db_url, course.course_id) as gradebook:
        term = open_term(course, assignment, gradebook)
        failures = list(term.arrivals.record())
        if term.arrivals.policy.rules.depends_on_student:
            for submission in gradebook.assignment_submissions(assignment):
                _warn_about_own_values(submission, term, log)
            ledger = term.grades()
            store_grades(gradebook, term, ledger)
        else:
            restore_own_penalties(gradebook, assignment, term.directory)
            add_safety_caps(gradebook, term, own_late_plugin(parent))
            term = replace(term, scores=_scores(gradebook, assignment))
            ledger = term.grades()
    for change in ledger.changes(term.reported).values():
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


def _warn_about_own_values(submission: SubmittedAssignment, term: Term, log: Logger) -> None:
    """Name the values that were entered in nbgrader, and that course.toml overrides."""
    student, policy = submission.student.id, term.arrivals.policy
    if penalty := term.score(student).penalty:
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
    if not results_directory(course, assignment).is_dir():
        return None
    require_one_policy(parent, course_settings(course), assignment)
    return apply_policy(parent, course, assignment)
