"""The rules of the `quorum` handout, and the requirements that the suite's checks cite.

The handout's other invariants restate rules 1, 3, 4, 5 and 8, so the checks cite those rules.
"""

from autograder.base.failure import INVARIANTS
from autograder.testkit import Kind, Requirement, Rule

REPLICAS = Rule("quorum", "Replicas", 1)
STRINGS = Rule("quorum", "Strings", 2)
QUORUMS = Rule("quorum", "Quorums", 3)
WRITE_BACK = Rule("quorum", "Write-back", 4)
TIMESTAMPS = Rule("quorum", "Timestamps", 5)
AVAILABILITY = Rule("quorum", "Availability", 6)
RETRIES = Rule("quorum", "Retries", 7)
DURABILITY = Rule("quorum", "Durability", 8)
LINEARIZABILITY = Rule("quorum", "Linearizability", section=INVARIANTS, guarantee="linearizability")

# ---- the replica ---------------------------------------------------------------------------------

KEEPS_HIGHEST = Requirement(
    REPLICAS,
    Kind.SAFETY,
    "For each key, a replica reports the entry with the highest timestamp that it has received, "
    "or ZERO and an empty value if it has none.",
    "linearizability",
)
REPLIES = Requirement(
    REPLICAS,
    Kind.PROGRESS,
    "A replica replies to every Query with QueryOk and to every Store with StoreOk, within 0.1 s.",
)
KEEPS_STRINGS = Requirement(
    STRINGS,
    Kind.SAFETY,
    "An operation on one key affects no other key.",
    "data integrity",
)
DURABLE = Requirement(
    DURABILITY,
    Kind.SAFETY,
    "Once a replica has acknowledged or reported an entry, it has that entry or a newer one, even "
    "after a crash or a power failure.",
    "durability",
)

# ---- the clerk -----------------------------------------------------------------------------------

WRITE_QUORUM = Requirement(
    QUORUMS,
    Kind.SAFETY,
    "A put returns only after W different replicas have acknowledged a Store of its value.",
    "linearizability",
)
READ_QUORUM = Requirement(
    QUORUMS,
    Kind.SAFETY,
    "A get returns only after R different replicas have replied to its own Query.",
    "linearizability",
)
FULL_QUORUM = Requirement(
    QUORUMS,
    Kind.DEVIATION,
    "An operation waits for R or W replicas, even if fewer would overlap with every other quorum.",
)
NEWEST_REPLY = Requirement(
    QUORUMS,
    Kind.SAFETY,
    "A get returns the value with the highest timestamp among its replies.",
    "linearizability",
)
FULL_WRITE_BACK = Requirement(
    WRITE_BACK,
    Kind.DEVIATION,
    "A get waits until W replicas have its value, even if fewer would overlap with every read quorum.",
)
WRITES_BACK = Requirement(
    WRITE_BACK,
    Kind.SAFETY,
    "A get returns a value only once it knows that W different replicas have that value's "
    "timestamp or a higher one.",
    "linearizability",
)
ORIGINAL_ENTRY = Requirement(
    WRITE_BACK,
    Kind.SAFETY,
    "A get writes a value back with that value's original timestamp.",
    "linearizability",
)
HIGHER_TIMESTAMP = Requirement(
    TIMESTAMPS,
    Kind.SAFETY,
    "A put's timestamp is higher than that of every operation on its key that returned before it "
    "began. Only the replies of R replicas are sure to include those timestamps.",
    "linearizability",
)
UNIQUE_TIMESTAMP = Requirement(
    TIMESTAMPS,
    Kind.SAFETY,
    "Different puts of a key have different timestamps, even if their clerks share a node, or "
    "a client has restarted.",
    "linearizability",
)
ONE_TIMESTAMP = Requirement(
    TIMESTAMPS,
    Kind.SAFETY,
    "A put uses one timestamp in all of its Store requests, including retries.",
    "linearizability",
)
AVAILABLE = Requirement(
    AVAILABILITY,
    Kind.PROGRESS,
    "An operation returns promptly if any R replicas answer its Query and any W its Store, "
    "whatever the other replicas do.",
)
RESENDS = Requirement(
    RETRIES,
    Kind.PROGRESS,
    "A waiting operation resends its request, and returns within 30 s once a quorum replies.",
)
NEVER_RAISES = Requirement(
    RETRIES,
    Kind.PROGRESS,
    "An operation waits until it has a quorum, and raises no exception.",
)

# ---- either program ------------------------------------------------------------------------------

LINEARIZABLE = Requirement(
    LINEARIZABILITY,
    Kind.SAFETY,
    "Operations appear to execute one at a time, each between its call and its return.",
    "linearizability",
)

# ---- hardening -----------------------------------------------------------------------------------

CANCELABLE = Requirement(
    TIMESTAMPS,
    Kind.PROGRESS,
    "An operation ends when it is canceled.",
    clause="Canceled operations",
)
RESENDS_OFTEN = Requirement(
    RETRIES,
    Kind.PROGRESS,
    "A waiting operation sends its request to each replica that hasn't replied at least every 2 s.",
    clause="Pace",
)
RATE = Requirement(
    RETRIES,
    Kind.COST,
    "An operation sends each replica at most 50 requests in any second.",
    clause="Pace",
)
STOPS = Requirement(
    RETRIES,
    Kind.COST,
    "A clerk stops sending an operation's requests within 5 s after it returns or is canceled.",
    clause="Finished operations",
)
