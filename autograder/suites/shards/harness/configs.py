"""The suite's own copy of the configuration in `shards/config.py`, and helpers for keys and shards."""

from __future__ import annotations

import zlib
from collections import Counter
from collections.abc import Collection, Sequence

import msgspec

SHARDS = 12
KEY = "config"


class Config(msgspec.Struct, frozen=True):
    """An assignment of shards to groups. During a reconfiguration, `before` is the previous one."""

    number: int
    owners: tuple[str, ...]
    groups: dict[str, tuple[str, ...]]
    before: Config | None = None

    def text(self) -> str:
        """Serialize the configuration for the configuration store."""
        return msgspec.json.encode(self).decode()

    def shards_of(self, group: str) -> list[int]:
        """Return the shards that a group owns."""
        return [shard for shard, owner in enumerate(self.owners) if owner == group]


def shard_of(key: str) -> int:
    """Return the shard of a key."""
    return zlib.crc32(key.encode()) % SHARDS


def key_in(shard: int, word: str = "k") -> str:
    """Return a key in `shard` that starts with `word`."""
    return next(key for n in range(10_000) if shard_of(key := f"{word}{n}") == shard)


def fewest_moves(owners: Sequence[str], groups: Collection[str]) -> int:
    """Return the fewest shards that must move so that the groups' counts differ by at most one."""
    share, extra = divmod(len(owners), len(groups))
    counts = sorted((Counter(owners)[group] for group in groups), reverse=True)
    return len(owners) - sum(min(number, share + (n < extra)) for n, number in enumerate(counts))
