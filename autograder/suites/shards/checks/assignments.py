"""Random calls of `spread`, and the checks of an assignment of shards to groups."""

from __future__ import annotations

from collections import Counter
from random import Random
from typing import NamedTuple

from autograder.base.catalog import SUITES
from autograder.suites.shards import requirements as req
from autograder.suites.shards.harness.configs import SHARDS, fewest_moves
from autograder.testkit import Cluster, Session, Violation

SPREADER = f"{SUITES}/shards/apps/users.py:Spreader"
_MAX_GROUPS = SHARDS + 3  # the most groups at once; more than there are shards
_CHANGES = 60


class Change(NamedTuple):
    """One assignment: the previous owners, the current groups and the new owners."""

    owners: list[str]
    groups: list[str]
    found: list[str]

    def imbalance(self, author: str) -> Violation | None:
        """Return a failure unless each of the groups has its share of the shards."""
        counts = {group: self.found.count(group) for group in self.groups}
        if unknown := {*self.found} - {*self.groups}:
            problem = f"gave a shard to {min(unknown)!r}; expected one of {self.groups}"
        elif max(counts.values()) - min(counts.values()) > 1:
            problem = (
                f"turned {dict(Counter(self.owners))} into {counts}; expected shard counts that "
                "differ by at most one"
            )
        else:
            return None
        return req.BALANCED.broken(
            f"{author} {problem}", files=_files(author), subjects=self.groups
        )

    def needless_moves(self, author: str) -> Violation | None:
        """Return a failure if more shards have moved than necessary."""
        moved = sum(old != new for old, new in zip(self.owners, self.found, strict=False))
        if moved <= (least := fewest_moves(self.owners, self.groups)):
            return None
        return req.FEW_MOVES.broken(
            f"{author} moved {moved} shards to turn {dict(Counter(self.owners))} into "
            f"{dict(Counter(self.found))}; expected {least}, the fewest possible",
            files=_files(author),
            subjects=self.groups,
        )


def _files(author: str) -> tuple[str, ...]:
    return () if author == "spread" else req.ASSIGNMENT_FILES


async def random_changes(cluster: Cluster, *, only_fixed: bool = False) -> list[Change]:
    """Call `spread` while groups join and leave. The first half of the calls ignores the seed."""
    [spreader] = await cluster.clients(1, SPREADER)
    fixed = await _call_spread(spreader, Random(0))
    return fixed if only_fixed else fixed + await _call_spread(spreader, cluster.random)


async def _call_spread(spreader: Session, random: Random) -> list[Change]:
    owners, calls = [""] * SHARDS, list[Change]()
    names = [f"g{number}" for number in range(1, _MAX_GROUPS + 5)]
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
            if len(groups) == 1 or (len(groups) < _MAX_GROUPS and grows):
                groups.append(random.choice([name for name in names if name not in groups]))
            else:
                groups.pop(0)
    return calls
