"""A setting that looks mistyped holds the grades that depend on it."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.course.evidence.steps import (
    ALEE,
    CANVAS,
    EXTENDED,
    FLAWED,
    GOOD,
    HELD,
    LATE,
    attempt,
    collect,
    configure,
    grade,
    marks,
    run,
    zipped,
)


@pytest.mark.parametrize(("name", "code"), [("cdiaz", 0), ("cdias", 3)])
def test_an_enrolled_student_may_have_an_unused_extension(name, code):
    configure(f'extensions.{name} = "1 day"')
    collect(zipped({ALEE: GOOD}, 12))
    assert marks().exit_code == code


@pytest.mark.parametrize("setting", ["T11:59:00Z", "T23:59:00Z\nsubmitted_at.alee = 2020-11-11"])
def test_a_setting_that_makes_a_timely_upload_late_is_a_doubt(setting):
    Path("course.toml").write_text(
        Path("course.toml").read_text().replace("9T23:59:00Z", f"9{setting}")
    )
    collect(zipped({"Lock_alee_attempt_2020-11-09-23-00-00_lock.py": GOOD}, 14))
    assert grade() == HELD


def test_a_due_date_that_nobody_has_met_is_a_doubt():
    Path("roster.csv").write_text(CANVAS + "Di Wu,104,dwu,A,")
    files = {attempt(16, student=name): GOOD for name in ("alee", "bkim", "cdiaz", "dwu")}
    assert (collect(zipped(files, 17)), grade()) == (3, HELD)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("[labs.lock]", "extensions.alee = 2020-11-12\n[labs.lock]"),
        ("[labs.lock]", "[labs.lock]\nextensions.alee = 2021-11-10"),
        ('first]\ntests = ["pace"]\ndue', 'other]\ntests = ["pace"]\n# due'),
    ],
    ids=["wrong assignment", "wrong year", "removed assignment"],
)
def test_an_implausible_allowance_holds_a_late_grade(old, new):
    configure(top='timezone = "UTC"\ngrace_hours_per_term = 12')
    collect(zipped({attempt(2): FLAWED}, 5), "lock-first")
    collect(zipped({attempt(11): GOOD}, 12))
    assert grade() == "90"
    Path("course.toml").write_text(Path("course.toml").read_text().replace(old, new))
    assert grade() == HELD


def test_a_late_upload_reveals_a_forgotten_due_date():
    Path("course.toml").write_text(Path("course.toml").read_text().partition("[labs.lock]")[0])
    assert (collect(zipped({LATE: GOOD}, 10)), grade()) == (3, HELD)


def test_a_second_extension_of_the_same_length_is_not_dropped():
    configure(top='exceptions = "e.csv"')
    Path("e.csv").write_text(
        "student,lab,extension,reason\nalee,lock,1 day,Flu\nalee,lock,1 day,Exam"
    )
    assert "do not add up" in marks().output


def test_a_decimal_comma_does_not_become_a_note():
    configure('checkoff_weight = 20\ncheckoff_scores = "scores.csv"')
    Path("scores.csv").write_text("student,lab,score,notes\nalee,lock,87,5,\n")
    assert run("grade-class submitted --lab lock").exit_code == 2


@pytest.mark.parametrize(
    ("line", "code"), [("[labs.kv]\ndue = 2020-12-01", 0), (EXTENDED, 3), ("not TOML", 3)]
)
def test_marks_names_an_ignored_settings_file(line, code):
    collect(zipped({ALEE: GOOD}, 12))
    Path("fall").mkdir()
    for name in "submitted", "course.toml":
        Path(name).rename(f"fall/{name}")
    configure(line)
    run("grade-class fall/submitted --lab lock")
    done = run("marks --lab lock --into roster.csv")
    assert (done.exit_code, "./course.toml was ignored" in done.output) == (code, True)
    assert run("marks --lab lock --into roster.csv --course fall/course.toml").exit_code == 0


def test_a_later_download_of_the_same_upload_does_not_excuse_a_late_entry():
    configure('submitted_at.alee = "2020-11-11 23:59"')
    for day in 10, 13:
        collect(zipped({LATE: GOOD}, day))
        assert grade() == HELD
