"""Rebalancing: assign shards to groups evenly, and move as few as possible."""

from collections.abc import Collection, Sequence

import labs.node  # prints how to run the tests if you run this file


def spread(owners: Sequence[str], groups: Collection[str]) -> tuple[str, ...]:
    """Return the new owner of each shard.

    The groups' shard counts must differ by at most one, and a shard must not move unnecessarily.

    Args:
        owners: The current owner of each shard. This may be a group that is leaving, or the empty
            string if the shard has never had an owner.
        groups: The names of the groups in the new configuration.
    """
    # BEGIN SOLUTION: Step 1 needs only the balance. From step 2 on, the current owners matter too.
    base, extra = divmod(len(owners), len(groups))
    # The groups that own the most shards get the larger quotas, so that the fewest shards move.
    ranked = sorted(groups, key=lambda group: (-owners.count(group), group))
    quota = {group: base + (rank < extra) for rank, group in enumerate(ranked)}
    # A shard stays while its owner has quota left. The other shards fill the remaining quotas.
    stays = []
    for owner in owners:
        stays.append(quota.get(owner, 0) > 0)
        if stays[-1]:
            quota[owner] -= 1
    free = (group for group in ranked for _ in range(quota[group]))
    return tuple(owner if stay else next(free) for owner, stay in zip(owners, stays, strict=True))
    # END SOLUTION
