"""A directory of `autograder kv serve` opens only with the storage that wrote it."""

from __future__ import annotations

from itertools import product
from pathlib import Path

import pytest

from autograder.services.kv.directory import claim_directory
from autograder.services.kv.solution import LoadError
from tests.helpers import write_root

FILES = {"file": "store.json", "lmdb": "store.mdb", "a.py:Log": "log", "b.py:Json": "store.json"}


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(
        write_root(tmp_path, {"a.py": "", "b.py": "", "moved/a.py": "", "file.py": ""})
    )
    (tmp_path / "data").mkdir()
    return tmp_path / "data"


def contents(folder: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in folder.iterdir()}


@pytest.mark.parametrize(("first", "second"), [*product(FILES, repeat=2)])
def test_only_the_first_backend_opens_a_directory(folder: Path, first: str, second: str) -> None:
    claim_directory(folder, first)
    (folder / FILES[first]).write_text("data")
    before = contents(folder)
    if first == second:
        claim_directory(folder, second)
    else:
        with pytest.raises(LoadError, match=f"holds the data of --storage {first}"):
            claim_directory(folder, second)
    assert contents(folder) == before


@pytest.mark.parametrize("storage", FILES)
def test_a_directory_of_an_earlier_release_opens(folder: Path, storage: str) -> None:
    (folder / FILES[storage]).write_text("data")
    claim_directory(folder, storage)
    with pytest.raises(LoadError, match="holds the data of --storage"):
        claim_directory(folder, "file" if storage == "lmdb" else "lmdb")
    claim_directory(folder, storage)


def test_an_old_directory_with_the_data_of_both_backends_opens(folder: Path) -> None:
    write_root(folder, {"store.json": "", "store.mdb": ""})
    for storage in ("file", "lmdb", "file"):
        claim_directory(folder, storage)
    assert contents(folder) == {"store.json": b"", "store.mdb": b""}


@pytest.mark.parametrize(
    "storages", [("a.py:Log", "moved/a.py:Log"), ("file", "file.py:FileStorage")]
)
def test_a_backend_may_move(folder: Path, storages: tuple[str, str]) -> None:
    claim_directory(folder, storages[0])
    (folder / FILES[storages[0]]).write_text("data")
    before = contents(folder)
    claim_directory(folder, storages[1])
    assert contents(folder) == before


@pytest.mark.parametrize("file", ["store.identity", "n1/store.identity", "n1/raft.journal"])
def test_a_directory_of_the_replicated_store_is_rejected(folder: Path, file: str) -> None:
    write_root(folder, {file: ""})
    with pytest.raises(LoadError, match="autograder store serve"):
        claim_directory(folder, "file")
