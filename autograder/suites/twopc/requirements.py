"""The rules of the `twopc` handout, and the requirements that the suite's checks cite."""

from autograder.failure import INVARIANTS, Rule

VOTES = Rule("twopc", "Votes", 1)
READS_AND_WRITES = Rule("twopc", "Reads and writes", 2)
A_YES_VOTE_IS_BINDING = Rule("twopc", "A yes vote is binding", 3)
DUPLICATE_AND_LATE_REQUESTS = Rule("twopc", "Duplicate and late requests", 4)
ONLY_THE_LOG_CHANGES_A_GROUP_S_STATE = Rule("twopc", "Only the log changes a group's state", 5)
PHASE_1 = Rule("twopc", "Phase 1", 6)
ONE_DECISION = Rule("twopc", "One decision", 7)
PHASE_2 = Rule("twopc", "Phase 2", 8)
THE_CLERK = Rule("twopc", "The clerk", 9)
RECOVERY = Rule("twopc", "Recovery", 10)
BOUNDED_STATE = Rule("twopc", "Bounded state", 11)
FAILOVER = Rule("twopc", "Failover", 12)
ATOMICITY = Rule("twopc", "Atomicity", section=INVARIANTS)
STRICT_SERIALIZABILITY = Rule("twopc", "Strict serializability", section=INVARIANTS)
PROGRESS = Rule("twopc", "Progress", section=INVARIANTS)
