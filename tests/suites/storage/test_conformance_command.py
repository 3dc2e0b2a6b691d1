"""Tests of `autograder kv conformance`, with the provided backends and with faulty ones."""

from __future__ import annotations

from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from autograder.cli.kv.conformance import conformance
from tests.helpers import write_root

WRONG = '''
from labs.node import Disk
from storage.file import FILE, FileStorage
from storage.memory import MemoryStorage


class InPlace(FileStorage):
    """Overwrites the file in place."""

    def _write_new(self, data: bytes) -> None:
        with self._disk.open(FILE, "wb") as file:
            half = len(data) // 2
            file.write(data[:half])
            file.write(data[half:])
            file.fsync()

    def _replace(self) -> None:
        self._disk.sync()


class Slip(MemoryStorage):
    """Has a bug."""

    def get(self, key):
        return self._entries[key]


class Half:
    """Lacks methods."""

    def __init__(self, disk: Disk) -> None: ...

    def get(self, key): ...
'''


def run(*arguments: str) -> Result:
    return CliRunner().invoke(conformance, arguments)


@pytest.fixture
def wrong(tmp_path: Path) -> str:
    return str(write_root(tmp_path, {"wrong.py": WRONG}) / "wrong.py")


def test_correct_backend_passes() -> None:
    result = run("file", "--kills", "5")
    assert result.exit_code == 0
    assert "file passed 16 of 16 checks." in result.output
    assert "FAIL" not in result.output


def test_crash_checks_are_skipped_for_a_backend_that_bypasses_the_disk() -> None:
    result = run("lmdb", "--kills", "0")
    assert result.exit_code == 0
    assert "Skipping simulated crashes" in result.output
    assert "lmdb passed 11 of 11 checks." in result.output


def test_in_memory_backend_fails_the_durability_checks() -> None:
    result = run("memory", "--kills", "3")
    assert result.exit_code == 1
    assert "items() lacks the key 'key 0'" in result.output
    assert "memory passed 7 of 12 checks." in result.output


@pytest.mark.slow
def test_in_place_writes_fail_the_crash_checks(wrong: str) -> None:
    result = run(f"{wrong}:InPlace", "--kills", "0")
    assert result.exit_code == 1
    assert (
        "store.json in put 1, the storage failed to open: store.json is not valid JSON"
        in result.output
    )
    assert "InPlace passed 11 of 15 checks." in " ".join(result.output.split())


def test_exception_is_reported_with_its_line(wrong: str) -> None:
    result = run(f"{wrong}:Slip", "--kills", "0")
    assert result.exit_code == 1
    assert "KeyError: 'none'" in result.output
    assert "wrong.py:" in result.output


@pytest.mark.parametrize(
    ("name", "sentence"),
    [
        ("Half", "it has no method put, items, close"),
        ("Nobody", "there is no Nobody in this file"),
    ],
)
def test_class_that_is_not_a_backend_is_rejected(wrong: str, name: str, sentence: str) -> None:
    result = run(f"{wrong}:{name}")
    assert result.exit_code == 2
    assert sentence in result.output
