"""The partial version order of registers."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from autograder.checkers.transactions.cycles import is_acyclic, short_cycles
from autograder.checkers.transactions.graph import OrderingRule
from autograder.checkers.transactions.transaction import Anomaly, TransactionIndex, format_read


class Version(NamedTuple):
    """A value of a key. None is the initial value."""

    key: Any
    value: Any


@dataclass
class VersionOrder:
    """The known ordered pairs of versions, each with its reason. Uncommitted values are excluded."""

    index: TransactionIndex
    older: dict[tuple[Version, Version], OrderingRule] = field(default_factory=dict)

    def add(self, key: Any, before: Any, after: Any, because: OrderingRule) -> None:
        """Record that `before` was overwritten by `after`, directly or indirectly."""
        if before != after and self._known(key, before) and self._known(key, after):
            self.older.setdefault((Version(key, before), Version(key, after)), because)

    def _known(self, key: Any, value: Any) -> bool:
        return value is None or self.index.writer(key, value) is not None

    def contradictions(self) -> Iterator[Anomaly]:
        """Yield an anomaly for each cycle in the order, and discard the order of the affected keys."""
        if is_acyclic(self.older):
            return
        import networkx as nx

        known: nx.DiGraph[Version] = nx.from_edgelist(self.older, nx.DiGraph)
        cyclic_keys = set()
        for cycle in short_cycles(known):
            steps = [self.older[edge] for edge in cycle]
            reasons = "; ".join(explain_order(*edge, self.older[edge]) for edge in cycle)
            by_number = {t.number: t.operation for step in steps for t in step.transactions}
            key = cycle[0][0].key
            cyclic_keys.add(key)
            yield Anomaly(
                "cyclic-versions",
                f"the version order of key {key} has a cycle: {reasons}",
                tuple(operation for _, operation in sorted(by_number.items())),
            )
        self.older = {
            edge: why for edge, why in self.older.items() if edge[0].key not in cyclic_keys
        }


def explain_order(before: Version, after: Version, because: OrderingRule) -> str:
    """Explain why one version precedes another."""
    values = {"before": format_read(before.value), "after": format_read(after.value)}
    return because.rule.format(*because.transactions, **values)
