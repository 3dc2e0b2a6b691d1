"""Unit tests of the stress test's clients, statistics and output."""

from __future__ import annotations

import asyncio
import io
from random import Random
from typing import Any

import pytest
from rich.console import Console

from autograder.base.verdict import Verdict
from autograder.checkers import Operation
from autograder.services.kv.loss import Losses
from autograder.services.kv.stress.clerks import MISSING, Entry, Recorder, RecordingClerk
from autograder.services.kv.stress.client import (
    ClientStats,
    PutOutcome,
    StressClient,
    resolve_maybe,
    total_stats,
)
from autograder.services.kv.stress.config import Client
from autograder.services.kv.stress.report import print_comparison, print_result, progress_display
from autograder.services.kv.stress.result import (
    Concurrency,
    Latency,
    Persistence,
    Result,
    percentile,
)
from autograder.services.kv.stress.run import count_lost_writes
from labs.node import (
    CallTimeout,
    Crashed,
    KeyDoesNotExist,
    PreconditionFailed,
    RPCError,
    UsageError,
)
from tests.services.kv.services import run

# ---- a client ------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("entry", "outcome"),
    [
        (Entry("mine", 4), PutOutcome.RECOVERED),
        (Entry("theirs", 4), PutOutcome.NOT_DONE),
        (Entry("mine", 5), PutOutcome.UNCLEAR),
        (Entry("theirs", 9), PutOutcome.UNCLEAR),
        (Entry("mine", 3), PutOutcome.UNCLEAR),
        (Entry("theirs", 3), PutOutcome.UNCLEAR),
        (MISSING, PutOutcome.UNCLEAR),
    ],
)
def test_maybe_is_resolved_only_at_the_next_version(entry: Entry, outcome: PutOutcome) -> None:
    assert resolve_maybe("mine", 3, entry) is outcome


class ScriptedClerk:
    """A fake clerk that returns or raises the given results in order, and records its calls."""

    def __init__(self, *answers: Any) -> None:
        self.answers = [*answers]
        self.calls: list[tuple[Any, ...]] = []

    async def get(self, key: str) -> Any:
        return self._next("get", key)

    async def put(self, key: str, value: str, version: int) -> Any:
        return self._next("put", key, value, version)

    def _next(self, *call: Any) -> Any:
        self.calls.append(call)
        if not self.answers:
            raise asyncio.CancelledError
        answer = self.answers.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return answer


MAYBE = RPCError("", 1001)
V3, V9 = ("v", 3), ("v", 9)


@pytest.mark.parametrize(
    ("answers", "tally"),
    [
        ([V3, None], ClientStats(gets=1, puts=1)),
        ([KeyDoesNotExist(), None], ClientStats(gets=1, puts=1)),
        ([V3, PreconditionFailed()], ClientStats(gets=1, conflicts=1)),
        ([V3, MAYBE, ("anna #1", 4)], ClientStats(gets=2, maybe=1, recovered=1)),
        (
            [V3, MAYBE, ("other", 4), ("other", 4), None],
            ClientStats(gets=3, puts=1, maybe=1, not_done=1, retries=1),
        ),
        (
            [V3, MAYBE, ("anna #1", 9), V9, Crashed(), V9, V9, MAYBE, ("other", 10)],
            ClientStats(gets=6, maybe=3, not_done=1, unclear=2, retries=2),
        ),
        ([CallTimeout(), V3, None], ClientStats(gets=1, puts=1, failed_gets=1)),
    ],
)
def test_client_counts_outcomes(answers: list[Any], tally: ClientStats) -> None:
    script = ScriptedClerk(*answers)
    clerk = RecordingClerk("anna", script, Recorder())
    client = StressClient(Client("anna", ["k"]), retries=2, clerk=clerk, chance=Random(1))
    with pytest.raises(asyncio.CancelledError):
        run(client.run())
    assert client.stats == tally
    puts = [call[2] for call in script.calls if call[0] == "put"]
    assert puts == [f"anna #{n + 1}" for n in range(len(puts))]


def test_operations_are_recorded_with_their_results() -> None:
    record = Recorder()
    history = record.history
    clerk = RecordingClerk("anna", ScriptedClerk(("v", 1), KeyDoesNotExist(), None, MAYBE), record)

    async def body() -> None:
        assert await clerk.get("k") == ("v", 1)
        assert await clerk.get("n") == MISSING
        await clerk.put("k", "w", 1)
        with pytest.raises(RPCError):
            await clerk.put("k", "x", 2)
        with pytest.raises(asyncio.CancelledError):
            await clerk.get("k")

    run(body())
    assert [(op.name, op.args, op.result, op.error) for op in history] == [
        ("get", ("k",), ("v", 1), None),
        ("get", ("n",), None, 20),
        ("put", ("k", "w", 1), None, None),
        ("put", ("k", "x", 2), None, 1001),
        ("get", ("k",), None, None),
    ]
    assert history[0].invoked == 0
    ends = [op.returned for op in history]
    assert ends[-1] is None
    assert all(end is not None and op.invoked <= end for op, end in zip(history, ends[:-1]))  # noqa: B905


def test_invalid_result_of_get_is_reported() -> None:
    clerk = RecordingClerk("anna", ScriptedClerk("v"), Recorder())
    with pytest.raises(UsageError, match=r"test_stress\.py:.*get returned 'v', but must return"):
        run(clerk.get("k"))


def test_stats_add_up() -> None:
    total = total_stats({"a": ClientStats(gets=1, maybe=2), "b": ClientStats(gets=3, retries=1)})
    assert total == ClientStats(gets=4, maybe=2, retries=1)


# ---- statistics ----------------------------------------------------------------------------------


def test_percentiles_use_the_nearest_rank() -> None:
    hundred = [float(n) for n in range(1, 101)]
    assert [percentile(hundred, p) for p in (50, 90, 99, 100)] == [50, 90, 99, 100]
    assert [percentile([1.0, 2.0, 3.0], p) for p in (50, 90, 99, 100)] == [2, 3, 3, 3]
    assert percentile([], 50) == 0


def test_latency_ignores_pending_operations() -> None:
    took = [Operation("c", "get", ("k",), 1_000, 1_000 + ms * 1_000) for ms in (3, 1, 2)]
    assert Latency.of([*took, Operation("c", "get", ("k",), 0)]) == Latency(2, 3, 3, 3)


def put(version: int, value: str, **end: Any) -> Operation:
    return Operation("c", "put", ("k", value, version), 0, **end)


@pytest.mark.parametrize(
    ("entry", "lost"),
    [
        (Entry("c", 3), 0),
        (Entry("later", 9), 0),
        (Entry("other", 3), 1),
        (Entry("b", 2), 1),
        (Entry("a", 1), 2),
        (MISSING, 3),
    ],
)
def test_write_is_lost_if_neither_present_nor_overwritten(entry: Entry, lost: int) -> None:
    operations = [put(n, value, returned=1) for n, value in enumerate("abc")]
    unsure = [put(3, "d"), put(3, "e", returned=1, error=1001), put(7, "f", returned=1, error=22)]
    found = count_lost_writes([*operations, *unsure], {"k": entry}, promised=True, problem="")
    assert (found.acknowledged, found.lost, found.broken) == (3, lost, lost > 0)


def result(verdict: Verdict, persistence: Persistence) -> Result:
    nothing = Latency(0, 0, 0, 0)
    return Result("file", 1, 1.0, 3, 0, 0, 3.0, nothing, nothing, {"[red]anna": ClientStats(gets=2)},
                  Losses(), Losses(), persistence, verdict, "why", ["evidence"])  # fmt: skip


@pytest.mark.parametrize(
    ("verdict", "persistence", "code", "expected"),
    [
        (Verdict.PASS, Persistence(3, 0, True), 0, "verdict: linearizable"),
        (Verdict.PASS, Persistence(3, 3, False), 0, "3 of 3 acknowledged writes were lost, as"),
        (Verdict.PASS, Persistence(3, 1, True), 1, "1 of 3 acknowledged writes were lost"),
        (Verdict.PASS, Persistence(3, 0, True, "the file is damaged"), 1, "the file is damaged"),
        (Verdict.FAIL, Persistence(3, 0, True), 1, "verdict: not linearizable: why\n  evidence"),
        (Verdict.UNKNOWN, Persistence(3, 0, True), 3, "verdict: undecided: why"),
        (Verdict.UNKNOWN, Persistence(3, 1, True), 1, "verdict: undecided: why"),
    ],
)
def test_exit_code_matches_the_report(
    verdict: Verdict, persistence: Persistence, code: int, expected: str
) -> None:
    found = result(verdict, persistence)
    console = Console(file=io.StringIO(), width=80)
    print_result(console, found)
    text = console.file.getvalue()  # type: ignore[attr-defined]
    assert found.exit_code == code
    assert expected in text
    assert "[red]anna" in text


@pytest.mark.parametrize(
    ("alone", "expected"), [(20.0, "30 (1.5 times with 8)"), (0.0, "30 (with 8)")]
)
def test_comparison_handles_zero_throughput(alone: float, expected: str) -> None:
    found = result(Verdict.PASS, Persistence(3, 0, True))
    found.concurrency = Concurrency(alone, 30.0, 8)
    console = Console(file=io.StringIO(), width=80)
    print_comparison(console, [found])
    assert expected in console.file.getvalue()  # type: ignore[attr-defined]


def test_progress_is_a_table_on_a_terminal_and_lines_elsewhere() -> None:
    tallies = {"anna": ClientStats(gets=5, puts=4), "bela": ClientStats(gets=2, maybe=1)}
    for terminal in (True, False):
        console = Console(file=io.StringIO(), force_terminal=terminal, width=80)
        with progress_display(console, "file", 3.0) as watch:
            for quarter in range(13):
                watch(quarter / 4, tallies)
        text = console.file.getvalue()  # type: ignore[attr-defined]
        if terminal:
            assert "file, 3.0 of 3 s" in text
            assert "bela" in text
        else:
            line = "7 gets, 4 puts, 0 conflicts, 1 Maybe"
            assert text.splitlines() == [f"file, {s}.0 s: {line}" for s in (1, 2, 3)]
