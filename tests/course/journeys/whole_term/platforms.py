"""The platforms, each of which shows a different part of the students' uploads.

tests/course/lms/test_*_values.py cite the sources of the file names, of Canvas's flag and entry times,
and of Moodle's statuses, dates and durations. Moodle also dates a zip's entries as it packs them:
`add_file_from_stored_file` in files/classes/local/archive_writer/zip_writer.php passes no time, so
`defaultTo` in lib/zipstream/src/Option/File.php uses the current one.

Unsourced: Blackboard's entry times. Simplified: Canvas never reuses a zip, and its deadlines end with
their minute.
"""

from __future__ import annotations

import csv
import os
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from io import StringIO
from pathlib import Path
from zipfile import ZipFile, ZipInfo

from tests.course.journeys.whole_term.model import DUE, STUDENTS, Model, Upload, hours_after, lab_of

# The instructor copies the directories of "exchange" by hand, each with its timestamp.txt.
PLATFORMS = ("blackboard", "canvas", "moodle", "git", "exchange")
NOTE = "note.md"
GRADEBOOK = """Student,ID,SIS Login ID,Section,Grade (5001)
    Points Possible,,,,{}
"Lee, Anna",101,alee,A,
"Kim, Bo",102,bkim,A,
"Diaz, Cruz",103,cdiaz,A,
"""
_CANVAS_NAMES = {"alee": "leeanna{}_101", "bkim": "kimbo{}_102", "cdiaz": "diazcruz{}_103"}
_NAMES = {"alee": "Anna Lee", "bkim": "Bo Kim", "cdiaz": "Cruz Diaz"}
_COLUMNS = "Identifier,Full name,Email address,Status,Grade,Last modified (submission)"


@dataclass
class Roster:
    """A roster's text, and the uploads and extensions that it mentions."""

    text: str
    time: datetime
    uploads: dict[str, Upload] = field(default_factory=dict)
    extensions: dict[str, datetime] = field(default_factory=dict)


@dataclass
class Download:
    """An assignment's submissions at one time, by student. `flagged` are marked as late."""

    platform: str
    time: datetime
    roster: Roster
    uploads: dict[str, list[Upload]] = field(default_factory=dict)
    files: dict[str, dict[str, bytes]] = field(default_factory=dict)
    flagged: set[Upload] = field(default_factory=set)

    def unpack(self, directory: Path) -> None:
        for files in self.files.values():
            write_files(directory, files, self.time)

    def save(self, file: Path, damaged: str | None = None) -> None:
        """Write a zip, in which the files of the student `damaged` have wrong checksums."""
        with ZipFile(file, "w") as archive:
            for student, files in self.files.items():
                for path, data in files.items():
                    archive.writestr(entry := ZipInfo(path, self.time.timetuple()[:6]), data)
                    entry.CRC ^= student == damaged
        touch([file], self.time)


def touch(paths: Iterable[Path], time: datetime) -> None:
    for path in paths:
        os.utime(path, (time.timestamp(), time.timestamp()))


def write_files(top: Path, files: dict[str, bytes], time: datetime) -> None:
    """Write files, and give the time to them and to their directories up to `top`."""
    for name, data in files.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_bytes(data)
        touch((top / each for each in (name, *Path(name).parents)), time)


def download(
    model: Model, name: str, platform: str, students: Iterable[str], all_attempts: bool
) -> Download:
    """Download some students' work. Only Blackboard can include all attempts.

    The other platforms export only the latest attempt, so a note comes with the unchanged code.
    """
    result = Download(platform, model.now, _roster(model, name, platform))
    for student in students:
        if not (uploads := model.uploads_so_far(student, name)):
            continue
        if not (all_attempts and platform == "blackboard"):
            uploads = uploads[max(n for n, each in enumerate(uploads) if NOTE not in each.files) :]
        if platform == "canvas" and hours_after(model.deadline(student, name), uploads[-1].time):
            result.flagged.add(uploads[-1])
        result.files[student] = dict(_files(model, student, name, uploads, result))
        result.uploads[student] = uploads if platform == "blackboard" else uploads[-1:]
    return result


def _files(
    model: Model, student: str, name: str, uploads: list[Upload], source: Download
) -> Iterator[tuple[str, bytes]]:
    for upload in uploads:
        owner = _CANVAS_NAMES[student].format("_LATE" if uploads[-1] in source.flagged else "")
        local = upload.time.astimezone(model.zone)
        prefix = {
            "blackboard": f"Lab_{student}_attempt_{local:%F-%H-%M-%S}_",
            "canvas": f"{owner}_{uploads[-1].number}_",
            "moodle": f"{_NAMES[student]}_{_participant(student, name)}_assignsubmission_file/",
            "git": f"labs-{student}/labs/{lab_of(name)}/",
            "exchange": f"{student}/{name}/",
        }[source.platform]
        yield from ((prefix + file, data) for file, data in upload.files.items())
    if source.platform == "git":
        yield f"labs-{student}/.git/HEAD", b"ref: refs/heads/main\n"
    if source.platform == "exchange":
        yield f"{student}/{name}/timestamp.txt", f"{uploads[-1].time:%F %T.%f} UTC".encode()


def _roster(model: Model, name: str, platform: str) -> Roster:
    """Export Moodle's grading worksheet, or another platform's gradebook."""
    result = Roster(GRADEBOOK.format(100), model.now)
    if platform != "moodle":
        return result
    table = csv.writer(text := StringIO())
    table.writerow(_COLUMNS.split(","))
    for student in STUDENTS:
        deadline, status, modified = model.deadline(student, name), ["No submission"], "-"
        if uploads := model.uploads_so_far(student, name):
            last = result.uploads[student] = uploads[-1]
            status, modified = ["Submitted for grading"], _date(model, last.time)
            if last.time > deadline:
                status.append(f"{moodle_duration(last.time - deadline)} late")
        elif model.now > deadline:
            status.append(f"Assignment is overdue by: {moodle_duration(model.now - deadline)}")
        if deadline != model.due(name):
            result.extensions[student] = deadline
            status.append(f"Extension granted until: {_date(model, deadline)}")
        who = f"Participant {_participant(student, name)}", _NAMES[student]
        table.writerow([*who, f"{student}@example.com", " - ".join(status), "", modified])
    result.text = text.getvalue()
    return result


def _participant(student: str, name: str) -> int:
    return 500 + 10 * list(DUE).index(name) + STUDENTS.index(student)


def _date(model: Model, time: datetime) -> str:
    return f"{time.astimezone(model.zone):%A, %-d %B %Y, %-I:%M %p}"


def moodle_duration(length: timedelta) -> str:
    """Format the largest unit of a duration and the next smaller one."""
    minutes, seconds = divmod(length.seconds, 60)
    parts = [(length.days, "day"), (minutes // 60, "hour"), (minutes % 60, "min"), (seconds, "sec")]
    first = next(at for at, (n, _) in enumerate(parts) if n)
    return " ".join(f"{n} {unit}{'s' * (n > 1)}" for n, unit in parts[first : first + 2] if n)
