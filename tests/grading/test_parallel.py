"""Grading in forked workers: its verdicts, the death of a worker, and interruption."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path

import msgspec
import psutil
import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.verdict import Grade, Verdict
from autograder.grading.grade import GradingRequest, exit_code
from autograder.grading.notebook.check_run import RunnerProcess
from autograder.grading.notebook.events import Checks, Decided, Ended, Planned
from autograder.grading.tests import list_tests
from tests.helpers import write_root

SOLUTIONS = REPOSITORY / "solutions"
SUITE_TESTS = tuple(test.name for test in list_tests(LABS["kv"])[:3])
TIMEOUT = 60  # real seconds

GRADER = """
import signal, sys, msgspec
signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell's background job ignores it
from autograder.grading.grade import GradingRequest, grade
sys.stdout.buffer.write(msgspec.json.encode(grade(GradingRequest.from_json(sys.argv[1]))))
"""
EXTRA_TESTS = """
import os, signal, time
from pathlib import Path
from autograder.testing import points

@points(1)
async def test_dies(cluster):
    os.kill(os.getpid(), signal.SIGKILL)

@points(1)
async def test_dies_too(cluster):
    os.kill(os.getpid(), signal.SIGKILL)

@points(1)
async def test_passes(cluster):
    pass

@points(1)
async def test_fails(cluster):
    assert False, f"drew {cluster.random.random()}"

@points(1)
async def test_pid(cluster):
    assert False, os.getpid()

@points(1)
async def test_pid_without_fallback(cluster):
    assert False, os.getpid()

async def hang(cluster):
    await cluster.start("kv/server.py:KVServer")
    Path(__file__).with_name(f"{os.getpid()}.hangs").touch()
    time.sleep(600)

@points(1)
async def test_hangs(cluster):
    await hang(cluster)

@points(1)
async def test_hangs_too(cluster):
    await hang(cluster)
"""


@contextmanager
def grader(folder: Path, jobs: int, *tests: str) -> Iterator[subprocess.Popen[bytes]]:
    """Start grading the `kv` reference in a new process group, with `folder / "tmp"` as TMPDIR."""
    extra = write_root(folder / "kv", {"test_extra.py": EXTRA_TESTS})
    (folder / "tmp").mkdir(exist_ok=True)
    lab = replace(LABS["kv"], selected=tests, visible_tests=str(extra))
    request = GradingRequest(SOLUTIONS, [lab], seeds=1, jobs=jobs)
    with subprocess.Popen(
        [sys.executable, "-c", GRADER, request.to_json()],
        cwd=REPOSITORY,
        env={**os.environ, "TMPDIR": str(folder / "tmp")},
        stdout=subprocess.PIPE,
        start_new_session=True,
    ) as process:
        try:
            yield process
        finally:
            with suppress(ProcessLookupError, PermissionError):
                os.killpg(process.pid, signal.SIGKILL)


def result_of(process: subprocess.Popen[bytes]) -> Grade:
    return msgspec.json.decode(process.communicate(timeout=TIMEOUT)[0], type=Grade)


def verdicts(grade: Grade) -> list[Verdict]:
    return [test.verdict for test in grade.labs[0].tests]


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.02)


def descendants_once_hung(process: subprocess.Popen[bytes], folder: Path) -> list[psutil.Process]:
    wait_until(lambda: len(list(folder.glob("kv/*.hangs"))) == 2)
    descendants = psutil.Process(process.pid).children(recursive=True)
    assert len(descendants) == 8  # two workers, each with two zygotes and a node
    return descendants


def is_alive(process: psutil.Process) -> bool:
    try:
        return process.is_running() and process.status() != psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return False


def test_two_jobs_give_the_same_grade_as_one(tmp_path: Path) -> None:
    grades = []
    for jobs in (1, 2):
        with grader(tmp_path, jobs, *SUITE_TESTS, "test_fails") as process:
            grades.append(result_of(process))
    one, two = (
        [msgspec.structs.replace(test, real_seconds=0.0) for test in grade.labs[0].tests]
        for grade in grades
    )
    assert two == one
    assert verdicts(grades[1]) == [Verdict.PASS] * 3 + [Verdict.FAIL]
    assert not any((tmp_path / "tmp").iterdir())


def test_a_dead_worker_leaves_only_its_own_test_undecided(tmp_path: Path) -> None:
    tests = "test_dies", "test_dies_too", "test_passes", "test_fails"
    with grader(tmp_path, 2, *tests) as process:
        grade = result_of(process)
    assert verdicts(grade) == [Verdict.UNKNOWN, Verdict.UNKNOWN, Verdict.PASS, Verdict.FAIL]
    assert exit_code(grade) == 3


def test_ctrl_c_keeps_finished_verdicts_and_leaves_no_process_or_file(tmp_path: Path) -> None:
    with grader(tmp_path, 2, "test_passes", "test_hangs", "test_hangs_too") as process:
        descendants = descendants_once_hung(process, tmp_path)
        os.killpg(process.pid, signal.SIGINT)  # as a terminal does
        grade = result_of(process)
        assert not any(map(is_alive, descendants))
    assert verdicts(grade) == [Verdict.PASS, Verdict.UNKNOWN, Verdict.UNKNOWN]
    assert not any((tmp_path / "tmp").iterdir())


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux kills a process with its parent")
def test_a_killed_grader_leaves_no_process(tmp_path: Path) -> None:
    with grader(tmp_path, 2, "test_hangs", "test_hangs_too") as process:
        descendants = descendants_once_hung(process, tmp_path)
        process.kill()
        wait_until(lambda: not any(map(is_alive, descendants)))


def test_a_notebook_check_with_two_jobs_reports_each_test_once(tmp_path: Path) -> None:
    checks = Checks(str(SOLUTIONS), "kv", "", str(tmp_path), "labs", 2, SUITE_TESTS, seed=1)
    with RunnerProcess(checks) as child:
        events = [event for event in child.events() if not isinstance(event, Planned | Ended)]
    assert all(isinstance(event, Decided) for event in events)
    decided = [(event.verdict.name, event.verdict.verdict) for event in events]
    assert sorted(decided) == sorted((name, Verdict.PASS) for name in SUITE_TESTS)


def test_a_test_without_its_fallback_gets_the_worker_that_can_reuse_runs(tmp_path: Path) -> None:
    with grader(tmp_path, 2, "test_pid", "test_pid_without_fallback") as process:
        first, second = (int(test.evidence.split()[0]) for test in result_of(process).labs[0].tests)
    assert first == second
