"""The result of every search for a cause."""

from __future__ import annotations

from typing import NamedTuple

from autograder.cluster.runner.rejected import Rejectables
from autograder.testkit import Requirement


class Mistake(NamedTuple):
    """A broken requirement, its description, the node at fault, related nodes and the time."""

    requirement: Requirement
    sentence: str
    at_fault: str = ""
    involved: tuple[str, ...] = ()
    now: float | None = None
    subjects: tuple[str, ...] = ()  # as in `Failure`
    rejected: Rejectables = None
