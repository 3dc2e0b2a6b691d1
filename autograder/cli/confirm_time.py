"""The `autograder confirm-time` command, with which the instructor resolves a doubt."""

from __future__ import annotations

import os
from datetime import datetime
from pathlib import Path

import click

from autograder.base.sanitize import MAX_EVIDENCE, line
from autograder.cli.assignment import assignment_options, reporting_errors
from autograder.cli.class_output import echo
from autograder.course.errors import CourseError
from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.final_grades import settings_of
from autograder.course.settings.deadlines import format_time
from autograder.course.submissions import collection_times
from autograder.course.submissions.import_log import updating_log
from autograder.course.submissions.receipts import confirm_time, read_arrival, record_entry
from autograder.course.submissions.students import Student, file_name


@click.command("confirm-time")
@click.argument("student", nargs=-1, required=True)
@assignment_options
def confirm_time_command(
    student: tuple[str, ...], name: str, results: Path, course: Path | None
) -> None:
    """Release a held grade by confirming the student's files and time.

    If the code has changed, for example because you repaired a file, it keeps the time of its upload or
    its submitted_at. Otherwise the command dismisses the doubts that hold the grade, and lists them.
    If there are none, it records that the student has submitted nothing else up to now.
    """
    with reporting_errors():
        settings = settings_of(name, results, course)
        arrivals = Arrivals(settings, settings.assignment(name), results)
        for label in dict.fromkeys(Student(each, Path()).label for each in student):
            message = _keep_time(arrivals, label) or _dismiss(arrivals, label)
            echo(line(f"{message} Grade again.", MAX_EVIDENCE))


def _keep_time(arrivals: Arrivals, student: str) -> str:
    """Tie a submission's time to its present code. Return a message, or "" if nothing changed."""
    if not (found := arrivals.located.get(student)):
        return ""
    lab, zone = arrivals.lab, arrivals.settings.zone
    entered = arrivals.policy.entered(lab.assignment, student)
    before = read_arrival(found.directory, lab, zone, entered, found.others)
    record_entry(found.directory, lab, entered, force=True, others=found.others)
    confirm_time(found.directory, lab)
    after = read_arrival(found.directory, lab, zone, entered, found.others)
    time = entered or after
    when = format_time(time, zone) if isinstance(time, datetime) else "the time of its upload"
    return f"{found.directory} counts as submitted at {when}." if after != before else ""


def _dismiss(arrivals: Arrivals, student: str) -> str:
    """Dismiss a student's doubts, or else record that no upload is missing. Return a message."""
    evidence, doubts, name = arrivals.evidence, arrivals.doubts, arrivals.lab.assignment
    batches = [
        batch for batch in evidence.batches if batch.is_dir() and student in os.listdir(batch)
    ]
    verdict = arrivals.results / name / "students" / f"{file_name(os.fsencode(student))}.json"
    if not (batches or verdict.exists() or student in evidence.students or evidence.seen(student)):
        raise CourseError(f"{student} has no submission for {name}.")
    holds = list(dict.fromkeys(doubts.of(student) + doubts.of(student, loses_points=True)))
    with updating_log((batches or evidence.batches)[0], arrivals.lab) as log:
        if holds:
            keys = [key for each in holds for key in doubts.keys(student, each)]
            log.update(student, confirmed=log.of(student).confirmed + keys)
            return f"Dismissed for {student}: {'; '.join(each.reason for each in holds)}."
        log.update(student, confirmed_at=collection_times.now())
        return f"Recorded that {student} has submitted nothing else for {name} up to now."
