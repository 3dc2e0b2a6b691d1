"""The steps of `autograder import`, from the downloads to the students' directories and the report."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from autograder.base.catalog import Lab
from autograder.course.files import private_directory
from autograder.course.lms.download import Download, DownloadError
from autograder.course.lms.findings_writer import FindingsWriter
from autograder.course.lms.grouping import FEEDBACK, Skipped, group
from autograder.course.lms.ownership import Assigner, Assignment
from autograder.course.lms.platform_naming import Submission
from autograder.course.lms.receipt_writer import Recorder
from autograder.course.lms.report import (
    FILE_NAME,
    LEFT_OUT,
    QUESTION,
    Level,
    Outcome,
    Report,
    files_without_owner,
)
from autograder.course.lms.roster import Person
from autograder.course.lms.roster_matching import Roster
from autograder.course.lms.statuses import unknown_statuses
from autograder.course.lms.submission_writer import Writer
from autograder.course.lms.whose_csv import Answers
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.spreadsheets.cells import escape_cell
from autograder.course.submissions.receipts import Receipt
from autograder.course.submissions.timestamps import parse_date


@dataclass
class Imported:
    """The result of an import.

    Attributes:
        outcomes: At least one outcome for every entry of the downloads.
        late: The evidence that a submission was late, by student.
        notes: Messages about directories that already existed, and about times. Problems are not
            among them, because they reach the instructor only through the import log.
        receipts: The receipts that were written, by student.
        withdrawn: The students who had received files by mistake.
    """

    platforms: list[str]
    assignment: Assignment
    outcomes: list[Outcome]
    late: dict[str, str]
    notes: list[str]
    report: Path
    receipts: dict[str, Receipt]
    withdrawn: list[str]


def import_downloads(
    downloads: Sequence[Download],
    lab: Lab,
    people: Sequence[Person],
    answers: Answers,
    into: Path,
    results: Path,
    due: datetime | None,
    settings: CourseSettings | None = None,
    roster_file: Path | None = None,
) -> Imported:
    """Import the downloads, and write the questions and the report. `results` is the lab's directory.

    Raises:
        DownloadError: The downloads contain no submission, or a platform's metadata is damaged.
        CourseError: A receipt is damaged. Nothing was changed.
    """
    roster = Roster(people)
    feedback = [each for each in downloads if each.is_feedback]
    notes = [f"{each.source} was left out: each file is {FEEDBACK}." for each in feedback]
    if not (downloads := [each for each in downloads if not each.is_feedback]):
        raise DownloadError(f"{notes[0]} Import the platform's download instead.")
    mentioned, skipped = group(downloads, roster, answers.has_answer)
    submissions = [each for each in mentioned if each.files]
    if not submissions:
        reasons = "".join(f" {entry.path}: {reason}." for entry, reason in skipped[:3])
        raise DownloadError(f"{downloads[0].source} contains no submissions.{reasons}")
    settings = settings or CourseSettings()
    for submission in submissions:
        submission.moment = parse_date(submission.date, settings.zone)
    report = Report(results / FILE_NAME, into, lab.assignment)
    assignment = Assigner(roster, answers, report, into, lab.assignment).assign(submissions)
    findings = FindingsWriter(into, lab, downloads, assignment)
    recorder = Recorder(lab, settings, people, report, due, findings.times)
    targets = {student: into / student / lab.assignment for student in sorted(assignment.attempts)}
    recorder.check(targets.values())
    private_directory(into)
    private_directory(results)
    writer = Writer(into, lab, results, recorder)
    withdrawn = list(_misassigned(report, submissions, assignment, answers))
    findings.begin(withdrawn)
    for student in withdrawn:
        findings.withdraw(student, writer.withdraw(student))
    outcomes = list(_write_files(assignment, writer, findings))
    outcomes += _unassigned(assignment, skipped, answers.file, feedback)
    flags = {student: recorder.late_flag(target) for student, target in targets.items()}
    answers.save(assignment.questions, add_lab_column=bool(assignment.unconfirmed))
    sources = {e: each.source for each in (*downloads, *feedback) for e in each.entries}
    report.write(outcomes, flags, sources, writer.rewritten)
    findings.add_roster(people, submissions, roster_file)
    for student in sorted(recorder.receipts.keys() - writer.outdated):
        findings.add_sighting(student, recorder.receipts[student])
    findings.add_empty([each for each in mentioned if not each.files], roster)
    findings.add_questions(files_without_owner(report.file))
    findings.add_skipped(outcomes)
    findings.finish()
    platforms = list(dict.fromkeys(submission.platform for submission in submissions))
    late = recorder.overdue | {student: flag for student, flag in flags.items() if flag}
    notes += [*unknown_statuses(people), *recorder.notes(), *findings.notes(), *writer.notes]
    return Imported(
        platforms, assignment, outcomes, late, notes, report.file, recorder.receipts, withdrawn
    )


def _write_files(
    assignment: Assignment, writer: Writer, findings: FindingsWriter
) -> Iterator[Outcome]:
    for student, attempts in sorted(assignment.attempts.items()):
        outcomes = writer.write(student, attempts)
        findings.add_files(student, outcomes, writer.doubts.get(student))
        yield from outcomes


def _misassigned(
    report: Report, submissions: Sequence[Submission], assignment: Assignment, answers: Answers
) -> Iterator[str]:
    """Yield the students who received a file in an earlier import but no longer own it."""

    def paths(some: Sequence[Submission]) -> set[str]:
        return {escape_cell(entry.path) for submission in some for entry in submission.entries}

    present = paths([each for each in submissions if not answers.expired(each.place)])
    for student, earlier in report.earlier_files().items():
        if (earlier & present) - paths(assignment.attempts.get(student, [])):
            yield student


def _unassigned(
    assignment: Assignment, skipped: Skipped, owners: Path, feedback: Sequence[Download]
) -> Iterator[Outcome]:
    yield from (Outcome(entry, LEFT_OUT, FEEDBACK) for each in feedback for entry in each.entries)
    for question in assignment.questions:
        for entry in question.submission.entries:
            yield Outcome(entry, QUESTION, question.why, submission=question.submission)
    for submission in assignment.ignored:
        for entry in submission.entries:
            reason = f"{owners} assigns it to no student"
            yield Outcome(entry, LEFT_OUT, reason, Level.NOTE, submission=submission)
    for entry, reason in skipped:
        level = Level.ROUTINE
        if entry.skipped and not entry.is_clutter:
            may_be_code = entry.is_gradable or "." not in entry.parts[-1]
            level = Level.CHECK if may_be_code else Level.NOTE
        yield Outcome(entry, LEFT_OUT, reason, level)
