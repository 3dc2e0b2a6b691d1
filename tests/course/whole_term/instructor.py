"""A driver that applies each action to a real course and to the model, and compares the grades."""

from __future__ import annotations

import csv
import json
import re
import shutil
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime, timedelta, timezone
from itertools import takewhile
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple
from zoneinfo import ZoneInfo

import pytest
from click.testing import CliRunner, Result

from autograder.__main__ import autograder
from tests.course.whole_term import fakes
from tests.course.whole_term.model import (
    BATCHES,
    COURSE,
    DUE,
    HOUR,
    NOT_GRADED,
    STUDENTS,
    HeldError,
    Model,
    Submission,
    Time,
    UnspecifiedError,
    lab_of,
)

SECRETS = ("autumn", "winter", "spring")
# The offsets of the zones in timestamp.txt. IST is used in India, Ireland and Israel.
STAMPS = {"UTC": 0, "EST": -5, "+01:00": 1, "IST": None, "or so": None}
_TABLES = {
    COURSE: 'sandbox = "none"\nunconfined = true\ncheckoff_scores = "scores.csv"',
    "lock": "[labs.lock]",
    "lock-first": "[labs.lock.milestones.first]",
    "storage": "[labs.storage]",
}
_GRADEBOOK = """Student,ID,SIS Login ID,Section,Grade (5001)
    Points Possible,,,,{}
"Lee, Anna",101,alee,A,
"Kim, Bo",102,bkim,A,
"""
_CANVAS_NAMES = {"alee": "leeanna{}_101", "bkim": "kimbo{}_102"}
_UPLOAD_SECOND = 30
_ROUNDING = 0.0151  # the product rounds each step to two decimals, and the model does not round


class Upload(NamedTuple):
    time: datetime
    late: bool
    version: int
    files: dict[str, bytes]


class Instructor:
    """An instructor whose course is in the current directory.

    A parameter `name` is an assignment, and `hours` count from that assignment's original deadline.
    """

    def __init__(self) -> None:
        self.model, self.grader = Model(), fakes.FakeGrader()
        self._platforms = dict.fromkeys(DUE, "blackboard")
        self._uploads: dict[tuple[str, str, str], list[Upload]] = defaultdict(list)
        self._reported: dict[tuple[str, str], float] = {}
        for number, secret in enumerate(SECRETS):
            Path(secret).write_text(f"{number}e" * 32)
            Path(secret).chmod(0o600)
        Path("roster.csv").write_text(_GRADEBOOK.format(100))
        self.edit(COURSE, "secret_file", SECRETS[0])

    def use(self, name: str, platform: str) -> None:
        """Collect an assignment with "blackboard", "canvas" or "exchange"."""
        self._platforms[name] = platform

    def edit(self, scope: str, key: str, value: Any) -> None:
        """Change a setting, or remove it if the value is None."""
        if key == "timezone":
            self._correct_zone(ZoneInfo(value))
        self.model.settings[scope][key] = value
        if value is None:
            del self.model.settings[scope][key]
        lines = []
        for each, header in _TABLES.items():
            lines += [header, *(_toml(*item) for item in self.model.settings[each].items())]
        Path("course.toml").write_text("\n".join(lines))

    def check_off(self, student: str, name: str, score: int) -> None:
        self.model.work[student, name].checkoff = score
        scores = [
            (*key, w.checkoff) for key, w in self.model.work.items() if w.checkoff is not None
        ]
        with Path("scores.csv").open("w", newline="") as file:
            csv.writer(file).writerows([("student", "lab", "score"), *scores])

    def wait(self, name: str, hours: float) -> None:
        self.model.now = max(self.model.now, self.model.moment(DUE[name]) + hours * HOUR)

    def delete_results(self) -> None:
        shutil.rmtree("results", ignore_errors=True)
        self._reported.clear()
        for work in self.model.work.values():
            work.verdict = None

    def upload(
        self,
        student: str,
        name: str,
        hours: float,
        version: int | None = 0,
        *,
        batch: str = "submitted",
        with_history: bool = False,
        with_other_lab: bool = False,
    ) -> None:
        """Collect a version of the code, or only a note if the version is None.

        A separate batch is graded at once.
        """
        work, history = self.model.work[student, name], self._uploads[student, name, batch]
        if version is None:
            files, version, with_history = {"note.md": b"Sorry!"}, work.copies[batch].version, True
        else:
            files = fakes.solution(student, lab_of(name), version, with_other_lab)
        time = self._upload_time(student, name, hours)
        late = time.replace(second=0) > self.model.moment(DUE[name])
        history.append(Upload(time, late, version, files))
        work.uploaded_since_grading.add(batch)
        if self._platforms[name] == "exchange":
            if "note.md" not in files:
                shutil.rmtree(Path(batch, student, name), ignore_errors=True)
            _write(Path(batch, student, name), files)
            work.copies[batch] = Submission(version, time)
            self.stamp(student, name, "UTC", batch=batch)
        else:
            download = history if with_history else history[-1:]
            self._import(student, name, batch, download)
            *_, since = takewhile(lambda upload: upload.version == version, reversed(download))
            flag: Time = "doubtful" if since.late else "absent"
            arrival = flag if self._platforms[name] == "canvas" else since.time
            self.model.see_entered_time(student, name)
            self.model.receive(student, name, batch, Submission(version, arrival), with_history)
            self.model.see_entered_time(student, name)
            work.copies[batch].last_upload = None if self._platforms[name] == "canvas" else time
        if batch != "submitted":
            self.grade(name, batch)

    def stamp(self, student: str, name: str, zone: str, batch: str = "submitted") -> None:
        """Write timestamp.txt as the exchange does, with a time just before the last upload."""
        time = self._uploads[student, name, batch][-1].time - timedelta(seconds=1)
        local = time.astimezone(timezone((STAMPS[zone] or 0) * HOUR))
        Path(batch, student, name, "timestamp.txt").write_text(f"{local:%F %T.%f} {zone}")
        submission = self.model.work[student, name].copies[batch]
        submission.time = "doubtful" if STAMPS[zone] is None else time

    def grade(self, name: str, batch: str = "submitted") -> None:
        """Run `grade-class`, and check that it lists the grades that it changes."""
        if not Path(batch).exists():
            return
        output = _run(f"grade-class {batch} --lab {name} --jobs 1", 0, 1, 3).output
        for student, run in self.grader.runs:
            self.model.record(student, name, run)
        self.grader.runs.clear()
        for student in STUDENTS:
            self.model.work[student, name].uploaded_since_grading.discard(batch)
            self.model.see_entered_time(student, name)
            self._check_change_is_listed(student, name, batch, output)

    def marks(self, name: str, complete: bool = False) -> dict[str, float]:
        """Check and return the grades that `marks` writes. Any may be held, unless `complete`."""
        book, blank = (
            Path("gradebook.csv"),
            _GRADEBOOK.format(sum(self.model.weights(name).values())),
        )
        book.write_text(blank)
        result = _run(f"marks --lab {name} --into {book} --column 'Grade (5001)'", 0, 2, 3)
        assert result.exit_code != 2 or book.read_text() == blank, result.output
        rows = list(csv.reader(book.read_text().splitlines()))[2:]
        written = {row[2]: float(row[4]) for row in rows if row[4]}
        for student in STUDENTS:
            got = written.get(student)
            event = f"marks wrote {got} for {student} in {name} (exit code {result.exit_code})"
            try:
                expected = self.model.grade(student, name)
            except UnspecifiedError:
                continue
            except HeldError as held:
                reason = str(held)
                assert got is None, f"{event}, but {reason}\n{result.output}"
                assert not (complete and reason == NOT_GRADED), f"{student} was not regraded"
            else:
                correct = not complete if got is None else abs(got - expected) < _ROUNDING
                assert correct, f"{event}, expected {expected:g}\n{result.output}"
        return written

    def settle(self, name: str) -> dict[str, float]:
        """Grade every batch. Then `marks` must write every grade that the facts determine."""
        for batch in BATCHES:
            self.grade(name, batch)
        return self.marks(name, complete=True)

    def _correct_zone(self, zone: ZoneInfo) -> None:
        """Move Blackboard's times, which name no zone, so that they keep their wall-clock time."""

        def moved(time: Any) -> Any:
            if not isinstance(time, datetime) or time.second != _UPLOAD_SECOND:
                return time  # a written timestamp has its own zone
            return time.astimezone(self.model.zone).replace(tzinfo=zone).astimezone(UTC)

        for (student, name, batch), uploads in self._uploads.items():
            if uploads and self._platforms[name] == "blackboard":
                uploads[:] = [each._replace(time=moved(each.time)) for each in uploads]
                copy = self.model.work[student, name].copies[batch]
                copy.time, copy.imported = moved(copy.time), moved(copy.imported)
                copy.last_upload = moved(copy.last_upload)

    def _upload_time(self, student: str, name: str, hours: float) -> datetime:
        """Choose a time after the student's earlier uploads, and advance the clock to it."""
        earlier = [u.time + HOUR for batch in BATCHES for u in self._uploads[student, name, batch]]
        time = max(
            [
                self.model.moment(DUE[name]) + timedelta(hours=hours, seconds=_UPLOAD_SECOND),
                *earlier,
            ]
        )
        while f"{time.astimezone(self.model.zone):%m-%d %H}" == "11-01 01":  # ambiguous in New York
            time += HOUR
        self.model.now = max(self.model.now, time)
        return time

    def _import(self, student: str, name: str, batch: str, uploads: list[Upload]) -> None:
        if self._platforms[name] == "canvas":  # its downloads have one version of the code
            last = max(n for n, upload in enumerate(uploads) if "note.md" not in upload.files)
            uploads = uploads[last:]
        for time, late, _, files in uploads:
            if self._platforms[name] == "canvas":
                owner = _CANVAS_NAMES[student].format("_LATE" if late else "")
                prefix = f"{owner}_{time:%m%d%H%M}"
            else:
                prefix = f"Lab_{student}_attempt_{time.astimezone(self.model.zone):%F-%H-%M-%S}"
            _write(Path("download"), {f"{prefix}_{file}": files[file] for file in files})
        _run(f"import download --lab {name} --roster roster.csv --into {batch}", 0, 3)
        shutil.rmtree("download")
        self.model.imported[name] = self.model.now

    def _check_change_is_listed(self, student: str, name: str, batch: str, output: str) -> None:
        old = self._reported.pop((student, name), None)
        if list(self.model.work[student, name].copies) != [batch]:
            return  # the grade may be held until the other batch is graded
        with suppress(HeldError, UnspecifiedError):
            new = self._reported[student, name] = self.model.grade(student, name)
            if old is not None and abs(new - old) > _ROUNDING:
                lines = re.findall(rf"{student}: ([\d.]+) -> (\d+(?:\.\d+)?)", output)
                listed = [(float(before), float(after)) for before, after in lines]
                change = pytest.approx((old, new), abs=_ROUNDING)
                assert change in listed, f"{student}: {old:g} -> {new:g} is not listed\n{output}"


@contextmanager
def new_course() -> Iterator[Instructor]:
    with TemporaryDirectory() as directory, pytest.MonkeyPatch.context() as patch:
        patch.chdir(directory)
        instructor = Instructor()
        fakes.install(patch, instructor.grader, lambda: instructor.model.now)
        yield instructor


def _run(command: str, *exit_codes: int) -> Result:
    result = CliRunner().invoke(autograder, command, catch_exceptions=False)
    assert result.exit_code in exit_codes, f"{command}: {result.output}"
    return result


def _write(directory: Path, files: dict[str, bytes]) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    for name, data in files.items():
        (directory / name).write_bytes(data)


def _toml(key: str, value: Any) -> str:
    if key.startswith("adjustments."):
        return f'{key} = {{ points = {value}, reason = "As agreed." }}'
    if isinstance(value, timedelta):
        value = f"{value.days} days"
    return f"{key} = {json.dumps(value, default=lambda time: f'{time:%F %R}')}"
