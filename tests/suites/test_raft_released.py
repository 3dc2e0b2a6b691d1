"""The Raft suite's released helpers still work in a user's test."""

import asyncio

import pytest

from autograder.suites.raft import load_scenarios
from autograder.suites.raft.harness import start
from autograder.testing import Verdict, run_test
from tests.mutants.mutants import SOLUTIONS


def test_the_checks_of_heartbeat_gaps() -> None:
    async def scenario(cluster) -> None:
        harness = await start(cluster)
        await harness.elect()
        began = cluster.now
        await asyncio.sleep(0.5)
        gaps = harness.longest_gaps_since(began)
        assert gaps == pytest.approx({"n2": 0.1, "n3": 0.1}, abs=0.01)
        load_scenarios.must_keep_contact(harness=harness, began=began)
        await cluster.crash(harness.server)
        await asyncio.sleep(0.5)
        with pytest.raises(AssertionError, match="no heartbeat"):
            load_scenarios.must_keep_contact(harness, began)

    outcome = run_test(scenario, SOLUTIONS, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
