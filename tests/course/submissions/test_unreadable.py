"""The message for a submission from which no file could be collected."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.course.submissions.unreadable import MAX_DIRECTORIES, describe_unreadable
from tests.course.classes import LOCK


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ([], ""),
        (["lock/"], ""),
        (["lock/timestamp.txt", ".DS_Store", "__MACOSX/lock.pdf"], ""),
        (["kv/server.py", "mapreduce/notes.txt"], ""),
        (["lock/a.pdf"], "a.pdf"),
        (["a.pdf", "kv/server.py"], "a.pdf"),
        (["lock/", "my work/kv/a.pdf"], "my work/kv/a.pdf"),
        (["a.doc", "b.doc", "c.doc"], "a.doc, b.doc, c.doc"),
        (["a.doc", "b.doc", "c.doc", "d.doc"], "a.doc, b.doc, c.doc and more"),
        (["a\n\x1b[31m.doc"], "a⏎.doc"),
    ],
)
def test_files_submitted_for_the_lab_are_listed(
    files: list[str], expected: str, tmp_path: Path
) -> None:
    for name in files:
        path = tmp_path / name
        (path if name.endswith("/") else path.parent).mkdir(parents=True, exist_ok=True)
        if not name.endswith("/"):
            path.touch()
    assert describe_unreadable(tmp_path, LOCK) == (
        expected and f"Nothing could be read of {expected}"
    )


def test_links_are_listed_but_not_followed(tmp_path: Path) -> None:
    (tmp_path / "student").mkdir()
    (tmp_path / "secret.txt").touch()
    (tmp_path / "student" / "link").symlink_to(tmp_path)
    assert describe_unreadable(tmp_path / "student", LOCK) == "Nothing could be read of link"


def test_search_visits_a_bounded_number_of_directories(tmp_path: Path) -> None:
    for number in range(MAX_DIRECTORIES):
        (tmp_path / f"{number:04}").mkdir()
    (tmp_path / f"{MAX_DIRECTORIES - 1:04}" / "late.txt").touch()
    assert describe_unreadable(tmp_path, LOCK) == ""
