"""The speed and memory use of the linearizability checker.

Times are CPU times, because a check never waits. For a history that is not linearizable, they include
finding the evidence, except in the contended search.
"""

from __future__ import annotations

import os
import subprocess
import sys
import time
import tracemalloc
from collections.abc import Callable
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import NamedTuple

from autograder.base.verdict import Verdict
from autograder.checkers import Counter, KeyValue, Lock, Model, Operation, VersionedStore, check
from autograder.checkers.minimize import DEFAULT_EFFORT
from tests.bench.results import Row, at_least, at_most
from tests.checkers import large
from tests.checkers.etcd_logs import etcd_log
from tests.checkers.generate import SILENT

CLIENTS = 20
FEW, MANY = 100_000, 1_000_000  # operations on one key
ETCD_LOGS, ETCD_SUMMARY = 102, "102 histories: 78 wrong, 24 right"

MakeHistory = Callable[[int, int, bool], list[Operation]]


class DataType(NamedTuple):
    """A data type with a fast path, its history generator, and the target time for `FEW` operations."""

    name: str
    model: Model
    make: MakeHistory
    seconds: float


DATA_TYPES = (
    DataType("versioned store", VersionedStore, large.versions, 0.3),
    DataType("lock", Lock, large.tenures, 0.6),
    DataType("unique appends", KeyValue, large.appends, 0.6),
    DataType("counter", Counter, large.increments, 0.6),
)


def measure(quick: bool) -> list[Row]:
    """Measure the search, the memory use, the command and each fast path."""
    sizes = (FEW,) if quick else (FEW, MANY)
    return [
        measure_search(quick),
        measure_contended_search(valid=True),
        measure_contended_search(valid=False),
        measure_memory(quick),
        measure_command(),
        *(
            measure_fast_path(kind, n, valid)
            for n in sizes
            for kind in DATA_TYPES
            for valid in (True, False)
        ),
    ]


def measure_fast_path(kind: DataType, number: int, valid: bool) -> Row:
    """Time the fast path of one data type on a history of `number` operations."""
    history = kind.make(number, CLIENTS, valid)
    expected = Verdict.PASS if valid else Verdict.FAIL
    seconds = median(time_check(history, kind.model, expected) for _ in range(3))
    label = f"{kind.name}, {number:,} operations, {'valid' if valid else 'invalid'}"
    note = f"one key, {CLIENTS} clients"
    return Row(label, seconds, "s", at_most(kind.seconds * number / FEW), note)


def measure_search(quick: bool) -> Row:
    """Measure the search's throughput on many keys with few values each."""
    number = 20_000 if quick else FEW
    history = large.values(number, 5, keys=10)
    seconds = median(time_check(history, KeyValue, Verdict.PASS, search=True) for _ in range(3))
    note = f"{number:,} operations, 10 keys, 5 clients"
    return Row("search, easy history", number / seconds, "operations/s", at_least(200_000), note)


def measure_contended_search(valid: bool) -> Row:
    """Time the search when many clients write concurrently and only reads reveal the order.

    The invalid history has a stale read, which needs no search.
    """
    history = large.silent(2_000, 50, keys=10)
    if not valid:
        history = large.stale(history, "get")
    expected = Verdict.PASS if valid else Verdict.FAIL
    seconds = median(
        time_check(history, SILENT, expected, search=valid, effort=0) for _ in range(5)
    )
    label = f"search, 50 concurrent clients, {'valid' if valid else 'invalid'}"
    return Row(label, seconds, "s", at_most(0.25), "2,000 operations, 10 keys, without evidence")


def measure_command() -> Row:
    """Time one call of `autograder check`, with its startup, on logs like porcupine's etcd logs."""
    with TemporaryDirectory() as directory:
        files = [Path(directory, f"{seed}.log") for seed in range(ETCD_LOGS)]
        for seed, file in enumerate(files):
            file.write_text(etcd_log(seed), encoding="utf-8")
        command = [sys.executable, "-m", "autograder", "check", "--model", "cas-register"]
        began = os.times()
        done = subprocess.run([*command, *map(str, files)], capture_output=True, text=True)
        ended = os.times()
    if not done.stdout.endswith(f"{ETCD_SUMMARY}\n"):
        raise RuntimeError(f"Expected {ETCD_SUMMARY}: {done.stdout[-200:]}{done.stderr}")
    seconds = (
        ended.children_user + ended.children_system - began.children_user - began.children_system
    )
    note = f"{ETCD_LOGS} generated logs, the first wrong one explained"
    return Row("autograder check, Jepsen logs", seconds, "s", at_most(0.6), note)


def measure_memory(quick: bool) -> Row:
    """Measure how peak memory grows with ten times the operations, in a fast path and in the search."""
    few = 5_000 if quick else 50_000
    fast_path = [
        peak_memory(large.versions(number, CLIENTS), VersionedStore) for number in (few, 10 * few)
    ]
    search = [peak_memory(large.values(number, 5, keys=10), KeyValue) for number in (few, 10 * few)]
    worse = max(larger / smaller for smaller, larger in (fast_path, search))
    note = f"{few:,} and {10 * few:,} operations, the worse of fast path and search"
    return Row("memory for ten times the operations", worse, "times", at_most(12), note)


def time_check(
    history: list[Operation],
    model: Model,
    expected: Verdict,
    search: bool = False,
    effort: int = DEFAULT_EFFORT,
) -> float:
    """Return the CPU time of one check.

    Raises:
        RuntimeError: The verdict is unexpected, or `search` does not match whether the search ran.
    """
    began = time.process_time()
    finding = check(history, model, effort=effort)
    seconds = time.process_time() - began
    if finding.verdict is not expected or bool(finding.states) != search:
        raise RuntimeError(
            f"Checking a {model.name} gave {finding.verdict} after {finding.states} search states, "
            f"expected {expected} with search={search}: {finding.sentence}"
        )
    return seconds


def peak_memory(history: list[Operation], model: Model) -> int:
    """Return the peak number of bytes that a check allocates, not counting the history."""
    tracemalloc.start()
    try:
        check(history, model)
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
