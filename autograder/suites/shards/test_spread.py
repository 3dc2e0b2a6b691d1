"""The assignment of shards to groups by `spread`."""

from __future__ import annotations

from collections import Counter
from pathlib import Path
from typing import NamedTuple

from autograder.suites.shards import requirements as req
from autograder.suites.shards.configs import SHARDS, fewest_moves
from autograder.testing import Cluster, enforces, points

_SPREADER = f"{Path(__file__).parent / 'apps' / 'users.py'}:Spreader"
_MAX_GROUPS = SHARDS + 3  # the most groups at once; more than there are shards
_CHANGES = 60


class Change(NamedTuple):
    """One call of `spread`: the previous owners, the current groups and the owners that it returned."""

    owners: list[str]
    groups: list[str]
    found: list[str]


async def _random_changes(cluster: Cluster) -> list[Change]:
    """Call `spread` while groups join and leave at random, and return the calls."""
    [spreader] = await cluster.clients(1, _SPREADER)
    random, owners, calls = cluster.random, [""] * SHARDS, list[Change]()
    names = [f"g{number}" for number in random.sample(range(100, 1_000), 2 * _CHANGES)]
    groups = [names.pop()]
    for n in range(_CHANGES):
        assigned = await spreader.invoke("spread", owners, groups, type=list[str])
        calls.append(Change(owners, groups, assigned))
        req.BALANCED.check(
            len(assigned) == SHARDS, f"spread returned {len(assigned)} owners; expected {SHARDS}"
        )
        owners = assigned
        if n % 10 == 2:  # the same groups in another order
            groups = random.sample(groups, len(groups))
            continue
        grows = random.random() < (0.9 if n < _CHANGES / 2 else 0.4)
        for _ in range(2 if n % 5 == 4 else 1):  # sometimes two groups join or leave at once
            if len(groups) == 1 or (len(groups) < _MAX_GROUPS and grows):
                groups = [*groups, names.pop()]
            else:
                groups = random.sample(groups, len(groups) - 1)
    return calls


@points(4)
@enforces(1)
async def test_shards_are_spread_evenly(cluster: Cluster) -> None:
    """As groups join and leave, the shard counts of any two groups differ by at most one."""
    for owners, groups, assigned in await _random_changes(cluster):
        counts = {group: assigned.count(group) for group in groups}
        unknown = set(assigned) - set(groups)
        with req.BALANCED.checking(subjects=groups):
            assert not unknown, f"spread gave a shard to {min(unknown)!r}; expected one of {groups}"
            assert max(counts.values()) - min(counts.values()) <= 1, (
                f"spread turned {dict(Counter(owners))} into {counts}; expected shard counts that "
                "differ by at most one"
            )


@points(4)
@enforces(1)
async def test_few_shards_move(cluster: Cluster) -> None:
    """A shard moves only if its group has left or has more than its share."""
    for owners, groups, assigned in await _random_changes(cluster):
        moved = sum(before != after for before, after in zip(owners, assigned, strict=True))
        least = fewest_moves(owners, groups)
        req.FEW_MOVES.check(
            moved <= least,
            f"spread moved {moved} shards to turn {dict(Counter(owners))} into {dict(Counter(assigned))}; "
            f"expected {least}, the fewest possible",
            subjects=groups,
        )
