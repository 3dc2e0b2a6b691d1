"""Submissions of `.py` files, in any location and encoding."""

from __future__ import annotations

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from autograder.base.catalog import GIVEN, LABS
from autograder.base.text_files import declares_encoding
from autograder.course.submission_files import Submission, collect, write
from autograder.grading.source_text import normalize
from autograder.grading.validation import find_problems
from tests.course.submission_files.helpers import (
    CLERK,
    LAB,
    OTHER,
    SERVER,
    SOLVED,
    STUBS,
    collect_checked,
    filled,
    save,
    warned,
)
from tests.course.submission_files.helpers import write as put


@pytest.mark.parametrize("folder", ["kv/", ""])
def test_files_are_found_in_the_expected_places(tmp_path: Path, folder: str) -> None:
    put(tmp_path, {f"{folder}{Path(file).name}": text for file, text in SOLVED.items()})
    assert collect_checked(tmp_path) == Submission(SOLVED, [])


def test_files_are_found_in_a_subdirectory(tmp_path: Path) -> None:
    put(tmp_path, {"home/work/server.py": SOLVED[SERVER], "home/work/clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, SERVER, "home/work/server.py")
    assert warned(result, CLERK, "home/work/clerk.py")


def test_only_labs_is_used_from_a_whole_clone(tmp_path: Path) -> None:
    put(tmp_path, {f"labs/{file}": text for file, text in SOLVED.items()})
    put(tmp_path, {"autograder/services/kv/server.py": b"x", "labs/exactly_once/server.py": b"y"})
    result = collect_checked(tmp_path)
    assert {file: result.files[file] for file in LAB.files} == SOLVED
    assert result.files["exactly_once/server.py"] == b"y\n"


def test_a_file_of_another_lab_is_not_used_for_this_one(tmp_path: Path) -> None:
    put(tmp_path, {"exactly_once/server.py": b"wrong", "clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files[SERVER] == STUBS[SERVER]
    assert result.files[CLERK] == SOLVED[CLERK]


def test_the_edited_copy_is_preferred(tmp_path: Path) -> None:
    put(tmp_path, {"a/server.py": STUBS[SERVER], "b/server.py": SOLVED[SERVER]})
    put(tmp_path, {"clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, SERVER, "2 times", "a/server.py")


def test_a_missing_file_is_replaced_by_its_stub_with_a_warning(tmp_path: Path) -> None:
    put(tmp_path, {"kv/server.py": SOLVED[SERVER]})
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: SOLVED[SERVER], CLERK: STUBS[CLERK]}
    assert warned(result, CLERK, "not submitted")


def test_a_missing_directory_does_not_raise(tmp_path: Path) -> None:
    assert collect_checked(tmp_path / "none").files == {}


@pytest.mark.parametrize(
    ("encode", "word"),
    [
        (lambda text: text.replace(b"\n", b"\r\n"), "Windows"),
        (lambda text: b"\xef\xbb\xbf" + text, "byte order mark"),
        (lambda text: text.decode().encode("utf-16"), "UTF-16"),
        (lambda text: text.decode().encode("utf-16-le"), "UTF-16"),
        (lambda text: text.decode().encode("utf-16-be"), "UTF-16"),
        (lambda text: b"\xef\xbb\xbf" + text.replace(b"\n", b"\r\n"), "byte order mark"),
    ],
)
def test_encodings_and_line_endings_are_normalized(
    tmp_path: Path, encode: object, word: str
) -> None:
    assert callable(encode)
    put(tmp_path, {"server.py": encode(SOLVED[SERVER]), "clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, SERVER, word)


@pytest.mark.parametrize("first", ["", "# -*- coding: utf-8 -*-\n"])
def test_invalid_utf8_is_read_as_windows_1252(tmp_path: Path, first: str) -> None:
    text = f"{first}NAME = 'Schlüssel: 5 €'  # für später\n"
    put(tmp_path, {"server.py": text.encode("cp1252"), "clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: text.encode(), CLERK: SOLVED[CLERK]}
    assert warned(result, SERVER, "not UTF-8", "Windows-1252")


def test_one_invalid_byte_does_not_corrupt_the_rest(tmp_path: Path) -> None:
    put(tmp_path, {"server.py": "ü".encode() + b" \xfc\x81\n", "clerk.py": SOLVED[CLERK]})
    assert collect_checked(tmp_path).files[SERVER].decode() == "ü ü\N{REPLACEMENT CHARACTER}\n"


def test_a_declared_encoding_is_kept(tmp_path: Path) -> None:
    latin = b"# coding: latin-1\n# \xe9\n"
    put(tmp_path, {"server.py": latin, "clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: latin, CLERK: SOLVED[CLERK]}
    assert not warned(result, "UTF-8")


@given(st.binary(max_size=200))
def test_any_bytes_can_be_normalized(data: bytes) -> None:
    text, _ = normalize(data)
    assert declares_encoding(text) or text.decode().encode() == text
    assert normalize(text)[0] == text or b"\0" in text[:2]


def test_file_names_are_case_insensitive(tmp_path: Path) -> None:
    put(tmp_path, {"kv/Server.py": SOLVED[SERVER], "kv/clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, SERVER, "kv/Server.py")


def test_helper_modules_are_collected_but_provided_files_are_not(tmp_path: Path) -> None:
    put(tmp_path, SOLVED)
    put(tmp_path, {"kv/helper.py": b"HELP = 1\n", "kv/my helper.py": b"", "kv/messages.py": b"x\n"})
    result = collect_checked(tmp_path)
    assert result.files == {**SOLVED, "kv/helper.py": b"HELP = 1\n"}
    assert warned(result, "kv/messages.py", "provided file")
    assert warned(result, "kv/my helper.py", "not used")


def test_an_unedited_provided_file_causes_no_warning(tmp_path: Path) -> None:
    put(tmp_path, SOLVED)
    put(tmp_path, {"kv/messages.py": (GIVEN / "kv" / "messages.py").read_bytes()})
    assert collect_checked(tmp_path) == Submission(SOLVED, [])


def test_other_labs_files_are_collected_from_their_directories(tmp_path: Path) -> None:
    put(tmp_path, {"lock.py": b"LOCK = 1\n", **SOLVED})
    result = collect(tmp_path, LABS["lock"])
    assert result.files == {"lock/lock.py": b"LOCK = 1\n", **SOLVED}


# --- files and cells ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("file", "cell", "taken", "words"),
    [
        (SOLVED, SOLVED, SOLVED, []),
        (SOLVED, STUBS, SOLVED, []),
        (STUBS, SOLVED, SOLVED, []),
        (STUBS, STUBS, STUBS, []),
        (OTHER, SOLVED, OTHER, ["both edited", "The file was used"]),
    ],
)
def test_the_edited_version_wins_and_the_file_breaks_ties(
    tmp_path: Path,
    file: dict[str, bytes],
    cell: dict[str, bytes],
    taken: dict[str, bytes],
    words: list[str],
) -> None:
    put(tmp_path, {"server.py": file[SERVER], "clerk.py": SOLVED[CLERK]})
    save(tmp_path, filled({SERVER: cell[SERVER], CLERK: SOLVED[CLERK]}))
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: taken[SERVER], CLERK: SOLVED[CLERK]}
    assert len(result.warnings) == len(words[:1])
    assert not words or warned(result, SERVER, *words)


def test_line_endings_alone_do_not_make_file_and_cell_differ(tmp_path: Path) -> None:
    put(tmp_path, {Path(f).name: t.replace(b"\n", b"\r\n") + b"\r\n" for f, t in SOLVED.items()})
    save(tmp_path, filled())
    assert not warned(collect_checked(tmp_path), "differ")


# --- writing --------------------------------------------------------------------------------------


def test_write_creates_the_collected_files(tmp_path: Path) -> None:
    put(tmp_path / "in", {**SOLVED, "kv/helper.py": b"HELP = 1\n"})
    (tmp_path / "root").mkdir()
    write(collect_checked(tmp_path / "in"), tmp_path / "root")
    result = {p.relative_to(tmp_path / "root").as_posix() for p in tmp_path.glob("root/**/*.*")}
    assert result == {SERVER, CLERK, "kv/helper.py"}
    assert (tmp_path / "root" / SERVER).read_bytes() == SOLVED[SERVER]


def test_write_creates_the_lab_directory_for_an_empty_submission(tmp_path: Path) -> None:
    (tmp_path / "root").mkdir()
    write(collect_checked(tmp_path / "in"), tmp_path / "root")
    assert find_problems(tmp_path / "root", LAB) == [f"{SERVER} is missing", f"{CLERK} is missing"]


def test_write_rejects_a_nonempty_directory(tmp_path: Path) -> None:
    put(tmp_path, SOLVED)
    with pytest.raises(ValueError, match="not empty"):
        write(collect_checked(tmp_path), tmp_path)
