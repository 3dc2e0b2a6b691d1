"""Submissions that try to exhaust resources or read other students' files."""

from __future__ import annotations

import json
import os
import tracemalloc
from pathlib import Path

import pytest

from autograder.course.submission_files import directory as limits
from autograder.course.submission_files.directory import Directory, ReadError
from autograder.course.submission_files.selection import MAX_WARNINGS
from autograder.grading.notebook import cells
from autograder.grading.validation import SIZE_LIMIT
from tests.course.submission_files.helpers import (
    CLERK,
    OTHER,
    SERVER,
    SOLVED,
    STUBS,
    code,
    collect_checked,
    filled,
    save,
    warned,
    write,
)

HUGE = 10 << 30  # bytes


@pytest.mark.parametrize("name", ["kv/server.py", "server.py", "kv.ipynb"])
def test_a_link_to_a_file_is_not_followed(tmp_path: Path, name: str) -> None:
    write(
        tmp_path / "alice", {"server.py": SOLVED[SERVER], "kv.ipynb": json.dumps(filled()).encode()}
    )
    write(tmp_path / "mallory", {"kv/clerk.py": OTHER[CLERK]})
    (tmp_path / "mallory" / name).symlink_to(tmp_path / "alice" / Path(name).name)
    result = collect_checked(tmp_path / "mallory")
    assert result.files == {SERVER: STUBS[SERVER], CLERK: OTHER[CLERK]}
    assert warned(result, "Links are not followed", name)


def test_a_link_to_a_directory_is_not_followed(tmp_path: Path) -> None:
    write(tmp_path / "alice", SOLVED)
    (tmp_path / "mallory").mkdir()
    (tmp_path / "mallory" / "kv").symlink_to(tmp_path / "alice" / "kv")
    result = collect_checked(tmp_path / "mallory")
    assert result.files == {}
    assert warned(result, "Links are not followed", "kv")


def test_a_submission_that_is_a_link_is_rejected(tmp_path: Path) -> None:
    write(tmp_path / "alice", SOLVED)
    (tmp_path / "mallory").symlink_to(tmp_path / "alice")
    result = collect_checked(tmp_path / "mallory")
    assert result.files == {}
    assert warned(result, "is a link")


def test_link_cycles_terminate(tmp_path: Path) -> None:
    write(tmp_path, SOLVED)
    (tmp_path / "kv" / "again").symlink_to(tmp_path)
    (tmp_path / "a.py").symlink_to("b.py")
    (tmp_path / "b.py").symlink_to("a.py")
    assert collect_checked(tmp_path).files == SOLVED


def test_a_directory_replaced_by_a_link_after_listing_is_not_followed(tmp_path: Path) -> None:
    write(tmp_path / "alice", SOLVED)
    write(tmp_path / "mallory", OTHER)
    folder = Directory(tmp_path / "mallory", [])
    assert ("kv", "server.py") in folder.files
    (tmp_path / "mallory" / "kv").rename(tmp_path / "mallory" / "old")
    (tmp_path / "mallory" / "kv").symlink_to(tmp_path / "alice" / "kv")
    with pytest.raises(ReadError):
        folder.read(("kv", "server.py"), SIZE_LIMIT)


@pytest.mark.parametrize("name", ["server.py", "kv.ipynb"])
def test_ten_gigabytes_are_not_read(tmp_path: Path, name: str) -> None:
    write(tmp_path, {"clerk.py": SOLVED[CLERK]})
    with (tmp_path / name).open("wb") as file:
        file.truncate(HUGE)
    tracemalloc.start()
    result = collect_checked(tmp_path)
    _, most = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert result.files == {SERVER: STUBS[SERVER], CLERK: SOLVED[CLERK]}
    assert warned(result, name, f"{HUGE:,} bytes")
    assert most < 10 << 20


def test_an_oversized_cell_is_not_used(tmp_path: Path) -> None:
    save(tmp_path, filled({SERVER: b"x" * (SIZE_LIMIT + 1), CLERK: SOLVED[CLERK]}))
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: STUBS[SERVER], CLERK: SOLVED[CLERK]}
    assert warned(result, SERVER, "too long")


@pytest.mark.parametrize("name", ["server.py", "kv.ipynb", "x.py"])
def test_a_named_pipe_does_not_block(tmp_path: Path, name: str) -> None:
    write(tmp_path, {"clerk.py": SOLVED[CLERK]})
    os.mkfifo(tmp_path / name)
    result = collect_checked(tmp_path)
    assert result.files[CLERK] == SOLVED[CLERK]
    assert warned(result, "Not regular files", name)
    with pytest.raises(ReadError, match="not a regular file"):
        Directory(tmp_path, []).read((name,), 1)


def test_directories_named_like_files_are_ignored(tmp_path: Path) -> None:
    write(tmp_path, {"server.py/x": b"", "kv.ipynb/y": b"", "clerk.py": SOLVED[CLERK]})
    assert collect_checked(tmp_path).files == {SERVER: STUBS[SERVER], CLERK: SOLVED[CLERK]}


def test_an_unreadable_file_is_reported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write(tmp_path, SOLVED)
    save(tmp_path, filled())

    def refuse(top: Path, parts: limits.PathParts) -> int:
        raise PermissionError(13, "Permission denied", str(tmp_path))

    monkeypatch.setattr(limits, "_open", refuse)
    result = collect_checked(tmp_path)
    assert result.files == {}
    assert warned(result, "kv/server.py", "Permission denied")
    assert warned(result, "kv.ipynb", "Permission denied")
    assert not warned(result, str(tmp_path))


def test_wanted_files_are_found_despite_the_entry_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(limits, "MAX_DIRECTORY_ENTRIES", 30)
    monkeypatch.setattr(limits, "MAX_ENTRIES", 100)
    write(tmp_path, {f"a{n:03}/a{m:03}.py": b"" for n in range(50) for m in range(50)})
    write(tmp_path, {"zzz.py": b"", **SOLVED})
    save(tmp_path, filled())
    folder = Directory(tmp_path, ["kv", "server.py", "clerk.py", "kv.ipynb"])
    assert len(folder.files) <= 100 + 3
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, "too large to search")


def test_search_depth_is_limited(tmp_path: Path) -> None:
    deep = "d/" * (limits.MAX_DEPTH - 1)
    write(tmp_path, {f"{deep}d/server.py": SOLVED[SERVER], f"{deep}d/d/clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: SOLVED[SERVER], CLERK: STUBS[CLERK]}
    assert warned(result, "too large to search")


def test_extremely_deep_directories_do_not_raise(tmp_path: Path) -> None:
    write(tmp_path, SOLVED)
    here = os.open(tmp_path, os.O_RDONLY)
    try:
        for _ in range(100):  # longer than the system's path limit
            os.mkdir("d" * 100, dir_fd=here)
            inner = os.open("d" * 100, os.O_RDONLY, dir_fd=here)
            os.close(here)
            here = inner
        assert collect_checked(tmp_path).files == SOLVED
    finally:
        os.close(here)


def test_unprintable_names_are_escaped(tmp_path: Path) -> None:
    write(tmp_path, SOLVED)
    for name in (b"kv/\xff\xfe.py", b"kv/\x1b[31mred.py", b"kv/" + b"n" * 200 + b"\n.py"):
        Path(os.fsdecode(os.fsencode(tmp_path) + b"/" + name)).write_bytes(b"")
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    for finding in result.warnings:
        finding.encode()
        assert finding.isprintable()


def test_warnings_are_bounded(tmp_path: Path) -> None:
    notebook = filled()
    for n in range(200):
        notebook["cells"].append(code("1", grade=True, grade_id=f"bonus-{n}" * 100))
    save(tmp_path, notebook)
    write(tmp_path, {f"x{n}/y{n}/server.py": b"x" * n for n in range(100)})
    write(tmp_path, {f"odd {n}.py": b"" for n in range(100)})
    result = collect_checked(tmp_path)
    assert len(result.warnings) <= MAX_WARNINGS + 1
    assert max(map(len, result.warnings)) < 2_000


@pytest.mark.slow
def test_a_hundred_thousand_cells_are_read(tmp_path: Path) -> None:
    notebook = filled()
    notebook["cells"] += [code(f"x = {n}") for n in range(100_000)]
    save(tmp_path, notebook)
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, "cells", f"the first {cells.MAX_CELLS:,} were read")


@pytest.mark.slow
def test_many_cells_are_read_in_bounded_memory(tmp_path: Path) -> None:
    notebook = filled()
    notebook["cells"] += [code(f"x = {n}") for n in range(10_000)]
    save(tmp_path, notebook)
    size = (tmp_path / "kv.ipynb").stat().st_size
    tracemalloc.start()
    result = collect_checked(tmp_path)
    _, most = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert result.files == SOLVED
    assert most < 10 * size


def test_many_cells_for_one_file_are_one_file(tmp_path: Path) -> None:
    notebook = filled()
    notebook["cells"] += [code(f"%%writefile server.py\nN = {n}") for n in range(5_000)]
    notebook["cells"] += [code(f"%%writefile f{n}.py\n1") for n in range(5_000)]
    save(tmp_path, notebook)
    result = collect_checked(tmp_path)
    assert result.files[SERVER] == b"N = 4999\n"
    assert len(result.files) < 40
