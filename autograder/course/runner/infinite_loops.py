"""Handling of submissions that reach the time limit because of infinite loops.

A test whose node is in an infinite loop fails, even if the time limit passes meanwhile. Tests that
have not run stay undecided, because they might have passed with more time, but they are not
reported as internal errors.
"""

from __future__ import annotations

import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

import msgspec
import psutil

from autograder.base.verdict import NOT_RUN, LabVerdict, RunStatus, TestVerdict, Verdict
from autograder.base.wording import counted

_LEGACY_MESSAGE = "it spins"  # marks a loop in stored verdicts that lack `infinite_loop`
_SAMPLE_SECONDS = 0.5  # the interval between two samples of a process
VERDICT_TIMEOUT = 30.0  # seconds for a test to stop a looping node and fail


def wait_for_verdict(process: subprocess.Popen[bytes], journal: Path, tests: int) -> int | None:
    """Let the running tests finish after the time limit if a node is in an infinite loop.

    `tests` is the number of tests that run in parallel. Returns the subprocess's exit code, or None
    if it is still running.
    """
    initial_count, deadline = _count_verdicts(journal), time.monotonic() + VERDICT_TIMEOUT
    if not _has_busy_descendant(process.pid):
        return process.poll()
    while process.poll() is None and time.monotonic() < deadline:
        if _count_verdicts(journal) >= initial_count + tests:
            break
        time.sleep(_SAMPLE_SECONDS)
    return process.poll()


def _count_verdicts(journal: Path) -> int:
    try:
        return journal.read_bytes().count(b"\n")
    except OSError:
        return 0


def _has_busy_descendant(pid: int) -> bool:
    """Return whether a descendant process is using the CPU without ever blocking."""
    try:
        descendants = psutil.Process(pid).children(recursive=True)
    except psutil.Error:
        return False
    before = [_sample(process) for process in descendants]
    time.sleep(_SAMPLE_SECONDS if descendants else 0)
    after = [_sample(process) for process in descendants]
    return any(
        old and new and new.seconds > old.seconds and new.waits == old.waits
        for old, new in zip(before, after, strict=True)
    )


class _CpuSample(NamedTuple):
    """A process's user CPU time and its number of voluntary context switches."""

    seconds: float
    waits: int


def _sample(process: psutil.Process) -> _CpuSample | None:
    """Sample a process, or return None if it has exited."""
    try:
        return _CpuSample(process.cpu_times().user, process.num_ctx_switches().voluntary)
    except psutil.Error:
        return None


def count_dominant_loops(tests: Sequence[TestVerdict]) -> int:
    """Count the tests that failed on an infinite loop, to explain why grading timed out.

    Return 0 unless those tests took more than half of the total running time.
    """
    looping = [test for test in tests if _failed_on_loop(test)]
    spent = sum(test.real_seconds for test in looping)
    return len(looping) if spent > sum(test.real_seconds for test in tests) / 2 else 0


def _failed_on_loop(test: TestVerdict) -> bool:
    if test.infinite_loop is not None:
        return test.infinite_loop
    return test.verdict is Verdict.FAIL and _LEGACY_MESSAGE in test.evidence.partition("\n")[0]


def mark_not_run(lab: LabVerdict, loops: int) -> LabVerdict:
    """Return a copy in which each undecided test reports that infinite loops used up the time."""
    reason = f"{NOT_RUN} infinite loops in {counted(loops, 'test')} used up the time limit"
    tests = [
        msgspec.structs.replace(test, evidence=reason, run=RunStatus.STOPPED)
        if test.verdict is Verdict.UNKNOWN
        else test
        for test in lab.tests
    ]
    return msgspec.structs.replace(lab, tests=tests)
