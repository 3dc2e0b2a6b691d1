"""The results of the checkers."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

from autograder.base.verdict import Verdict
from autograder.checkers.history import Operation


class InvalidHistory(ValueError):
    """Raised for a malformed history, which no program could have produced, correct or not."""


class Dependency(NamedTuple):
    """One edge of a dependency cycle, from this transaction to the next one in the cycle.

    Attributes:
        operation: The transaction at which the edge starts.
        name: The transaction's name in messages, such as "T3 of c1".
        kind: "ww", "wr", "rw", "process" or "realtime" (see `transactions.graph`).
        key: The key that both transactions accessed, or None.
    """

    operation: Operation
    name: str
    kind: str
    key: Any = None


@dataclass(frozen=True)
class Finding:
    """The verdict on a history, with a counterexample if it failed.

    Attributes:
        verdict: `Verdict.PASS`, `Verdict.FAIL` or `Verdict.UNKNOWN`.
        sentence: An explanation of the verdict, or "" for a pass.
        evidence: The operations of the counterexample, in invocation order. They violate the model even
            if every other operation may take effect at any time or never.
        states: The number of states that the search visited, over all keys. It is 0 if no search was
            needed.
        cycle: The dependency cycle, if the violation is one. The last edge leads back to the first.
        fewest: False if minimization stopped early, so that a subset of `evidence` may also be a
            counterexample.
        anomaly: The type of the violation, such as "duplicate-id" or "G1c". The linearizability
            checker leaves it empty.
    """

    verdict: Verdict
    sentence: str = ""
    evidence: tuple[Operation, ...] = ()
    states: int = 0
    cycle: tuple[Dependency, ...] = ()
    fewest: bool = True
    anomaly: str = ""


class Judgement(NamedTuple):
    """A finding together with statistics about the history.

    Attributes:
        finding: The verdict and its explanation.
        figures: The statistics by name, such as "transaction-count".
    """

    finding: Finding
    figures: Mapping[str, Any] = {}


def fail(sentence: str, *evidence: Operation, anomaly: str = "") -> Finding:
    """Build a failed finding that lists each operation of the evidence once, in invocation order."""
    distinct = {id(op): op for op in evidence}.values()
    ordered = tuple(sorted(distinct, key=lambda op: op.invoked))
    return Finding(Verdict.FAIL, sentence, ordered, anomaly=anomaly)
