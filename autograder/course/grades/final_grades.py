"""One grade per student, from the results of `grade-class`, from nbgrader, or from both.

Both tools run the same tests, and nbgrader adds manual points, extra credit and late penalties. So
nbgrader's score is the grade, provided that the two agree on the tests.
"""

from __future__ import annotations

import math
import os
import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from autograder.base.catalog import Lab
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.course.errors import CourseError
from autograder.course.files import EMPTY_SUBMISSION_HASH
from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.ledger import Ledger, last_reported
from autograder.course.grades.nbgrader_scores import (
    DATABASE,
    VERDICTS,
    Score,
    Scores,
    read_class_list,
    read_scores,
)
from autograder.course.grades.penalty_source import read_penalty_source
from autograder.course.grades.policy import Policy, load_policy
from autograder.course.grades.review import review_rows
from autograder.course.grades.term import Term
from autograder.course.grades.verdicts import JSON_FILE, Origin, Points, read_rows
from autograder.course.lms.gradebook import FinalGrade
from autograder.course.lms.roster import Person, folder_name
from autograder.course.lms.statuses import status_of
from autograder.course.settings.course_toml import (
    CourseSettings,
    find_settings,
)
from autograder.course.settings.nbgrader_dates import query_file, require_one_due_date
from autograder.course.submissions.batches import batches_of, listed_batches, locate
from autograder.course.submissions.import_log import read_log
from autograder.course.submissions.students import file_name
from autograder.course.submissions.unreadable import UNREADABLE_PREFIX

GRADE_CLASS, NBGRADER = "grade-class", "nbgrader"
_MAX_DIFFERENCES = 20


def find_database(results: Path) -> Path | None:
    """Return nbgrader's database beside the results directory or in the current one, if there is one."""
    places = results.parent / DATABASE, Path(DATABASE)
    return next((path for path in places if path.is_file()), None)


def settings_of(
    assignment: str, results: Path, named: Path | None = None, database: Path | None = None
) -> CourseSettings:
    """Read the settings file `named`, or else the one that graded the class, or else the nearest."""
    recorded = last_reported(results / assignment).settings
    if not named and recorded and (results.parent / recorded).exists():
        named = results.parent / recorded
    gradebook = partial(query_file, database) if database else None
    return find_settings(named, [results.absolute().parent, Path()], gradebook).settings


def open_term(
    settings: CourseSettings,
    assignment: str,
    results: Path,
    database: Path | None = None,
    batches: Sequence[Path] = (),
) -> Term:
    """Return the facts of an assignment that `grade-class` graded, or nbgrader into `database`."""
    lab = settings.assignment(assignment)
    if database is None:
        if not (batches or listed_batches(results, assignment)):  # the results were moved
            names = set(last_reported(results / assignment).batches.values())
            batches = [results.parent / name for name in sorted(names)]
        return Term(Arrivals(settings, lab, results, batches), results / assignment)
    course = database.parent
    layout = partial(locate, batches or [course / "submitted"], zone=settings.zone)
    has_scores = database.exists() and database.stat().st_size
    scores = read_scores(database, assignment) if has_scores else None
    return Term(
        Arrivals(settings, lab, course / "results", layout=layout),
        course / VERDICTS / assignment,
        scores,
    )


def current_grades(term: Term, class_list: Sequence[str] = ()) -> Ledger:
    """Derive the grades, and raise `CourseError` if the tables and reports show different ones.

    Manual grading in nbgrader is exempt, because its database is the report. The end of a hold for
    a doubt or an unknown time is not.
    """
    ledger, old = term.grades(class_list), term.reported

    def is_manual(name: str) -> bool:
        was, safety = old.statements[name], term.safety(name)
        if was.is_held_for("doubt") or was.is_held_for("time"):
            return False
        if (tests := old.origins.get(name, Origin()).test_points) is not None:
            safety = safety._replace(points=tests)
        recomputed = term.arrivals.policy.apply(
            name,
            was.earned,
            was.max_points,
            ledger.times[name],
            safety=safety,
            nbgrader_penalty=term.penalty_after_cap(name),
        )
        return bool(term.scores) and recomputed.points == was.points

    changes = [
        change
        for name, change in ledger.changes(old).items()
        if not ledger.statements[name].pending and not is_manual(name)
    ]
    if changes:
        raise CourseError(
            "Grades have changed since the class was graded, so nothing was written. Run "
            f"{term.remedies.command()} to accept them, or name other settings with --course."
            + _listed(changes)
        )
    return ledger


def final_grades(
    lab: Lab,
    results: Path,
    database: Path | None,
    source: str | None,
    settings: CourseSettings | None = None,
    people: Iterable[Person] = (),
) -> tuple[list[FinalGrade], str]:
    """Return every student's grade, and a sentence that names the source.

    Args:
        lab: The lab.
        results: The directory in which `grade-class` keeps all labs' results.
        database: nbgrader's database, if there is one.
        source: `GRADE_CLASS` or `NBGRADER` to read only that one, or None to compare both.
        settings: The settings; by default those with which the class was graded.
        people: The rows of the gradebook, whose statuses may contradict a grade.

    Raises:
        CourseError: The grades are missing, damaged or have changed, or the sources disagree.
    """
    settings = settings or settings_of(lab.assignment, results)
    ours, file = open_term(settings, lab.assignment, results), results / lab.assignment / JSON_FILE
    rows = read_rows(file.parent) if source != NBGRADER and file.exists() else {}
    theirs = (
        open_term(settings, lab.assignment, results, database) if source != GRADE_CLASS else ours
    )
    if theirs.scores and theirs.scores.students:
        _require_agreement(rows, theirs.scores, lab)
        query = partial(query_file, database or Path(DATABASE))
        require_one_due_date(lab.assignment, theirs.arrivals.policy.rules.due, query)
        grades = list(_entries(theirs, people, read_class_list(database or Path(DATABASE))))
        agreed = f", which agrees with {file} on the tests" if rows else ""
        return grades, f"The grades are from nbgrader's {database}{agreed}."
    if source == NBGRADER:
        raise CourseError(
            f"{database or DATABASE} has no grades: run `nbgrader autograde {lab.assignment}`."
        )
    if source is None and (results.parent / VERDICTS / lab.assignment).is_dir():
        raise CourseError(
            f"nbgrader has graded {lab.assignment}, but its scores are not in {database or DATABASE}. "
            f"Name its database with --nbgrader, or ignore it with --from {GRADE_CLASS}."
        )
    if not rows:
        raise CourseError(f"There is no {file}: grade the class first.")
    if not ours.points:
        raise CourseError(f"The verdicts of {file} are gone: run {ours.remedies.command()}.")
    return list(_entries(ours, people)), f"The grades are from grade-class, in {file.parent}."


def check_policy(
    settings: CourseSettings, lab: Lab, results: Path, database: Path | None, source: str | None
) -> list[str]:
    """Return the warnings about the course's policy, such as an unknown student's extension."""
    policy = load_policy(settings, lab.assignment, results) or Policy(settings, lab.assignment)
    students = {*last_reported(results / lab.assignment).statements}
    if database and source != GRADE_CLASS:
        students.update(read_class_list(database))
    for batch in batches_of(results, lab.assignment):
        students.update(name for name, each in read_log(batch, lab).students.items() if each.listed)
    return policy.warnings(students)


def _entries(
    term: Term, people: Iterable[Person], class_list: Sequence[str] = ()
) -> Iterator[FinalGrade]:
    """Yield the current grades, each with its holds, or with the rows and notes to review."""
    statuses = {folder_name(person.key): status_of(person) for person in people}
    term = replace(term, arrivals=replace(term.arrivals, statuses=statuses))
    ledger = current_grades(term, class_list)
    for name, grade in ledger.statements.items():
        score = term.score(name)
        is_absent = term.lab.assignment not in ledger.times.get(name, {})
        notes, leftovers = [], ""
        if (
            name not in term.arrivals.located
            and (points := term.points.get(name))
            and points.has_files
        ):
            notes.append("the graded files were not found, so they were not checked for changes")
            if not term.scores:
                stem = term.directory / "students" / file_name(os.fsencode(name))
                leftovers = f"{stem}.json and .html"
        if score.adjustments:
            capped = replace(score, tests=score.tests - term.safety(name).deduction)
            total = f"{capped.final:g} of {grade.max_points:g} points"
            notes.append(f"{total}: {capped.tests:g} from tests, {score.adjustments}")
        if score.stale_cells:
            notes.append("graded again since its manual points were given")
        pending, note = " Also, ".join(grade.holds()), "; ".join(notes)
        pending = pending.replace(" STUDENT`", f" {shlex.quote(name)}`")
        yield FinalGrade(
            name,
            grade.points,
            grade.max_points,
            pending,
            note,
            score.stale_cells > 0,
            is_absent,
            leftovers,
            tuple(() if pending else review_rows(term, name, grade, ledger.times[name])),
            tuple(grade.holds()),
        )


def _listed(items: list[str]) -> str:
    if len(items) > _MAX_DIFFERENCES:
        items = [*items[:_MAX_DIFFERENCES], f"and {len(items) - _MAX_DIFFERENCES} more"]
    return "".join(f"\n  {line(text, MAX_SENTENCE)}" for text in items)


def _require_agreement(rows: Mapping[str, Points], scores: Scores, lab: Lab) -> None:
    if listed := _listed(list(_differences(rows, scores))):
        raise CourseError(
            f"grade-class and nbgrader disagree, so nothing was written:{listed}\n"
            "One of them has not seen the current submissions or course.toml. Run "
            f"`autograder grade-class` and `nbgrader autograde {lab.assignment}` again, or choose one with "
            f"--from {NBGRADER} or --from {GRADE_CLASS}."
        )


def _differences(rows: Mapping[str, Points], scores: Scores) -> Iterator[str]:
    for student, row in rows.items():
        score = scores.students.get(student)
        if score is None:
            # grade-class also lists students who have directories only for other labs.
            if row.hand_in != EMPTY_SUBMISSION_HASH or UNREADABLE_PREFIX in row.trouble:
                yield f"{student}: {row.points} points in grade-class, not graded in nbgrader"
        elif not _agree(row, score, scores.max_tests or row.max_points):
            yield (
                f"{student}: the tests give {row.points} of {row.max_points} in grade-class, and "
                f"{score.tests:g} of {scores.max_tests or scores.max_points:g} in nbgrader"
            )


def _agree(row: Points, score: Score, max_tests: float) -> bool:
    """Return whether `grade-class` and nbgrader gave a student the same points for the tests.

    They may differ by the points of tests that one of them left undecided.
    """
    tests = round(score.tests, 6)
    lowest = 0 if score.open_cells else row.points
    return (
        math.isclose(max_tests, row.max_points)
        and lowest <= tests <= row.points + row.undecided_points
    )


def adjusted_students(lab: Lab, results: Path) -> int:
    """Count the students with manual points, extra credit or a late penalty in nbgrader."""
    if (database := find_database(results)) is None:
        return 0
    try:
        scores = read_scores(database, lab.assignment).students
        source = read_penalty_source(database.parent / VERDICTS / lab.assignment)
    except CourseError:  # `marks` reports it, where it matters
        return 0
    return sum(
        bool(replace(score, penalty=source.late_penalty(name, score.penalty)).adjustments)
        for name, score in scores.items()
    )
