"""A correct program passes whatever a plan omits. Otherwise, minimization could create failures."""

from __future__ import annotations

import pytest

from autograder.base.catalog import LABS
from autograder.base.verdict import Verdict
from autograder.cluster.errors import Unsupported
from autograder.cluster.replay import FaultReplay
from autograder.cluster.replay_plan import Plan
from autograder.testing import suite_of
from tests.helpers import runner
from tests.mutants.mutants import SOLUTIONS
from tests.tiers import sampled


@pytest.mark.parametrize("lab", sampled(LABS, "kv", "lock", "raft"))
def test_reference_passes_with_an_empty_plan(lab: str) -> None:
    failed = {}
    with runner(SOLUTIONS, host="inline") as reference:
        for name, test in suite_of(lab).items():
            replay = FaultReplay(1, Plan())
            try:
                outcome = reference.run_again(test, 1, replay)
            except Unsupported:
                continue
            if outcome.verdict is Verdict.PASS or replay.counted:
                continue
            if (
                reference.run_once(test, 1).verdict is Verdict.PASS
            ):  # some tests are not for this host
                failed[name] = outcome.seen
    assert failed == {}
