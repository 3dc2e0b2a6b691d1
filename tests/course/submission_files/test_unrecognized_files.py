"""Submissions whose files have unrecognized names, and submissions without a usable file."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.catalog import LABS, own_files
from autograder.course.submission_files import collect
from autograder.grading.source_text import main_definition
from tests.course.submission_files.helpers import (
    CLERK,
    SERVER,
    SOLVED,
    STUBS,
    cell,
    code,
    collect_checked,
    handout_notebook,
    json_of,
    save,
    warned,
)
from tests.course.submission_files.helpers import write as put
from tests.course.submission_files.test_archives import zipped

LOCK = LABS["lock"]
TEXT = b"class Lock:\n    pass\n"
ADVICE = "Submit lock.py, or the notebook lock.ipynb."


def test_each_lab_file_has_a_distinct_main_definition() -> None:
    for lab in LABS.values():
        assert len({main_definition(file) for file in lab.files}) == len(lab.files)
    assert [main_definition(file) for file in own_files() if file.startswith("kv/")] == [
        "KVServer",
        "Clerk",
    ]


@pytest.mark.parametrize(
    "name", ["my_lock.py", "final.py", "lock.txt", "lock", "hw 3.py", "a.zip/x.py", "lock-mine.py"]
)
def test_a_file_is_recognized_by_its_class(tmp_path: Path, name: str) -> None:
    archive, _, inner = name.partition("/")
    put(tmp_path, {archive: zipped({inner: TEXT}) if inner else TEXT})
    result = collect(tmp_path, LOCK)
    assert result.files["lock/lock.py"] == TEXT
    assert warned(result, "lock/lock.py", f"{name} defines Lock")


def test_a_file_is_recognized_by_its_function(tmp_path: Path) -> None:
    text = b"def spread(owners, groups):\n    return owners\n"
    put(tmp_path, {"first try.py": text})
    assert collect(tmp_path, LABS["shards"]).files["shards/spread.py"] == text


def test_a_renamed_solution_wins_over_the_stub(tmp_path: Path) -> None:
    put(tmp_path, {**STUBS, "kv/my_server.py": SOLVED[SERVER], "kv/old.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path).files
    assert {file: result[file] for file in SOLVED} == SOLVED


def test_definitions_are_not_searched_if_the_named_file_was_edited(tmp_path: Path) -> None:
    put(tmp_path, {**SOLVED, "kv/my_server.py": STUBS[SERVER]})
    assert collect_checked(tmp_path).files == {**SOLVED, "kv/my_server.py": STUBS[SERVER]}


def test_an_empty_file_is_not_preferred(tmp_path: Path) -> None:
    put(tmp_path, {"server.py": b"", "server (1).py": SOLVED[SERVER], "clerk.py": SOLVED[CLERK]})
    assert collect_checked(tmp_path).files == SOLVED


def test_other_programs_in_a_clone_are_ignored(tmp_path: Path) -> None:
    files = {"labs/kv/server.py": STUBS[SERVER], "book/programs/naive.py": SOLVED[SERVER]}
    put(tmp_path, files)
    assert collect_checked(tmp_path).files == STUBS


def test_an_unlabeled_cell_is_recognized_by_its_class(tmp_path: Path) -> None:
    cells = [code("import lock"), code(TEXT.decode()), code("Lock()")]
    save(tmp_path, {"cells": cells}, "lock.ipynb")
    result = collect(tmp_path, LOCK)
    assert result.files == {"lock/lock.py": TEXT}
    assert warned(result, "A cell of lock/lock.py", "defines Lock")


def test_a_split_stub_is_still_the_stub(tmp_path: Path) -> None:
    notebook = handout_notebook()
    server = cell(notebook, "file-server")
    lines = server["source"]
    middle = next(n for n, line in enumerate(lines) if line.startswith("    "))
    server["source"] = lines[:middle]
    rest = code("".join(lines[middle:]))
    notebook["cells"].insert(notebook["cells"].index(server) + 1, rest)
    save(tmp_path, notebook)
    assert collect_checked(tmp_path).files == STUBS


# --- nothing --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "names",
    [
        [],
        ["timestamp.txt", "submission_secret.txt"],
        ["__MACOSX/a.py", ".DS_Store"],
        ["kv/server.py"],
    ],
)
def test_an_empty_submission_gets_one_warning(tmp_path: Path, names: list[str]) -> None:
    put(tmp_path, dict.fromkeys(names, b"x"))
    result = collect(tmp_path, LOCK)
    assert "lock/lock.py" not in result.files
    assert result.warnings == [f"Nothing was submitted. {ADVICE}"]


@pytest.mark.parametrize(
    ("files", "what"),
    [
        ({"lock.docx": b"x"}, "lock.docx is neither a Python file nor a notebook"),
        ({"main.py": b"x = 1"}, "main.py defines no Lock"),
        ({"a.zip": zipped({"b.pdf": b"x"})}, "a.zip/b.pdf is neither a Python file nor a notebook"),
        (
            {"a.ipynb": json_of({"cells": []})},
            "a.ipynb has no readable cell for a file of this lab",
        ),
        ({"lock.zip": b"x"}, "lock.zip cannot be opened"),
        ({"lock.py": bytes(2 << 20)}, "lock.py could not be read"),
        ({f"{n}.c": b"" for n in range(9)}, "; and 6 more"),
    ],
)
def test_unusable_files_are_listed(tmp_path: Path, files: dict[str, bytes], what: str) -> None:
    put(tmp_path, files)
    result = collect(tmp_path, LOCK)
    assert result.files == {}
    assert warned(result, "Nothing could be graded", what, ADVICE)
    assert not warned(result, "Nothing was submitted")


def test_backslashes_in_names_are_read_as_windows_paths(tmp_path: Path) -> None:
    put(tmp_path, {"kv\\server.py": SOLVED[SERVER], "a\\..\\..\\clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: SOLVED[SERVER], CLERK: STUBS[CLERK]}
    assert warned(result, "outside the archive", "clerk.py")
