"""The reference logs sync the state that they recover, before they acknowledge anything based on it."""

import pytest

from autograder.testing import DIE, GO, REPOSITORY, Verdict, run_test
from labs.node import CallTimeout

COMMIT = {"type": "commit_offsets", "offsets": {"k": 7}}


@pytest.mark.lab("gossip")
@pytest.mark.parametrize("program", ["log.py:LogNode", "log_efficient.py:EfficientLog"])
def test_retry_after_a_kill_survives_a_power_failure(program):
    async def scenario(cluster):
        node = await cluster.start(f"gossip/{program}")
        kills = iter([DIE])
        cluster.on_file(lambda access: next(kills, GO) if access.event == "disk.fsync" else GO)
        with pytest.raises(CallTimeout):
            await cluster.call(node, COMMIT)
        await cluster.restart(node)
        await cluster.call(node, COMMIT)
        await cluster.lose_power(node)
        await cluster.restart(node)
        reply = await cluster.call(node, {"type": "list_committed_offsets", "keys": ["k"]})
        assert reply["offsets"] == {"k": 7}, "the acknowledged commit was lost"

    for seed in range(5):
        outcome = run_test(scenario, REPOSITORY / "solutions", seed=seed, host="inline")
        assert outcome.verdict is Verdict.PASS, outcome.seen
