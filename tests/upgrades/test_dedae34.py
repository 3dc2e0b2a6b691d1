"""Data that release dedae34 wrote still opens whole.

`dedae34.tar.xz` holds:

- `replicated/`: three replicas, each with a snapshot and later entries, killed with SIGKILL.
- `sharded/`: a configuration store and two groups, after shards moved from A to B.
- `whose.csv`: the questions about the Moodle sample, with answers filled in.
- `labs/` and `failure.txt`: a wrong solution, and the failure and `--plan` command printed for it.
"""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from hashlib import sha256
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from tests.course.lms.imports import SAMPLES, bring_in
from tests.services.store.test_commands import command
from tests.upgrades.archives import extract

# The shard configuration stores these addresses, so the test cannot choose free ports.
REPLICAS = "n1=127.0.0.1:27101,n2=127.0.0.1:27102,n3=127.0.0.1:27103"
CONFIGURATION = "n1=127.0.0.1:27111"
GROUPS = ("A1=127.0.0.1:27112", "B1=127.0.0.1:27113")
NUMBERED = {f"key {n}": (f"value {n}", 1) for n in range(6)}
MAYBE = 3  # the exit code of a put that was retried, as happens on a busy machine


@pytest.fixture
def data(tmp_path: Path) -> Path:
    return extract("dedae34.tar.xz", tmp_path)


@contextmanager
def serving(directory: Path, peers: str, *options: str) -> Iterator[None]:
    with ExitStack() as stack:
        for name in re.findall(r"(\w+)=", peers):
            arguments = ["--id", name, "--peers", peers, "--folder", directory, *options]
            server = subprocess.Popen(
                [sys.executable, "-m", "autograder", "store", "serve", *arguments], cwd=REPOSITORY
            )
            stack.enter_context(server)
            stack.callback(server.kill)
        yield


def get(key: str, peers: str, *options: str) -> tuple[str, int]:
    done = command("store", "get", key, "--peers", peers, "--timeout", 50, *options)
    assert done.returncode == 0, done.stderr
    return done.stdout.removesuffix("\n"), int(done.stderr.split()[-1])


@pytest.mark.slow
def test_replicas_keep_their_entries_and_accept_writes(data: Path) -> None:
    entries = {"greeting": ("grüß dich", 2), "a b/ü": ("", 1), **NUMBERED}
    with serving(data / "replicated", REPLICAS):
        assert {key: get(key, REPLICAS) for key in entries} == entries
        put = command("store", "put", "greeting", "new", "--version", 2, "--peers", REPLICAS)
        assert put.returncode in (0, MAYBE), put.stderr
        assert get("greeting", REPLICAS) == ("new", 3)
    with serving(data / "replicated", REPLICAS):
        assert get("greeting", REPLICAS) == ("new", 3)
        assert get("key 0", REPLICAS) == NUMBERED["key 0"]


@pytest.mark.slow
def test_a_sharded_store_keeps_its_configuration_and_entries(data: Path) -> None:
    directory = data / "sharded"
    with (
        serving(directory, CONFIGURATION),
        serving(directory, GROUPS[0], "--sharded"),
        serving(directory, GROUPS[1], "--sharded"),
    ):
        assert {key: get(key, CONFIGURATION, "--sharded") for key in NUMBERED} == NUMBERED
        groups = command("store", "groups", "--peers", CONFIGURATION)
        assert groups.stdout == (directory / "groups.txt").read_text(encoding="utf-8")


def test_answers_in_whose_csv_still_apply(data: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(data)
    moodle = SAMPLES / "moodle"
    result = bring_in(moodle / "CS1-Lock-4402.zip", "--roster", moodle / "CS1 Grades.csv")
    assert result.exit_code == 0, result.output
    hashes = {
        student: sha256(Path("submitted", student, "lock", "lock.py").read_bytes()).hexdigest()[:8]
        for student in ("mfernan", "mfernan2")
    }
    assert hashes == {"mfernan": "921809a5", "mfernan2": "6f94cf77"}


@pytest.mark.slow
def test_a_printed_plan_reproduces_its_failure(data: Path) -> None:
    printed = (data / "failure.txt").read_text(encoding="utf-8")
    arguments = printed.partition("repeat    pytest ")[2].split()
    assert "--plan" in arguments
    done = subprocess.run(
        [sys.executable, "-m", "pytest", *arguments], cwd=data, capture_output=True, text=True
    )
    assert done.returncode == pytest.ExitCode.TESTS_FAILED
    assert "c5's append('k', 'c5:10;')" in done.stdout
    assert " ".join(arguments[1:]) in done.stdout
