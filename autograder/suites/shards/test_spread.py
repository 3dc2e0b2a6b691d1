"""The assignment of shards to groups by `spread`."""

from __future__ import annotations

from autograder.cluster.runner.violation import add_rejected
from autograder.suites.shards.harness.spreader import random_changes
from autograder.testkit import Cluster, enforces, points


@points(4)
@enforces(1)
async def test_shards_are_spread_evenly(cluster: Cluster) -> None:
    """As groups join and leave, the shard counts of any two groups differ by at most one."""
    for change, call in zip(await random_changes(cluster), cluster.history, strict=True):
        if failure := change.imbalance("spread"):
            raise add_rejected(failure, call)


@points(4)
@enforces(1)
async def test_few_shards_move(cluster: Cluster) -> None:
    """A shard moves only if its group has left or has more than its share."""
    for change, call in zip(await random_changes(cluster), cluster.history, strict=True):
        if failure := change.needless_moves("spread"):
            raise add_rejected(failure, call)
