"""File names as changed by platforms, browsers, file managers and editors."""

from __future__ import annotations

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from autograder.base.catalog import LABS, own_files
from autograder.course.submission_files import collect
from autograder.grading.file_names import lab_named, match_name, original_name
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

RENAMED = [
    "student1_48214_5530123_{}-1.py",
    "annalee_LATE_48214_5530123_{}.py",
    "نجمة_20482_819281_{}.py",
    "group_1_2_48214_5530123_{} (1).py",
    "anon_aB3dE_5530123_{}.py",
    "Anna Müller_812300_assignsubmission_file_{}.py",
    "lab_jdoe_attempt_2026-10-01-12-00-00_{}.py",
    "{}(1).py",
    "{} (2).py",
    "{}-2.py",
    "{} 2.py",
    "{} copy.py",
    "{} copy 2.py",
    "{} - Copy.py",
    "{} - Kopie (2).py",
    "{} — kopia.py",
    "{}-Copy1.py",
    "Copy of {}.py",
    "Copy_of_{}.py",
    "{}.py.txt",
    "{}.py (1).txt",
    "{}.txt.py",
    "{}.PY",
    "{}.py.1",
]
HELPERS = ["{}_helpers.py", "{}_1.py", "{}_copy.py", "my_{}.py", "{}2.py", "{}s.py", "test_{}.py"]


@pytest.mark.parametrize("renamed", RENAMED)
def test_a_renamed_file_is_recognized(tmp_path: Path, renamed: str) -> None:
    put(tmp_path, {renamed.format(Path(file).stem): text for file, text in SOLVED.items()})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, SERVER, renamed.format("server"))


@pytest.mark.parametrize("renamed", RENAMED)
@pytest.mark.parametrize("lab", ["gossip", "mapreduce"])
def test_similar_lab_files_are_not_confused(tmp_path: Path, renamed: str, lab: str) -> None:
    files = {file: f"NAME = {file!r}\n".encode() for file in LABS[lab].files}
    put(tmp_path, {renamed.format(Path(file).stem): text for file, text in files.items()})
    assert collect(tmp_path, LABS[lab]).files == files


@given(st.sampled_from(own_files()), st.sampled_from(own_files()), st.sampled_from(RENAMED))
def test_a_name_matches_only_one_file(one: str, other: str, renamed: str) -> None:
    base, name = Path(one).name, renamed.format(Path(other).stem)
    assert (match_name(name, base) is not None) == (base == Path(other).name)


@given(st.text(max_size=300), st.sampled_from(own_files()))
def test_arbitrary_names_do_not_raise(name: str, file: str) -> None:
    match_name(name, Path(file).name)
    match_name(f"{name}_1_2_{Path(file).name}", Path(file).name)
    original_name(name, "anna_1_")
    lab_named(name)


@pytest.mark.parametrize("name", HELPERS)
def test_an_importable_name_is_a_helper_module(tmp_path: Path, name: str) -> None:
    helper = name.format("server")
    put(tmp_path, {**SOLVED, f"kv/{helper}": b"HELP = 1\n"})
    assert collect_checked(tmp_path).files == {**SOLVED, f"kv/{helper}": b"HELP = 1\n"}


def test_helper_modules_get_their_original_names(tmp_path: Path) -> None:
    around = "annalee_LATE_48214_553012{}_{}"
    names = ["server-1.py", "clerk.py", "helper-1.py", "level_1_2_map.py"]
    texts = [*SOLVED.values(), b"HELP = 1\n", b"MAP = 1\n"]
    put(tmp_path, {around.format(n, names[n]): text for n, text in enumerate(texts)})
    added = {"kv/helper.py": b"HELP = 1\n", "kv/level_1_2_map.py": b"MAP = 1\n"}
    assert collect_checked(tmp_path).files == {**SOLVED, **added}


def test_a_helper_with_numbers_in_its_name_is_not_an_upload(tmp_path: Path) -> None:
    put(tmp_path, {**SOLVED, "kv/level_1_2_map.py": b"MAP = 1\n"})
    assert collect_checked(tmp_path).files == {**SOLVED, "kv/level_1_2_map.py": b"MAP = 1\n"}


@pytest.mark.parametrize(
    ("taken", "other", "why"),
    [
        ("server.py", "server(1).py", "right name"),
        ("server(2).py", "server(1).py", "highest number"),
        ("a_1_200_server.py", "a_1_199_server-1.py", "uploaded last"),
        (
            "x_a_attempt_2026-10-02-12-00-00_server.py",
            "x_a_attempt_2026-10-01-12-00-00_server.py",
            "uploaded last",
        ),
        ("server.py", "kv/server (1).py", "right name"),
        ("kv/server.py", "server.py", "lab's directory"),
        ("server.py", "Server.py", "right name"),
        ("a/server.py", "a/b/server.py", "least deeply nested"),
        ("a/server.py", "b/server.py", "sorts first"),
    ],
)
def test_the_choice_between_two_copies_is_explained(
    tmp_path: Path, taken: str, other: str, why: str
) -> None:
    put(tmp_path, {taken: SOLVED[SERVER], other: OTHER[SERVER], "clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files[SERVER] == SOLVED[SERVER]
    assert warned(result, SERVER, f"{taken} was used", other, why)


@pytest.mark.parametrize(
    ("name", "notebook", "wins"),
    [
        ("server.py", "kv.ipynb", True),
        ("a_1_2_server.py", "a_1_3_kv.ipynb", True),
        ("server (1).py", "kv.ipynb", False),
        ("old/server.py", "kv.ipynb", False),
        ("a_1_2_server.py", "kv.ipynb", False),
    ],
)
def test_a_copy_from_elsewhere_does_not_win_over_a_cell(
    tmp_path: Path, name: str, notebook: str, wins: bool
) -> None:
    put(tmp_path, {name: OTHER[SERVER]} | ({"kv/server.py": STUBS[SERVER]} if "/" in name else {}))
    save(tmp_path, filled(), notebook)
    result = collect_checked(tmp_path)
    assert result.files[SERVER] == (OTHER if wins else SOLVED)[SERVER]
    assert warned(result, SERVER, name, "were both edited" if wins else "older copy")


@pytest.mark.parametrize("solved", ["server (1).py", "a_1_2_server.py", "new/server.py"])
@pytest.mark.parametrize("stub", ["server.py", "kv/server.py"])
def test_a_stub_never_hides_an_edited_copy(tmp_path: Path, stub: str, solved: str) -> None:
    put(tmp_path, {stub: STUBS[SERVER], solved: SOLVED[SERVER], "clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, SERVER, solved, "only this one was edited")


def test_solutions_in_a_clone_are_ignored(tmp_path: Path) -> None:
    put(tmp_path, {f"labs/{file}": text for file, text in STUBS.items()})
    put(tmp_path, {f"solutions/{file}": text for file, text in SOLVED.items()})
    assert collect_checked(tmp_path).files == STUBS


def test_a_renamed_notebook_of_another_lab_is_not_read(tmp_path: Path) -> None:
    put(tmp_path, {**SOLVED, "a_1_2_lock (1).ipynb": b"no notebook"})
    assert not warned(collect_checked(tmp_path), "lock (1)")


def test_a_directory_named_after_another_lab_belongs_to_that_lab(tmp_path: Path) -> None:
    put(tmp_path, {"exactly_once (1)/server.py": b"wrong\n", "kv copy/clerk.py": SOLVED[CLERK]})
    result = collect_checked(tmp_path).files
    assert result == {
        SERVER: STUBS[SERVER],
        CLERK: SOLVED[CLERK],
        "exactly_once/server.py": b"wrong\n",
    }


def test_lab_names_are_recognized() -> None:
    assert [lab_named(name) for name in ("kv", "Kv (1)", "a_1_2_kv.zip")] == [LAB.name] * 3
    assert [lab_named(name) for name in ("kvx", "work", "")] == [None] * 3
