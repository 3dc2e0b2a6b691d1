"""Tests that the work and the memory of a run grow no faster than its history."""

from __future__ import annotations

import asyncio
import json
import tracemalloc
from collections.abc import Callable
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest

from autograder.checkers.eventual_counter import judge_counter
from autograder.checkers.eventual_set import judge_set
from autograder.checkers.history import History
from autograder.checkers.kafka_log import judge_offsets
from autograder.cli.gossip_files import history_txt_lines
from autograder.maelstrom.nemesis import FaultPeriod
from autograder.maelstrom.results import _count_operations_during
from autograder.maelstrom.standalone import NEVER
from autograder.maelstrom.stores import LastWriteWins
from autograder.maelstrom.workload import Request, Workload
from autograder.maelstrom.workloads.broadcast import Broadcast
from autograder.maelstrom.workloads.g_set import GSet
from tests.line_counts import lines_executed

FIRST = 1_000  # Python itself shares the integers up to 256


def adds_and_reads(size: int, result: Callable[[int], Any]) -> History:
    """Build a history in which the add of each number `n` is followed by a read of `result(n)`."""
    history = History()
    for n in range(size):
        history.end(history.begin("c1", "add", (n,), 4 * n), 4 * n + 1)
        history.end(history.begin("c1", "read", (), 4 * n + 2), 4 * n + 3, result(n))
    return history


def elements_up_to(last: int) -> list[int]:
    return [*range(last + 1)]


def check_counter(size: int) -> None:
    judge_counter(adds_and_reads(size, lambda n: n), NEVER)


def check_commits_of_one_key(size: int) -> None:
    history = History()
    for n in range(size):
        history.end(history.begin("c1", "commit_offsets", ({"k": n},), 4 * n), 4 * n + 1)
        listing = history.begin("c1", "list_committed_offsets", (("k",),), 4 * n + 2)
        history.end(listing, 4 * n + 3, {"k": n})
    judge_offsets(history, NEVER, rising=False)


def write_history_of_a_set(size: int) -> None:
    [*history_txt_lines(adds_and_reads(size, elements_up_to))]


def write_new_keys(size: int) -> None:
    store = LastWriteWins(Random(1))
    for n in range(size):
        store.run("n1", b"%d" % n, lambda found: b"1", n / 10)


def count_overlaps(size: int) -> None:
    periods = [FaultPeriod("kill", 4 * n + 1, 4 * n + 3) for n in range(size)]
    run: Any = SimpleNamespace(fault_periods=periods, operations=adds_and_reads(size, int))
    assert _count_operations_during(run, "kill") == size  # an add ends just as a period begins


@pytest.mark.parametrize(
    "work",
    [
        check_counter,
        check_commits_of_one_key,
        write_history_of_a_set,
        write_new_keys,
        count_overlaps,
    ],
)
def test_work_is_linear(work: Callable[[int], None]) -> None:
    assert lines_executed(lambda: work(200)) < 5 * lines_executed(lambda: work(50))


def peak_bytes(function: Callable[[], object]) -> int:
    tracemalloc.start()
    try:
        function()
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


def test_the_set_checker_keeps_no_copy_of_the_reads() -> None:
    history = adds_and_reads(400, elements_up_to)
    assert peak_bytes(lambda: judge_set(history, NEVER)) < 8 * 400 * 400 / 2


@pytest.mark.parametrize("kind", [Broadcast, GSet])
def test_reads_share_equal_integers_and_lists(kind: Callable[[], Workload]) -> None:
    workload = kind()

    def read(*elements: int) -> Any:
        async def ask(rpc: Any) -> Any:
            return rpc.reply(json.loads(json.dumps(elements)))

        client: Any = SimpleNamespace(ask=ask)
        return asyncio.run(workload.perform(client, Request("read")))

    one, two, swapped = read(FIRST), read(FIRST, 7), read(7, FIRST)
    assert (one, two, swapped) == ([FIRST], [FIRST, 7], [7, FIRST])
    assert one[0] is two[0] is swapped[1]
    assert read(FIRST) is one
