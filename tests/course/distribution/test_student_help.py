"""A student's directory has the first lab, the debugging guide and the hints that the course chose."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

from autograder.__main__ import autograder
from autograder.base.catalog import REPOSITORY
from autograder.course.distribution import export
from autograder.course.stubs import StubsError, build

OUTLINE, IDEA = "Write a helper that sends one put", "A missing key is a free lock"
BOTH = {"lock.ipynb", "HINTS.md"}


@pytest.fixture(autouse=True)
def _in_an_empty_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(export, "_check_stubs", lambda: None)  # slow, and tested elsewhere


def run(*arguments: str) -> str:
    result = CliRunner().invoke(autograder, arguments, catch_exceptions=False)
    assert result.exit_code == 0, result.output
    return result.output


def files_with(text: str, directory: str | Path) -> set[str]:
    files = (path for path in Path(directory).rglob("*") if path.is_file())
    return {path.name for path in files if text.encode() in path.read_bytes()}


@pytest.mark.parametrize("command", ["start", "handout"])
def test_readme_begins_with_the_books_first_lab_and_links_to_the_help(command: str) -> None:
    run(command, "work")
    readme = Path("work/README.md").read_text("utf-8")
    first = re.findall(r"(?m)^((?:pytest|autograder) .*?) +#", readme)[0]
    assert f"`{first}`" in (REPOSITORY / "book" / "gossip_begin.md").read_text("utf-8")
    links = re.findall(r"\]\((labs/.*?)\)", readme)
    assert {"labs/DEBUGGING.md", "labs/raft/HINTS.md"} <= set(links)
    assert all(Path("work", link).is_file() for link in links)
    assert files_with(OUTLINE, "work") == BOTH


def test_readme_without_the_first_lab_does_not_mention_it() -> None:
    run("start", "work", "--lab", "lock")
    assert not re.search("gossip|echo|@", Path("work/README.md").read_text("utf-8"))


@pytest.mark.parametrize("command", ["start", "handout"])
def test_course_can_leave_out_the_outlines(command: str) -> None:
    Path("course.toml").write_text("outlines = false")
    run(command, "work", "--lab", "lock")
    assert files_with(OUTLINE, "work") == set()
    assert files_with(IDEA, "work") == BOTH


def test_update_keeps_the_outlines_out_until_the_course_restores_them() -> None:
    Path("without.toml").write_text("outlines = false")
    run("start", "work", "--lab", "lock")
    run("update", "work", "--lab", "lock", "--course", "without.toml")
    assert "is up to date" in run("update", "work", "--lab", "lock")
    assert files_with(OUTLINE, "work") == set()
    Path("course.toml").touch()
    run("update", "work", "--lab", "lock")
    assert files_with(OUTLINE, "work") == BOTH


def test_edition_without_outlines_generates_none() -> None:
    shutil.copytree(REPOSITORY / "solutions" / "lock", "solutions/lock")
    Path("book").mkdir()
    shutil.copy(REPOSITORY / "book" / "lock_lab.md", "book/lock.md")
    Path("_config.yml").write_text("sphinx: {config: {book_outlines: false}}")
    build(Path("solutions"), Path("labs"))
    assert files_with(OUTLINE, "labs") == set()
    assert files_with(IDEA, "labs") == BOTH
    Path("_config.yml").write_text("sphinx: {config: {book_outlines: 'false'}}")
    with pytest.raises(StubsError, match="must be true or false"):
        build(Path("solutions"), Path("labs"))
