"""`autograder import` records when each student's graded code arrived."""

from __future__ import annotations

import os
import random
import shutil
from collections.abc import Callable
from datetime import UTC, datetime
from itertools import count
from pathlib import Path

import nbformat
import pytest

from autograder.base.catalog import LABS
from autograder.course.settings.platform_times import (
    brightspace_date,
    gradescope_date,
    moodle_date,
)
from autograder.course.submissions.receipts import UnknownTime, read_arrival, read_receipt
from autograder.course.submissions.timestamps import exact_time
from tests.course.lms.imports import answer, bring_in, imported, rows_of, run_import, students

LOCK, TARGET, HELD = LABS["lock"], Path("submitted/alee/lock"), "held"
ROSTER = "Student,ID,SIS Login ID\nAnna Lee,101,alee\nBo Kim,102,bkim\n"
A, B = (f"class Lock:\n    version = {n}\n" for n in (1, 2))
EARLY = "Monday, 9 November 2026, 12:00 PM", "Submitted for grading"
LATE = "Thursday, 12 November 2026, 12:00 PM", "Submitted for grading - 2 days 12 hours late"
Step = tuple[dict[str, str], str]  # a download's files, and the roster


def configure(zone: str = "UTC", more: str = "") -> None:
    Path("course.toml").write_text(f'timezone = "{zone}"\n[labs.lock]\ndue = 2026-11-09\n{more}')


def blackboard(code: str, day: int, file: str = "lock.py") -> Step:
    return {f"Lock_alee_attempt_2026-11-{day:02}-12-00-00_{file}": code}, ROSTER


def canvas(code: str, day: int, file: str = "lock.py") -> Step:
    return {f"leeanna{'_LATE' * (day > 9)}_101_{day}_{file}": code}, ROSTER


def moodle(code: str, time: str = "", status: str = "", number: int = 7) -> Step:
    sheet = "Identifier,Full name,Username,Status,Last modified (submission)\n"
    sheet += f'Participant {number},Anna Lee,alee,{status},"{time}"\n'
    return {"Anna Lee_7_assignsubmission_file/lock.py": code}, sheet if time else ROSTER


def arrival(entered: datetime | None = None) -> str | None:
    found = read_arrival(TARGET, LOCK, None, entered)
    if isinstance(found, UnknownTime):
        return HELD
    return f"{found.astimezone(UTC):%d %H:%M}" if found else None


def play(*steps: Step) -> str | None:
    """Import each step twice, because repeating a command must change nothing."""
    for step in steps:
        run_import(*step)
        receipt = read_receipt(TARGET, LOCK)
        assert {row["late"] for row in rows_of("results/lock/import.csv")} == {receipt.late}
        shutil.rmtree("results")
        bring_in("download.zip", "--roster", "roster.csv")
        assert read_receipt(TARGET, LOCK) == receipt
    return arrival()


@pytest.mark.slow_variations
@pytest.mark.parametrize("together", [False, True])
@pytest.mark.parametrize("platform", [blackboard, canvas])
@pytest.mark.parametrize(
    ("uploads", "day"),
    [
        ([(A, 9), (A, 12)], 9),
        ([(A, 12), (A, 9)], 9),
        ([(A, 9), ("Sorry", 12, "note.md")], 9),
        ([(A, 9), (B, 10), (A, 11), (A, 12)], 11),
        ([(B, 12), (A, 9)], 12),
        ([("x", 9, "lock.rar"), ("y", 12, "lock.rar")], 12),
    ],
)
def test_the_last_change_of_the_code_counts(
    uploads: list[tuple[object, ...]], day: int, platform: Callable[..., Step], together: bool
) -> None:
    configure()
    steps = [platform(*upload) for upload in uploads]
    if together:
        steps = [({path: text for files, _ in steps for path, text in files.items()}, ROSTER)]
    flag = HELD if day > 9 else None
    assert play(*steps) == (flag if platform is canvas else f"{day:02} 12:00")
    assert next(each[0] for each in uploads if each[1] == day) in imported().values()


@pytest.mark.parametrize(
    ("id", "later", "day"),
    [
        ("why", "Because.\n", 9),
        ("why", "It depends.", 12),
        ("check-test_locks", "x", 9),
        ("check-why", "x", 12),
        ("", "x", 9),
    ],
)
def test_a_written_answer_is_part_of_the_work(id: str, later: str, day: int) -> None:
    def upload(text: str, day: int) -> Step:
        cell = nbformat.v4.new_markdown_cell(text, metadata={"nbgrader": {"grade_id": id}})
        notebook = nbformat.writes(nbformat.v4.new_notebook(cells=[cell]))
        return blackboard(A, day)[0] | blackboard(notebook, day, "lock.ipynb")[0], ROSTER

    configure()
    assert play(upload("Because.", 9), upload(later, 12)) == f"{day:02} 12:00"


WORKSHEETS = {
    "identical": ([moodle(A, *EARLY), moodle(A, *LATE)], "09 12:00"),
    "identical, by status": ([moodle(A, "-", EARLY[1]), moodle(A, "-", LATE[1])], None),
    "changed": ([moodle(A, *EARLY), moodle(B, *LATE)], "12 12:00"),
    "added, then omitted": ([moodle(A), moodle(A, *LATE), moodle(A)], "12 12:00"),
    "omitted for new code": ([moodle(A, *EARLY), moodle(B)], HELD),
    "old": ([moodle(A, *EARLY), moodle(B, *EARLY)], HELD),
    "old, then current": ([moodle(A, *EARLY), moodle(B, *EARLY), moodle(B, *LATE)], "12 12:00"),
    "current, then old": ([moodle(B, *LATE), moodle(B, *EARLY)], "12 12:00"),
    "old download": ([moodle(A, *EARLY), moodle(B, *LATE), moodle(A, *EARLY)], "12 12:00"),
    "old download, new worksheet": (
        [moodle(A, *EARLY), moodle(B, *LATE), moodle(A, *LATE)],
        "12 12:00",
    ),
    "before any upload": ([moodle(A, "-", "No submission")], HELD),
    "unreadable": ([moodle(A, "11/10/26 12:00", EARLY[1])], HELD),
    "zone behind": ([moodle(A, "2026-11-09 20:00", "2 hours late")], HELD),
    "zone ahead": ([moodle(A, "2026-11-10 02:00", EARLY[1])], HELD),
    "other delay": ([moodle(A, "2026-11-12 06:00", LATE[1])], HELD),
    "zone corrected": ([moodle(A, "2026-11-12 06:00", LATE[1]), moodle(A, *LATE)], "12 12:00"),
    "last minute": ([moodle(A, "2026-11-09 23:59", "30 secs late")], "09 23:59"),
}


@pytest.mark.slow_variations
@pytest.mark.parametrize(("steps", "expected"), WORKSHEETS.values(), ids=WORKSHEETS)
def test_moodle_worksheets(steps: list[Step], expected: str | None) -> None:
    configure()
    assert play(*steps) == expected


def test_the_time_in_another_assignments_worksheet_is_not_used() -> None:
    configure()
    step = moodle(A, *EARLY, number=8)
    assert run_import(*step).exit_code == 3
    answer({"Anna Lee_7": "alee"})
    assert "its participant number differs" in run_import(*step).output
    assert (play(step), imported()) == (HELD, {"alee/lock.py": A})


def test_a_moodle_import_without_times_asks_for_the_worksheet():
    configure()
    for step, lacks_times in (moodle(A), True), (moodle(A, *EARLY), False), (moodle(A), False):
        done = run_import(*step)
        assert (done.exit_code, "grading worksheet" in done.output) == (0, lacks_times)


def test_an_extension_in_moodle_must_be_copied_to_the_settings() -> None:
    step = moodle(A, LATE[0], "Submitted for grading - Extension granted until: Friday")
    for more, code in ("", 3), ('extensions.alee = "4 days"', 0):
        configure(more=f'late_penalty = "50%"\n{more}')
        done = run_import(*step)
        assert (done.exit_code, "a later deadline" in done.output) == (code, bool(code))


def test_students_are_late_by_the_deadline_in_the_settings() -> None:
    configure(more='extensions.alee = "2 days"')
    assert "alee: 12:01:00 after the deadline" in run_import(*blackboard(A, 12)).output


@pytest.mark.parametrize(
    "due", ["9 Nov 2026 11:30", "Nov 9, 2026 at 11:30am", "2026-11-09T12:30+01:00"]
)
def test_due_accepts_a_time_as_a_platform_displays_it(due: str) -> None:
    configure()
    assert "0:30:00 after --due" in run_import(*blackboard(A, 9), "--due", due).output


def test_an_import_needs_no_access_beside_the_batch(monkeypatch) -> None:
    monkeypatch.setattr(os, "access", lambda path, mode: Path(path) != Path.cwd())
    assert run_import(*canvas(A, 9)).exit_code == 0
    assert Path("submitted/.imports/lock.json").exists()
    assert not Path(".submitted.imports").exists()


def test_a_corrected_zone_applies_to_earlier_uploads() -> None:
    assert "computer's time zone" in run_import(*blackboard(A, 9)).output
    for zone, expected in ("Europe/Berlin", "09 11:00"), ("America/New_York", "09 17:00"):
        configure(zone)
        output = run_import(*blackboard(A, 12), "--due", "2026-11-09 11:30").output
        assert ("changed no code" in output, "0:30:00 after" in output, arrival()) == (
            True,
            True,
            expected,
        )


@pytest.mark.parametrize("day", ["2026-10-25", "2026-03-29", "2026-02-30"])
def test_a_time_that_is_not_one_moment_holds_the_grade(day: str) -> None:
    configure("Europe/Berlin")
    step = {f"Lock_alee_attempt_{day}-02-30-00_lock.py": A}, ROSTER
    assert run_import(*step, "--due", f"{day} 02:30").exit_code == 2
    assert play(step) == HELD


def test_an_entered_time_stays_with_the_old_code() -> None:
    play(canvas(A, 10))
    configure(more='submitted_at.alee = "2026-11-10 12:00"')
    assert play(blackboard(B, 12)) == "12 12:00"
    assert arrival(datetime(2026, 11, 10, 12, tzinfo=UTC)) == HELD


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        (moodle(A, "-", LATE[1]), moodle(A), HELD),
        (canvas(A, 9), canvas(A, 12), None),
        (canvas(B, 12), canvas(A, 9), HELD),
        (blackboard(A, 9), blackboard(A, 9), "09 03:00"),
    ],
)
def test_an_import_without_receipts_is_continued(
    first: Step, second: Step, expected: str | None
) -> None:
    run_import(*first)
    for file in TARGET.parent.glob(".*"):
        file.unlink()
    configure("Asia/Tokyo")
    assert play(second) == expected


def test_a_withdrawn_submission_takes_its_receipt_along() -> None:
    step = {"nobody_LATE_999_1_lock.py": A}, ROSTER
    run_import(*step)
    for owner in ("alee", "bkim"):
        answer({"nobody_999": owner})
        run_import(*step)
        assert students() == {owner} == {r["student"] for r in rows_of("results/lock/import.csv")}


def test_a_damaged_receipt_stops_the_import() -> None:
    play(canvas(A, 9))
    TARGET.with_name(".lock.receipt.json").write_text("{")
    assert (run_import(*canvas(B, 12)).exit_code, imported()) == (2, {"alee/lock.py": A})


@pytest.mark.slow_variations
@pytest.mark.parametrize("step", range(8))
@pytest.mark.parametrize(("platform", "late"), [(blackboard, "12 12:00"), (canvas, HELD)])
def test_an_interruption_never_hides_lateness(
    platform: Callable[..., Step], late: str, step: int
) -> None:
    configure()
    run_import(*platform(A, 9))
    calls, real = count(), os.replace

    def rename(source: str, target: str) -> None:
        if next(calls) == step:
            raise KeyboardInterrupt
        real(source, target)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(os, "replace", rename)
        patch.setattr(os, "rename", rename)
        assert run_import(*platform(B, 12)).exit_code == 1
    assert B not in imported().values() or arrival() == late
    assert play(platform(B, 12)) == late


DATES = [
    "Tuesday, 10 November 2026, 9:47 PM",
    "Tuesday, November 10, 2026, 9:47\u202fPM",
    "Dienstag, 10. November 2026, 21:47",
    "mardi 10 novembre 2026, 21:47",
    "martes, 10 de noviembre de 2026, 21:47",
    "martes, 10 de noviembre de 2026, 9:47 p. m.",
    "martes, 10 de novembro de 2026, 21:47",
    "2026/11/10 21:47",
    "terça-feira, 10 nov. 2026, 21:47",
    "terça-feira, 10 de novembro de 2026 às 21:47",
    "martedì, 10 novembre 2026, 21:47",
    "dinsdag, 10 november 2026, 21:47 PM",
    "вторник, 10 ноября 2026, 21:47",
    "2026年11月10日 星期二 21:47",
    "2026年 11月 10日(火曜日) 21:47",
    "2026년 11월 10일, 화요일, 오후 9:47",
    "화요일, 10 11월 2026, 9:47 PM",
]


@pytest.mark.parametrize("text", DATES)
def test_moodle_times_in_every_language(text: str) -> None:
    assert moodle_date(text) == "2026-11-10 21:47:00"


@pytest.mark.parametrize(
    "text",
    [
        "03/04/2026 7:59",
        "Tuesday, 03.04.2026 7:59",
        "3 4 2026 7:59",
        "2026-13-10 7:59",
        "10 November 2026",
        "10 November, 7:59",
        "November 2026, 7:59",
        "Tuesday, 10, 2026, 7:59",
        "10 vas. 2026 7:59",  # a month in Lithuanian, and a weekday in Hungarian
        "10 mai 2026, 9:47 e.m.",  # the evening in Norwegian
        "yesterday 10 2026 7:59",
        "31 November 2026, 7:59",
        "10 November 2026, 7:59 CST",
        "10 November 2026 +01:00",
        "10 November 2026, 7:59 or so",
    ],
)
def test_no_part_of_a_time_is_guessed(text: str) -> None:
    assert moodle_date(text) == text


def test_damaged_times_raise_no_exception() -> None:
    rng, letters = random.Random(1), "".join(DATES) + "²٣+-\0"
    for _ in range(300):
        text = list(rng.choice([*DATES, "2026-11-09 14:00:00.000 -08:00"]))
        for at in rng.sample(range(len(text)), 2):
            text[at] = rng.choice(letters) * rng.randrange(3)
        for convert in (moodle_date, brightspace_date, gradescope_date):
            moment = exact_time(convert("".join(text)), None)
            assert moment is None or moment.tzinfo
