"""The entry point of the isolation checker."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import chain
from typing import Any

from autograder.base.verdict import Verdict
from autograder.checkers.finding import Finding, Judgement
from autograder.checkers.history import Operation
from autograder.checkers.transactions import (
    convergence,
    cycles,
    explanations,
    lists,
    read_anomalies,
    registers,
    time_order,
)
from autograder.checkers.transactions.graph import Graph
from autograder.checkers.transactions.levels import ANOMALIES, LEVELS, Level
from autograder.checkers.transactions.lost_updates import lost_updates
from autograder.checkers.transactions.transaction import (
    Anomaly,
    Status,
    TransactionIndex,
    index_transactions,
)


def judge_transactions(
    history: Iterable[Operation],
    model: str,
    appends: bool,
    quiet: int | None = None,
    future_reads: bool = False,
) -> Judgement:
    """Check a history of transactions against an isolation level.

    A transaction is an `Operation` named "txn". Its `args` are micro-operations: `["r", key, None]`,
    and either `["append", key, value]` or `["w", key, value]`. Its `result` is the same list with the
    reads filled in. A transaction with no response or an indefinite error may or may not have
    committed. If the level forbids aborted reads, it counts as committed once a committed transaction
    reads from it.

    The check is sound: every reported anomaly is real. A pass means only that no anomaly was found.

    Args:
        history: The operations. Those not named "txn" are ignored.
        model: The isolation level: "read-uncommitted", "read-committed", "cursor-stability",
            "consistent-view", "snapshot-isolation", "strong-session-snapshot-isolation",
            "strong-snapshot-isolation", "serializable", "strong-session-serializable" or
            "strict-serializable".
        appends: True if the values are lists that transactions append to, False if they are registers.
        quiet: If given, the time in microseconds from which all nodes must have converged.
        future_reads: Whether a transaction may read from one that was invoked after it returned, as the
            formal definitions without real-time order allow.

    Returns:
        A judgement whose finding explains the forbidden anomaly with the fewest transactions.
        `figures["anomaly-types"]` names all forbidden anomalies that were found, such as "G1c" or "G2".

    Raises:
        InvalidHistory: If the same value is written to a key twice.
        KeyError: If `model` is not one of the levels above.
    """
    operations, level = list(history), LEVELS[model]
    violations = list(read_anomalies.malformed_replies(operations, appends))
    figures: dict[str, Any] = {}
    if not violations:
        index = index_transactions(operations, "G1a" in level.forbids)
        candidates = chain(
            read_anomalies.invalid_reads(index, future_reads),
            _anomalies(index, level, appends, quiet),
        )
        violations = [anomaly for anomaly in candidates if _is_forbidden(anomaly, level)]
        figures = _count_by_status(index)
    violations.sort(key=lambda anomaly: _severity(anomaly.name))
    figures["anomaly-types"] = list(dict.fromkeys(anomaly.name for anomaly in violations))
    if not violations:
        return Judgement(Finding(Verdict.PASS), figures)
    # Report the anomaly with the fewest transactions. Ties go to the most severe.
    clearest = min(violations, key=lambda anomaly: len(anomaly.evidence))
    sentence = explanations.failure_message(clearest, level)
    finding = Finding(
        Verdict.FAIL, sentence, clearest.evidence, cycle=clearest.cycle, anomaly=clearest.name
    )
    return Judgement(finding, figures)


def _anomalies(
    index: TransactionIndex, level: Level, appends: bool, quiet: int | None
) -> Iterator[Anomaly]:
    """Yield the anomalies that a single read does not reveal. The level may allow some of them."""
    yield from read_anomalies.internal_inconsistencies(index, appends)
    yield from lost_updates(index)
    last = convergence.final_reads(index, quiet) if quiet is not None else {}
    if quiet is not None:
        yield from convergence.failed_final_transactions(index, quiet)
        yield from convergence.divergent_reads(last)
        yield from convergence.lost_writes(index, last, appends)
    graph = Graph()
    if appends:
        yield from lists.infer(index, level, graph)
    else:
        yield from registers.infer(index, level, graph, convergence.final_values(last))
    time_order.add_order_edges(index, level.order, graph)
    for name, cycle in cycles.find(graph, level).items():
        yield explanations.cycle_anomaly(name, cycle, index, appends)


def _base_name(name: str) -> str:
    """Strip the "-process" or "-realtime" suffix from an anomaly's name."""
    return name.removesuffix("-process").removesuffix("-realtime")


def _is_forbidden(anomaly: Anomaly, level: Level) -> bool:
    return _base_name(anomaly.name) in level.forbids


def _severity(name: str) -> tuple[bool, int, str]:
    """Return a sort key: most severe first, with all process and real-time variants last."""
    return _base_name(name) != name, list(ANOMALIES).index(_base_name(name)), name


def _count_by_status(index: TransactionIndex) -> dict[str, Any]:
    """Count the transactions, in total and by status."""
    statuses = [txn.status for txn in index.transactions]
    return {
        "transaction-count": len(statuses),
        **{f"{status.value}-count": statuses.count(status) for status in Status},
    }
