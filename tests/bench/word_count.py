"""Word count on real text: two MapReduce workers against sequential code and a two-process pool."""

from __future__ import annotations

import os
import subprocess
import sys
import sysconfig
import tempfile
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from statistics import median

import psutil

from autograder.base.catalog import REPOSITORY
from tests.bench.results import Row, at_least, at_most, interleave, ratio

MEGABYTE = 1_000_000
FILE_SIZE = 4 * MEGABYTE  # bytes per input file
SAMPLE_INTERVAL = 0.02  # seconds between samples of a job's memory


def measure(quick: bool) -> list[Row]:
    """Measure speed, then memory in separate runs."""
    rounds, size = (1, 24 * MEGABYTE) if quick else (3, 100 * MEGABYTE)
    with tempfile.TemporaryDirectory(prefix="bench-") as name:
        folder = Path(name)
        files = write_files(folder / "in", size, FILE_SIZE)
        return [*measure_speed(folder, files, rounds), *measure_memory(folder, files, size // 2)]


def measure_speed(folder: Path, files: list[Path], rounds: int) -> list[Row]:
    """Time the three methods alternately. Raise `RuntimeError` if their outputs differ."""
    outputs: dict[str, str] = {}

    def seconds(method: str) -> float:
        duration, outputs[method] = run(method, folder, files)
        return duration

    methods = ("workers", "sequential", "pool")
    workers, alone, pool = interleave(rounds, *(partial(seconds, name) for name in methods))
    if len(set(outputs.values())) != 1:
        raise RuntimeError("The three methods produced different outputs.")
    total = sum(file.stat().st_size for file in files) / MEGABYTE
    note = f"{total:.0f} MB: {median(workers):.1f} s,"
    return [
        Row(
            "word count speed, two workers / sequential",
            ratio(alone, workers),
            "times",
            at_least(1.6),
            f"{note} {median(alone):.1f} s",
        ),
        Row(
            "word count time, two workers / process pool",
            ratio(workers, pool),
            "times",
            at_most(1.15),
            f"{note} {median(pool):.1f} s",
        ),
    ]


def measure_memory(folder: Path, files: list[Path], half: int) -> list[Row]:
    """Measure peak memory for half of the files, for all of them, and for one file of half the input."""
    some, (whole,) = files[: half // FILE_SIZE], write_files(folder / "whole", half, half)
    less, more, one = (peak_memory(folder, names) for names in (some, files, [whole]))
    size = FILE_SIZE // MEGABYTE
    note = f"{less:.0f} MB with {len(some)} files of {size} MB, {more:.0f} MB with {len(files)}"
    label = f"peak memory of a process, with one file of {half // MEGABYTE} MB"
    return [
        Row("peak memory of a process, twice the input", more / less, "times", at_most(1.25), note),
        Row(label, one, "MB"),
    ]


def run(method: str, folder: Path, files: list[Path]) -> tuple[float, str]:
    """Run the job in a new process, and return its duration in seconds and its output digest."""
    with tempfile.TemporaryDirectory(dir=folder) as out:
        output = subprocess.run(
            command(method, out, files), stdout=subprocess.PIPE, env=environment(), check=True
        ).stdout.split()
    return float(output[0]), output[1].decode()


def peak_memory(folder: Path, files: list[Path]) -> float:
    """Return the peak resident memory, in MB, of the largest process in a job with two workers."""
    peak = 0
    with (
        tempfile.TemporaryDirectory(dir=folder) as out,
        subprocess.Popen(
            command("workers", out, files), stdout=subprocess.DEVNULL, env=environment()
        ) as job,
    ):
        while job.poll() is None:
            peak = max(peak, largest_rss(psutil.Process(job.pid)))
            time.sleep(SAMPLE_INTERVAL)
    if job.returncode:
        raise RuntimeError(f"The job exited with code {job.returncode}.")
    return peak / MEGABYTE


def largest_rss(process: psutil.Process) -> int:
    """Return the largest resident size in a process tree, in bytes. Stop early if a process has exited."""
    largest = 0
    try:
        for member in (process, *process.children(recursive=True)):
            largest = max(largest, member.memory_info().rss)
    except psutil.NoSuchProcess:
        pass
    return largest


def command(method: str, out: str, files: list[Path]) -> list[str]:
    """Return the command line that runs the job."""
    return [sys.executable, "-m", "tests.bench.word_count_job", method, out, *map(str, files)]


def environment() -> dict[str, str]:
    """Return an environment in which the reference solution can be imported."""
    path = os.pathsep.join([str(REPOSITORY), str(REPOSITORY / "solutions")])
    return {**os.environ, "PYTHONPATH": path}


def write_files(folder: Path, total: int, size: int) -> list[Path]:
    """Write `total` bytes of real text, as files of `size` bytes."""
    folder.mkdir()
    source, files = stdlib_texts(), []
    for number in range(total // size):
        file = folder / f"{number:03}.txt"
        with file.open("wb") as writer:
            while writer.tell() < size:
                writer.write(next(source)[: size - writer.tell()])
        files.append(file)
    return files


def stdlib_texts() -> Iterator[bytes]:
    """Yield the text files of Python's standard library, repeating forever."""
    library = Path(sysconfig.get_path("stdlib"))
    texts = sorted(
        path
        for path in library.rglob("*")
        if path.suffix in (".py", ".rst", ".txt") and "site-packages" not in path.parts
    )
    while True:
        yield from (path.read_bytes() for path in texts)
