"""Discovery of students with arbitrary directory names, and collection of their files."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from syrupy.assertion import SnapshotAssertion

from autograder.base.catalog import Lab
from autograder.course.errors import CourseError
from autograder.course.submission_files import Submission
from autograder.course.submissions.students import (
    MAX_NAME_LENGTH,
    SAFE_BYTES,
    Student,
    collect_submission,
    collect_with_dependencies,
    file_name,
    list_students,
)
from tests.course.classes import LOCK, submit

HOSTILE = [
    b"ada",
    b"-rf",
    b"%2Drf",
    b"=HYPERLINK(1)",
    b"new\nline",
    b"\x1b[2Jgone",
    b"caf\xe9",
    "café".encode(),
    b"con.json",
    b"~",
    b"%",
    b"x" * 255,
    b"x" * 254 + b"y",
    b"..x",
]


def test_only_directories_are_students(tmp_path: Path, snapshot: SnapshotAssertion) -> None:
    for name in HOSTILE:
        (tmp_path / os.fsdecode(name)).mkdir()
    (tmp_path / ".git").mkdir()
    (tmp_path / "roster.csv").write_text("ada")
    (tmp_path / "shortcut").symlink_to("ada")
    (tmp_path / "broken").symlink_to("nowhere")
    (tmp_path / "loop").symlink_to("loop")
    os.mkfifo(tmp_path / "pipe")
    students, skipped = list_students(tmp_path)
    names = [os.fsencode(student.name) for student in students]
    assert sorted(names) == sorted(name for name in HOSTILE if not name.startswith(b"."))
    assert sorted(skipped) == snapshot


def test_file_names_are_writable_and_unique(tmp_path: Path) -> None:
    students = [Student(os.fsdecode(name), tmp_path) for name in HOSTILE]
    for student in students:
        (tmp_path / f"{student.file_name}.json").write_text(student.shown, encoding="utf-8")
    assert len(list(tmp_path.iterdir())) == len(students)


@given(st.binary(min_size=1, max_size=255), st.binary(min_size=1, max_size=255))
def test_file_names_are_safe_short_and_distinct(one: bytes, other: bytes) -> None:
    encoded = file_name(one)
    assert set(encoded.encode()) <= SAFE_BYTES | set(b"%~")
    assert encoded[0] not in ".-"
    assert len(encoded) <= MAX_NAME_LENGTH
    assert (encoded == file_name(other)) == (one == other)


@pytest.mark.parametrize("what", ["empty", "missing", "a file"])
def test_directory_without_students_is_rejected(what: str, tmp_path: Path) -> None:
    if what == "a file":
        (tmp_path / what).write_text("")
    elif what == "empty":
        (tmp_path / what).mkdir()
        (tmp_path / what / "file").write_text("")
    with pytest.raises(CourseError, match=r"cannot be read|has no subdirectories"):
        list_students(tmp_path / what)


@pytest.mark.parametrize("file", ["lock.py", "lock/lock.py", "labs/lock/lock.py", "mine/lock.py"])
def test_files_are_found_anywhere_in_the_student_directory(file: str, tmp_path: Path) -> None:
    submit(tmp_path, "ada", "lock = 1\n", file)
    (tmp_path / "ada" / "lock").mkdir(exist_ok=True)
    assert collect_submission(tmp_path / "ada", LOCK).files == {"lock/lock.py": b"lock = 1\n"}


def test_lab_directory_takes_precedence(tmp_path: Path) -> None:
    submit(tmp_path, "ada", "lock = 1\n", "lock/lock.py")
    submit(tmp_path, "ada", "lock = 2\n", "labs/lock/lock.py")
    assert collect_submission(tmp_path / "ada", LOCK).files == {"lock/lock.py": b"lock = 1\n"}


def test_linked_directory_is_not_followed(tmp_path: Path) -> None:
    submit(tmp_path, "bob", "lock = 1\n", "lock/lock.py")
    (tmp_path / "ada").mkdir()
    (tmp_path / "ada" / "lock").symlink_to("../bob/lock")
    submission = collect_submission(tmp_path / "ada", LOCK)
    assert submission.files == {}
    assert "Links are not followed: lock." in submission.warnings


def collect_lab_directory(student: Path, lab: Lab) -> Submission:
    return collect_with_dependencies(student / lab.name, lab)


@pytest.mark.parametrize("collected", [collect_submission, collect_lab_directory])
def test_dependencies_are_collected_from_sibling_directories(
    collected: Callable[[Path, Lab], Submission], tmp_path: Path
) -> None:
    submit(tmp_path, "ada", "lock = 1\n")
    submit(tmp_path, "ada", "server = 1\n", "kv/server.py")
    submit(tmp_path, "ada", "task = 1\n", "mapreduce/worker.py")
    submission = collected(tmp_path / "ada", LOCK)
    assert submission.files["lock/lock.py"] == b"lock = 1\n"
    assert submission.files["kv/server.py"] == b"server = 1\n"
    assert "mapreduce/worker.py" not in submission.files
    assert "Your own kv/ was used where tests of this lab need it." in submission.warnings


def test_linked_dependency_is_not_collected(tmp_path: Path) -> None:
    submit(tmp_path, "ada", "lock = 1\n")
    submit(tmp_path, "bob", "server = 1\n", "kv/server.py")
    (tmp_path / "ada" / "kv").symlink_to("../bob/kv")
    assert collect_submission(tmp_path / "ada", LOCK).files.keys() == {"lock/lock.py"}
