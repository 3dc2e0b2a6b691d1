"""Moodle's worksheet can contradict a download or the settings."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from tests.course.grades.evidence.steps import (
    CANVAS,
    EXTENDED,
    FLAWED,
    GOOD,
    HELD,
    SUBMITTED,
    UNTIL_12TH,
    collect,
    configure,
    date,
    grade,
    moodle,
    run,
    worksheet,
)


@pytest.mark.parametrize(
    ("status", "day", "downloaded", "cell"),
    [
        (SUBMITTED + UNTIL_12TH, 12, 14, "100"),
        (f"{SUBMITTED} - 11 hours 1 min late{UNTIL_12TH}", 13, 14, "90"),
        (f"{SUBMITTED} - 11 hours 1 min late", 13, 14, "90"),
        ("No submission" + UNTIL_12TH, None, 10, HELD),
    ],
)
def test_a_later_deadline_in_moodle_holds_the_grade_until_it_is_entered(
    status, day, downloaded, cell
):
    worksheet(status, day)
    assert (collect(moodle(day and GOOD, downloaded)), grade()) == (3, HELD)
    configure(EXTENDED)
    assert grade() == cell


def test_an_unused_extension_in_moodle_holds_nothing():
    worksheet(SUBMITTED + UNTIL_12TH, 9)
    assert (collect(moodle(GOOD, 10)), grade()) == (0, "100")


@pytest.mark.parametrize("has_directory", [True, False])
def test_a_submission_that_only_the_worksheet_shows_is_remembered(has_directory):
    if not has_directory:
        shutil.rmtree("submitted")
    worksheet(SUBMITTED, 9)
    assert collect(moodle(None, 10)) == 3
    shutil.rmtree("results")
    Path("roster.csv").write_text(CANVAS)
    assert grade() == HELD
    worksheet(SUBMITTED, 9)
    assert (collect(moodle(GOOD, 11)), grade()) == (0, "100")


@pytest.mark.parametrize("is_imported", [True, False])
def test_a_worksheet_with_a_newer_upload_holds_the_old_codes_grade(is_imported):
    worksheet(SUBMITTED, 9)
    collect(moodle(FLAWED, 10))
    worksheet(f"{SUBMITTED} - 1 day 11 hours late", 11)
    if is_imported:
        assert collect("10.zip") == 3
    assert grade() == HELD
    assert (collect(moodle(GOOD, 12)), grade()) == (0, "80")


@pytest.mark.parametrize(
    ("status", "day", "cell"),
    [(SUBMITTED, 9, "100"), (f"{SUBMITTED} - 1 day 11 hours late", 11, HELD)],
)
def test_an_old_worksheet_does_not_date_a_new_download(status, day, cell):
    worksheet(SUBMITTED, 9)
    date("roster.csv", 10)
    collect(moodle(GOOD, 12))
    assert grade() == HELD
    worksheet(status, day)
    collect("12.zip")
    assert grade() == cell


def test_grades_do_not_go_into_another_assignments_worksheet():
    worksheet(SUBMITTED, 9)
    collect(moodle(GOOD, 10))
    Path("roster.csv").write_text(Path("roster.csv").read_text().replace("ant ", "ant 7"))
    assert grade() == HELD


def test_moodle_without_times_needs_attention_unless_they_are_assumed():
    done = run(f"import {moodle(GOOD, 11)} --lab lock --roster roster.csv")
    assert (done.exit_code, "assume_on_time is set" in done.output, grade()) == (0, True, "100")
    Path("course.toml").write_text(Path("course.toml").read_text().replace("assume_", "# "))
    assert (collect("11.zip"), grade()) == (3, HELD)
