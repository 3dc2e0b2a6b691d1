"""An instructor's entry decides, and an entry that has no effect is reported."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.course.nbgrader.assignments import load_course_settings
from autograder.course.settings.course_toml import SettingsError, find_settings, warn_once
from tests.course.grades.evidence.steps import (
    ALEE,
    GOOD,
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


@pytest.mark.parametrize("name", ["course.toml.txt", "course (1).toml", "Course.tml"])
def test_misnamed_settings_stop_the_commands(name):
    Path("course.toml").rename(name)
    for command in (
        "marks --lab lock --into roster.csv",
        "grade-class submitted --lab lock",
        "import submitted --lab lock",
    ):
        done = run(command)
        assert (done.exit_code, name in done.output) == (2, True)
    with pytest.raises(SettingsError, match="Rename it"):
        load_course_settings(Path())
    assert find_settings(Path(name), [Path()]).settings.late_penalty
    for deliberate in "course.toml.bak", "course.toml.example", "course-2020.toml":
        name = Path(name).rename(deliberate)
        assert not find_settings(None, [Path()]).settings.late_penalty


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("upload", "entered", "cell"), [(attempt(9), "11-11", "80"), (LATE, "03-11", "100")]
)
def test_an_entered_time_outranks_the_upload(upload, entered, cell):
    configure(f"submitted_at.alee = 2020-{entered}")
    assert (collect(zipped({upload: GOOD}, 10)), grade()) == (0, cell)


def test_a_deadline_at_11_59_in_the_morning_is_applied_with_one_warning(caplog):
    warn_once.cache_clear()
    Path("course.toml").write_text(Path("course.toml").read_text().replace("9T23:", "9T11:"))
    collect(zipped({"Lock_alee_attempt_2020-11-09-23-00-00_lock.py": GOOD}, 14))
    assert (grade(), caplog.text.count("in the morning")) == ("90", 1)
