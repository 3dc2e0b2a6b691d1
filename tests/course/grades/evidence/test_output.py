"""What the weekly commands print about holds, zeros and penalties, and their exit codes."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from autograder.cli.class_output import grouped
from tests.course.grades.evidence.steps import (
    ALEE,
    BKIM,
    CANVAS,
    CDIAZ,
    FLAWED,
    GOOD,
    LATE,
    SUBMITTED,
    collect,
    configure,
    marks,
    run,
    worksheet,
    zipped,
)

pytestmark = pytest.mark.slow

GRADE, MARKS = "grade-class submitted --lab lock", "marks --lab lock --into roster.csv"
FEEDBACK = "feedback submitted --lab lock --roster roster.csv"


def review(output):
    return [
        re.split(r"  +", row.strip()) for row in output.split("Time and source\n")[1].splitlines()
    ]


def test_each_command_names_a_missing_setting_once(monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    file = Path("course.toml")
    file.write_text(file.read_text().replace("assume_on_time = true", ""))
    importing = f"import {zipped({ALEE: GOOD} | BKIM | CDIAZ, 12)} --lab lock --roster roster.csv"
    for command, code in (importing, 0), (GRADE, 3), (MARKS, 3), (FEEDBACK, 3):
        done = run(command)
        assert (done.exit_code, done.output.count("`assume_on_time = true`")) == (code, 1)
        assert ("alee, bkim, cdiaz: " if code else "3 submissions") in done.output
        assert max(map(len, done.output.splitlines())) <= 80


def test_a_shared_hold_is_grouped_despite_a_students_other_holds():
    holds = ["a b: Run `x STUDENT`", "a b: Run `y STUDENT`", "c: Run `x STUDENT`"]
    assert [*grouped("Held", holds)] == [
        "Held (2):",
        "  a b, c: Run `x STUDENT`",
        "  a b: Run `y 'a b'`",
    ]


@pytest.mark.parametrize(
    ("files", "codes"),
    [({ALEE: GOOD}, (0, 0)), ({ALEE: FLAWED}, (1, 0)), ({LATE: FLAWED}, (3, 3))],
    ids=["others-absent", "points-lost", "held"],
)
def test_a_script_may_allow_lost_points_but_not_holds(files, codes):
    collect(zipped(files, 12))
    assert (run(GRADE).exit_code, run(f"{GRADE} --allow-lost-points").exit_code) == codes


def test_every_run_of_marks_shows_the_table_for_review():
    configure(
        'submitted_at.alee = "2020-11-10 08:15"\n'
        'adjustments.alee = { points = 5, reason = "Found\\na typo" }'
    )
    Path("roster.csv").write_text(CANVAS.replace(",100", ",10"))
    collect(zipped({LATE: GOOD} | BKIM, 12))
    run(GRADE)
    for command in f"{MARKS} --dry-run", MARKS, MARKS:
        assert review(run(command).output) == [
            ["alee", "9.5", "late penalty -10 of 100", "2020-11-10 08:15 UTC (submitted_at)"],
            ["alee", "9.5", "adjustment +5 of 100", "your entry: Found⏎a typo"],
            ["cdiaz", "0", "no submission", "as of 2020-11-12 12:00 UTC (Canvas)"],
        ]


def test_absent_students_get_zero_with_or_without_an_earlier_lab():
    collect(zipped(BKIM, 12))
    assert "3 graded: 1 with all of 100 points, mean 33.3" in run(GRADE).output
    assert [row[:2] for row in review(marks().output)] == [["alee", "0"], ["cdiaz", "0"]]


def test_an_absent_student_who_has_left_needs_no_attention():
    worksheet(SUBMITTED, 8)
    roster = Path("roster.csv")
    remaining = "".join(roster.read_text().splitlines(keepends=True)[:2])
    roster.write_text(f"{remaining}Participant 2,Bo Kim,bkim,No submission,,100,-\n")
    collect(zipped({"Anna Lee_1_assignsubmission_file/lock.py": GOOD}, 12))
    assert "No submission (1): bkim" in run(GRADE).output
    roster.write_text(remaining)
    assert (run(MARKS).exit_code, run(FEEDBACK).exit_code) == (0, 0)
