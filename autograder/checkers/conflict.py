"""The interface between `check` and the fast paths."""

from __future__ import annotations

from collections.abc import Callable, Hashable
from typing import NamedTuple

from autograder.checkers.timeline import Subhistory


class DoesNotApply(Exception):
    """Raised when a history does not meet a fast path's assumptions, so that the search must decide."""


class Conflict(NamedTuple):
    """A fast path's counterexample: operations that contradict each other, whatever the others did.

    Attributes:
        suspects: The indexes of the operations.
        holds: Tests whether a subset is still a conflict when all other operations may take effect at
            any time or never. None if `suspects` is already minimal.
    """

    suspects: list[int]
    holds: Callable[[list[int]], bool] | None = None


# A fast path. Given a subhistory and the initial state, it returns a conflict, returns None if
# the subhistory is linearizable, or raises `DoesNotApply`.
FastPath = Callable[[Subhistory, Hashable], Conflict | None]


def require_initial_state(initial: Hashable, known: Hashable) -> None:
    """Raise `DoesNotApply` unless the initial state matches the fast path's assumption."""
    if initial != known:
        raise DoesNotApply
