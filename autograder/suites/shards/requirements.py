"""The rules of the `shards` handout, and the requirements that the suite's checks cite."""

from autograder.failure import INVARIANTS, Rule

BALANCE = Rule("shards", "Balance", 1)
OWNERSHIP = Rule("shards", "Ownership", 2)
A_SHARD_MOVES_WITH_ITS_VALUES_ITS_VERSIONS_AND_ITS_DEDUPLICATION_TABLE = Rule(
    "shards", "A shard moves with its values, its versions and its deduplication table", 3
)
CONFIGURATION_NUMBERS = Rule("shards", "Configuration numbers", 4)
DELETED_KEYS_AND_VALUES = Rule("shards", "Deleted keys and values", 5)
THE_CLERK = Rule("shards", "The clerk", 6)
THE_CONTROLLER = Rule("shards", "The controller", 7)
CONTROLLER_CRASHES = Rule("shards", "Controller crashes", 8)
CONCURRENT_CONTROLLERS = Rule("shards", "Concurrent controllers", 9)
LINEARIZABILITY = Rule("shards", "Linearizability", section=INVARIANTS)
AT_MOST_ONE_OWNER_AND_NO_LOSS = Rule("shards", "At most one owner, and no loss", section=INVARIANTS)
