"""The `autograder similarity` command, which exports submissions and lists exact copies."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from pathlib import Path

import click

from autograder.base.sanitize import line
from autograder.base.wording import counted
from autograder.cli.assignment import assignment_options, reporting_errors
from autograder.cli.options import FOLDER
from autograder.course.errors import CourseError
from autograder.course.grades.final_grades import settings_of
from autograder.course.lms.report import FILE_NAME, latest_uploads
from autograder.course.privacy import protect_course
from autograder.course.similarity.export import COPIES_FILE, Export, export
from autograder.course.submissions.students import list_students

_MAX_GROUPS = 20  # that are printed; the CSV file has the rest


@click.command("similarity")
@click.argument("submitted", type=FOLDER)
@assignment_options
def similarity_command(submitted: Path, name: str, results: Path, course: Path | None) -> None:
    """List copied submissions, and export the code for similarity detectors.

    A copy equals another submission or the reference solution apart from names, comments and
    formatting. MOSS, JPlag, Dolos and copydetect can read the export in RESULTS/LAB/similarity/,
    which has the stubs as base code. The command runs no submission, uses no network and changes no
    grade.

    Exit codes: 0 done, with or without copies, 2 invalid arguments.
    """
    directory = results / name / "similarity"
    with reporting_errors():
        lab = settings_of(name, results, course).assignment(name)
        students, skipped = list_students(submitted)
        if submitted.resolve().is_relative_to(directory.resolve()):
            raise CourseError(f"{submitted} is inside {directory}, which this command replaces.")
        uploads = latest_uploads(results / name / FILE_NAME, submitted)
        accounts = {student: upload.account for student, upload in uploads.items()}
        protect_course(results, name)
        done = export(students, lab, directory, accounts)
    exported = counted(len(students) - len(done.without_code), "submission")
    messages = [f"Exported {exported} to {directory}.", *skipped, *_notes(done)]
    for message in [*messages, *_copies(done, directory / COPIES_FILE)]:
        click.echo(line(message, sys.maxsize))


def _notes(done: Export) -> Iterator[str]:
    if done.without_code:
        yield f"No edited file, so not exported: {', '.join(done.without_code)}"
    if done.unparsed:
        yield f"Not valid Python, so exported but not compared: {'; '.join(done.unparsed)}"
    if done.teams:
        yield f"Not listed as copies: {counted(done.teams, 'team')} whose members shared one upload."
    if not done.reference:
        yield "The reference solution was not compared, because that needs a clone and a built-in lab."


def _copies(done: Export, file: Path) -> Iterator[str]:
    if not done.groups:
        yield "No exact copies. A similarity detector can find copies that were edited."
        return
    yield f"Equal apart from names, comments and formatting ({counted(len(done.groups), 'group')}):"
    for group in done.groups[:_MAX_GROUPS]:
        authors = ("the reference solution" if a == done.reference else a for a in group.authors)
        files = ", ".join(group.files) or "all files"
        yield f"  {' = '.join(authors)}: {files}, {group.statements} statements beyond the stubs"
    yield f"{file} lists every group. Short code can be equal by chance, so read it before you act."
