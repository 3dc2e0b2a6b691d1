"""The `autograder import` command, which sorts a platform's download into student directories."""

from __future__ import annotations

import sys
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from datetime import datetime, tzinfo
from pathlib import Path

import click

from autograder.base.catalog import assignment_named
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.wording import counted
from autograder.cli.class_output import echo, grouped
from autograder.cli.options import ASSIGNMENT, directory_option, settings_option
from autograder.cli.runtime import InputError
from autograder.course.errors import CourseError
from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.doubts import UNASSIGNED
from autograder.course.grades.evidence import Evidence
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.policy import Hold, Policy
from autograder.course.grades.time_bounds import arrival, platform_deadlines
from autograder.course.lms.download import DownloadError, Entry, opened
from autograder.course.lms.findings_writer import record_refusal, short_path
from autograder.course.lms.importing import Imported, import_downloads
from autograder.course.lms.report import IMPORTED, LEFT_OUT, QUESTION, Level
from autograder.course.lms.roster import Person, folder_name, read_roster
from autograder.course.lms.statuses import status_of
from autograder.course.lms.whose_csv import Answers
from autograder.course.privacy import protect_course
from autograder.course.settings.course_toml import SettingsError, find_settings
from autograder.course.settings.platform_times import moodle_date
from autograder.course.spreadsheets.csv_table import TableError
from autograder.course.submissions.batches import batches_of
from autograder.course.submissions.receipts import UnknownTime
from autograder.course.submissions.timestamps import exact_time

FILE = click.Path(path_type=Path, exists=True)
UNUSABLE, NEEDS_ATTENTION = 2, 3
_MAX_LINES = 20  # of one list; the report and whose.csv have the rest
_MAX_PATH = 160  # characters
_TIMES = [f"%Y-%m-%d{t}%H:%M{s}{z}" for t in " T" for s in ("", ":%S") for z in ("", "%z")]


class _DisplayedTime(click.DateTime):
    def convert(
        self, value: object, param: click.Parameter | None, ctx: click.Context | None
    ) -> datetime:
        return super().convert(moodle_date(str(value)), param, ctx)


@click.command("import")
@click.argument("downloads", metavar="FILE|FOLDER...", nargs=-1, required=True, type=FILE)
@click.option("--lab", required=True, type=ASSIGNMENT, help="The lab to import, or LAB-MILESTONE.")
@click.option("--roster", type=FILE, help="The class list or gradebook, as .csv or .xlsx.")
@directory_option("--into", "submitted", "The directory that receives the submissions.")
@click.option(
    "--owners",
    type=click.Path(path_type=Path, dir_okay=False),
    default=Path("whose.csv"),
    show_default=True,
    help="The table in which you answer questions about who owns a submission.",
)
@directory_option(
    "--results", "results", "RESULTS/LAB/import.csv lists what happened to every file."
)
@click.option(
    "--due",
    type=_DisplayedTime(_TIMES),
    metavar="'YYYY-MM-DD HH:MM'",
    help="Report submissions after this time as late, if the download has times.",
)
@settings_option("course.toml next to INTO, or in the current directory")
def import_command(
    downloads: tuple[Path, ...],
    lab: str,
    roster: Path | None,
    into: Path,
    owners: Path,
    results: Path,
    due: datetime | None,
    course: Path | None = None,
) -> None:
    """Sort downloaded submissions into one directory per student.

    Each argument is a zip or a directory: a download from Canvas, Moodle, Blackboard Original,
    Brightspace or Gradescope, or Git clones or directories that are named after the students. If a
    student uploaded several times, the latest version of each file counts. The files are copied to
    INTO/STUDENT/LAB/.

    Exit codes: 0 done, 2 unusable arguments or files, 3 something needs your attention, such as a
    question in whose.csv. Answer it and run the same command again.
    """
    try:
        people, sheet = read_roster(roster) if roster else ([], "")
        settings = find_settings(course, [into.parent, Path()]).settings
        assignment, answers = settings.assignment(lab), Answers(owners, lab)
        deadline = due and _deadline(due, settings.zone)
        arrivals = Arrivals(settings, assignment, results)
        if Policy(settings, lab).rules.submitted_at:  # these times are for the code in every batch
            for failure in arrivals.update_receipts():
                echo(line(failure, MAX_SENTENCE))
        with opened(downloads, own=[into, owners, results, *filter(None, [roster])]) as files:
            done = import_downloads(
                files, assignment, people, answers, into, results / lab, deadline, settings, roster
            )
        if into not in batches_of(results, lab):
            arrivals.add(into)
        protect_course(results, lab)
        arrivals = Arrivals(settings, assignment, results, [into])
        problems = list(_problems(arrivals, done.withdrawn))
        # Moodle has the times in its worksheet, for which `_problems` asks.
        advice = [] if "Moodle" in done.platforms else _missing_setting(arrivals)
    except (TableError, DownloadError, SettingsError, CourseError) as error:
        _record_refusal(downloads, into, lab)
        raise InputError(line(str(error), MAX_SENTENCE)) from None
    except OSError as error:
        file = line(str(error.filename or into), _MAX_PATH)
        raise InputError(f"{file} cannot be written: {error.strerror}.") from None
    messages = (
        [f"Read {counted(len(people), 'student')} from the sheet {sheet!r}."] if sheet else []
    )
    if due and not due.tzinfo and not settings.zone:
        messages.append("--due is in this computer's time zone, because no timezone is set.")
    messages += [*_summary(done, into, due), *_absent(done, people, into, lab)]
    echo(*messages, *_notes(done, problems), *advice)
    echo(*grouped("Check these, because they hold grades back", problems))
    echo(*_questions(done, owners, lab))
    if any(each.level is Level.DAMAGED for each in done.outcomes):
        sys.exit(UNUSABLE)
    if problems or done.assignment.questions or done.assignment.unconfirmed:
        sys.exit(NEEDS_ATTENTION)


def _record_refusal(downloads: Sequence[Path], into: Path, name: str) -> None:
    with suppress(CourseError, OSError):  # the first error is the one to correct
        if lab := assignment_named(name):
            record_refusal(downloads, into, lab)


def _problems(arrivals: Arrivals, withdrawn: Sequence[str]) -> Iterator[str]:
    """Yield the open problems. They are read back from disk, so none is printed but not stored."""
    evidence, doubts = arrivals.evidence, arrivals.doubts
    for student in withdrawn:
        yield f"{student}: {max(each.withdrawn for each in evidence.findings(student))}"
    for path, each in evidence.unowned.items():
        if each.problem:
            yield f"{path} was {LEFT_OUT}: {each.problem}"
    name, extended = evidence.lab.assignment, platform_deadlines(evidence)
    policy = Policy(arrivals.settings, name, platform_deadlines={name: extended})
    for student in evidence.students:
        # `_questions` lists the unassigned files.
        holds = [hold for hold in doubts.of(student) if hold.fact[:1] != (UNASSIGNED,)]
        unknowns = [policy.missing_extension(name, student)] if student in extended else []
        unknowns += _unusable_time(evidence, student)
        if unknowns:
            times = arrivals.times(student, Ledger())
            best = 100 if name in times else 0
            grade = policy.apply(student, best, 100, times, now=evidence.known_until(student))
            holds += [hold for hold in unknowns if hold.reason in grade.pending]
        yield from (f"{student}: {hold.reason}. {hold.remedy}." for hold in holds)


def _unusable_time(evidence: Evidence, student: str) -> Iterator[Hold]:
    """Yield the problem with a submission's time, unless its platform never provides times."""
    receipt, seen = evidence.receipt(student), evidence.sighting(student)
    is_moodle = seen and seen.platform == "Moodle"
    if receipt.unreadable or receipt.date or is_moodle or (seen and seen.committed):
        time = arrival(evidence, student)
        if isinstance(time, UnknownTime) and not time.is_absent:
            yield Hold(time.reason, time.remedy)
        elif isinstance(time, UnknownTime) and is_moodle:
            yield Hold(time.reason, "Import again with the grading worksheet as --roster")


def _missing_setting(arrivals: Arrivals) -> list[str]:
    """Return advice if grades will be held only because `assume_on_time` is not set."""
    policy = Policy(arrivals.settings, arrivals.lab.assignment)
    if arrivals.settings.assume_on_time or not (policy.rules.due and policy.penalty):
        return []
    times = (
        arrival(arrivals.evidence, name)
        for name in arrivals.located
        if name not in policy.rules.submitted_at
    )
    count = sum(not time or (isinstance(time, UnknownTime) and time.is_absent) for time in times)
    advice = (
        f"There is no time for {counted(count, 'submission')}, which will hold grades back. To count "
        "work as on time unless it is known to be late, put `assume_on_time = true` at the top of "
        "course.toml."
    )
    return [advice] if count else []


def _deadline(due: datetime, zone: tzinfo | None) -> datetime:
    if moment := exact_time(str(due), zone):
        return moment
    raise InputError(f"--due {due} does not identify one moment. Add its offset, such as +01:00.")


def _summary(done: Imported, into: Path, due: datetime | None) -> Iterator[str]:
    students = {each.student for each in done.outcomes if each.result == IMPORTED}
    source = " and ".join(done.platforms)
    yield f"Imported {counted(len(students), 'student')} from {source} into {into}."
    results: dict[Entry, str] = {}
    for result in (LEFT_OUT, QUESTION, IMPORTED):  # a file is counted once, by its best result
        results |= {each.entry: result for each in done.outcomes if each.result == result}
    counts = Counter(results.values())
    waiting = f", {counts[QUESTION]:,} waiting for an answer" if counts[QUESTION] else ""
    yield (
        f"Files: {counts[IMPORTED]:,} imported, {counts[LEFT_OUT]:,} left out{waiting}. "
        f"{done.report} lists each one."
    )
    attempts = sorted(done.assignment.attempts.items())
    if repeated := [student for student, own in attempts if len(own) > 1]:
        yield f"Several uploads, the latest version of each file counts: {', '.join(repeated)}"
    teams = defaultdict(list)
    for student, own in attempts:
        teams[own[-1].place].append(student)
    shared = [
        f"{short_path(place)}: {', '.join(team)}" for place, team in teams.items() if team[1:]
    ]
    yield from _listed("Teams, with a copy for each member:", shared)
    if done.late:
        yield f"Late ({len(done.late)}), before any penalty or grace hours:"
        yield from (f"  {student}: {evidence}" for student, evidence in done.late.items())
    if due and (undated := sum(not each.date for each in done.receipts.values())):
        yield f"--due was not checked for {counted(undated, 'student')}: the download has no time."


def _absent(done: Imported, people: Sequence[Person], into: Path, lab: str) -> Iterator[str]:
    candidates = {key for question in done.assignment.questions for key in question.candidates}
    lists = defaultdict(list)
    for person in people:
        student = folder_name(person.key)
        if student not in done.assignment.attempts and person.key not in candidates:
            is_sure = not (done.assignment.questions or status_of(person).has_work)
            title = "No submission" if is_sure else "No submission found"
            if (into / student / lab).is_dir():
                title = f"Not in this download, but already in {into}"
            lists[title].append(person.shown)
    if done.assignment.attempts:
        yield from (f"{title} ({len(names)}): {'; '.join(names)}" for title, names in lists.items())


def _notes(done: Imported, problems: Sequence[str]) -> Iterator[str]:
    notes = [*done.notes]
    for name, receipt in done.receipts.items():
        if receipt.unreadable and not any(each.startswith(f"{name}: ") for each in problems):
            time = f"the unusable time ({receipt.unreadable})"
            notes.append(f"{name}: no penalty in course.toml depends on {time}.")
    for each in done.outcomes:
        if each.level is Level.NOTE:
            student = f"{each.student}: " if each.student else ""
            notes.append(f"{student}{short_path(each.entry.path)} was {each.result}: {each.reason}")
    yield from _listed("Notes:", notes)


def _questions(done: Imported, owners: Path, lab: str) -> Iterator[str]:
    if unconfirmed := done.assignment.unconfirmed:
        title = f"Old answers from {owners} were used, but they may be from another lab:"
        yield from _listed(
            title, [f"{short_path(at)}: {answer}" for at, answer in unconfirmed.items()]
        )
        yield (
            f"In the lab column of {owners}, enter the lab that each answer was given for ({lab} to "
            "confirm it). Then run the same command again."
        )
    if questions := done.assignment.questions:
        lines = [
            f"{short_path(each.submission.place)}: {each.why}"
            + (f" ({' or '.join(each.candidates)})" if each.candidates else "")
            for each in questions
        ]
        yield from _listed(f"{counted(len(lines), 'question')} about who owns a submission:", lines)
        yield (
            f"In the student column of {owners}, enter the owner, a team's members separated by "
            "commas, or - for nobody. Then run the same command again."
        )


def _listed(title: str, items: Sequence[str]) -> Iterator[str]:
    if items:
        yield title
        yield from (f"  {line(item, MAX_SENTENCE)}" for item in items[:_MAX_LINES])
    if len(items) > _MAX_LINES:
        yield f"  and {len(items) - _MAX_LINES:,} more"
