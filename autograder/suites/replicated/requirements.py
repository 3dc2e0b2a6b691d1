"""The rules of the `replicated` handout, and the requirements that the suite's checks cite."""

from autograder.failure import INVARIANTS, Rule

EVERY_REQUEST_GOES_THROUGH_THE_LOG = Rule("replicated", "Every request goes through the log", 1)
AN_INDEX_AND_A_TERM_TOGETHER_IDENTIFY_A_COMMAND = Rule(
    "replicated", "An index and a term together identify a command", 2
)
A_SERVER_THAT_IS_NOT_THE_LEADER = Rule("replicated", "A server that is not the leader", 3)
A_SERVER_THAT_LOSES_LEADERSHIP = Rule("replicated", "A server that loses leadership", 4)
REJECTIONS_ARE_RESULTS = Rule("replicated", "Rejections are results", 5)
SNAPSHOTS = Rule("replicated", "Snapshots", 6)
THE_CLERK = Rule("replicated", "The clerk", 7)
MAYBE = Rule("replicated", "Maybe", 8)
THROUGHPUT = Rule("replicated", "Throughput", 9)
LINEARIZABILITY = Rule("replicated", "Linearizability", section=INVARIANTS)
DURABILITY = Rule("replicated", "Durability", section=INVARIANTS)
EXACTLY_ONCE_EXECUTION = Rule("replicated", "Exactly-once execution", section=INVARIANTS)
