"""The tests with points accept the usual designs, and give them no input that needs hardening."""

from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.testing import suite_of
from tests.helpers import run_on
from tests.mutants.mutants import SOLUTIONS, Edit, Mutant, Recipe, apply
from tests.suites.mapreduce.test_explanations import COORDINATOR, WORKER

pytestmark = pytest.mark.lab("mapreduce")
PAPER = "mapreduce_by_the_paper"
TEMPORARY = 'f"tmp-{uuid4().hex}"'
OVERDUE = "started is None or now - started >= TASK_TIMEOUT"
DESIGNS = {
    "careless_files": [
        Edit(WORKER, "{key}\\t{value}", "{key} {value}"),
        Edit(
            WORKER,
            'key, _, value = line.removesuffix("\\n").partition("\\t")',
            "key, value = line.split()",
        ),
        Edit(WORKER, "in range(task.n_map)", "in reversed(range(task.n_map))"),
        Edit(WORKER, TEMPORARY, 'f"{name}{self.random.getrandbits(32)}"'),
    ],
    "coordinator_leaves_at_once": [
        Edit(COORDINATOR, "await asyncio.sleep(LINGER)", "pass"),
        Edit(COORDINATOR, "return Exit()", "return Wait()"),
        Edit(WORKER, "except RPCError:\n            return", "except RPCError:\n            raise"),
    ],
    "whole_seconds": [
        Edit(COORDINATOR, "now = time.monotonic()", "now = int(time.monotonic())"),
        Edit(WORKER, "POLL = 0.1", "POLL = 1"),
    ],
    "rare_checks_for_timeouts": [
        Edit(COORDINATOR, OVERDUE, "started is None or now // 10 * 10 - started >= TASK_TIMEOUT"),
        Edit(WORKER, "POLL = 0.1", "POLL = 4.9"),
    ],
    "late_reports_are_ignored": [
        Edit(
            COORDINATOR,
            "self._unfinished.pop(number, None)",
            """started = self._unfinished.get(number)
        if started is not None and time.monotonic() - started < TASK_TIMEOUT:
            del self._unfinished[number]""",
        ),
        Edit(WORKER, "POLL = 0.1", "POLL = 1"),
    ],
}


@pytest.mark.slow_variations
@pytest.mark.parametrize("edits", DESIGNS.values(), ids=DESIGNS)
def test_a_usual_design_passes_every_test_with_points(edits: list[Edit], tmp_path: Path) -> None:
    program = Mutant("mapreduce", "edited", Recipe("", ["test_word_count"], edits, design=PAPER))
    root = apply(program, SOLUTIONS, tmp_path / "root")
    outcomes = {
        name: run_on(root, test, host="inline") for name, test in suite_of("mapreduce").items()
    }
    failures = {
        name: each.seen for name, each in outcomes.items() if each.verdict is not Verdict.PASS
    }
    assert failures == {}
