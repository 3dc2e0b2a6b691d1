"""Recording state changes no run of a reference or an alternative solution.

Each solution runs its tests in an order that a hash chooses, until enough events have been compared.
With `RECORD_ALL=1`, it runs all of them, however long they are.
"""

from __future__ import annotations

import os
import zlib
from contextlib import ExitStack, closing
from dataclasses import replace
from functools import cache
from itertools import count
from unittest.mock import patch

import pytest

from autograder.catalog import GIVEN, LABS
from autograder.cluster.errors import HarnessFault
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import Runner, Settings
from autograder.cluster.runner.variants import variants_of
from autograder.grading.suite_session import worker_cpu
from autograder.suites.support.marks import needs_processes
from autograder.testing import suite_of
from tests.helpers import USUAL_SEED, first_difference, recording
from tests.mutants.mutants import SOLUTIONS
from tests.suites.alternatives import DESIGNS, TRIALS

pytestmark = pytest.mark.slow
RECORD_ALL = bool(os.environ.get("RECORD_ALL"))
ENOUGH_EVENTS = 300
TOO_MANY_EVENTS = 6_000


def _solutions():
    for name in LABS:
        for host in ("process", "inline"):
            yield pytest.param(SOLUTIONS, host, [*suite_of(name).values()], id=f"{name}-{host}")
    designs = {}
    for root, _, test in TRIALS.values():
        designs.setdefault(root, []).append(test)
    for root, tests in designs.items():
        yield pytest.param(root, "process", tests, id=root.name)


@pytest.fixture(scope="module")
def runner_for(request):
    """A function that returns a runner for a solution. Solutions share zygotes."""

    @cache
    def shared(around, host):
        settings = Settings(around, GIVEN, host, around=around)
        return stack.enter_context(closing(Runner(settings, worker_cpu(request.config))))

    def select(root, host):
        active = shared(SOLUTIONS if root == SOLUTIONS else DESIGNS, host)
        active.settings = replace(active.settings, root=root)
        return active

    with ExitStack() as stack:
        yield select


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


@pytest.mark.parametrize(("root", "host", "tests"), list(_solutions()))
def test_recording_changes_no_trace_or_history(root, host, tests, runner_for):
    def order(test):
        return zlib.crc32(f"{root.name} {host} {test.__name__}".encode())

    # Tests with this mark measure memory, which a recorder needs too.
    usable = [test for test in tests if needs_processes.mark not in getattr(test, "pytestmark", ())]
    compared = 0
    active = runner_for(root, host)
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
