"""A Moodle status in an unknown language holds no files, but may contradict a zero.

The Swedish and Vietnamese states are from Moodle's `assign.php`. `Tramés` (submitted) is Valencian, but
shorter than the language pack's text.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.course.grades.evidence.steps import (
    GOOD,
    HELD,
    collect,
    confirmed,
    grade,
    moodle,
    run,
)

EARLY, LATE = "diumenge, 8 de novembre 2020, 11:00", "dimarts, 10 de novembre 2020, 07:59"


def worksheet(status, time="-", other_time="-"):
    Path("roster.csv").write_text(
        "Identificador,Nom complet,Username,Estat,Qualificació,Darrera modificació (tramesa)\n"
        f'Participant 1,Anna Lee,alee,{status},,"{time}"\n'
        f'Participant 2,Bo Kim,bkim,Tramés,,"{other_time}"\n',
        "utf-8",
    )


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("row", "cell"),
    [
        (["Tramés"], "100"),
        (["Tramés - 8 hores tard", LATE, EARLY], "90"),
        (["Đã nộp để chấm điểm", EARLY, EARLY], "100"),
        (["Utkast (ej inlämnad)", EARLY, EARLY], "100"),
    ],
)
def test_the_files_are_graded(row, cell):
    worksheet(*row)
    assert (collect(moodle(GOOD, 11)), grade()) == (0, cell)


def test_a_status_is_mentioned_once():
    worksheet("Tramés - Qualificada")
    output = run(f"import {moodle(GOOD, 11)} --lab lock --roster roster.csv").output
    assert output.count("Tramés") == output.count("'Tramés' (2 students)") == 1


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("row", "cell"),
    [
        (["Tramés"], HELD),
        (["Tramés", "-", EARLY], HELD),
        (["Tramés", EARLY, EARLY], HELD),
        (["Ingen inlämning"], HELD),
        (["Ingen inlämning", "-", EARLY], "0"),
        (["No s'ha tramés"], "0"),
    ],
)
def test_a_zero_is_held_if_the_row_could_describe_an_upload(row, cell):
    worksheet(*row)
    collect(moodle(None, 11))
    assert grade() == cell
    if cell == HELD and EARLY not in row:
        assert confirmed() == "0"


def test_the_worksheet_that_receives_the_grades_can_hold_a_zero():
    collect(moodle(None, 11))
    worksheet("Tramés")
    assert grade() == HELD


def test_a_matching_worksheet_clears_a_stored_mismatch():
    worksheet("No s'ha tramés")
    assert (collect(moodle(GOOD, 11)), grade()) == (3, HELD)
    worksheet("Tramés")
    assert (collect("11.zip"), grade()) == (0, "100")
