"""Validation of `course.toml`, and its effect on grades."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.base.verdict import Verdict
from autograder.course.settings.course_toml import (
    CourseSettings,
    SettingsError,
    apply_weights,
    included_tests,
    read_settings,
)
from autograder.course.settings.grading_config import TIME_LIMIT
from tests.course.classes import LOCK, autograder, make_grade, submit

FIRST, SECOND, THIRD = (test.name for test in make_grade().labs[0].tests[:3])
EVERYTHING = f"""
secret_file = "secrets/autumn"
sandbox = "landlock"
seeds = 5
time_limit = 100

[labs.lock]
left_out = ["{SECOND}"]
seeds = 2
time_limit = 7.5
secret_file = "/etc/secret"

[labs.lock.weights]
{FIRST} = 50
{THIRD} = 0
"""


def settings(tmp_path: Path, text: str) -> CourseSettings:
    (tmp_path / "course.toml").write_text(text)
    return read_settings(tmp_path / "course.toml")


def test_lab_settings_override_course_settings(tmp_path: Path) -> None:
    course = settings(tmp_path, EVERYTHING)
    lock, kv = course.grading_config(LOCK), course.grading_config(LABS["kv"])
    assert (lock.seeds, lock.time_limit, lock.secret_file) == (2, 7.5, Path("/etc/secret"))
    assert (kv.seeds, kv.time_limit, kv.secret_file) == (5, 100, tmp_path / "secrets" / "autumn")
    assert lock.sandbox == kv.sandbox == "landlock"
    assert not lock.unconfined


def test_empty_file_gives_the_defaults(tmp_path: Path) -> None:
    course = settings(tmp_path, "")
    config = course.grading_config(LOCK)
    assert (config.seeds, config.time_limit, config.secret_file) == (None, TIME_LIMIT, None)
    assert apply_weights(course, make_grade(Verdict.FAIL)) == make_grade(Verdict.FAIL)


def test_weights_replace_points_and_excluded_tests_are_dropped(
    tmp_path: Path,
) -> None:
    course = settings(tmp_path, EVERYTHING)
    before = make_grade(Verdict.PASS, Verdict.FAIL, Verdict.PASS, Verdict.UNKNOWN).labs[0]
    (after,) = apply_weights(
        course, make_grade(Verdict.PASS, Verdict.FAIL, Verdict.PASS, Verdict.UNKNOWN)
    ).labs
    points = {test.name: (test.points, test.max_points) for test in after.tests}
    assert points[FIRST] == (50, 50)
    assert SECOND not in points
    assert points[THIRD] == (0, 0)
    changed = sum(test.max_points for test in before.tests[:3])
    assert (
        after.max_points
        == 100 - changed + 50
        == sum(max_points for _, max_points in points.values())
    )
    assert after.points == after.max_points - before.tests[3].max_points
    assert list(points) == included_tests(course, LOCK)


def test_failed_test_earns_nothing_at_any_weight(tmp_path: Path) -> None:
    course = settings(tmp_path, f"[labs.lock.weights]\n{FIRST} = 50")
    (lab,) = apply_weights(course, make_grade(Verdict.FAIL)).labs
    assert (lab.tests[0].points, lab.tests[0].max_points) == (0, 50)


BAD = {
    "wait = 1": "wait: there is no such setting.",
    "folder = '/'": "folder: there is no such setting.",
    "labs = 3": "labs: expected a table, [labs.NAME], for each lab.",
    "[labs.kvv]": "labs: there is no lab 'kvv': did you mean kv?",
    "[labs]\nlock = 3": "labs.lock: expected a table, got a whole number.",
    "[labs.lock]\nweigths = {}": "labs.lock.weigths: there is no such setting.",
    "[labs.lock]\nweights = 3": "labs.lock.weights: expected a table, got a whole number.",
    "[labs.lock.weights]\ntest_one_clint = 3": "did you mean test_one_client?",
    f"[labs.lock.weights]\n{FIRST} = -1": f"labs.lock.weights.{FIRST}: expected a whole number >= 0.",
    f"[labs.lock.weights]\n{FIRST} = 1.5": "expected a whole number, got a number.",
    "[labs.lock]\nleft_out = [3]": "labs.lock.left_out[0]: expected a string, got a whole number.",
    "[labs.lock]\nleft_out = ['test_x']": "labs.lock.left_out: there is no test 'test_x'",
    f"[labs.lock]\nleft_out = ['{FIRST}']\nweights.{FIRST} = 3": "has a weight and is left out",
    "seeds = true": "seeds: expected a whole number, got true or false.",
    "seeds = 0": "seeds: expected a whole number >= 1.",
    "time_limit = 0": "time_limit: expected a number > 0.0.",
    "time_limit = nan": "time_limit: expected a number > 0.0.",
    "time_limit = inf": "time_limit: expected a number <= 86400.0.",
    "secret_file = ''": "secret_file: expected a string of length >= 1.",
    "sandbox = 'chroot'": "sandbox: expected one of best, namespaces,",
    "sandbox = 'none'": "To allow that, also set unconfined = true.",
    "seeds =": "is not TOML:",
    "\x00": "is not TOML:",
    "a = " + "[" * 5_000: "is not TOML:",
}


@pytest.mark.parametrize("text", BAD, ids=range(len(BAD)))
def test_invalid_file_is_rejected_in_one_line_that_names_the_key(text: str, tmp_path: Path) -> None:
    with pytest.raises(SettingsError) as error:
        settings(tmp_path, text)
    message = str(error.value)
    assert message.startswith(str(tmp_path / "course.toml"))
    assert BAD[text] in message
    assert "\n" not in message


def test_unconfined_can_be_set_in_the_file(tmp_path: Path) -> None:
    course = settings(tmp_path, "sandbox = 'none'\nunconfined = true")
    assert course.grading_config(LOCK).resolved().sandbox == "none"


@pytest.mark.parametrize("name", ["missing.toml", "."])
def test_unreadable_file_is_rejected(name: str, tmp_path: Path) -> None:
    with pytest.raises(SettingsError, match="cannot be read"):
        read_settings(tmp_path / name)


def test_encoding_error_names_the_line(tmp_path: Path) -> None:
    (tmp_path / "course.toml").write_bytes(b"seeds = 1\nsecret_file = 'schl\xfcssel'\n")
    with pytest.raises(SettingsError, match=r"course.toml: line 2 .* save the file as UTF-8\.$"):
        read_settings(tmp_path / "course.toml")


def test_whole_floats_are_accepted_as_integers(tmp_path: Path) -> None:
    course = settings(tmp_path, f"seeds = 2.0\n[labs.lock.weights]\n{FIRST} = 7.0")
    assert course == settings(tmp_path, f"seeds = 2\n[labs.lock.weights]\n{FIRST} = 7")


@pytest.mark.parametrize("command", ["grade-class", "gradescope"])
def test_commands_exit_with_2_on_an_invalid_file(command: str, tmp_path: Path) -> None:
    (tmp_path / "course.toml").write_text("seeds = 0")
    submit(tmp_path / "submitted", "ada", "")
    arguments: dict[str, list[str | Path]] = {
        "grade-class": [tmp_path / "submitted", "--lab", "lock", "--results", tmp_path / "out"],
        "gradescope": ["lock", "--out", tmp_path / "out"],
    }
    done = autograder(command, *arguments[command], "--course", tmp_path / "course.toml")
    assert done.returncode == 2
    assert done.stderr.strip().endswith("seeds: expected a whole number >= 1.")
    assert "Traceback" not in done.stderr
    assert not (tmp_path / "out").exists()
