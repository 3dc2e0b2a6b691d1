"""Harmless deviations, such as a missing `Delete`, each of which should fail only one test."""

from __future__ import annotations

from autograder.testkit import Requirement


class Deviations:
    """The requirements that a run enforces, among those that other tests tolerate.

    A program may deviate always, or only after a fault. The test of that fault therefore repeats a
    scenario of the simpler test before it calls `enforce`. A deviation in that scenario fails the
    simpler test, and stays tolerated in this run.
    """

    def __init__(self) -> None:
        self._enforced: set[Requirement] = set()
        self._seen: set[Requirement] = set()

    def enforce(self, *requirements: Requirement) -> None:
        """Enforce these requirements from now on, except those that the run has already broken."""
        self._enforced |= {*requirements} - self._seen

    def is_failure(self, requirement: Requirement) -> bool:
        """Record that a requirement is broken, and return whether this fails the run."""
        self._seen.add(requirement)
        return requirement in self._enforced
