"""The rules of the `lock` handout, and the requirements that the suite's checks cite."""

from autograder.failure import INVARIANTS, Rule

MUTUAL_EXCLUSION = Rule("lock", "Mutual exclusion", 1)
PROGRESS = Rule("lock", "Progress", 2)
MAYBE = Rule("lock", "Maybe", 3)
A_CRASHED_HOLDER_KEEPS_THE_LOCK = Rule("lock", "A crashed holder keeps the lock", 4)
RELEASE = Rule("lock", "Release", 5)
POLLING = Rule("lock", "Polling", 6)
USAGE = Rule("lock", "Usage", 7)
THE_STORED_VALUE_IDENTIFIES_THE_HOLDER = Rule(
    "lock", "The stored value identifies the holder", section=INVARIANTS
)
A_HOLDER_KNOWS_THAT_IT_HOLDS_THE_LOCK = Rule(
    "lock", "A holder knows that it holds the lock", section=INVARIANTS
)
A_CLIENT_RELEASES_ONLY_ITS_OWN_ACQUISITION = Rule(
    "lock", "A client releases only its own acquisition", section=INVARIANTS
)
