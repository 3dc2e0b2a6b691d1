"""A `course.toml` with former test names still works, and the instructor gets a warning."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.catalog import LABS, RENAMED_TESTS
from autograder.course.settings.course_toml import (
    CourseSettings,
    SettingsError,
    included_tests,
    read_settings,
    warn_once,
)
from autograder.grading.tests import all_tests, list_tests
from tests.course.classes import LOCK

FIRST, SECOND, *_ = (test.name for test in list_tests(LOCK))


@pytest.fixture(autouse=True)
def former(monkeypatch: pytest.MonkeyPatch) -> None:
    """Pretend that two tests were renamed (one of them twice) and that one was removed."""
    names = {"test_old": FIRST, "test_older": FIRST, "test_past": SECOND, "test_gone": None}
    monkeypatch.setitem(RENAMED_TESTS, "lock", names)
    warn_once.cache_clear()


def read(folder: Path, text: str) -> CourseSettings:
    (folder / "course.toml").write_text(f"[labs.lock]\n{text}")
    return read_settings(folder / "course.toml")


def test_renamed_test_keeps_its_settings(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    settings = read(tmp_path, "left_out = ['test_past']\nweights.test_old = 7")
    assert settings == read(tmp_path, f"left_out = ['{SECOND}']\nweights.{FIRST} = 7")
    assert SECOND not in included_tests(settings, LOCK)
    assert caplog.messages == [
        f"course.toml: labs.lock: test_old was replaced by {FIRST}, which inherits its setting.",
        f"course.toml: labs.lock: test_past was replaced by {SECOND}, which inherits its setting.",
    ]


def test_removed_test_counts_nothing(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    settings = read(tmp_path, "weights.test_gone = 7")
    assert settings.total_points(settings.assignment("lock")) == 100
    [message] = caplog.messages
    assert message == (
        "course.toml: lock is worth 100 points at its next grading. "
        "Removed from the suite, and not counted: test_gone."
    )


@pytest.mark.parametrize("named", [FIRST, "test_older"])
def test_current_or_first_name_wins_a_conflict(
    named: str, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    settings = read(tmp_path, f"left_out = ['test_old']\nweights.{named} = 7")
    assert settings.of("lock").weights == {FIRST: 7}
    assert settings.of("lock").left_out == []
    assert "which has its own setting." in caplog.messages[-1]


def test_unknown_name_is_rejected_with_a_suggestion(tmp_path: Path) -> None:
    with pytest.raises(SettingsError, match=f"did you mean {FIRST}"):
        read(tmp_path, f"weights.{FIRST[:-1]} = 7")


def test_rename_table_maps_former_names_to_current_ones(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.undo()
    for lab, names in RENAMED_TESTS.items():
        current = {test.name for test in all_tests(LABS[lab])}
        removed = {name for name, now in names.items() if now is None}
        assert not names.keys() & current
        assert {now for now in names.values() if now} <= current | removed
