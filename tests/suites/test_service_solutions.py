"""Tests of the reference solutions of `replicated` and `shards`, beyond the suites' requirements."""

from __future__ import annotations

from pathlib import Path
from shutil import copytree

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.suites.replicated import test_snapshots
from autograder.suites.shards import requirements, test_clerk
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import SOLUTIONS


@pytest.mark.parametrize("is_down", [True, False])
def test_clerk_drops_the_configuration_of_a_finished_move(is_down: bool) -> None:
    async def test(cluster: Cluster) -> None:
        scene = await test_clerk.start(cluster)
        scene.deviations.enforce(requirements.ONE_REQUEST)
        groups = scene.groups
        [(_, new)] = await scene.announce(0)
        await scene.run(test_clerk.GET, 0)  # at the old group
        await scene.config_store.write(groups.config(3))  # the shard has moved there and back
        groups.silent = {new} if is_down else set()
        await scene.run(test_clerk.GET, 0, test_clerk.FAILOVER_LIMIT)
        await scene.run_directly(test_clerk.GET, 0)

    outcome = run_on(SOLUTIONS, test, USUAL_SEED, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.parametrize(
    ("handler", "verdict"),
    [("raise", Verdict.PASS), ('raise Unavailable("another error") from None', Verdict.FAIL)],
)
def test_apply_may_raise_only_the_error_of_compact(
    handler: str, verdict: Verdict, tmp_path: Path
) -> None:
    root = copytree(SOLUTIONS, tmp_path / "root")
    rsm = root / "replicated" / "rsm.py"
    before, after = rsm.read_text(encoding="utf-8").split("pass  # the disk is full")
    rsm.write_text(f"{before}{handler}  # the disk is full{after}", encoding="utf-8")
    outcome = run_on(root, test_snapshots.test_disk_is_full, USUAL_SEED, host="inline")
    assert outcome.verdict is verdict, outcome.seen
