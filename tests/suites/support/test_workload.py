"""A group's workload overlaps its faults, however quickly a program gets through them."""

import asyncio
from types import SimpleNamespace

import pytest

from autograder.suites.support.groups.group import Workload
from autograder.testing import REPOSITORY, Verdict, kv, run_test


@pytest.mark.parametrize("seed", range(5))
def test_an_operation_overlaps_one_of_two_brief_faults(seed):
    async def scenario(cluster):
        [clerk] = (await kv.start(cluster)).clerks
        workload = Workload(SimpleNamespace(cluster=cluster), [lambda: clerk.get("x")])

        async def brief_faults():
            for _ in range(2):
                await asyncio.sleep(0.05)
                with workload.fault():
                    await asyncio.sleep(0.0005)

        await workload.run_during(brief_faults())
        workload.must_overlap_faults()

    outcome = run_test(scenario, REPOSITORY / "solutions", seed=seed, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
