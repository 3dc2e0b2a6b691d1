"""The zip of reports that Canvas or Moodle distributes to students.

Both platforms choose a file's recipient by the numbers in its name. A report is therefore packed
only if the platform's own class list confirms whose numbers they are.
"""

from __future__ import annotations

import re
import zipfile
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from autograder.base.sanitize import escaped
from autograder.course.errors import CourseError
from autograder.course.files import STAMP_START, writing_private
from autograder.course.lms.gradebook import directory_owners
from autograder.course.lms.report import Upload
from autograder.course.lms.roster import Person
from autograder.course.lms.roster_matching import Roster

CANVAS, MOODLE = "Canvas", "Moodle"
_SEND_YOURSELF = "send the report yourself"
NOT_ENROLLED = f"is not in the roster; unless the student has left, {_SEND_YOURSELF}"
_AMBIGUOUS = f"matches several students in the roster; {_SEND_YOURSELF}"
_CANVAS_ACCOUNT = re.compile(rf"{CANVAS}: (?:.*_)?(?P<user>\d+)", re.DOTALL)
# Canvas shows the attachment under the name of the file that the student submitted.
_CANVAS_NOTE = (
    b"<!-- This is your report. Rename this file to report.html and open it in a browser. -->\n"
)


@dataclass(frozen=True)
class Report:
    """A student's report. If `problem` is set, it explains why the page must not be sent."""

    student: str
    page: Path
    problem: str = ""


@dataclass
class Packed:
    """The result of packing: the students whose reports are in the zip, and the others' reasons."""

    platform: str
    students: list[str] = field(default_factory=list)
    withheld: dict[str, str] = field(default_factory=dict)


def pack(
    reports: Sequence[Report],
    people: Sequence[Person],
    uploads: Mapping[str, Upload],
    title: str,
    file: Path,
) -> Packed:
    """Write the zip for the platform that exported the roster `people`.

    Args:
        reports: The reports of all graded students.
        people: The students in Canvas's gradebook or Moodle's grading worksheet.
        uploads: Each student's latest upload according to `autograder import`.
        title: The name of the assignment, for the file names.
        file: The zip, which is replaced even if no report can be packed.

    Raises:
        CourseError: If the roster is from neither platform.
    """
    result = Packed(_detect_platform(people, uploads))
    result.withheld = {report.student: report.problem for report in reports if report.problem}
    owners = _identify(reports, Roster(people), result)
    ready = [report for report in reports if report.student not in result.withheld]
    entries = (
        _moodle_entries(ready, owners, title, result)
        if result.platform == MOODLE
        else _canvas_entries(ready, owners, uploads, title, result)
    )
    with (
        writing_private(file) as opened,
        zipfile.ZipFile(opened.buffer, "w", zipfile.ZIP_DEFLATED) as archive,
    ):
        for name, page in entries:
            archive.writestr(name, page)
    result.students = [report.student for report in ready if report.student not in result.withheld]
    return result


def _detect_platform(people: Sequence[Person], uploads: Mapping[str, Upload]) -> str:
    platforms = {upload.account.partition(":")[0] for upload in uploads.values()}
    if any("participant" in person.ids for person in people):
        return MOODLE
    if CANVAS in platforms and any("number" in person.ids for person in people):
        return CANVAS
    if MOODLE in platforms:
        raise CourseError(
            "The roster has no participant numbers. Use this assignment's grading worksheet from "
            "Moodle, not the gradebook."
        )
    if CANVAS in platforms:
        raise CourseError("The roster has no Canvas user IDs. Use the gradebook from Canvas.")
    raise CourseError(
        "The roster is not a Moodle grading worksheet, and import.csv lists no file from Canvas. "
        "For Canvas, run `autograder import` on its download first. "
        "On other platforms, send the reports yourself."
    )


def _identify(reports: Sequence[Report], roster: Roster, result: Packed) -> dict[str, Person]:
    """Return each report's owner. Withhold a report unless it and its owner match only each other."""
    candidates = {report.student: directory_owners(report.student, roster) for report in reports}
    claims: dict[Person, list[str]] = defaultdict(list)
    for student, people in candidates.items():
        for person in people:
            claims[person].append(student)
    owners = {}
    for student, people in candidates.items():
        if len(people) != 1:
            result.withheld.setdefault(student, _AMBIGUOUS if people else NOT_ENROLLED)
        elif len(rivals := claims[person := people.pop()]) > 1:
            reason = f"{' and '.join(rivals)} match {person.shown}; {_SEND_YOURSELF}"
            result.withheld.setdefault(student, reason)
        else:
            owners[student] = person
    return owners


def _moodle_entries(
    reports: Sequence[Report], owners: Mapping[str, Person], title: str, result: Packed
) -> Iterator[tuple[str, bytes]]:
    """Yield `<name>_<participant number>_assignsubmission_file_<file>` and the page for each report.

    The number in the download's file names is not used, because for a team it is the team's ID,
    which Moodle would take for the number of some other participant.
    """
    for report in reports:
        if number := owners[report.student].ids.get("participant"):
            name = f"{_letters(report.student)}_{number}_assignsubmission_file_{title}-report.html"
            yield name, report.page.read_bytes()
        else:
            result.withheld[report.student] = "has no participant number in the roster"


def _canvas_entries(
    reports: Sequence[Report],
    owners: Mapping[str, Person],
    uploads: Mapping[str, Upload],
    title: str,
    result: Packed,
) -> Iterator[tuple[str, bytes]]:
    """Yield `<name>_<user id>_<file id>_<file>` and the page for each upload.

    Canvas sends a comment on a team's upload to all members, so they need one common report.
    """
    teams: dict[Upload, set[str]] = defaultdict(set)
    for student, upload in uploads.items():
        teams[upload].add(student)
    by_upload: dict[Upload, list[Report]] = defaultdict(list)
    for report in reports:
        by_upload[uploads.get(report.student, Upload("", 0))].append(report)
    for upload, team in by_upload.items():
        account = _CANVAS_ACCOUNT.fullmatch(upload.account)
        if not account or not upload.file_id:
            reason = "import.csv has no Canvas user ID and file ID for this student"
        elif account["user"] not in {owners[each.student].ids.get("number") for each in team}:
            reason = f"the upload is from Canvas user {account['user']}, who is someone else"
        elif len(team) < len(teams[upload]):
            reason = "another member of the team has no report to send"
        elif len(pages := {_page(each, len(team) > 1) for each in team}) > 1:
            reason = "the team's reports differ, and Canvas would send one to all members"
        else:
            numbers = f"{account['user']}_{upload.file_id}"
            name = f"{_letters(team[0].student)}_{numbers}_{title}-report.html"
            yield name, _CANVAS_NOTE + pages.pop()
            continue
        result.withheld |= {each.student: f"{reason}; {_SEND_YOURSELF}" for each in team}


def _page(report: Report, is_shared: bool) -> bytes:
    """Return a report's page. A page that a team shares does not name one member."""
    page, name = report.page.read_bytes(), escaped(report.student).encode()
    if not is_shared:
        return page
    page = re.sub(STAMP_START.encode() + rb"\w+ -->", b"", page)
    page = re.sub(rb' id="cell-id=[^"]*"', b"", page)  # nbgrader's pages have random IDs
    page = page.replace(b">Grade of %s<" % name, b">Grade of your team<")
    return page.replace(b">Feedback for <b>%s</b>" % name, b">Feedback for your team")


def _letters(student: str) -> str:
    """Return a readable prefix without digits or underscores, which the platforms would interpret."""
    return "student-" + re.sub(r"[^A-Za-z]", "", student)[:40]
