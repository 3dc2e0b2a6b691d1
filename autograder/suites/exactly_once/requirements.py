"""The rules of the `exactly_once` handout, and the requirements that the suite's checks cite."""

from autograder.failure import INVARIANTS, Rule

OPERATIONS = Rule("exactly_once", "Operations", 1)
EXACTLY_ONCE = Rule("exactly_once", "Exactly once", 2)
CLERKS = Rule("exactly_once", "Clerks", 3)
RETRIES = Rule("exactly_once", "Retries", 4)
THE_NETWORK = Rule("exactly_once", "The network", 5)
MEMORY = Rule("exactly_once", "Memory", 6)
INVALID_REQUESTS = Rule("exactly_once", "Invalid requests", 7)
SEQUENCE_NUMBERS_IDENTIFY_OPERATIONS = Rule(
    "exactly_once", "Sequence numbers identify operations", section=INVARIANTS
)
DEDUPLICATION_IS_ATOMIC = Rule("exactly_once", "Deduplication is atomic", section=INVARIANTS)
DUPLICATES_GET_THE_ORIGINAL_RESULT = Rule(
    "exactly_once", "Duplicates get the original result", section=INVARIANTS
)
OLD_REQUESTS_ARE_NEVER_APPLIED = Rule(
    "exactly_once", "Old requests are never applied", section=INVARIANTS
)
