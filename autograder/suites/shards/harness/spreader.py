"""Random calls of the student's `spread`, while groups join and leave."""

from __future__ import annotations

from random import Random

from autograder.base.catalog import SUITES
from autograder.suites.shards import requirements as req
from autograder.suites.shards.checks.assignments import Change
from autograder.suites.shards.harness.configs import SHARDS
from autograder.testkit import Cluster, Session

SPREADER = f"{SUITES}/shards/apps/users.py:Spreader"
_CHANGES = 60


async def random_changes(
    cluster: Cluster, *, only_fixed: bool = False, max_groups: int = SHARDS
) -> list[Change]:
    """Call `spread` while groups join and leave. The first half of the calls ignores the seed."""
    [spreader] = await cluster.clients(1, SPREADER)
    fixed = await _call_spread(spreader, Random(0), max_groups)
    return fixed if only_fixed else fixed + await _call_spread(spreader, cluster.random, max_groups)


async def _call_spread(spreader: Session, random: Random, max_groups: int) -> list[Change]:
    owners, calls = [""] * SHARDS, list[Change]()
    names = [f"g{number}" for number in range(1, max_groups + 5)]
    groups = [random.choice(names)]
    for n in range(_CHANGES):
        assigned = await spreader.invoke("spread", owners, groups, type=list[str])
        calls.append(Change(owners, groups, assigned))
        req.BALANCED.check(
            len(assigned) == SHARDS, f"spread returned {len(assigned)} owners; expected {SHARDS}"
        )
        owners, groups = assigned, random.sample(groups, len(groups))
        for _ in range(random.choice((0, 1, 1, 1, 1, 2, 2))):
            grows = random.random() < (0.9 if n < _CHANGES / 3 else 0.25)
            if len(groups) == 1 or (len(groups) < max_groups and grows):
                groups.append(random.choice([name for name in names if name not in groups]))
            else:
                groups.pop(0)
    return calls
