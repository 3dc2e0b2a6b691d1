"""The assignment of shards to groups by `spread`."""

from __future__ import annotations

from autograder.cluster.runner.violation import add_rejected
from autograder.suites.shards import requirements as req
from autograder.suites.shards.harness.configs import SHARDS
from autograder.suites.shards.harness.spreader import random_changes
from autograder.testkit import Cluster, enforces, hardening, points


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


@hardening(1)
@enforces(1)
async def test_more_groups_than_shards(cluster: Cluster) -> None:
    """With more groups than shards, the assignment is still balanced, and few shards move."""
    changes = await random_changes(cluster, max_groups=SHARDS + 3)
    for change, call in zip(changes, cluster.history, strict=True):
        failure = change.imbalance("spread") or change.needless_moves("spread")
        if failure and len(change.groups) > SHARDS:
            raise req.BALANCES_MANY.broken(str(failure), subjects=change.groups, rejected=call)
