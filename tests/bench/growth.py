"""The cost of `gossip test`, `mapreduce run` and `similarity` on large inputs."""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from pathlib import Path

from autograder.base.catalog import LABS, REPOSITORY
from tests.bench.commands import run_module
from tests.bench.results import Row, at_most, interleave, ratio
from tests.helpers import write_root

SOLUTIONS = REPOSITORY / "solutions"


def measure_set_memory(quick: bool) -> list[Row]:
    """Measure the peak memory of a broadcast run on five nodes, at 100 operations per second."""
    seconds = 20 if quick else 100
    options = f"-w broadcast --rate 100 --time-limit {seconds} --seed 1".split()
    program = f"{SOLUTIONS}/gossip/broadcast.py:BroadcastNode"
    command = [sys.executable, "-m", "autograder", "gossip", "test", "--bin", program, *options]
    process = subprocess.Popen(command, cwd=REPOSITORY, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode:
        raise RuntimeError(f"{command} exited with {process.returncode}")
    megabytes = usage.ru_maxrss / (1 << 20 if sys.platform == "darwin" else 1 << 10)
    return [Row(f"broadcast, {100 * seconds:,} operations", megabytes, "MB", at_most(250))]


def measure_many_files(quick: bool) -> list[Row]:
    """Compare the CPU time of word counts whose numbers of small files differ tenfold."""
    files, rounds = (300, 1) if quick else (1_000, 3)
    few, many = interleave(rounds, lambda: count_words(files), lambda: count_words(10 * files))
    label = f"mapreduce run, {10 * files:,} files / {files:,}"
    note = f"{min(many):.1f} s and {min(few):.1f} s of CPU time"
    return [Row(label, ratio(many, few), "times", at_most(10), note)]


def count_words(files: int) -> float:
    """Return a job's CPU time. It runs inline, because a fork server's children are not counted."""
    texts = {f"in-{n}.txt": "one small file\n" for n in range(files)}
    job = ["mapreduce", "run", "--app", "word_count", "--host", "inline", "--out", "out"]
    with tempfile.TemporaryDirectory(prefix="bench-") as name:
        folder = write_root(Path(name), texts)
        return run_module("autograder", *job, "--root", SOLUTIONS, *texts, cwd=folder).cpu


def measure_similarity(quick: bool) -> list[Row]:
    """Measure the CPU time for a class in which no two files of the Raft lab are equal."""
    students = 30 if quick else 300
    solved = {file: (SOLUTIONS / file).read_text(encoding="utf-8") for file in LABS["raft"].files}
    texts = {
        f"submitted/s{n}/{file}": f"{text}\nSTUDENT = {n}\n"
        for n in range(students)
        for file, text in solved.items()
    }
    with tempfile.TemporaryDirectory(prefix="bench-") as name:
        folder = write_root(Path(name), texts)
        cost = run_module("autograder", "similarity", "submitted", "--lab", "raft", cwd=folder)
    return [Row(f"similarity, {students} students", cost.cpu, "s", at_most(4), "CPU time")]
