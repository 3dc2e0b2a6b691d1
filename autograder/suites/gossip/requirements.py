"""The rules of the `gossip` handout, and the requirements that the suite's checks cite."""

from dataclasses import replace

from autograder.testkit import Kind, Requirement, Rule

ACKNOWLEDGMENTS = Rule("gossip", "Acknowledgments", 4, "General rules")
SERVICES = Rule("gossip", "Services", 6, "General rules")
ECHO = Rule("gossip", "Echo", section="Echo")
UNIQUENESS = Rule("gossip", "Uniqueness", 1, "Unique ids")
ID_AVAILABILITY = Rule("gossip", "Availability", 2, "Unique ids")
READS = Rule("gossip", "Reads", 2, "Broadcast")
DELIVERY = Rule("gossip", "Eventual delivery", 3, "Broadcast")
BROADCAST_DURABILITY = Rule("gossip", "Durability", 4, "Broadcast")
NO_STORMS = Rule("gossip", "No broadcast storms", 5, "Broadcast")
PERFORMANCE = Rule("gossip", "Performance", 6, "Broadcast")
FAILOVER = Rule("gossip", "No single point of failure", 8, "Broadcast")
CONVERGENCE = Rule("gossip", "Convergence", 1, "Counters")
COUNTER_DURABILITY = Rule("gossip", "Durability", 2, "Counters")
SHARED_STORE = Rule("gossip", "Shared store", 4, "Counters")
CRDTS = Rule("gossip", "CRDTs", 5, "Counters")
OFFSETS = Rule("gossip", "Offsets", 1, "Logs")
POLLS = Rule("gossip", "Polls", 2, "Logs")
COMMITS = Rule("gossip", "Committed offsets", 3, "Logs")
LOG_DURABILITY = Rule("gossip", "Durability", 4, "Logs")
LOG_AVAILABILITY = Rule("gossip", "Availability", 5, "Logs")
MESSAGE_LIMITS = Rule("gossip", "Message limits", 6, "Logs")
OPERATIONS = Rule("gossip", "Operations", 1, "Transactions")
INVALID = Rule("gossip", "Invalid transactions", 2, "Transactions")
ATOMICITY = Rule("gossip", "Durability and atomicity", 3, "Transactions")
SERIALIZABILITY = Rule("gossip", "Strict serializability", 4, "Transactions")
REPLICATION = Rule("gossip", "Availability and convergence", 5, "Transactions")
READ_UNCOMMITTED = Rule("gossip", "Read uncommitted", 6, "Transactions")
READ_COMMITTED = Rule("gossip", "Read committed", 7, "Transactions")

REPLIES = Requirement(None, Kind.PROGRESS, "A node replies to each valid request without an error.")
REJECTED_UPDATE = Requirement(
    ACKNOWLEDGMENTS,
    Kind.SAFETY,
    "A request that was rejected with a definite error is never applied, not even later.",
    "the guarantee that a rejected request has no effect",
)
TRUE_ACKNOWLEDGMENT = Requirement(
    ACKNOWLEDGMENTS,
    Kind.SAFETY,
    "An acknowledged message is in the log, at the offset in its reply.",
    "the guarantee that an acknowledgment is true",
)
NAMED_SERVICE = Requirement(
    SERVICES,
    Kind.PROGRESS,
    "A node serves requests without any service except the one that its challenge names.",
)

ECHO_REPLIES = Requirement(ECHO, Kind.PROGRESS, "A node replies to every `echo` without an error.")
SAME_PAYLOAD = Requirement(
    ECHO,
    Kind.SAFETY,
    "A reply contains its request's payload, unchanged.",
    "the correctness of echoes",
)

STRING_ID = Requirement(UNIQUENESS, Kind.ERROR, "An id is a string.")
DISTINCT_IDS = Requirement(
    UNIQUENESS,
    Kind.SAFETY,
    "No two requests receive the same id, on any nodes and at any time.",
    "the uniqueness of ids",
)
IDS_AVAILABLE = Requirement(
    ID_AVAILABILITY,
    Kind.PROGRESS,
    "A node returns an id within 0.5 s, even if it can reach no other node.",
)

BROADCAST_REPLIES = Requirement(
    READS, Kind.PROGRESS, "While there is no fault, a node replies to every request."
)
VALID_READ = Requirement(
    READS,
    Kind.SAFETY,
    "A read returns only messages that clients have sent, each once.",
    "broadcast integrity",
)
DELIVERED = Requirement(
    DELIVERY,
    Kind.PROGRESS,
    "On a healthy network, every node's reads eventually return every message that was acknowledged"
    " or read.",
)
MESSAGE_SURVIVES = Requirement(
    BROADCAST_DURABILITY,
    Kind.SAFETY,
    "A message is durable before it is acknowledged, and is recovered after every crash.",
    "durability",
)
NO_STORM = Requirement(
    NO_STORMS,
    Kind.COST,
    "While there are no new broadcasts, each node sends at most 200 messages per second.",
)
QUIET = Requirement(
    NO_STORMS,
    Kind.COST,
    "While there are no new broadcasts, each node sends at most 20 messages per second.",
    clause="Quiet cluster",
)
FEW_MESSAGES = Requirement(
    PERFORMANCE, Kind.COST, "The nodes stay within the limit on messages per operation."
)
LOW_LATENCY = Requirement(
    PERFORMANCE, Kind.COST, "Each message reaches every node within the latency limits."
)
FAST_REPLIES = Requirement(
    PERFORMANCE, Kind.COST, "No operation takes longer than the maximum latency."
)
SURVIVORS_LEARN = Requirement(
    FAILOVER,
    Kind.PROGRESS,
    "After the busiest node has crashed, the others still learn each other's messages.",
)

COUNTER_REPLIES = Requirement(
    CONVERGENCE,
    Kind.PROGRESS,
    "While it can reach `seq-kv`, a node accepts additions and returns their sum.",
)
CURRENT_TOTAL = Requirement(
    CONVERGENCE,
    Kind.PROGRESS,
    "Ten seconds after the last addition and the last fault, every node reads the total.",
)
COUNTED_ONCE = Requirement(
    CONVERGENCE,
    Kind.SAFETY,
    "An acknowledged addition counts exactly once, a rejected one never, and any other at most "
    "once.",
    "the accuracy of the counter",
)
ADDITION_SURVIVES = Requirement(
    COUNTER_DURABILITY,
    Kind.SAFETY,
    "Every acknowledged addition is counted, whether or not its node crashes.",
    "the accuracy of the counter",
)
USES_STORE = Requirement(SHARED_STORE, Kind.PROGRESS, "A node stores each addition in `seq-kv`.")
CRDT_AVAILABLE = Requirement(
    CRDTS,
    Kind.PROGRESS,
    "A node replies within 0.5 s and without an error, even if it can reach no other node.",
)

OWN_OFFSET = Requirement(
    OFFSETS,
    Kind.SAFETY,
    "Each send is appended at most once, at an offset of its own that is greater than all earlier "
    "ones. Its reply and every poll report that offset.",
    "the uniqueness of offsets",
)
POLL_ORDER = Requirement(
    POLLS,
    Kind.SAFETY,
    "A poll returns the sent messages from the given offset on, unchanged, in order and with none "
    "skipped.",
    "the correctness of polls",
)
COMPLETE_POLLS = Requirement(
    POLLS,
    Kind.PROGRESS,
    "Repeated polls of any node eventually return every acknowledged message, including a key's "
    "last one.",
)
LATEST_COMMIT = Requirement(
    COMMITS,
    Kind.SAFETY,
    "Every node lists the greatest offset that has been committed for a key.",
    "the correctness of committed offsets",
)
LOG_SURVIVES = Requirement(
    LOG_DURABILITY,
    Kind.SAFETY,
    "After a crash, every acknowledged message still has its offset, and no committed offset is "
    "lower.",
    "durability",
)
LOG_AVAILABLE = Requirement(
    LOG_AVAILABILITY,
    Kind.PROGRESS,
    "Operations succeed while there is no fault, and again within 5 s after a fault has ended.",
)
CHEAP_LOG = Requirement(
    MESSAGE_LIMITS, Kind.COST, "Nodes and services stay within the limit on messages per operation."
)

SAME_OPERATIONS = Requirement(
    OPERATIONS,
    Kind.ERROR,
    "A reply contains the same operations in the same order, with the value of each read filled in.",
)
OWN_WRITES = Requirement(
    OPERATIONS,
    Kind.SAFETY,
    "A read sees its transaction's earlier writes, whether or not other transactions run.",
    "the correctness of reads",
)
WRITTEN_VALUES = Requirement(
    OPERATIONS,
    Kind.SAFETY,
    "Each write or append is applied once, and a key that was never written reads as null.",
    "the correctness of reads",
)
DEFINITE_ERROR = Requirement(
    INVALID,
    Kind.ERROR,
    "A transaction with an unknown or impossible operation is rejected with a definite error.",
)
NEVER_COMMITS = Requirement(
    INVALID,
    Kind.SAFETY,
    "A transaction with an unknown or impossible operation is rejected, and has no effect on any "
    "node.",
    "atomicity",
)
TRANSACTION_SURVIVES = Requirement(
    ATOMICITY,
    Kind.SAFETY,
    "A transaction that was acknowledged or read survives a crash, and any other is applied "
    "completely or not at all.",
    "durability",
)
ONE_AT_A_TIME = Requirement(
    SERIALIZABILITY,
    Kind.SAFETY,
    "Transactions appear to execute one at a time, each between its request and its reply.",
    "strict serializability",
)
VALID_COMMITS = Requirement(SERIALIZABILITY, Kind.PROGRESS, "Every valid transaction commits.")
STORE_AVAILABLE = Requirement(
    REPLICATION,
    Kind.PROGRESS,
    "A node commits every valid transaction within 0.5 s, even if it can reach no other node.",
)
REPLICATED = Requirement(
    REPLICATION,
    Kind.PROGRESS,
    "An acknowledged write takes effect at every node within 10 s after the last fault.",
)
SAME_VALUES = Requirement(
    REPLICATION,
    Kind.PROGRESS,
    "Ten seconds after the last write and the last fault, all nodes return the same values.",
)
WRITE_ORDER = Requirement(
    READ_UNCOMMITTED,
    Kind.SAFETY,
    "Transactions overwrite each other in one order for all keys, and a write replaces the value "
    "that its transaction read.",
    "isolation",
)
NO_DIRTY_READS = Requirement(
    READ_COMMITTED,
    Kind.SAFETY,
    "A transaction reads only the final writes of committed transactions that are ordered before "
    "it.",
    "isolation",
)
COMMITTED_WRITE_ORDER = replace(WRITE_ORDER, rule=READ_COMMITTED, guarantee="isolation")
