"""A clerk of a replica group is held to its own lab's limits, and not to those of lab `kv`."""

from __future__ import annotations

import asyncio

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster.runner.variants import Test
from autograder.suites.replicated import test_groups
from autograder.suites.replicated.harness.fakes import FakeGroup
from autograder.suites.replicated.harness.group import CLERK
from autograder.suites.support.clerks.versioned_clerk import MAX_PROCESS_RATE, OPERATION_TIMEOUT
from autograder.suites.support.groups.group import Group
from autograder.testing import Cluster
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import SOLUTIONS


async def every_attempt_is_lost_for_long(cluster: Cluster) -> None:
    run = asyncio.create_task(test_groups.test_everything_at_once(cluster))
    await cluster.until(lambda: len(cluster.history) > 10, OPERATION_TIMEOUT)
    with cluster.network.isolate(cluster.sessions[0].member.id):
        await asyncio.sleep(OPERATION_TIMEOUT + 5)
    await run
    longest = max((each.returned or 0) - each.invoked for each in cluster.history)
    assert longest / 1e6 > OPERATION_TIMEOUT


async def clerks_of_one_process_search_together(cluster: Cluster) -> None:
    servers, seconds = FakeGroup(cluster, 5), 1.5
    servers.leader = None
    sessions = await cluster.clients(6, CLERK, processes=1, servers=servers.servers)
    gets = asyncio.gather(*(Group(cluster, []).clerk(each).get("x") for each in sessions))
    await asyncio.sleep(seconds)
    assert len(servers.attempts) / seconds > MAX_PROCESS_RATE
    servers.elect(servers.servers)
    await gets


@pytest.mark.lab("replicated")
@pytest.mark.parametrize(
    "test", [every_attempt_is_lost_for_long, clerks_of_one_process_search_together]
)
def test_the_reference_passes(test: Test) -> None:
    outcome = run_on(SOLUTIONS, test, USUAL_SEED, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
