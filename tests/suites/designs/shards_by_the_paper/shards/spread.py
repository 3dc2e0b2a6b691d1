"""Rebalancing: a model-written solution from the paper and chapter."""

from collections import Counter
from collections.abc import Collection, Sequence


def spread(owners: Sequence[str], groups: Collection[str]) -> tuple[str, ...]:
    """Return each shard's new owner. A shard stays unless its group leaves or has too many."""
    counts = Counter(owners)
    ranked = sorted(groups, key=lambda group: (-counts[group], group))
    share, extra = divmod(len(owners), len(ranked))
    room = {group: share + (rank < extra) for rank, group in enumerate(ranked)}

    moving = []
    for shard, owner in enumerate(owners):
        if room.get(owner, 0) > 0:
            room[owner] -= 1
        else:
            moving.append(shard)

    result = list(owners)
    vacancies = [group for group in ranked for _ in range(room[group])]
    for shard, group in zip(moving, vacancies, strict=True):
        result[shard] = group
    return tuple(result)
