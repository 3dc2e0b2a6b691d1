"""The usual designs of a replicated store pass every test with points.

Each is a set of edits of the model-written solution from the paper.
"""

from __future__ import annotations

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster.runner.runs import seeds_for
from autograder.testing import suite_of
from tests.helpers import run_on
from tests.mutants.mutants import SOLUTIONS, Edit, Mutant, Recipe, apply

RSM, SERVER = "replicated/rsm.py", "replicated/server.py"
CLERK, ONCE = "replicated/clerk.py", "replicated/once.py"
NO_BACKOFF = Edit(CLERK, "            timeout = min(2 * timeout, LONGEST_TIMEOUT)\n", "")
GET = '        value, version = await self._rsm.submit(["get", request.key])\n'
DESIGNS = {
    "short limits, and Unavailable for every failure": [
        Edit(RSM, "WAIT_LIMIT = 1.5", "WAIT_LIMIT = 0.3"),
        Edit(RSM, "SNAPSHOT_CHECK = 0.05", "SNAPSHOT_CHECK = 0.1"),
        Edit(RSM, 'Deposed("the entry', 'Unavailable("the entry'),
        Edit(RSM, 'Deposed("another', 'Unavailable("another'),
        Edit(CLERK, "FIRST_TIMEOUT = 0.2", "FIRST_TIMEOUT = 0.5"),
        Edit(CLERK, "PAUSE = 0.05", "PAUSE = 0.01"),
        NO_BACKOFF,
    ],
    "long limits, and Deposed for every failure": [
        Edit(RSM, "WAIT_LIMIT = 1.5", "WAIT_LIMIT = 5"),
        Edit(RSM, "SNAPSHOT_CHECK = 0.05", "SNAPSHOT_CHECK = 0.5"),
        Edit(RSM, "raise Unavailable(", "raise Deposed("),
        Edit(CLERK, "FIRST_TIMEOUT = 0.2", "FIRST_TIMEOUT = 5"),
        Edit(CLERK, "PAUSE = 0.05", "PAUSE = 0.5"),
        NO_BACKOFF,
    ],
    "late reads, a forgetful clerk, and the latest result for any duplicate": [
        Edit(
            SERVER,
            GET,
            "        try:\n"
            '            await self._rsm.submit(["get", request.key])\n'
            "        except KeyDoesNotExist:\n"
            "            pass\n"
            '        value, version = self._rsm._machine.do(["get", request.key])\n',
        ),
        Edit(CLERK, "timeout = FIRST_TIMEOUT", "timeout, self._leader = 0.1, 0"),
        NO_BACKOFF,
        Edit(
            ONCE,
            'raise OldRequest(f"{client} has already sent request {latest}")',
            'return result or ""',
        ),
    ],
}


@pytest.mark.slow
@pytest.mark.lab("replicated")
@pytest.mark.parametrize("design", DESIGNS)
def test_a_usual_design_loses_no_points(design, tmp_path):
    recipe = Recipe(design, ["test"], DESIGNS[design], design="replicated_by_the_paper")
    root = apply(Mutant("replicated", "usual", recipe), SOLUTIONS, tmp_path / "root")
    outcomes = {
        name: run_on(root, test, seeds_for(name, None, 1)[0], host="inline")
        for name, test in suite_of("replicated").items()
    }
    failures = [
        f"{name}: {outcome.seen}"
        for name, outcome in outcomes.items()
        if outcome.verdict is not Verdict.PASS
    ]
    assert not failures, "\n\n".join(failures)
