"""The peak memory of grading one submission, which decides the size of a grader's container."""

from __future__ import annotations

import subprocess
import sys
from contextlib import suppress

import psutil

from autograder.base.catalog import LABS, REPOSITORY
from tests.bench.results import Row

_INTERVAL = 0.1  # seconds between samples; a shorter peak may be missed


def measure(quick: bool) -> list[Row]:
    """Grade every reference solution with one job and one seed; with `quick`, only one small lab."""
    if not psutil.LINUX:  # other systems do not report the proportional set size
        return []
    labs = ["lease"] if quick else list(LABS)
    return [Row(f"grading {lab}, peak memory", _peak(lab) / 1e6, "MB") for lab in labs]


def _peak(lab: str) -> int:
    arguments = f"-m autograder grade solutions --lab {lab} --jobs 1 --seeds 1".split()
    command, peak = [sys.executable, *arguments], 0
    with subprocess.Popen(command, cwd=REPOSITORY, stdout=subprocess.DEVNULL) as child:
        grader = psutil.Process(child.pid)
        while child.returncode is None:
            peak = max(peak, sum(map(_memory, [grader, *grader.children(recursive=True)])))
            with suppress(subprocess.TimeoutExpired):
                child.wait(_INTERVAL)
    if child.returncode:
        raise subprocess.CalledProcessError(child.returncode, command)
    return peak


def _memory(process: psutil.Process) -> int:
    """Return the proportional set size, which divides each shared page among its processes."""
    try:
        return process.memory_full_info().pss
    except psutil.NoSuchProcess:
        return 0
