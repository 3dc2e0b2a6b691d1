"""The result of every search for a cause."""

from __future__ import annotations

from typing import NamedTuple

from autograder.cluster.runner.rejected import Rejectables


class Mistake(NamedTuple):
    """The description of a mistake, the node at fault, related nodes and the time."""

    sentence: str
    at_fault: str = ""
    involved: tuple[str, ...] = ()
    now: float | None = None
    subjects: tuple[str, ...] = ()  # as in `Failure`
    rejected: Rejectables = None
    files: tuple[str, ...] = ()  # to blame, even if no single node is at fault
