"""The messages that explain dependency cycles and other anomalies."""

from __future__ import annotations

from autograder.base.wording import short
from autograder.checkers.finding import Dependency
from autograder.checkers.history import Operation
from autograder.checkers.transactions.cycles import Cycle
from autograder.checkers.transactions.graph import Kind, Reason
from autograder.checkers.transactions.levels import ANOMALIES, Level
from autograder.checkers.transactions.transaction import (
    Anomaly,
    Transaction,
    TransactionIndex,
    format_read,
)
from autograder.checkers.transactions.version_order import Version, explain_order

_MAX_LISTED = 6  # the maximum number of edges that a message lists
_STALE_READ = "stale read (a dependency cycle with one anti-dependency)"
_ORDER_CLAUSES = {
    "-process": ", given each client's program order",
    "-realtime": ", given real-time order",
}


def cycle_anomaly(name: str, cycle: Cycle, index: TransactionIndex, lists: bool) -> Anomaly:
    """Build the anomaly for a cycle, with a message that explains each edge."""
    bare, dash, order = name.rpartition("-")
    ordered = f"{dash}{order}" in _ORDER_CLAUSES
    description = ANOMALIES[bare if ordered else name]
    if ordered and bare == "G-single":
        description = _STALE_READ
    heading = f"{description}{_ORDER_CLAUSES[f'{dash}{order}']}" if ordered else description
    dependencies = tuple(
        Dependency(one.operation, str(one), kind.value, reason.key)
        for one, kind, reason in ((index.transactions[n], kind, why) for (n, _), kind, why in cycle)
    )
    steps = [
        _explain_edge(index.transactions[one], index.transactions[other], kind, reason, lists)
        for (one, other), kind, reason in cycle
    ]
    if len(steps) > _MAX_LISTED:
        half = _MAX_LISTED // 2
        steps[half:-half] = [f"{len(steps) - _MAX_LISTED} more dependencies"]
    return Anomaly(
        name, f"{name}, {heading}: {'; '.join(steps)}", _evidence(cycle, index), dependencies
    )


def _evidence(cycle: Cycle, index: TransactionIndex) -> tuple[Operation, ...]:
    """Return the cycle's operations and the evidence for its version order, in history order."""
    numbers = {number for edge, _, _ in cycle for number in edge}
    for _, _, reason in cycle:
        if reason.because is not None:
            numbers |= {txn.number for txn in reason.because.transactions}
    return tuple(txn.operation for txn in index.transactions if txn.number in numbers)


def _explain_edge(
    one: Transaction, other: Transaction, kind: Kind, reason: Reason, lists: bool
) -> str:
    """Explain one edge of a cycle."""
    key, before, after, because = reason
    verb = "appended" if lists else "wrote"
    why = ""
    if because is not None and other not in because.transactions:
        why = f" ({explain_order(Version(key, before), Version(key, after), because)})"
    match kind:
        case Kind.WW if lists:
            return (
                f"{one} appended {before} to key {key}, and {other} appended {after} after it{why}"
            )
        case Kind.WW:
            return f"{one} wrote {before} to key {key}, which {other} overwrote with {after}{why}"
        case Kind.WR:
            return f"{one} {verb} {after} to key {key}, which {other} read"
        case Kind.RW:
            if not lists:
                return (
                    f"{one} read {format_read(before)} from key {key}, "
                    f"which {other} overwrote with {after}{why}"
                )
            if before is None:
                return (
                    f"{one} read key {key} while it was empty, and {other} appended {after} to it"
                )
            return f"{one} read key {key} up to {short(before)}, and {other} appended {after} after that"
        case Kind.PROCESS:
            return f"the same client ran {one} before {other}"
        case Kind.REALTIME:
            return f"{one} returned before {other} was invoked"


def failure_message(found: Anomaly, level: Level) -> str:
    """Return the failure message for an anomaly, prefixed with the violated level and its own name."""
    if found.cycle:
        return f"not {level.name}: {found.sentence}"
    name = f"{found.name}, {ANOMALIES[found.name]}" if found.name in ("G1a", "G1b") else found.name
    return f"not {level.name}: {name}: {found.sentence}"
