"""The CPU time of the transaction checker, including the time to find evidence."""

from __future__ import annotations

import time
from random import Random
from statistics import median

from autograder.base.verdict import Verdict
from autograder.checkers import Operation
from autograder.checkers.transactions.judge import judge_transactions
from tests.bench.results import Row, at_most
from tests.checkers.transactions.histories import serial, with_stale_reads

NUMBER, CLIENTS = 10_000, 20
MODELS = ("strict-serializable", "snapshot-isolation", "read-committed")
MAX_SECONDS = {Verdict.PASS: 2.0, Verdict.FAIL: 10.0}  # for `NUMBER` transactions


def measure(quick: bool) -> list[Row]:
    """Time list and register histories: a valid one under each model, and one with stale reads."""
    number = NUMBER // 10 if quick else NUMBER
    rows = []
    for appends in (True, False):
        valid = serial(Random(1), number, CLIENTS, appends)
        invalid = with_stale_reads(Random(1), valid)
        rows += [measure_history(valid, appends, model, Verdict.PASS) for model in MODELS]
        rows.append(measure_history(invalid, appends, MODELS[0], Verdict.FAIL))
    return rows


def measure_history(history: list[Operation], appends: bool, model: str, expected: Verdict) -> Row:
    """Return the median time of three checks of a history."""
    seconds = median(time_check(history, appends, model, expected) for _ in range(3))
    kind = "lists" if appends else "registers"
    verdict = "valid" if expected is Verdict.PASS else "invalid"
    label = f"{len(history):,} transactions on {kind}, {verdict}"
    limit = MAX_SECONDS[expected] * len(history) / NUMBER
    return Row(label, seconds, "s", at_most(limit), f"{model}, {CLIENTS} clients")


def time_check(history: list[Operation], appends: bool, model: str, expected: Verdict) -> float:
    """Return the CPU time of one check. Raise `RuntimeError` if the verdict is unexpected."""
    began = time.process_time()
    finding, _ = judge_transactions(history, model, appends)
    seconds = time.process_time() - began
    if finding.verdict is not expected:
        raise RuntimeError(f"Got {finding.verdict}, expected {expected}: {finding.sentence}")
    return seconds
