"""The requirements of lab `replicated` that also apply when a later lab runs on the student's `Rsm`."""

from autograder.testkit import Kind, Requirement, Rule

LOG = Rule("replicated", "Every request goes through the log", 1)
REJECTIONS = Rule("replicated", "Rejections are results", 5)
SNAPSHOTS = Rule("replicated", "Snapshots", 6)

OWN_RESULT = Requirement(
    LOG,
    Kind.SAFETY,
    "A request gets the result that the state machine returned for its own log entry.",
    "linearizability",
)
EXECUTES_ONCE = Requirement(
    LOG,
    Kind.SAFETY,
    "Every server executes each committed command once, in log order.",
    "linearizability",
)
REPLIES = Requirement(
    LOG,
    Kind.PROGRESS,
    "Once the leader has applied a request's entry, it replies with that command's result or error.",
)
APPLY_RETURNS = Requirement(
    REJECTIONS,
    Kind.ERROR,
    "`apply` passes any RPCError of the state machine to the waiting client, and returns normally.",
)
SNAPSHOT_INDEX = Requirement(
    SNAPSHOTS,
    Kind.SAFETY,
    "A server passes `compact` the index of the last entry that the snapshot includes.",
    "durability",
)
STOPS_WAITING = Requirement(
    None,
    Kind.PROGRESS,
    "`submit` raises Unavailable or Deposed within 10 s if the server is not the leader.",
)
