"""The speedup of `grade-class` with two workers, and the memory growth of its main process."""

from __future__ import annotations

import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import cycle, islice
from pathlib import Path

import psutil

from autograder.base.catalog import REPOSITORY
from tests.bench.results import Row, at_least, at_most

SOLUTION = (REPOSITORY / "solutions" / "lock" / "lock.py").read_text(encoding="utf-8")
STUB = (REPOSITORY / "labs" / "lock" / "lock.py").read_text(encoding="utf-8")
SUBMISSIONS = (  # the class cycles through these
    SOLUTION,
    SOLUTION.replace("await self", "self", 1),
    SOLUTION.replace("while True", "while False"),
    STUB,
    "def broken(:\n",
    f"import os\nos.kill(os.getppid(), 9)\n{SOLUTION}",
    f"hoard = bytearray(10 << 30)\n{SOLUTION}",
    f"print('x' * 10_000_000)\n{SOLUTION}",
)
LARGE_CLASS = 300  # submissions in the run that measures memory growth
MB = 1e6


@dataclass(frozen=True)
class Run:
    """One `grade-class` run: submissions per second, and the main process's MB after each submission."""

    rate: float
    memory: Sequence[float]

    @property
    def growth(self) -> float:
        """The peak memory of the last third of the run minus that of the middle third, in MB."""
        third = len(self.memory) // 3
        return max(self.memory[2 * third :]) - max(self.memory[third : 2 * third])


def measure(quick: bool) -> list[Row]:
    """Grade classes in which every kind of submission is equally frequent."""
    # One worker is idle during the last submission, which lowers the speedup for a small class.
    size = len(SUBMISSIONS) * (1 if quick else 12)
    one, two = grade(size, jobs=1).rate, grade(size, jobs=2).rate
    large = grade(3 * size if quick else LARGE_CLASS, jobs=2)
    rates = (
        f"{size} submissions; per minute: {60 * two:.3g} with two workers, {60 * one:.3g} with one"
    )
    peak = f"{len(large.memory)} submissions, peak {max(large.memory):.3g} MB"
    return [
        Row("grade-class throughput, two workers / one", two / one, "times", at_least(1.8), rates),
        Row("grade-class memory growth", large.growth, "MB", at_most(2), peak),
    ]


def grade(size: int, jobs: int) -> Run:
    """Grade a new class of `size` submissions. Raise `RuntimeError` unless all of them are graded."""
    with tempfile.TemporaryDirectory(prefix="class-") as folder:
        write_submissions(Path(folder), size)
        command = ["grade-class", "submitted", "--lab", "lock", "--jobs", str(jobs)]
        began = ended = time.perf_counter()
        process = subprocess.Popen(
            [sys.executable, "-m", "autograder", *command, "--course", "course.toml"],
            cwd=folder,
            env={"PYTHONPATH": str(REPOSITORY), "PATH": "/usr/bin:/bin"},
            stdout=subprocess.PIPE,
            text=True,
        )
        assert process.stdout is not None
        memory, grader = [], psutil.Process(process.pid)
        for line in process.stdout:
            if line.endswith(": graded\n"):
                ended = time.perf_counter()
                memory.append(grader.memory_info().rss / MB)
        if process.wait() not in (0, 1) or len(memory) != size:
            raise RuntimeError(
                f"grade-class graded {len(memory)} of {size} submissions and exited with code "
                f"{process.returncode}."
            )
    return Run(size / (ended - began), memory)


def write_submissions(folder: Path, size: int) -> None:
    """Write the course settings and `size` submissions."""
    (folder / "course.toml").write_text("seeds = 1\n", encoding="utf-8")
    for number, text in enumerate(islice(cycle(SUBMISSIONS), size)):
        lab_directory = folder / "submitted" / f"student-{number:03}" / "lock"
        lab_directory.mkdir(parents=True)
        (lab_directory / "lock.py").write_text(text, encoding="utf-8")
