"""The commands that turn results into feedback: `autograder feedback` and `autograder class-report`."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from pathlib import Path

import click

from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.wording import counted
from autograder.cli.assignment import assignment_options, reporting_errors
from autograder.cli.class_output import echo, grouped
from autograder.cli.options import FOLDER
from autograder.course.class_report.page import render_class_report
from autograder.course.class_report.statistics import summarize
from autograder.course.errors import CourseError
from autograder.course.files import private_directory, writing_private
from autograder.course.grades.edited_tables import require_no_edits
from autograder.course.grades.final_grades import GRADE_CLASS, NBGRADER, current_grades, settings_of
from autograder.course.grades.graded_class import GradedClass, open_graded_class
from autograder.course.grades.term import Term
from autograder.course.lms.feedback import CANVAS, MOODLE, NOT_ENROLLED, Report, pack
from autograder.course.lms.report import FILE_NAME, latest_uploads
from autograder.course.lms.roster import read_roster
from autograder.course.privacy import protect_course

NEEDS_ATTENTION = 3
_ALSO = " Also, "  # separates a report's problems
_UPLOAD_ACTIONS = {
    CANVAS: "Re-Upload Submissions",
    MOODLE: "Upload multiple feedback files in a zip",
}

_source_option = click.option(
    "--from",
    "source",
    type=click.Choice([GRADE_CLASS, NBGRADER]),
    help="The tool whose results to use. Default: nbgrader, if it has graded the lab.",
)


@click.command("feedback")
@click.argument("submitted", type=FOLDER)
@assignment_options
@click.option(
    "--roster",
    required=True,
    type=click.Path(path_type=Path, exists=True, dir_okay=False),
    help="Canvas's gradebook, or this assignment's grading worksheet from Moodle.",
)
@_source_option
def feedback_command(
    submitted: Path, name: str, results: Path, course: Path | None, roster: Path, source: str | None
) -> None:
    """Pack the students' reports into a zip for bulk upload to Canvas or Moodle.

    The zip is RESULTS/LAB/feedback.zip. A report is withheld if its recipient is uncertain or its
    grade is held back, for example because the files in SUBMITTED have changed since grading.

    Exit codes: 0 done, 2 nothing was written, 3 some reports were withheld.
    """
    file = results / name / "feedback.zip"
    with reporting_errors():
        if not submitted.is_dir():
            raise CourseError(f"{submitted} is not a directory.")
        graded = open_graded_class(name, results, source)
        term = graded.term(settings_of(name, results, course), submitted)
        if graded.source == GRADE_CLASS:
            require_no_edits(term)
        reports = list(_reports(graded, term, submitted))
        uploads = latest_uploads(results / name / FILE_NAME, submitted)
        empty = {name for name, each in term.points.items() if each and not each.has_files}
        absent = sorted(
            {each.student for each in reports if not each.problem} & (empty - {*uploads})
        )
        ungraded = sorted(uploads.keys() - {report.student for report in reports})
        reports += [Report(student, Path(), "has not been graded") for student in ungraded]
        private_directory(file.parent)
        protect_course(results, name)
        packed = pack(reports, read_roster(roster)[0], uploads, name, file)
    count = counted(len(packed.students), "report")
    echo(f"Packed {count} from {graded.source} into {file}.")
    if packed.students:
        action = _UPLOAD_ACTIONS[packed.platform]
        echo(f'Upload it to {packed.platform} with "{action}".')
    if packed.platform == CANVAS and absent:
        echo(f"Canvas delivers no report without a submission: {', '.join(absent)}")
    reasons = [
        f"{student}: {reason}"
        for student, problem in sorted(packed.withheld.items())
        if not (student in absent and (packed.platform == CANVAS or problem == NOT_ENROLLED))
        for reason in problem.split(_ALSO)
    ]
    if reasons:
        echo("", *grouped("Withheld", reasons))
        sys.exit(NEEDS_ATTENTION)


def _reports(graded: GradedClass, term: Term, submitted: Path) -> Iterator[Report]:
    """Yield each student's report, with the reason to withhold it, if any."""
    statements = current_grades(term).statements
    for owner, record in graded.records():
        name = line(record.student, MAX_SENTENCE)
        found, grade = term.arrivals.located.get(name), statements.get(name)
        batch = found.student.folder.parent if found else submitted
        problem = _ALSO.join(grade.holds() if grade else ())
        problem = problem or graded.page_problem(owner, record, batch, term, grade)
        yield Report(record.student, graded.page(owner, record), problem)


@click.command("class-report")
@assignment_options
@_source_option
def class_report_command(name: str, results: Path, source: str | None, course: Path | None) -> None:
    """Write a page for the next lecture, with the scores and the most often broken rules.

    The page is RESULTS/LAB/class-report.html. Each rule has an anonymized diagram of one failure.
    The page contains no student names, code or seeds.
    """
    file = results / name / "class-report.html"
    with reporting_errors():
        settings = settings_of(name, results, course)
        lab = settings.assignment(name)
        graded = open_graded_class(name, results, source)
        term = graded.term(settings)
        held = {student: holds[0] for student in term.points if (holds := term.outdated(student))}
        statistics = summarize(graded, lab, settings, held)
        private_directory(file.parent)
        with writing_private(file) as page:
            page.write(render_class_report(statistics, lab))
    count = counted(len(statistics.scores), "submission")
    echo(f"Wrote {file}, from {count} graded by {graded.source}.")
    echo(*grouped("Omitted", (f"{who}: {why.reason}. {why.remedy}." for who, why in held.items())))
    echo("Read it before you show it: students may recognize their own failures.")
