"""The rules of the `replicated` handout, and the requirements that the suite's checks cite.

`support/groups/rsm_requirements.py` has the rules that later labs share. The fake Raft stores the log, so
a program can break the invariant Durability only through its snapshots, which rule 6 covers.
"""

from autograder.base.failure import INVARIANTS
from autograder.suites.support.groups import rsm_requirements as rsm
from autograder.testkit import Kind, Requirement, Rule

LOG = rsm.LOG
PLACE = Rule("replicated", "An index and a term together identify a command", 2)
FOLLOWER = Rule("replicated", "A server that is not the leader", 3)
LOST_LEADERSHIP = Rule("replicated", "A server that loses leadership", 4)
REJECTIONS = rsm.REJECTIONS
SNAPSHOTS = rsm.SNAPSHOTS
CLERK = Rule("replicated", "The clerk", 7)
MAYBE = Rule("replicated", "Maybe", 8)
THROUGHPUT = Rule("replicated", "Throughput", 9)
DUPLICATES = Rule("replicated", "Duplicates", 10)
LINEARIZABILITY = Rule("replicated", "Linearizability", section=INVARIANTS)
EXACTLY_ONCE = Rule("replicated", "Exactly-once execution", section=INVARIANTS)

# In step 3, a server and a clerk each import the other's files, but run none of their code.
SERVER_FILES = "replicated/once.py", "replicated/server.py", "replicated/rsm.py"
CLERK_FILES = "replicated/once.py", "replicated/clerk.py"

# Servers
WAITS_FOR_ENTRY = Requirement(
    LOG,
    Kind.SAFETY,
    "A server replies with a result only after it has applied the request's own log entry, even for a "
    "get.",
    "linearizability",
)
LEADER_SERVES = Requirement(
    LOG,
    Kind.PROGRESS,
    "While a server is the leader, it submits each request, waits at least 0.1 s for the entry, and "
    "replies with its result.",
)
MATCHES_TERM = Requirement(
    PLACE,
    Kind.SAFETY,
    "If an entry of another term is applied at a request's index, the request gets Deposed or "
    "Unavailable.",
    "linearizability",
)
FOLLOWER_REPLIES = Requirement(
    FOLLOWER, Kind.PROGRESS, "A server that is not the leader replies with an error within 1 s."
)
DEPOSED_REPLIES = Requirement(
    LOST_LEADERSHIP,
    Kind.PROGRESS,
    "A server that loses leadership replies to every waiting client within 10 s.",
)
PASSES_REJECTION = Requirement(
    REJECTIONS,
    Kind.PROGRESS,
    "If `Store.do` raises an error, that error reaches the client that sent the command.",
)
RIGHT_REJECTION = Requirement(
    REJECTIONS,
    Kind.DEVIATION,
    "A rejected request gets the store's error: KeyDoesNotExist for a missing key, and "
    "PreconditionFailed for a wrong version.",
    clause="Missing key or wrong version",
)
STORE_RESULT = Requirement(
    LINEARIZABILITY,
    Kind.SAFETY,
    "Each request gets the result or the error that a single versioned store would give after executing "
    "each earlier request in the log once.",
    "linearizability",
)

# Snapshots
RESTORES_STATE = Requirement(
    SNAPSHOTS,
    Kind.SAFETY,
    "A snapshot holds the whole state after the entry at its index, and `restore` replaces the "
    "server's state with exactly that.",
    "linearizability",
)
READS_RESTORED_STATE = Requirement(
    LINEARIZABILITY,
    Kind.SAFETY,
    "A get returns the key's latest value and version, both before and after a snapshot is restored.",
    "linearizability",
)
SHORT_LOG = Requirement(
    SNAPSHOTS,
    Kind.COST,
    "Every server takes a snapshot soon after its log exceeds `max_log` bytes.",
)
NO_SNAPSHOTS = Requirement(SNAPSHOTS, Kind.COST, "A server takes no snapshot if `max_log` is 0.")

# Clerks
FINDS_LEADER = Requirement(
    CLERK,
    Kind.PROGRESS,
    "A clerk passes on the leader's result or rejection within 15 s, or within a minute after silent "
    "servers or an election.",
)
KEEPS_TRYING = Requirement(
    CLERK,
    Kind.PROGRESS,
    "After Unavailable, Deposed or a timeout, a clerk keeps trying until a leader replies.",
)
REQUEST_RATE = Requirement(
    CLERK,
    Kind.COST,
    "A clerk pauses between its retries, and sends at most 1,000 requests per second.",
    clause="No leader",
)
RAISES_MAYBE = Requirement(
    MAYBE,
    Kind.SAFETY,
    "A rejected put raises Maybe if an earlier attempt got Deposed or no reply.",
    "linearizability",
)
NO_NEEDLESS_MAYBE = Requirement(
    MAYBE,
    Kind.DEVIATION,
    "A clerk raises Maybe only if a put is rejected after a failed attempt at the same put.",
    clause="Known outcome",
)
RETURNS_REPLY = Requirement(
    LINEARIZABILITY,
    Kind.SAFETY,
    "A clerk returns the leader's result or raises the leader's rejection, and never makes one up.",
    "linearizability",
)

# Whole groups
LINEARIZABLE = Requirement(
    LINEARIZABILITY,
    Kind.SAFETY,
    "To its clients, the group behaves like a single server that never crashes.",
    "linearizability",
)
FAST = Requirement(
    THROUGHPUT,
    Kind.COST,
    "A clerk completes 15 puts per second, so neither it nor the leader sleeps for long during a put.",
)
NEVER_DENIES_PUT = Requirement(
    LINEARIZABILITY,
    Kind.SAFETY,
    "A put that has taken effect returns or raises Maybe, whichever error its first attempt got.",
    "linearizability",
)
COMPLETES = Requirement(
    None, Kind.PROGRESS, "Every operation gets its result once the group has a leader."
)

# Step 3
SAME_REPLY = Requirement(
    EXACTLY_ONCE,
    Kind.SAFETY,
    "Every server recognizes a duplicate by its client and number, and repeats the result of a client's "
    "latest request.",
    "exactly-once execution",
)
EXECUTED_ONCE = Requirement(
    EXACTLY_ONCE,
    Kind.SAFETY,
    "A server executes each new put, append or get as rule 10 describes, and a duplicate changes nothing.",
    "exactly-once execution",
)
RESTORES_TABLE = Requirement(
    EXACTLY_ONCE,
    Kind.SAFETY,
    "A server that has restored a snapshot has the same values, request numbers and stored replies as "
    "the server that took it.",
    "exactly-once execution",
)
OPERATION_ONCE = Requirement(
    EXACTLY_ONCE,
    Kind.SAFETY,
    "An operation that returns has been executed exactly once, and returns the result of that "
    "execution.",
    "exactly-once execution",
)
ACCEPTS_LATEST = Requirement(
    EXACTLY_ONCE,
    Kind.PROGRESS,
    "A clerk has a unique name and rising numbers, and only a request that is older than its latest "
    "one gets OldRequest.",
)

# Hardening
FOLLOWER_ERROR = Requirement(
    FOLLOWER,
    Kind.DEVIATION,
    "A server that is not the leader replies with Unavailable, and with no other error.",
    clause="Two errors",
)
DEPOSED_IS_UNSURE = Requirement(
    FOLLOWER,
    Kind.SAFETY,
    "A put whose entry may commit gets Deposed, because Unavailable guarantees that it is never executed.",
    "linearizability",
    clause="Two errors",
)
DEPOSED_PROMPTLY = Requirement(
    LOST_LEADERSHIP,
    Kind.PROGRESS,
    "A server that steps down or enters a later term replies to every waiting client within 1 s.",
    clause="Prompt errors",
)
TIGHT_LOG = Requirement(
    SNAPSHOTS,
    Kind.COST,
    "The applied entries in a log never take more than twice `max_log` bytes.",
    clause="Log size",
)
FEW_SNAPSHOTS = Requirement(
    SNAPSHOTS,
    Kind.COST,
    "A server takes about one snapshot for every `max_log` bytes of commands.",
    clause="Log size",
)
SMALL_SNAPSHOT = Requirement(
    SNAPSHOTS, Kind.COST, "A snapshot holds the state, and not its history.", clause="Snapshot size"
)
RETRIES_SNAPSHOT = Requirement(
    SNAPSHOTS,
    Kind.COST,
    "If a full disk rejects a snapshot, the server takes one within 5 s after the disk has space again.",
    clause="No space for a snapshot",
)
SURVIVES_FULL_DISK = Requirement(
    SNAPSHOTS,
    Kind.PROGRESS,
    "If `compact` raises Unavailable, the waiting client still gets its result.",
    clause="No space for a snapshot",
)
FULL_DISK_IS_FINAL = Requirement(
    SNAPSHOTS,
    Kind.SAFETY,
    "A put that got an error because the disk was full is never executed.",
    "linearizability",
    clause="No space for a command",
)
WAITS_FOR_SLOW_REPLY = Requirement(
    CLERK,
    Kind.PROGRESS,
    "A clerk waits long enough for a reply when a message takes 0.5 s in each direction.",
    clause="Slow network",
)
REMEMBERS_LEADER = Requirement(
    CLERK,
    Kind.COST,
    "After any reply from the leader, a clerk sends its next operation to that server alone.",
    clause="Known leader",
)
SEARCHES_QUICKLY = Requirement(
    CLERK,
    Kind.COST,
    "A clerk finds the leader within 1 s, or within 3 s if some servers are silent, or within 5 s after "
    "an election.",
    clause="Fast search",
)
LOW_REQUEST_RATE = Requirement(
    CLERK,
    Kind.COST,
    "A clerk sends at most 100 requests per second for one operation.",
    clause="Fast search",
)
REFUSAL_IS_NO_DOUBT = Requirement(
    MAYBE,
    Kind.DEVIATION,
    "A clerk raises the rejection of a put, and not Maybe, if all earlier attempts got Unavailable.",
    clause="Refused attempt",
)
OLD_WRITE_REPLY = Requirement(
    DUPLICATES,
    Kind.DEVIATION,
    "A duplicate of a client's older write gets an error, or the original result.",
    clause="Reply to an old write",
)
