"""The `autograder marks` command, which enters a lab's grades into an exported gradebook."""

from __future__ import annotations

import sys
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import click

from autograder.base.catalog import assignment_named
from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, line
from autograder.base.wording import counted
from autograder.cli.assignment import course_option
from autograder.cli.class_output import echo, echo_table, grouped, listed
from autograder.cli.options import ASSIGNMENT, Number, directory_option
from autograder.cli.runtime import InputError, input_errors
from autograder.course.errors import CourseError
from autograder.course.grades.edited_tables import require_no_edits
from autograder.course.grades.final_grades import (
    GRADE_CLASS,
    NBGRADER,
    check_policy,
    final_grades,
    find_database,
    open_term,
    settings_of,
)
from autograder.course.grades.policy import Policy
from autograder.course.lms.columns import parse_number
from autograder.course.lms.gradebook import Change, Plan, plan, save
from autograder.course.lms.report import FILE_NAME, files_without_owner, late_students
from autograder.course.lms.roster import read_people
from autograder.course.lms.upload import write_uploads
from autograder.course.privacy import protect_course
from autograder.course.settings.course_toml import SettingsError
from autograder.course.spreadsheets.csv_table import Table, TableError, read_table
from autograder.course.submissions.batches import batches_of
from autograder.course.submissions.import_log import read_log

FILE = click.Path(path_type=Path, exists=True, dir_okay=False)
NEEDS_ATTENTION = 3


@click.command("marks")
@click.option(
    "--lab", "name", required=True, type=ASSIGNMENT, help="The graded lab, or LAB-MILESTONE."
)
@click.option(
    "--into", "file", required=True, type=FILE, help="The gradebook, as the platform exported it."
)
@directory_option("--results", "results", "The directory with the results of `grade-class`.")
@click.option(
    "--nbgrader",
    "database",
    type=FILE,
    help="nbgrader's database; by default gradebook.db beside RESULTS or in this directory.",
)
@click.option(
    "--from",
    "source",
    type=click.Choice([GRADE_CLASS, NBGRADER]),
    help="Use only this tool's grades. By default both are read, and they must agree.",
)
@click.option("--column", default="", help="The column; by default the one with the lab's name.")
@click.option(
    "--out-of",
    type=Number(min=0, min_open=True),
    help="The value of a full score; by default the column's maximum in the gradebook.",
)
@click.option("--overwrite", is_flag=True, help="Replace cells that have a different value.")
@click.option("--dry-run", is_flag=True, help="List every change without making it.")
@course_option
def marks_command(
    name: str,
    file: Path,
    results: Path,
    database: Path | None,
    source: str | None,
    column: str,
    out_of: float | None,
    overwrite: bool,
    dry_run: bool,
    course: Path | None = None,
) -> None:
    """Write a lab's grades into a gradebook, for upload to the platform that exported it.

    The command fills the empty cells of the lab's column, keeps a backup, and shows every zero,
    penalty and adjustment for your review. It then names the file to upload, which has no other
    grades. If nbgrader has graded the lab, its manual points, extra credit and late penalties are
    included.

    Exit codes: 0 done, 2 nothing was written, 3 something needs your attention before the upload.
    """
    database = database or find_database(results)
    with input_errors(CourseError, SettingsError, TableError, OSError):
        settings = settings_of(name, results, course, database)
        lab = assignment_named(name) or settings.assignment(name)  # which rejects the name
        if source != NBGRADER:
            require_no_edits(open_term(settings, name, results))
        if not dry_run:
            protect_course(results, name)
        table = read_table(file)
        people = read_people(file, table.rows).values()
        grades, origin = final_grades(lab, results, database, source, settings, people)
        warnings = check_policy(settings, lab, results, database, source)
        logs = [read_log(batch, lab) for batch in batches_of(results, name)]
    unassigned = sorted({path for log in logs for path in log.unowned})
    if not any(log.downloads for log in logs):  # earlier releases kept no log
        unassigned = files_without_owner(results / name / FILE_NAME)
    lab = replace(lab, milestones=tuple(settings.of(lab.name).milestones))
    try:
        planned = plan(table.rows, grades, lab, column, out_of)
    except TableError as error:
        raise InputError(line(f"{file}: {error}", MAX_EVIDENCE)) from None
    echo(origin)
    changes = [c for c in planned.changes if not c.is_same and (overwrite or not c.replaces)]
    filled = _write_changes(planned, changes, table, file, dry_run)
    if not dry_run:
        echo(*_prepare_upload(planned, changes, filled, file, results / name))
    _show_review(planned.changes)
    echo(*_notes(planned))
    if planned.column.maximum is None and out_of is None:
        echo(
            "Warning: the gradebook states no maximum for this column, so the points are not scaled. "
            f"Confirm that with --out-of {planned.out_of:g}, or scale them with --out-of N --overwrite."
        )
    late, policy = late_students(results / name / FILE_NAME), Policy(settings, name)
    if late and not (policy.rules.due and policy.penalty):
        echo(f"Late according to import, with no penalty unless noted above: {', '.join(late)}")
    problems = [*_column_problems(planned), *_student_problems(planned, overwrite)]
    problems += listed(
        "Files without an owner; answer in whose.csv or repair them, and import again", unassigned
    )
    problems += listed("Problems in the settings", warnings)
    if problems:
        echo("", "Check these before you upload:", *problems)
        sys.exit(NEEDS_ATTENTION)


def _write_changes(
    planned: Plan, changes: Sequence[Change], table: Table, file: Path, dry_run: bool
) -> Table:
    """Write the changes and list the replaced values, or list all changes in a dry run.

    Returns the table as the file has it afterward.
    """
    column = f"column {planned.column.title!r}, out of {planned.out_of:g}"
    if dry_run:
        echo(f"{counted(len(changes), 'cell')} would change in {column}.")
        echo(*(f"  {_described(change)}" for change in changes))
    elif changes:
        values = {(change.row, planned.column.index): change.new for change in changes}
        table = table.changed(values)
        with input_errors(writing=file):
            backup = save(file, table.encode())
        echo(f"Wrote {counted(len(changes), 'grade')} to {file}, in {column}.")
        echo(f"The backup is {backup}.")
        echo(*listed("Replaced", [_described(change) for change in changes if change.replaces]))
    else:
        echo(f"No cell changed in {column}.")
    if same := sum(change.is_same for change in planned.changes):
        echo(f"{counted(same, 'cell')} already had the right grade.")
    return table


def _prepare_upload(
    planned: Plan, changes: Sequence[Change], filled: Table, gradebook: Path, directory: Path
) -> Iterator[str]:
    """Write the files to upload, and yield the sentences that name them."""
    same, new = [c.row for c in planned.changes if c.is_same], [c.row for c in changes]
    with input_errors(writing=directory):
        uploads = write_uploads(gradebook, filled, planned.column, same, new, directory)
    if uploads.new:
        yield f"Upload {uploads.new}, which has only the new grades."
        yield f"If you have not uploaded the others yet, upload {uploads.complete} instead."
    elif uploads.complete and not new:
        yield f"If you have not uploaded these grades yet, upload {uploads.complete}."
    elif uploads.complete == gradebook:
        yield f"Upload {gradebook}."
    elif uploads.complete:
        yield f"Upload {uploads.complete}, which has only these grades."


def _show_review(changes: Sequence[Change]) -> None:
    """Print the table of zeros, penalties and adjustments."""
    rows = []
    for change in changes:
        grade = change.grade
        scale = "" if parse_number(change.new) == grade.points else f" of {grade.max_points:g}"
        for what, points, time, source in grade.review:
            reason = what if points in ("", "0") else f"{what} {points}{scale}"
            rows.append(
                [grade.student, change.new, reason, f"{time} ({source})" if time else source]
            )
    if rows:
        echo("", "Review these zeros, penalties and adjustments:")
        echo_table([["Student", "Grade", "Reason", "Time and source"], *rows])


def _described(change: Change) -> str:
    return line(f"{change.student}: {change.old or 'empty'} -> {change.new}", MAX_SENTENCE)


def _notes(planned: Plan) -> Iterator[str]:
    noted = [c.grade for c in planned.changes if c.grade.note and not c.grade.needs_review]
    yield from grouped("Notes", (f"{grade.student}: {grade.note}" for grade in noted))
    lists = {"Excused or not assigned": planned.excused, "Not graded": planned.absent}
    for title, names in lists.items():
        if names:
            yield f"{title}, so unchanged ({len(names)}): {'; '.join(names)}"
    if planned.absent:
        yield (
            "To give a zero to students who were not graded, import again with this gradebook as "
            "--roster, or add them to nbgrader's class list. Then grade again."
        )


def _column_problems(planned: Plan) -> Iterator[str]:
    column = planned.column
    if column.is_guess and column.rivals:
        yield (
            f"The column {column.title!r} is a guess; the gradebook also has "
            f"{', '.join(map(repr, column.rivals[:5]))}. Confirm it with --column. If it is wrong, "
            "restore the backup first."
        )
    most = column.maximum or planned.out_of
    above = [
        change.student
        for change in planned.changes
        if round(change.grade.points * planned.out_of - most * change.grade.max_points, 6) > 0
    ]
    yield from listed(f"Above the maximum of {most:g}, which a platform may skip or cap", above)


def _student_problems(planned: Plan, overwrite: bool) -> Iterator[str]:
    kept = [_described(c) for c in planned.changes if c.replaces and not overwrite]
    review = [f"{c.student}: {c.grade.note}" for c in planned.changes if c.grade.needs_review]
    yield from listed(
        "Not changed, because the cell has another value; --overwrite replaces it", kept
    )
    yield from grouped("Held, so unchanged", planned.pending)
    yield from listed("To review in nbgrader's formgrader", review)
    yield from listed("Ambiguous, so unchanged", planned.ambiguous)
    yield from listed("Graded, but not in the gradebook", planned.unknown)
    if planned.ambiguous or planned.unknown:
        yield (
            "Each student needs one directory, named after their login. After renaming or removing "
            "a directory, delete its old files in the results' students/, and grade again."
        )
