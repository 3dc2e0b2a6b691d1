"""A driver that applies each action to a real course and to the model, and compares the grades."""

from __future__ import annotations

import csv
import json
import os
import re
import shutil
from collections import defaultdict
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from dataclasses import replace
from datetime import UTC, datetime, timedelta, timezone
from pathlib import Path
from tempfile import TemporaryDirectory, mkdtemp
from typing import Any
from zoneinfo import ZoneInfo

import pytest
from click.testing import CliRunner, Result

from autograder.__main__ import autograder
from tests.course.journeys.whole_term import fakes, platforms
from tests.course.journeys.whole_term.model import (
    CORRECT,
    COURSE,
    DUE,
    HOUR,
    START,
    STUDENTS,
    Model,
    Upload,
    lab_of,
    last_change,
)
from tests.course.journeys.whole_term.oracle import NeedlessHoldError, Oracle, WrongGradeError
from tests.course.journeys.whole_term.platforms import GRADEBOOK, NOTE, Download, touch, write_files

BATCHES = ("submitted", "late")
SECRETS = ("autumn", "winter", "spring")
# The offsets of the zones in timestamp.txt. IST is used in India, Ireland and Israel.
STAMPS = {"UTC": 0, "EST": -5, "+01:00": 1, "IST": 5.5, "or so": -12}
_TABLES = {
    COURSE: 'sandbox = "none"\nunconfined = true\ncheckoff_scores = "scores.csv"',
    "lock": "[labs.lock]",
    "lock-first": "[labs.lock.milestones.first]",
    "storage": "[labs.storage]",
}
_MINUTE = timedelta(minutes=1)
_ROUNDING = 0.0151  # the product rounds each step to two decimals, and the model does not round


class Instructor:
    """An instructor whose course is in the current directory.

    A parameter `name` is an assignment, and `hours` count from that assignment's original deadline.
    An action that is not possible yet does nothing, so that any part of a script is a script.

    Attributes:
        holds: The holds that the last `marks` printed, by student.
        misplaced: The assignments for which another one's download was imported.
    """

    def __init__(self) -> None:
        self.model, self.grader = Model(), fakes.FakeGrader()
        self.oracle = Oracle(self.model)
        self.platforms = dict.fromkeys(DUE, "blackboard")
        self.holds: dict[str, str] = {}
        self.misplaced: set[str] = set()
        self._downloads: dict[str, list[Download]] = defaultdict(list)
        self._imported: dict[str, Download] = {}
        self._replaced: set[tuple[str, str]] = set()  # assignments and batches, until graded
        self._cells: dict[str, float] = {}  # of the last `marks`
        self._written: dict[tuple[str, str], float] = {}
        self._listed: dict[tuple[str, str], list[tuple[str, str]]] = defaultdict(list)
        for number, secret in enumerate(SECRETS):
            Path(secret).write_text(f"{number}e" * 32)
            Path(secret).chmod(0o600)
        self.edit(COURSE, "secret_file", SECRETS[0])

    def use(self, platform: str, *names: str) -> None:
        """Choose the platform of some assignments, or of all."""
        self.platforms |= dict.fromkeys(names or DUE, platform)

    def wait(self, name: str, hours: float) -> None:
        self.model.now = max(self.model.now, self.model.moment(DUE[name]) + hours * HOUR)

    def upload(
        self,
        student: str,
        name: str,
        hours: float,
        version: int | None = CORRECT,
        with_other_lab: bool = False,
    ) -> None:
        """Let a student upload code, or a note if the version is None, when that time comes."""
        uploads = self.model.work[student, name].uploads
        if version is not None:
            files = fakes.solution(student, lab_of(name), version, with_other_lab)
        elif uploads:
            files, version = {NOTE: b"Sorry!"}, uploads[-1].version
        else:
            return
        planned = self.model.moment(DUE[name]) + hours * HOUR
        time = max(planned, self.model.now + _MINUTE, *(each.time + HOUR for each in uploads))
        while f"{time.astimezone(self.model.zone):%m-%d %H}" == "11-01 01":  # ambiguous in New York
            time += HOUR
        number = (time - START) // _MINUTE * 10 + list(self.model.work).index((student, name))
        number = max([number, *(each.number + 10 for each in uploads)])
        uploads.append(Upload(time.replace(second=30), version, number, files))

    def edit(self, scope: str, key: str, value: Any) -> None:
        """Change a setting, or remove it if the value is None. The platforms follow."""
        if key == "timezone":
            self._correct_zone(ZoneInfo(value))
        self.model.settings[scope][key] = value
        if value is None:
            del self.model.settings[scope][key]
        lines = []
        for each, header in _TABLES.items():
            lines += [header, *(_toml(*item) for item in self.model.settings[each].items())]
        Path("course.toml").write_text("\n".join(lines))

    def extend(
        self, student: str, name: str, extension: datetime | timedelta | None, forget: bool = False
    ) -> None:
        """Grant an extension on the platform, and enter it in the settings or forget to."""
        self.model.work[student, name].extension = extension if forget else None
        self.edit(name, f"extensions.{student}", None if forget else extension)

    def enter_time(self, student: str, name: str, hours: float | None = None) -> None:
        """Enter `submitted_at` for the collected code, by default as the platform shows it."""
        if last := last_change(self.oracle.evidence[student, name].seen):
            self.model.work[student, name].entered_for = last.version
            time = last.time if hours is None else DUE[name] + hours * HOUR
            self.edit(name, f"submitted_at.{student}", time)

    def check_off(self, student: str, name: str, score: int) -> None:
        self.model.work[student, name].checkoff = score
        scores = [
            (*key, w.checkoff) for key, w in self.model.work.items() if w.checkoff is not None
        ]
        with Path("scores.csv").open("w", newline="") as file:
            csv.writer(file).writerows([("student", "lab", "score"), *scores])

    def stamp(self, student: str, name: str, zone: str) -> None:
        """Collect the work, and write the time of a student's code into timestamp.txt."""
        self.collect(name)
        evidence, directory = self.oracle.evidence[student, name], Path("submitted", student, name)
        if (last := last_change(evidence.seen)) and directory.exists():
            time = evidence.stamps[last] = last.time - timedelta(seconds=1)
            text = f"{time.astimezone(timezone(STAMPS[zone] * HOUR)):%F %T.%f} {zone}"
            write_files(directory, {"timestamp.txt": text.encode()}, self.model.now)

    def download(
        self, name: str, only: Collection[str] = STUDENTS, all_attempts: bool = True
    ) -> None:
        """Download the submissions and the roster, without importing them."""
        self.model.now += _MINUTE
        self._downloads[name].append(
            platforms.download(self.model, name, self.platforms[name], only, all_attempts)
        )

    def import_(
        self,
        name: str,
        index: int = -1,
        batch: str = "submitted",
        unpacked: bool = False,
        damaged: str | None = None,
        roster: int | None = None,
    ) -> None:
        """Import a download, optionally with another one's roster. Both count back from -1.

        `damaged` is a student whose files cannot be read.
        """
        if not (self._downloads[name] and (download := self._downloads[name][index:][0]).files):
            return
        if roster is not None:
            download = replace(download, roster=self._downloads[name][roster:][0].roster)
        if unpacked := unpacked or download.platform in ("git", "exchange"):
            damaged = None
        if download.platform == "exchange":
            if index != -1:
                return  # overwriting files by hand would destroy the evidence
            for student in download.files:
                self.remove(student, name, batch)
            download.unpack(Path(batch))
        else:
            _import(download, name, batch, unpacked, damaged)
            if not damaged:
                self._imported[name] = download
        self._replaced.add((name, batch))
        self.oracle.record(name, download, batch, damaged)
        if batch != "submitted":
            self.grade(name, batch)

    def import_other(self, name: str, other: str) -> None:
        """Import another assignment's download again, by mistake."""
        if (download := self._imported.get(other)) and download.platform != "git":
            _import(download, name, "submitted")
            self.misplaced.add(name)
            self._replaced.add((name, "submitted"))

    def collect(
        self, name: str, hours: float | None = None, only: Collection[str] = STUDENTS, **how: Any
    ) -> None:
        """Wait, download and import."""
        if hours is not None:
            self.wait(name, hours)
        self.download(name, only)
        self.import_(name, **how)

    def confirm(self, student: str, name: str) -> None:
        """Dismiss a student's doubts. The oracle excuses no grade because of this."""
        _run(f"confirm-time {student} --lab {name}", 0)

    def remove(self, student: str, name: str, batch: str) -> None:
        shutil.rmtree(Path(batch, student, name), ignore_errors=True)
        self.oracle.evidence[student, name].forget(batch)
        self._replaced.add((name, "submitted"))

    def delete_results(self) -> None:
        shutil.rmtree("results", ignore_errors=True)
        self._written.clear()
        for work in self.model.work.values():
            work.verdict = None

    def delete_ledgers(self, name: str) -> None:
        """Delete every policy.json, which must change none of an assignment's grades."""
        before = self.regrade(name)
        for file in Path("results").glob("*/policy.json"):
            file.unlink()
        self.marks(name)
        assert self.regrade(name) == before, "deleting policy.json changed the grades"

    def copy_course(self, name: str) -> None:
        """Move to a copy with new modification times, which must have the same grades."""
        for other in DUE:
            if other != name and self.platforms[other] == "exchange":
                self.grade(other)  # until then, only the files' times date a copy by hand
        before, old = self.regrade(name), Path.cwd()
        os.chdir(shutil.copytree(old, mkdtemp(dir=old.parent), dirs_exist_ok=True))
        shutil.rmtree(old)
        touch(Path().rglob("*"), self.model.now)
        assert self.marks(name) == self.regrade(name) == before, "copying changed the grades"

    def grade(self, name: str, batch: str = "submitted") -> None:
        """Run `grade-class`, and check that a new secret alone replaces no verdict."""
        if not any(Path(batch).glob(f"*/{name}")):
            return
        output = _run(f"grade-class {batch} --lab {name} --jobs 1", 0, 1, 3).output
        for student, before, after in re.findall(r"(\w+): (held|[\d.]+) -> ([\d.]*\d)", output):
            self._listed[student, name].append((before, after))
        for student, new in self.grader.runs:
            work = self.model.work[student, name]
            old = work.verdict
            only_secret = old and old.secret and old._replace(secret=new.secret) == new
            if not only_secret or any((name, each) in self._replaced for each in BATCHES):
                work.verdict = new
        self._replaced.discard((name, batch))
        self.grader.runs.clear()

    def marks(self, name: str, is_graded: bool = False) -> dict[str, float]:
        """Run `marks`, check each grade that it writes with the oracle, and return the grades.

        The result omits students who upload nothing all term, so that a script can ignore them.
        """
        self.holds, self._cells = {}, {}
        if not Path("results", name, "students").exists():
            return {}
        book, blank = Path("book.csv"), GRADEBOOK.format(sum(self.model.weights(name).values()))
        book.write_text(blank)
        result = _run(f"marks --lab {name} --into {book} --column 'Grade (5001)'", 0, 2, 3)
        if result.exit_code == 2:
            assert not is_graded, "marks refused a class that was just graded"
            assert book.read_text() == blank, "marks wrote grades, and exited with 2"
        if held := re.search(r"Held, so unchanged.*\n((?:  .*\n)+)", result.output):
            for students, hold in re.findall(r"  (.*?): (.*)", held[1]):
                for each in students.split(", "):
                    self.holds[each] = f"{self.holds.get(each, '')} {hold}"
            assert result.exit_code == 3, "marks held a grade without asking for attention"
        rows = list(csv.reader(book.read_text().splitlines()))[2:]
        self._cells = written = {row[2]: float(row[4]) for row in rows if row[4]}
        for student, got in written.items():
            allowed = self.oracle.grades(student, name)
            if not any(abs(got - each) < _ROUNDING for each in allowed):
                raise WrongGradeError(
                    f"marks wrote {got:g} for {student} in {name}. The true grade is "
                    f"{self.oracle.true_grade(student, name)}, and the inputs allow {allowed}"
                )
            self._check_change_was_listed(student, name, got)
        active = {student for (student, _), work in self.model.work.items() if work.uploads}
        return {student: got for student, got in written.items() if student in active}

    def regrade(self, name: str, expect: Collection[str] = ()) -> dict[str, float]:
        """Grade every batch and run `marks`, which must write the grades of the students `expect`."""
        for batch in BATCHES:
            self.grade(name, batch)
        written = self.marks(name, is_graded=any(Path().glob(f"*/*/{name}")))
        stale = [
            each
            for each in self.holds.values()
            if re.search("not graded|since (it was )?grad", each)
        ]
        assert not stale, f"grading left outdated verdicts: {stale}"
        for student in sorted({*expect} - {*self._cells}):
            is_listed = name in self._imported or Path("submitted", student).exists()
            is_known = is_listed and any(Path().glob(f"submitted/*/{name}"))
            if is_known or self.model.uploads_so_far(student, name):
                raise NeedlessHoldError(
                    f"{student} has no grade in {name}: {self.holds.get(student)}"
                )
        return written

    def _correct_zone(self, zone: ZoneInfo) -> None:
        """Move the times that a platform writes without a zone, so that their text stays true."""
        for (_, name), work in self.model.work.items():
            for upload in work.uploads if self.platforms[name] in ("blackboard", "moodle") else ():
                local = upload.time.astimezone(self.model.zone)
                upload.time = local.replace(tzinfo=zone).astimezone(UTC)
        self.model.now += 6 * HOUR  # so that no upload moves into the future

    def _check_change_was_listed(self, student: str, name: str, new: float) -> None:
        old, listed = self._written.get((student, name), new), self._listed.pop((student, name), [])
        self._written[student, name] = new
        starts = any(before in ("held", f"{old:g}") for before, _ in listed)
        ends = any(after == f"{new:g}" for _, after in listed)
        assert old == new or (starts and ends), f"{student}: {old:g} -> {new:g} was not listed"


@contextmanager
def new_course() -> Iterator[Instructor]:
    with TemporaryDirectory() as directory, pytest.MonkeyPatch.context() as patch:
        patch.chdir(mkdtemp(dir=directory))
        instructor = Instructor()
        fakes.install(patch, instructor.grader, lambda: instructor.model.now)
        yield instructor


def _run(command: str, *exit_codes: int) -> Result:
    result = CliRunner().invoke(autograder, command, catch_exceptions=False)
    print(f"$ autograder {command}\n{result.output}")
    assert result.exit_code in exit_codes, f"{command}: {result.output}"
    return result


def _import(
    download: Download, name: str, batch: str, unpacked: bool = False, damaged: str | None = None
) -> None:
    source = Path("../download" if unpacked else "../download.zip")
    if unpacked:
        shutil.rmtree(source, ignore_errors=True)
        download.unpack(source)
    else:
        download.save(source, damaged)
    write_files(source.parent, {"roster.csv": download.roster.text.encode()}, download.roster.time)
    exit_codes = [2] if damaged in download.files else [0, 3]
    _run(f"import {source} --lab {name} --roster ../roster.csv --into {batch}", *exit_codes)


def _toml(key: str, value: Any) -> str:
    if key.startswith("adjustments."):
        return f'{key} = {{ points = {value}, reason = "As agreed." }}'
    if isinstance(value, timedelta):
        value = f"{value.days} days"
    return f"{key} = {json.dumps(value, default=lambda time: f'{time:%F %R%z}')}"
