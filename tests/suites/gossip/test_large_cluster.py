"""The reference's fast broadcast meets rule 3 on 25 nodes, although the suite's faults use five."""

from __future__ import annotations

import asyncio

import pytest

from autograder.base.verdict import Verdict
from autograder.suites.gossip.harness.nodes import set_up
from autograder.suites.gossip.scenarios.broadcast import read, try_broadcast
from autograder.suites.gossip.test_broadcast_fast import NODE
from autograder.testing import Broadcast, Cluster, Load
from tests.helpers import run_on
from tests.mutants.mutants import SOLUTIONS


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_isolated_nodes_converge_in_half_the_deadline(seed: int) -> None:
    async def test(cluster: Cluster) -> None:
        load = Load(nodes=25, latency=0.1)
        await set_up(cluster, Broadcast(), NODE, load)
        with cluster.network.partition(*([name] for name in load.node_names)):
            for message, name in enumerate(load.node_names):
                assert await try_broadcast(cluster, name, message)
            await asyncio.sleep(1.0)
        await asyncio.sleep(5.0)
        for name in load.node_names:
            assert await read(cluster, name) == set(range(load.nodes))

    outcome = run_on(SOLUTIONS, test, seed, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
