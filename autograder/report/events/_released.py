"""A released function that the diagrams do not use. The alias table refers to it."""

from collections.abc import Sequence

from autograder.report.events.model import DiagramEvent


def named(seen: str, moments: Sequence[DiagramEvent]) -> set[str]:
    """Return the keys that a failure message quotes."""
    return {event.key for event in moments if event.key and repr(event.key) in seen}
