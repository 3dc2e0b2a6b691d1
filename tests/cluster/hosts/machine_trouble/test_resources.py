"""A machine that runs out of processes, threads, descriptors or memory."""

from __future__ import annotations

import errno
import gc
import os
import resource
import subprocess
import sys
import threading
from pathlib import Path
from typing import Any, NoReturn

import psutil
import pytest

from autograder.cluster import Cluster
from autograder.cluster.errors import MachineFault
from autograder.cluster.hosts import machine
from autograder.cluster.hosts.zygote import Zygote
from autograder.cluster.member import Member
from autograder.cluster.runner.runs import Runner
from tests.cluster.hosts.machine_trouble.scenario import (
    Scenario,
    assert_failed,
    assert_undecided,
    failing_with,
    pid_of,
)
from tests.helpers import runner, write_root

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")


def test_run_is_repeated_if_a_node_cannot_be_forked(
    sandboxed: Runner, monkeypatch: pytest.MonkeyPatch
) -> None:
    spawn, refusals = Zygote.spawn, [MachineFault(machine.NO_PROCESSES)]

    def refuse_once(*arguments: Any) -> int:
        if refusals:
            raise refusals.pop()
        return spawn(*arguments)

    monkeypatch.setattr(Zygote, "spawn", refuse_once)
    assert sandboxed.run_once(Scenario(), 1).seen == ""
    assert not refusals


@pytest.mark.parametrize("host", ["process", "command"])
def test_no_process_can_be_started(root: Path, monkeypatch: pytest.MonkeyPatch, host: str) -> None:
    with runner(root, host, "wall") as active:
        monkeypatch.setattr(subprocess, "Popen", failing_with(errno.EAGAIN))
        assert_undecided(active.run_once(Scenario(), 1), "out of processes")


def test_no_thread_can_be_started_in_real_time(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(thread: threading.Thread) -> NoReturn:
        raise RuntimeError("can't start new thread")

    test = Scenario(code="os._exit(3)")
    with runner(root, clock="wall") as active:
        assert_failed(active.run_once(test, 1), "code 3")
        monkeypatch.setattr(threading.Thread, "start", refuse)
        assert_undecided(active.run_once(test, 1), "no thread could be started")


@pytest.mark.parametrize(
    ("kind", "limit", "code", "cause"),
    [
        (resource.RLIMIT_NOFILE, 4, "open('a', 'w'), open('b', 'w')", "4 open files"),
        (resource.RLIMIT_AS, 1 << 28, "bytes(1 << 29)", "268,435,456 bytes of memory"),
        (resource.RLIMIT_DATA, 1 << 28, "bytes(1 << 29)", "268,435,456 bytes of memory"),
        (resource.RLIMIT_FSIZE, 1, "os.write(os.open('a', 65), b'xx')", "1 bytes per file"),
    ],
)
def test_node_with_less_than_its_limit(
    sandboxed: Runner, kind: int, limit: int, code: str, cause: str
) -> None:
    test = Scenario(lambda _, node: resource.prlimit(pid_of(node), kind, (limit, limit)), code)
    assert_undecided(sandboxed.run_once(test, 1), cause)
    assert sandboxed.run_once(test, 1).seen == ""


def test_zygote_with_a_low_limit_is_replaced(sandboxed: Runner) -> None:
    def lower(cluster: Cluster, node: Member) -> None:
        resource.prlimit(psutil.Process(pid_of(node)).ppid(), resource.RLIMIT_NOFILE, (40, 40))

    test = Scenario(lower, "files = [os.open(os.devnull, 0) for _ in range(100)]")
    assert sandboxed.run_once(test, 1).seen == ""  # this node was forked before
    assert_undecided(sandboxed.run_once(test, 1), "40 open files")
    assert sandboxed.run_once(test, 1).seen == ""


@pytest.mark.parametrize("spare", range(8))
def test_grader_without_descriptors(sandboxed: Runner, spare: int) -> None:
    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    held: list[int] = []
    gc.collect()  # garbage could free descriptors during the run

    async def test(cluster: Cluster) -> None:
        await cluster.start("node_lab/server.py:Server")
        if not held:
            highest = max(map(int, os.listdir("/proc/self/fd")))
            resource.setrlimit(resource.RLIMIT_NOFILE, (highest + 10, before[1]))
            with pytest.raises(OSError, match="Too many open files"):  # noqa: PT012
                while True:
                    held.append(os.open(os.devnull, os.O_RDONLY))
            for _ in range(spare):
                os.close(held.pop())
        for _ in range(4):
            await cluster.start("node_lab/server.py:Server")

    try:
        outcome = sandboxed.run_once(test, 1)
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, before)
        for descriptor in held:
            os.close(descriptor)
    assert_undecided(outcome, "Too many open files")


def test_check_that_blames_the_program_for_the_graders_error(sandboxed: Runner) -> None:
    async def test(cluster: Cluster) -> None:
        try:
            failing_with(errno.EIO)()
        except OSError:
            raise AssertionError("the output cannot be read") from None

    assert_undecided(sandboxed.run_once(test, 1), "Input/output error")


@pytest.mark.parametrize(
    ("files", "overcommit", "cause"),
    [
        ("9900\t0\t10000", 0, "9,900 open files"),
        ("100\t0\t10000", 2, "only 2 MiB of memory"),
        ("100\t0\t10000", 0, ""),
    ],
)
def test_kernel_without_files_or_memory(
    sandboxed: Runner,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    files: str,
    overcommit: int,
    cause: str,
) -> None:
    contents = {
        "sys/fs/file-nr": f"{files}\n",
        "sys/vm/overcommit_memory": f"{overcommit}\n",
        "meminfo": "CommitLimit:     4096 kB\nCommitted_AS:    2048 kB\nHugePages_Total:       0\n",
    }
    monkeypatch.setattr(machine, "PROC", write_root(tmp_path, contents))
    outcome = sandboxed.run_once(Scenario(code="raise MemoryError"), 1)
    assert_undecided(outcome, cause) if cause else assert_failed(outcome, "MemoryError")
