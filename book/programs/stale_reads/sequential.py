"""A brute-force checker for sequential consistency."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from autograder.checkers import Model, Operation

Logs = list[list[Operation]]


def sequential(history: Iterable[Operation], model: Model) -> list[Operation] | None:
    """Return an order that the model allows and that preserves each client's own order, or None.

    The search tries every interleaving, so it is practical only for a handful of operations.
    """
    logs: dict[str, list[Operation]] = {}
    for operation in history:
        logs.setdefault(operation.client, []).append(operation)
    return merged(list(logs.values()), model, {})


def merged(logs: Logs, model: Model, states: Mapping[object, object]) -> list[Operation] | None:
    """Interleave the clients' remaining operations, starting from `states`; None if impossible."""
    if not any(logs):
        return []
    for n, log in enumerate(logs):
        for first in log[:1]:
            key = first.args[0] if model.keyed else None
            outcome = model.apply(states.get(key, model.initial), first)
            if outcome is None or outcome[1] != model.response(first):
                continue
            remaining = [*logs[:n], log[1:], *logs[n + 1 :]]
            rest = merged(remaining, model, {**states, key: outcome[0]})
            if rest is not None:
                return [first, *rest]
    return None
