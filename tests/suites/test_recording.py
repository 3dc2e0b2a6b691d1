"""Recording state changes no run of a reference solution.

Each solution runs its tests in an order that a hash chooses, until enough events have been compared.
With `RECORD_ALL=1`, it runs all of them, however long they are.
"""

from __future__ import annotations

import os
import zlib
from contextlib import closing
from itertools import count
from unittest.mock import patch

import pytest

from autograder.base.catalog import GIVEN, LABS
from autograder.cluster.errors import HarnessFault
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.runner.variants import variants_of
from autograder.grading.suite_session import worker_cpu
from autograder.suites.support.marks import needs_processes
from autograder.testing import suite_of
from tests.helpers import USUAL_SEED, first_difference, recording
from tests.mutants.mutants import SOLUTIONS
from tests.tiers import sampled

pytestmark = pytest.mark.slow
RECORD_ALL = bool(os.environ.get("RECORD_ALL"))
ENOUGH_EVENTS = 300
TOO_MANY_EVENTS = 6_000


@pytest.fixture(scope="module", params=["process", "inline"])
def active(request):
    """A runner on one host. All labs share its zygotes."""
    settings = Settings(SOLUTIONS, GIVEN, request.param)
    with closing(Runner(settings, worker_cpu(request.config))) as runner:
        yield runner


def _run_unless_too_long(active, test):
    """Return a test's outcome, or None as soon as its last cluster has too many events to compare."""
    if RECORD_ALL:
        return active.run_once(test, USUAL_SEED)
    create, numbers = active.cluster, count(1)

    def create_limited(*arguments):
        def stop_if_too_long(_):
            if len(cluster.trace.events) > TOO_MANY_EVENTS:
                cluster.engine.fail(HarnessFault("too many events"))

        cluster = create(*arguments)
        if next(numbers) == len(variants_of(test)):
            cluster.trace.watchers.append(stop_if_too_long)
        return cluster

    with patch.object(active, "cluster", create_limited):
        outcome = active.run_once(test, USUAL_SEED)
    return None if len(outcome.trace.events) > TOO_MANY_EVENTS else outcome


def _first_variant(test):
    """Return a test without its later variants, which may be too long to compare."""

    async def first(cluster):
        await variants_of(test)[0].test(cluster)

    first.__name__ = test.__name__
    return first


@pytest.mark.parametrize("lab", sampled(LABS, "kv", "raft", "storage"))
def test_recording_changes_no_trace_or_history(lab, active):
    def order(test):
        return zlib.crc32(f"{SOLUTIONS.name} {active.settings.host} {test.__name__}".encode())

    tests = suite_of(lab).values()
    # Tests with this mark measure memory, which a recorder needs too.
    usable = [test for test in tests if needs_processes.mark not in getattr(test, "pytestmark", ())]
    compared = 0
    for test in [*sorted(usable, key=order), *map(_first_variant, usable)]:
        with recording(active) as runs:
            outcome = _run_unless_too_long(active, test)
            if outcome is None:
                continue
            states = with_states(active, test, outcome).states
        assert not first_difference(runs[-2:-1], runs[-1:]), test.__name__
        assert states.steps, f"{test.__name__}: {states.notice}"
        compared += len(outcome.trace.events)
        if compared >= ENOUGH_EVENTS and not RECORD_ALL:
            break
    assert compared
