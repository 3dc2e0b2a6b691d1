"""The week's twelve synthetic students, and the files that their instructor downloads.

The formats are those of `whole_term/platforms.py` and `lms/samples/`. To try the week by hand, run
`python -m tests.course.journeys.week.downloads canvas DIRECTORY`.
"""

from __future__ import annotations

import csv
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from zipfile import ZipFile, ZipInfo
from zoneinfo import ZoneInfo

from autograder.base.catalog import REPOSITORY
from tests.course.classes import SOLVED
from tests.course.journeys.whole_term.platforms import moodle_duration, touch, write_files
from tests.mutants import mutants

ROSTERS = {"canvas": "gradebook.csv", "moodle": "worksheet.csv", "directories": "roster.csv"}
# With `use_tiny_lock_suite`, these run in full. The mutants pass all others, so the scores are real.
REAL_TESTS = (
    "test_many_clients_and_an_unreliable_store",
    "test_every_put_is_a_maybe",
    "test_acquire_was_refused",
    "test_killed_holder",
)
CORRECT, TRUSTS_MAYBE, STEALS = "", "maybe_taken_for_acquired", "stolen_after_an_hour"


def at(time: str) -> datetime:
    return datetime.fromisoformat(f"2026-{time}").replace(tzinfo=ZoneInfo("America/New_York"))


DUE, DOWNLOADED = at("11-09 23:59"), at("11-13 09:00")


@dataclass(frozen=True)
class Student:
    """A student, whose `uploads` map each time to a mutant's name or `CORRECT`."""

    login: str
    first: str
    last: str
    uploads: dict[datetime, str]
    deadline: datetime = DUE

    def code(self, time: datetime) -> bytes:
        """Return the `lock.py` of an upload. Its last line is the author's name."""
        text = SOLVED
        if name := self.uploads[time]:
            mutant = mutants.read(mutants.HERE / "lock" / f"{name}.toml")
            (text,) = mutants.edited_files(mutant, REPOSITORY / "solutions").values()
        lines = [line for line in text.splitlines() if " SOLUTION" not in line]
        return "\n".join([*lines, f"# {self.first} {self.last}\n"]).encode()

    def times(self, now: datetime) -> list[datetime]:
        return [time for time in self.uploads if time <= now]


STUDENTS = (
    Student("alee", "Anna", "Lee", {at("11-08 16:20"): CORRECT}),
    Student("bkim", "Bo", "Kim", {at("11-11 20:05"): CORRECT}, deadline=at("11-12 23:59")),
    Student("cdiaz", "Cruz", "Diaz", {at("11-09 22:41"): TRUSTS_MAYBE}),
    Student("dwu", "Dan", "Wu", {at("11-10 08:15"): CORRECT}),
    Student("eroth", "Eva", "Roth", {at("11-07 11:02"): TRUSTS_MAYBE, at("11-09 19:30"): CORRECT}),
    Student("fali", "Farah", "Ali", {at("11-09 14:12"): CORRECT}),
    Student("gberg", "Gus", "Berg", {}),
    Student("hsato", "Hana", "Sato", {at("11-09 23:52"): STEALS}),
    Student("iobi", "Ike", "Obi", {at("11-06 09:48"): CORRECT}),
    Student("jnovak", "Jana", "Novak", {at("11-09 21:17"): TRUSTS_MAYBE}),
    Student("krao", "Kiran", "Rao", {}),
    Student("lsilva", "Luis", "Silva", {at("11-09 18:03"): CORRECT}),
)


def download(route: str, directory: Path, now: datetime = DOWNLOADED) -> None:
    """Write a route's roster, and `submissions.zip` or `submissions/STUDENT/lock.py`."""
    directory.mkdir(parents=True, exist_ok=True)
    rows = {"canvas": _gradebook(), "moodle": _worksheet(now), "directories": _class_list()}[route]
    encoding = "utf-8-sig" if route == "moodle" else "utf-8"
    with (directory / ROSTERS[route]).open("w", encoding=encoding, newline="") as file:
        csv.writer(file, lineterminator="\n").writerows(rows)
    touch([directory / ROSTERS[route]], now)
    files = dict(_latest_files(route, now))
    if route == "directories":
        write_files(directory / "submissions", files, now)
        return
    with ZipFile(directory / "submissions.zip", "w") as archive:
        for path, data in files.items():
            archive.writestr(ZipInfo(path, now.timetuple()[:6]), data)
    touch([directory / "submissions.zip"], now)


def _latest_files(route: str, now: datetime) -> Iterator[tuple[str, bytes]]:
    all_times = sorted(time for each in STUDENTS for time in each.uploads)
    for number, each in enumerate(STUDENTS):
        if not (times := each.times(now)):
            continue
        owner = f"{each.last}{each.first}".lower() + "_LATE" * (times[-1] > each.deadline)
        file = f"{5530100 + all_times.index(times[-1])}_lock{'-1' * (len(times) > 1)}.py"
        paths = {
            "canvas": f"{owner}_{48201 + number}_{file}",
            "moodle": f"{each.first} {each.last}_{812300 + number}_assignsubmission_file/lock.py",
            "directories": f"{each.login}/lock.py",
        }
        yield paths[route], each.code(times[-1])


def _class_list() -> Iterator[list[str]]:
    yield ["Name", "Username", "Lock"]
    yield from ([f"{each.first} {each.last}", each.login, ""] for each in STUDENTS)


def _gradebook() -> Iterator[list[str]]:
    yield ["Student", "ID", "SIS Login ID", "Section", "Lock (90177)", "Current Score"]
    yield ["    Points Possible", "", "", "", "100.00", "(read only)"]
    for number, each in enumerate(STUDENTS):
        yield [f"{each.last}, {each.first}", str(48201 + number), each.login, "A", "", ""]
    yield ["Student, Test", "99999", "f3b1c0de7a", "A", "", ""]


def _worksheet(now: datetime) -> Iterator[list[str]]:
    yield [
        *("Identifier", "Full name", "Email address", "Status", "Grade", "Maximum Grade"),
        *("Grade can be changed", "Last modified (submission)", "Last modified (grade)"),
    ]
    for number, each in enumerate(STUDENTS):
        status, modified = ["No submission"], "-"
        if times := each.times(now):
            status, modified = ["Submitted for grading"], _date(times[-1])
            if times[-1] > each.deadline:
                status.append(f"{moodle_duration(times[-1] - each.deadline)} late")
        elif now > each.deadline:
            status.append(f"Assignment is overdue by: {moodle_duration(now - each.deadline)}")
        if each.deadline != DUE:
            status.append(f"Extension granted until: {_date(each.deadline)}")
        who = f"Participant {812300 + number}", f"{each.first} {each.last}"
        email = f"{each.login}@uni.example"
        yield [*who, email, " - ".join(status), "", "100.00", "Yes", modified, "-"]


def _date(time: datetime) -> str:
    return f"{time:%A, %-d %B %Y, %-I:%M %p}"


if __name__ == "__main__":
    download(sys.argv[1], Path(sys.argv[2]))
