"""Correct programs keep their points when random faults hit many of their attempts in a row.

These model-written variations of the reference use a short timeout, so that a late reply counts as
lost, and then pause for as long as the handout allows.
"""

from __future__ import annotations

import pytest

from autograder.base.catalog import LABS
from autograder.base.verdict import Verdict
from autograder.cluster.network_profile import NetworkProfile
from autograder.suites.storage.scenarios.service import start_service
from autograder.testing import rules, suite_of
from tests.helpers import run_on, write_root
from tests.mutants.mutants import SOLUTIONS
from tests.suites.test_allowed_variations import replaced, solution

pytestmark = pytest.mark.slow

SEEDS = [seed for seed in range(9) if NetworkProfile.of(seed) is NetworkProfile.BAD]
CLERK_TIMEOUTS = {
    "kv": 0.06,
    "exactly_once": 0.015,
}  # `kv` also has a rule on throughput under loss
CALL_AND_PAUSE = """

async def call_and_pause(node, server, request, pause):
    import asyncio

    try:
        return await node.call(server, request, {timeout})
    except CallTimeout:
        await asyncio.sleep(pause)
        raise
"""


def pausing_clerk(lab):
    clerk = solution(f"{lab}/clerk.py").replace("self._node.call(", "call_and_pause(self._node, ")
    clerk = replaced(clerk, ("class Clerk", "LONGEST_TIMEOUT = 4.9\nclass Clerk"))
    return clerk + CALL_AND_PAUSE.format(timeout=CLERK_TIMEOUTS[lab])


def pausing_worker():
    worker = solution("mapreduce/worker.py").replace("self.call(", "call_and_pause(self, ")
    worker = replaced(worker, ("TIMEOUT = 0.3", "TIMEOUT = 3.5"), ("TRIES = 50", "TRIES = 4"))
    return worker + CALL_AND_PAUSE.format(timeout=0.3)


@pytest.fixture
def root(tmp_path):
    labs = "mapreduce", "kv", "lock", "exactly_once"
    files = {file: solution(file) for lab in labs for file in LABS[lab].files}
    files |= {f"{lab}/clerk.py": pausing_clerk(lab) for lab in CLERK_TIMEOUTS}
    return write_root(tmp_path, files | {"mapreduce/worker.py": pausing_worker()})


@pytest.mark.parametrize(
    ("lab", "name"),
    [
        ("mapreduce", "test_unreliable_network"),
        ("mapreduce", "test_late_replies"),
        ("mapreduce", "test_everything_at_once"),
        ("kv", "test_unreliable_network"),
        ("kv", "test_unreliable_network_and_many_clients"),
        ("kv", "test_slow_server"),
        ("lock", "test_own_store_and_an_unreliable_network_without_fallback"),
        ("exactly_once", "test_unreliable_network"),
        ("exactly_once", "test_unreliable_network_one_key"),
        ("exactly_once", "test_everything_twice"),
        ("exactly_once", "test_killed_clerks"),
        ("exactly_once", "test_slow_server"),
    ],
)
def test_a_program_may_pause_between_short_attempts(lab, name, root):
    for seed in SEEDS:
        outcome = run_on(root, suite_of(lab, optional=True)[name], seed)
        assert outcome.verdict is Verdict.PASS, f"seed {seed}: {outcome.seen}"


def test_a_clerk_that_stops_retrying_fails_although_the_faults_end(root):
    stuck = replaced(pausing_clerk("kv"), ("sleep(pause)", "Event().wait()"))
    (root / "kv/clerk.py").write_text(stuck, encoding="utf-8")
    outcome = run_on(root, suite_of("kv")["test_unreliable_network"], SEEDS[0])
    assert outcome.verdict is Verdict.FAIL
    assert "still waiting after 50 s" in outcome.seen


def test_a_worker_may_wait_long_for_each_lost_message(root):
    timers = ("TIMEOUT = 0.3", "TIMEOUT = 29"), ("TRIES = 50", "TRIES = 2")  # rule 7 allows 60 s
    patient = replaced(solution("mapreduce/worker.py"), *timers)
    (root / "mapreduce/worker.py").write_text(patient, encoding="utf-8")
    outcome = run_on(root, suite_of("mapreduce", optional=True)["test_many_losses"], SEEDS[0])
    assert outcome.verdict is Verdict.PASS, outcome.seen


def test_a_storage_need_not_progress_until_the_faults_end():
    async def unlucky(cluster):
        cluster.network.rule(lambda message, random: rules.LOST, what="every message is lost")
        service = await start_service(cluster, clients=1)
        await service.work_with_crashes(rounds=3, within=4)
        assert cluster.trace.count("crash")

    outcome = run_on(SOLUTIONS, unlucky, SEEDS[0])
    assert outcome.verdict is Verdict.PASS, outcome.seen
