"""Selection of the `course.toml` to use, with and without `--course`."""

from __future__ import annotations

from pathlib import Path

import pytest
from syrupy.assertion import SnapshotAssertion

from autograder.base.catalog import REPOSITORY
from autograder.course.settings.course_toml import CourseSettings, SettingsError, find_settings
from autograder.grading.tests import list_tests
from tests.course.classes import LOCK, autograder, submit

FIRST = list_tests(LOCK)[0]


@pytest.fixture
def folders(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[Path]:
    """The parent of the submissions directory, and the current directory."""
    for name in ("autumn", "clone"):
        (tmp_path / name).mkdir()
    monkeypatch.chdir(tmp_path / "clone")
    return [tmp_path / "autumn", Path()]


def test_defaults_apply_without_a_file(folders: list[Path], snapshot: SnapshotAssertion) -> None:
    loaded = find_settings(None, folders)
    assert loaded.settings == CourseSettings()
    assert loaded.message == snapshot


def test_file_in_the_current_directory_is_used_and_reported(folders: list[Path]) -> None:
    Path("course.toml").write_text("seeds = 7")
    loaded = find_settings(None, folders)
    assert loaded.settings.seeds == 7
    assert loaded.message.startswith("Using the settings in course.toml.")


def test_file_next_to_the_submissions_takes_precedence(
    folders: list[Path],
) -> None:
    for number, folder in enumerate(folders, 7):
        (folder / "course.toml").write_text(f"seeds = {number}")
    loaded = find_settings(None, folders)
    assert loaded.settings.seeds == 7
    assert loaded.message.startswith(f"Using the settings in {folders[0]}/course.toml")
    assert "course.toml was ignored because it is farther from the submissions." in loaded.message
    assert "ignored" not in find_settings(None, [Path(), Path.cwd()]).message


def test_named_file_overrides_all_others(folders: list[Path], tmp_path: Path) -> None:
    Path("course.toml").write_text("seeds = 7")
    (tmp_path / "other.toml").write_text("seeds = 8")
    assert find_settings(tmp_path / "other.toml", folders).settings.seeds == 8
    assert find_settings(Path("/dev/null"), folders).settings.seeds is None
    with pytest.raises(SettingsError, match="cannot be read"):
        find_settings(tmp_path / "missing.toml", folders)


@pytest.mark.parametrize("inside", [True, False])
def test_grade_class_uses_the_file_next_to_the_submissions(inside: bool, tmp_path: Path) -> None:
    (tmp_path / "course.toml").write_text(f"seeds = 1\n[labs.lock]\nweights.{FIRST.name} = 50\n")
    submit(tmp_path / "submitted", "ada", "", lab="lock/notes.txt")
    where = "submitted" if inside else tmp_path / "submitted"
    done = autograder(
        "grade-class", where, "--lab", "lock", "--results", tmp_path / "results",
        cwd=tmp_path if inside else REPOSITORY,
    )  # fmt: skip
    assert "Using the settings in" in done.stdout, done.stderr
    assert f"1 graded: 0 with all of {100 - FIRST.points + 50} points" in done.stdout
