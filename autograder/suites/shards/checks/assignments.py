"""The checks of an assignment of shards to groups, and the assignments that a run has stored."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from typing import NamedTuple

import msgspec

from autograder.suites.shards import requirements as req
from autograder.suites.shards.harness.configs import KEY, Config, fewest_moves
from autograder.suites.support.stores.fake_store import FakeStore, HandledRequest, Put
from autograder.testkit import Violation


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


def stored_configs(store: FakeStore) -> Iterator[tuple[HandledRequest, Config]]:
    """Yield each applied put of a configuration, with that configuration."""
    for each in store.requests:
        if each.applied and isinstance(each.request, Put) and each.request.key == KEY:
            with suppress(msgspec.DecodeError):
                yield each, msgspec.json.decode(each.request.value, type=Config)
