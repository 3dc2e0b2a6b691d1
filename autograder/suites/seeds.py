"""The number of seeds with which each suite test runs.

Most tests run with all requested seeds, because their faults are random. The tests that a suite's
`__init__.py` lists in `LONG` run with a third of them: they are slow, and the situation that they check
is either scripted or occurs hundreds of times in one run. None of them may make its network unreliable,
because grading would then cover only one `NetworkProfile`. A test that is repeated on the student's own
layers also gets a third, because real Raft groups send many times as many messages as the fakes.
"""

from __future__ import annotations

import math

from autograder.base.catalog import BUILT_IN
from autograder.cluster.network_profile import NetworkProfile
from autograder.cluster.runner.decorators import ON_OWN_LAYERS, original_name

SEEDS = 3  # the default number of runs for each test

LONG: dict[str, tuple[str, ...]] = {
    lab.name: getattr(lab.package, "LONG", ()) for lab in BUILT_IN.values() if lab.has_suite
}


def runs_of(lab: str, test: str, asked: int, variants: int = 1) -> int:
    """Return the number of runs that a test gets if `asked` runs are requested for each test.

    Each variant of a test (see `cluster/runner/variants.py`) has its own seed, so up to three variants
    count as runs.
    """
    is_long = original_name(test) in LONG.get(lab, ()) or test.endswith(ON_OWN_LAYERS)
    share = len(NetworkProfile) if is_long else min(variants, len(NetworkProfile))
    return math.ceil(asked / share)
