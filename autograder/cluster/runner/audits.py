"""Audits: checks that run in many tests, but take points only in the tests of their own rule."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple

from autograder.base.catalog import LABS
from autograder.base.failure import Failure, Rule
from autograder.cluster.cluster import Cluster
from autograder.cluster.runner.decorators import citations_of, declares


@contextmanager
def audit(cluster: Cluster) -> Iterator[None]:
    """Record a failed check as a finding and continue, if the test does not declare its rule.

    The block ends at its first failure, so give each rule a block of its own. A timeout always fails
    the test, and so does any failure in a test that belongs to no suite.
    """
    trace = cluster.trace
    labels = [*trace.labels]
    try:
        yield
    except AssertionError as error:
        if trace.excuse is None or not trace.excuse(error):
            raise
        trace.labels[:] = labels  # a failure leaves those of its cases behind


class Subject(NamedTuple):
    """The rules of a lab that a test declares with `@enforces`, and the lab's other rules."""

    declared: tuple[Rule, ...] = ()
    others: tuple[Rule, ...] = ()

    def excludes(self, failure: Failure) -> bool:
        """Return whether a failure is known to concern only another rule of the lab."""
        if failure.exception or failure.rule not in self.others:
            return False
        return not any(rule.states(failure.guarantee) for rule in self.declared)


def subject_of(test: Callable[..., Any]) -> Subject:
    """Return the subject of a suite's test. That of any other test excludes nothing."""
    match str(test.__module__).split("."):
        case ["autograder", "suites", lab, _, *_] if lab in LABS and citations_of(test):
            rules = LABS[lab].rules
            declared = tuple(rule for rule in rules if declares(test, rule))
            return Subject(declared, tuple(rule for rule in rules if rule not in declared))
    return Subject()
