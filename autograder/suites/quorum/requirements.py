"""The rules of the `quorum` handout, and the requirements that the suite's checks cite."""

from autograder.failure import INVARIANTS, Rule

REPLICAS = Rule("quorum", "Replicas", 1)
STRINGS = Rule("quorum", "Strings", 2)
QUORUMS = Rule("quorum", "Quorums", 3)
WRITE_BACK = Rule("quorum", "Write-back", 4)
TIMESTAMPS = Rule("quorum", "Timestamps", 5)
AVAILABILITY = Rule("quorum", "Availability", 6)
RETRIES = Rule("quorum", "Retries", 7)
DURABILITY = Rule("quorum", "Durability", 8)
A_REPLICA_NEVER_GOES_BACK = Rule("quorum", "A replica never goes back", section=INVARIANTS)
A_TIMESTAMP_IDENTIFIES_A_VALUE = Rule(
    "quorum", "A timestamp identifies a value", section=INVARIANTS
)
A_FINISHED_OPERATION_IS_ON_A_WRITE_QUORUM = Rule(
    "quorum", "A finished operation is on a write quorum", section=INVARIANTS
)
