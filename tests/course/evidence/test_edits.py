"""An instructor's input either takes effect or is reported."""

from __future__ import annotations

import csv
from pathlib import Path

import pytest

from autograder.course.nbgrader.assignments import load_course_settings
from autograder.course.settings.course_toml import SettingsError, find_settings
from autograder.course.spreadsheets.xlsx_writer import writing_workbook
from tests.course.evidence.steps import (
    ALEE,
    FLAWED,
    GOOD,
    HELD,
    attempt,
    collect,
    configure,
    confirmed,
    grade,
    marks,
    run,
    zipped,
)
from tests.course.term import write

MARKS, TABLE = "marks --lab lock --into roster.csv --dry-run", Path("results/lock/class.csv")


def resave(file, **cells):
    rows = [row | cells for row in csv.DictReader(TABLE.read_text().splitlines())]
    lines = [[*rows[0]], *([*row.values()] for row in rows[::-1])]
    if file == TABLE:
        with file.open("w", encoding="utf-8-sig") as opened:
            csv.writer(opened, delimiter=";").writerows(lines)
    else:
        with writing_workbook(file) as add_row:
            for each in lines:
                add_row(each)


def assign(place, owners):
    Path("whose.csv").write_text(f"file,lab,student\n{place},lock,{owners}\n")


@pytest.mark.parametrize("file", [TABLE, TABLE.with_suffix(".xlsx")], ids=["csv", "xlsx"])
def test_an_edited_grade_is_reported_but_not_used(file):
    collect(zipped({attempt(10): GOOD}, 12))
    for cells, code in (
        ({"final_points": "90,0"}, 0),
        ({"final_points": 95, "explanation": "Ill"}, 3),
        ({"points": 95}, 3),
    ):
        marks()
        resave(file, **cells)
        done = run(MARKS)
        assert (done.exit_code, "empty -> 90" in done.output) == (code, True)
    assert "discards this edit" in run("grade-class submitted --lab lock").output
    file.unlink()
    assert run(MARKS).exit_code == 0


def test_a_stale_table_is_no_edit_but_a_retyped_grade_is():
    collect(zipped({attempt(10): GOOD}, 12))
    marks()
    stale = TABLE.read_bytes()
    configure(penalty="20% per day")
    marks()
    resave(TABLE, final_points=90)
    assert "alee has 90 in final_points instead of 80" in run(MARKS).output
    TABLE.write_bytes(stale)
    assert run(MARKS).exit_code == 0


@pytest.mark.parametrize("name", ["course.toml.txt", "course (1).toml", "Course.tml"])
def test_misnamed_settings_stop_the_commands(name):
    Path("course.toml").rename(name)
    for command in MARKS, "grade-class submitted --lab lock", "import submitted --lab lock":
        done = run(command)
        assert (done.exit_code, name in done.output) == (2, True)
    with pytest.raises(SettingsError, match="Rename it"):
        load_course_settings(Path())
    assert find_settings(Path(name), [Path()]).settings.late_penalty
    for deliberate in "course.toml.bak", "course.toml.example", "course-2020.toml":
        name = Path(name).rename(deliberate)
        assert not find_settings(None, [Path()]).settings.late_penalty


@pytest.mark.parametrize("file", ["oral.csv", "checkoff/lock/scores.csv"])
def test_unnamed_checkoff_scores_are_reported(file):
    collect(zipped({ALEE: GOOD}, 12))
    for score, code in ("", 0), (50, 3):
        write(Path(), {file: f"student,lab,score\nalee,lock,{score}\n"})
        assert marks().exit_code == code
    configure(f'checkoff_weight = 20\ncheckoff_scores = "{file}"')
    assert marks().exit_code == 0


def test_a_changed_answer_needs_another_import():
    assign("lock.py", "alee")
    collect(download := zipped({"lock.py": GOOD}, 12))
    assign("lock.py", "alee;bkim")
    assert marks().exit_code == 3
    assert (collect(download), marks().exit_code) == (0, 0)


def test_a_repair_for_one_member_holds_the_team():
    assign("lock.py", "alee;bkim")
    collect(zipped({"lock.py": FLAWED}, 12))
    before = grade()
    Path("submitted/bkim/lock/lock.py").write_text(GOOD)
    assert grade() == HELD
    assert confirmed() == before != HELD


def test_a_time_for_one_member_holds_the_team_if_it_matters():
    assign("lock.py", "alee;bkim")
    collect(zipped({"lock.py": GOOD}, 12))
    for times, expected in (
        ("bkim = 2020-11-08", "100"),
        ("bkim = 2020-11-10", HELD),
        ("bkim = 2020-11-10, alee = 2020-11-10", "90"),
    ):
        configure(f"submitted_at = {{ {times} }}")
        assert grade() == expected
