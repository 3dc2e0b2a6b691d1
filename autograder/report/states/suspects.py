"""The choice of the nodes whose state a report shows first."""

from __future__ import annotations

from collections.abc import Sequence

from autograder.base.failure import Failure
from autograder.cluster.states import States


def suspects_first(states: States, failure: Failure | None, relevant: Sequence[str]) -> list[str]:
    """Return one node of each program that may be at fault, followed by the other `relevant` nodes.

    A program is represented by its most relevant node, or else by the node that ran last.
    """

    def rank(id: str) -> tuple[bool, int, int]:
        step = states.last_step(id, len(states.steps) - 1) if id in states.owners else None
        return step is None, [*relevant, id].index(id), -(step or 0)

    suspects = [min(ids, key=rank) for ids in failure.suspects] if failure else []
    return [*dict.fromkeys([*sorted(suspects, key=rank), *relevant])]
