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
    # Step 1 needs only the balance. From step 2 on, the current owners matter too.
    raise NotImplementedError("spread is not implemented")
