"""Recording state changes no run of a reference or an alternative solution.

Each solution runs its tests in an order that a hash chooses, until enough events have been compared.
With `RECORD_ALL=1`, it runs all of them, however long they are.
"""

from __future__ import annotations

import os
import zlib

import pytest

from autograder.catalog import LABS
from autograder.cluster.runner.recording import with_states
from autograder.suites.support.marks import needs_processes
from autograder.testing import suite_of
from tests.helpers import USUAL_SEED, first_difference, recording, runner
from tests.mutants.mutants import SOLUTIONS
from tests.suites.alternatives import TRIALS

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


@pytest.mark.parametrize(("root", "host", "tests"), list(_solutions()))
def test_recording_changes_no_trace_or_history(root, host, tests):
    def order(test):
        return zlib.crc32(f"{root.name} {host} {test.__name__}".encode())

    # Tests with this mark measure memory, which a recorder needs too.
    usable = [test for test in tests if needs_processes.mark not in getattr(test, "pytestmark", ())]
    compared = 0
    with runner(root, host) as active:
        for test in sorted(usable, key=order):
            with recording(active) as runs:
                outcome = active.run_once(test, USUAL_SEED)
                if len(outcome.trace.events) > TOO_MANY_EVENTS and not RECORD_ALL:
                    continue
                states = with_states(active, test, outcome).states
            assert not first_difference(runs[-2:-1], runs[-1:]), test.__name__
            assert states.steps, f"{test.__name__}: {states.notice}"
            compared += len(outcome.trace.events)
            if compared >= ENOUGH_EVENTS and not RECORD_ALL:
                break
    assert compared
