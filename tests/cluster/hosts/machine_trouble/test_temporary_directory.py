"""A temporary directory that is full, refuses writes or is cleaned during a run."""

from __future__ import annotations

import errno
import os
import shutil
import sys
from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.hosts import quotas, shared_directory
from autograder.cluster.member import Member
from autograder.cluster.runner.runs import Runner
from tests.cluster.hosts.machine_trouble.scenario import (
    Scenario,
    assert_failed,
    assert_undecided,
    failing_with,
)
from tests.helpers import runner

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")


class FileSystem:
    """The statistics that the grader sees: those of a large, empty disk until a test changes them."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.reset()
        monkeypatch.setattr(os, "statvfs", self._statistics)

    def reset(self, bytes: int = 1 << 40, inodes: int = 1 << 20, flags: int = 0) -> None:
        self._values = (*[bytes >> 12] * 2, 1 << 20, inodes, inodes, flags)

    def _statistics(self, path: str) -> os.statvfs_result:
        return os.statvfs_result((4096, 4096, 1 << 30, *self._values, 255))


@pytest.mark.parametrize(
    ("state", "cause"),
    [
        ({"bytes": 0}, "ran out of space"),
        ({"inodes": 0}, "ran out of inodes"),
        ({"flags": os.ST_RDONLY}, "was read-only"),
    ],
)
@pytest.mark.parametrize("fails", [True, False])
def test_disk_that_recovers_before_the_verdict(
    sandboxed: Runner,
    monkeypatch: pytest.MonkeyPatch,
    state: dict[str, int],
    cause: str,
    fails: bool,
) -> None:
    disk = FileSystem(monkeypatch)

    async def test(cluster: Cluster) -> None:
        cluster.shares_folder = True
        node = await cluster.start("node_lab/server.py:Server")
        disk.reset(**state)
        await cluster.ask(node, "save")
        disk.reset()
        assert not fails, "wrong output"

    outcome = sandboxed.run_once(test, 1)
    if fails:
        assert_undecided(outcome, cause)
    else:
        assert outcome.verdict is Verdict.PASS


@pytest.mark.parametrize("number", [errno.EDQUOT, errno.EIO], ids=errno.errorcode.get)
def test_disk_that_refuses_writes_although_it_has_room(
    sandboxed: Runner, monkeypatch: pytest.MonkeyPatch, number: int
) -> None:
    monkeypatch.setattr("tempfile.TemporaryFile", failing_with(number))
    assert_undecided(sandboxed.run_once(Scenario(code="1 / 0"), 1), os.strerror(number))


@pytest.mark.parametrize(
    ("free", "failures", "attempts", "verdict"),
    [
        (1 << 40, 1, 1, Verdict.FAIL),
        (1 << 25, 9, 2, Verdict.FAIL),
        (1 << 25, 1, 2, Verdict.UNKNOWN),
    ],
)
def test_reported_error_is_no_evidence_and_a_failure_never_becomes_a_pass(
    sandboxed: Runner,
    monkeypatch: pytest.MonkeyPatch,
    free: int,
    failures: int,
    attempts: int,
    verdict: Verdict,
) -> None:
    FileSystem(monkeypatch).reset(free)
    runs: list[None] = []

    async def test(cluster: Cluster) -> None:
        runs.append(None)
        code = "raise OSError(28, 'No space left on device')" if len(runs) <= failures else "pass"
        await Scenario(code=code)(cluster)

    assert (sandboxed.run_once(test, 1).verdict, len(runs)) == (verdict, attempts)


def test_program_over_its_quota_fails_even_on_a_full_disk(
    sandboxed: Runner, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(quotas, "MAX_STORED_BYTES", 1 << 20)
    disk = FileSystem(monkeypatch)
    test = Scenario(lambda *_: disk.reset(0), "os.write(os.open('a', 65), b'x' * (1 << 21)); 1 / 0")
    assert_failed(sandboxed.run_once(test, 1), "n1: ")


def test_scan_without_descriptors_is_not_over_the_quota(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(os, "scandir", failing_with(errno.EMFILE))
    with pytest.raises(OSError, match="Too many open files"):
        list(quotas.disk_usage(str(tmp_path)))


@pytest.mark.parametrize("keeps_directories", [False, True])
def test_cleaner_in_the_temporary_directory(sandboxed: Runner, keeps_directories: bool) -> None:
    def clean(cluster: Cluster, node: Member) -> None:
        (cluster.folder / "input").touch()
        for path in [path for path in cluster.folder.parent.rglob("*") if path.is_file()]:
            path.unlink()
        if not keeps_directories:
            shutil.rmtree(cluster.folder.parent)

    assert_undecided(sandboxed.run_once(Scenario(clean, "open('input')"), 1), "removed files")


def test_inline_node_is_not_blamed_for_a_full_disk(
    root: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def test(cluster: Cluster) -> None:
        cluster.shares_folder = True
        await cluster.ask(await cluster.start("node_lab/server.py:Server"), "save")
        assert (cluster.folder / "out").exists(), "wrong output"

    with runner(root, "inline") as active:
        assert active.run_once(test, 1).seen == ""
        assert_failed(active.run_once(Scenario(code="raise OSError(28, 'fake')"), 1), "fake")
        monkeypatch.setattr(shared_directory.SharedDirectory, "write", failing_with(errno.ENOSPC))
        assert_undecided(active.run_once(test, 1), "No space left")
