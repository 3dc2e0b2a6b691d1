"""Submissions in archives, both ordinary and malicious."""

from __future__ import annotations

import gzip
import random
import stat
import tarfile
import tracemalloc
import zipfile
from io import BytesIO
from pathlib import Path

import pytest

from autograder.course.submission_files import collect, contents, directory
from autograder.grading.validation import SIZE_LIMIT
from tests.course.submission_files.helpers import (
    CLERK,
    LAB,
    OTHER,
    SERVER,
    SOLVED,
    STUBS,
    collect_checked,
    filled,
    json_of,
    warned,
)
from tests.course.submission_files.helpers import write as put

FLAT = {Path(file).name: text for file, text in SOLVED.items()}


def zipped(files: dict[str, bytes], method: int = zipfile.ZIP_DEFLATED) -> bytes:
    buffer = BytesIO()
    with zipfile.ZipFile(buffer, "w", method) as archive:
        for name, text in files.items():
            archive.writestr(name, text)
    return buffer.getvalue()


def tarred(files: dict[str, bytes], mode: str = "w", form: int = tarfile.PAX_FORMAT) -> bytes:
    buffer = BytesIO()
    with tarfile.open(None, mode, buffer, format=form) as archive:  # type: ignore[call-overload]
        for name, text in files.items():
            info = tarfile.TarInfo(name)
            info.size = len(text)
            archive.addfile(info, BytesIO(text))
    return buffer.getvalue()


@pytest.mark.parametrize(
    "name", ["kv.zip", "work.ZIP", "a_LATE_1_2_kv-1.zip", "deep/er/kv (1).zip"]
)
@pytest.mark.parametrize("inner", ["", "kv/", "My work/kv/", "course-main/labs/kv/", "./", "kv\\"])
def test_a_zip_is_opened(tmp_path: Path, name: str, inner: str) -> None:
    put(tmp_path, {name: zipped({f"{inner}{file}": text for file, text in FLAT.items()})})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    is_usual = "/" not in name and inner in ("kv/", "kv\\")
    assert warned(result, SERVER, "was found as", name) != is_usual


@pytest.mark.parametrize("directory", ["kv/", "labs/kv/"])
@pytest.mark.parametrize("is_zipped", [False, True])
def test_the_handouts_layout_causes_no_warning(tmp_path, directory, is_zipped):
    work = FLAT | {"kv.ipynb": json_of(filled())}
    files = {f"{directory}{name}": text for name, text in work.items()}
    put(tmp_path, {"kv.zip": zipped(files)} if is_zipped else files)
    result = collect_checked(tmp_path)
    assert (result.files, result.warnings) == (SOLVED, [])


@pytest.mark.parametrize("form", [tarfile.USTAR_FORMAT, tarfile.GNU_FORMAT, tarfile.PAX_FORMAT])
@pytest.mark.parametrize("folder", ["", "kv/", "a" * 90 + "/" + "b" * 90 + "/", "Übung/"])
def test_a_tar_file_is_opened(tmp_path: Path, form: int, folder: str) -> None:
    files = {f"{folder}{file}": text for file, text in FLAT.items()}
    for name, mode in (("kv.tar", "w"), ("kv.tar.gz", "w:gz"), ("kv (1).tgz", "w:gz")):
        put(tmp_path / name, {name: tarred(files, mode, form)})
        result = collect_checked(tmp_path / name)
        assert result.files == SOLVED
        assert warned(result, SERVER, f"{name}/{folder[:50]}") != (folder == "kv/")


def test_a_notebook_in_a_zip_is_read(tmp_path: Path) -> None:
    put(tmp_path, {"kv.zip": zipped({"kv.ipynb": json_of(filled())})})
    assert collect_checked(tmp_path).files == SOLVED


def test_macos_metadata_is_ignored(tmp_path: Path) -> None:
    others = {"__MACOSX/kv/._server.py": b"\0\5\26\7", "kv/.DS_Store": b"", "kv/._clerk.py": b"\0"}
    put(tmp_path, {"kv.zip": zipped({**SOLVED, **others})})
    assert collect_checked(tmp_path).files == SOLVED


@pytest.mark.parametrize("encoding", ["utf-8", "cp437"])
def test_names_are_decoded_from_utf8_or_cp437(tmp_path: Path, encoding: str) -> None:
    stand_in = "Xbung" if encoding == "cp437" else "XYbung"
    data = zipped({f"{stand_in}/{file}": text for file, text in FLAT.items()})
    put(tmp_path, {"kv.zip": data.replace(stand_in.encode(), "Übung".encode(encoding))})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, "kv.zip/Übung/server.py")


def test_archives_are_opened_to_a_depth_of_two(tmp_path: Path) -> None:
    inner = zipped({"server.py": SOLVED[SERVER], "more.zip": zipped({"clerk.py": SOLVED[CLERK]})})
    put(tmp_path, {"all.zip": zipped({"kv.zip": inner})})
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: SOLVED[SERVER], CLERK: STUBS[CLERK]}
    assert warned(result, "not opened", "all.zip/kv.zip/more.zip")


def test_a_plain_file_wins_over_an_archived_one_unless_it_is_the_stub(tmp_path: Path) -> None:
    put(tmp_path, {"kv.zip": zipped(SOLVED), "server.py": OTHER[SERVER], "clerk.py": STUBS[CLERK]})
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: OTHER[SERVER], CLERK: SOLVED[CLERK]}
    assert warned(result, SERVER, "server.py was used", "not in an archive")


def test_an_archived_clone_does_not_hide_files_outside_it(tmp_path: Path) -> None:
    clone = {f"main/labs/{file}": text for file, text in STUBS.items()}
    clone |= {f"main/solutions/{file}": text for file, text in OTHER.items()}
    put(tmp_path, {"all.zip": zipped(clone), "server.py": SOLVED[SERVER]})
    assert collect_checked(tmp_path).files == {SERVER: SOLVED[SERVER], CLERK: STUBS[CLERK]}


# --- malicious ------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "name", ["/server.py", "../server.py", "a/../../server.py", "C:\\server.py"]
)
def test_paths_outside_a_zip_are_rejected(tmp_path: Path, name: str) -> None:
    put(tmp_path, {"kv.zip": zipped({name: SOLVED[SERVER], "clerk.py": SOLVED[CLERK]})})
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: STUBS[SERVER], CLERK: SOLVED[CLERK]}
    assert warned(result, "outside the archive", "server.py")


def test_a_link_in_a_zip_is_not_followed(tmp_path: Path) -> None:
    link = zipfile.ZipInfo("server.py")
    link.external_attr = (stat.S_IFLNK | 0o777) << 16
    buffer = BytesIO(zipped({"clerk.py": SOLVED[CLERK]}))
    with zipfile.ZipFile(buffer, "a") as archive:
        archive.writestr(link, "/etc/passwd")
    put(tmp_path, {"kv.zip": buffer.getvalue()})
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: STUBS[SERVER], CLERK: SOLVED[CLERK]}
    assert warned(result, "Links", "not followed", "kv.zip/server.py")


def most_memory(path: Path) -> int:
    tracemalloc.start()
    collect_checked(path)
    _, most = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    return most


@pytest.mark.slow
@pytest.mark.parametrize("false_size", [False, True])
def test_a_zip_bomb_is_not_expanded(tmp_path: Path, false_size: bool) -> None:
    size = 200 << 20
    data = zipped({"server.py": bytes(size), "clerk.py": SOLVED[CLERK]})
    if false_size:  # falsify the size in both headers
        data = data.replace(size.to_bytes(4, "little"), (SIZE_LIMIT - 1).to_bytes(4, "little"))
    put(tmp_path, {"kv.zip": data})
    result = collect_checked(tmp_path)
    assert result.files == {SERVER: STUBS[SERVER], CLERK: SOLVED[CLERK]}
    assert warned(result, "kv.zip/server.py", "unpacked" if false_size else f"{size:,} bytes")
    assert most_memory(tmp_path) < 10 << 20


@pytest.mark.slow
def test_a_gzip_bomb_is_not_expanded(tmp_path: Path) -> None:
    put(tmp_path, {"kv.tgz": gzip.compress(bytes(contents.MAX_ARCHIVE_BYTES + 1)), **SOLVED})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, "kv.tgz", f"more than the limit of {contents.MAX_ARCHIVE_BYTES:,} bytes")


@pytest.mark.parametrize("method", [zipfile.ZIP_BZIP2, zipfile.ZIP_LZMA])
def test_unbounded_compression_methods_are_rejected(tmp_path: Path, method: int) -> None:
    put(tmp_path, {"kv.zip": zipped({"server.py": bytes(SIZE_LIMIT)}, method), **SOLVED})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, "kv.zip/server.py", "ordinary zip")


def test_an_encrypted_zip_is_reported(tmp_path: Path) -> None:
    data = bytearray(zipped({"server.py": SOLVED[SERVER]}))
    data[6] |= 1
    data[data.index(b"PK\1\2") + 8] |= 1
    put(tmp_path, {"kv.zip": bytes(data), "clerk.py": SOLVED[CLERK]})
    assert warned(collect_checked(tmp_path), "kv.zip/server.py", "password")


def test_a_zip_with_too_many_entries_is_rejected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("autograder.course.submission_files.archives.MAX_ENTRIES", 50)
    put(tmp_path, {"kv.zip": zipped({f"{n}.py": b"" for n in range(51)}), **SOLVED})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, "kv.zip", "more than 50 files")


def test_archives_share_a_size_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    one, other = (zipped({name: text}) for name, text in FLAT.items())
    monkeypatch.setattr(contents, "MAX_ARCHIVE_BYTES", len(one) + len(other) - 1)
    put(tmp_path, {"a.zip": one, "b.zip": other})
    result = collect_checked(tmp_path)
    assert len(result.files) == 2
    assert warned(result, "b.zip", "bytes, more than")


def test_the_number_of_archives_is_limited(tmp_path: Path) -> None:
    put(tmp_path, {f"{n:03}.zip": zipped({"server.py": b"x"}) for n in range(100)})
    assert warned(collect_checked(tmp_path), "Too many", "008.zip", "more")


@pytest.mark.parametrize(
    ("content", "words"),
    [
        (b"", "is empty"),
        (b"PK", "not a readable archive"),
        (b"Rar!\x1a\7\1\0", "not a readable archive"),
    ],
)
def test_an_invalid_archive_is_reported(tmp_path: Path, content: bytes, words: str) -> None:
    put(tmp_path, {"kv.zip": content, **SOLVED})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, "kv.zip", words)


WHOLE = {**SOLVED, "more.zip": zipped(FLAT), "kv.ipynb": b"{}"}


@pytest.mark.slow
@pytest.mark.parametrize("whole", [zipped(WHOLE), tarred(WHOLE)])
def test_damaged_archives_do_not_raise(tmp_path: Path, whole: bytes) -> None:
    rng = random.Random(20)
    for _ in range(500):
        data = bytearray(whole)
        for _ in range(rng.randint(1, 5)):
            data[rng.randrange(len(data))] = rng.randrange(256)
        put(
            tmp_path,
            {"kv.zip": bytes(data[: rng.choice([len(data), rng.randrange(len(data))])])},
        )
        collect_checked(tmp_path)


def test_directory_depth_in_a_zip_is_limited(tmp_path: Path) -> None:
    deep = "d/" * directory.MAX_DEPTH
    put(
        tmp_path, {"a.zip": zipped({f"{deep}server.py": SOLVED[SERVER], f"{deep}d/clerk.py": b"x"})}
    )
    assert collect_checked(tmp_path).files == {SERVER: SOLVED[SERVER], CLERK: STUBS[CLERK]}


def test_written_answers_are_found_in_archives_and_older_formats(tmp_path: Path) -> None:
    answer = {
        "cell_type": "markdown",
        "source": "why",
        "metadata": {"nbgrader": {"grade_id": "why"}},
    }
    older = {"worksheets": [{"cells": [answer]}]}
    put(
        tmp_path,
        {"kv.ipynb": json_of({"cells": []}), "a.zip": zipped({"kv.ipynb": json_of(older)})},
    )
    assert collect(tmp_path, LAB).answers == {"why": "why"}
