"""The rules of the `kv` handout, and the requirements that the suite's checks cite."""

from autograder.base.failure import INVARIANTS
from autograder.testkit import Kind, Requirement, Rule

_ACCURACY = "the accuracy of reported outcomes"

VERSIONS = Rule("kv", "Versions", 1)
CONDITIONAL_PUTS = Rule("kv", "Conditional puts", 2)
RETRIES = Rule("kv", "Retries", 3)
MAYBE = Rule("kv", "Maybe", 4)
STRINGS = Rule("kv", "Strings", 5)
MEMORY = Rule("kv", "Memory", 6)
OUTCOMES = Rule("kv", "Outcomes are accurate", section=INVARIANTS, guarantee=_ACCURACY)
READS = Rule("kv", "Reads are never stale", section=INVARIANTS)
ONE_VALUE = Rule("kv", "Each version has one value", section=INVARIANTS)

LINEARIZABLE = Requirement(
    None,
    Kind.SAFETY,
    "Each operation appears to take effect at one instant between its call and its return.",
    "linearizability",
)
DOCUMENTED_OUTCOME = Requirement(
    None,
    Kind.ERROR,
    "An operation returns its result, or raises the error that the handout specifies.",
)
RIGHT_REJECTION = Requirement(
    CONDITIONAL_PUTS,
    Kind.DEVIATION,
    "A rejected put raises KeyDoesNotExist if the key is missing, and PreconditionFailed if it "
    "has a different version.",
)
MISSING_KEY = Requirement(
    VERSIONS,
    Kind.SAFETY,
    "A get raises KeyDoesNotExist if and only if no put of the key has succeeded.",
    "linearizability",
)

# The server
CURRENT_ENTRY = Requirement(
    VERSIONS,
    Kind.SAFETY,
    "A get returns the value of the key's last successful put, and a version that counts the "
    "key's successful puts.",
    "linearizability",
)
VERSION_CHECK = Requirement(
    CONDITIONAL_PUTS,
    Kind.SAFETY,
    "A put succeeds if and only if it specifies the key's version, or 0 for a missing key. Each "
    "successful put, and nothing else, adds 1 to the version.",
    "linearizability",
)
LAST_ACCEPTED_VALUE = Requirement(
    CONDITIONAL_PUTS,
    Kind.SAFETY,
    "A successful put sets the value, and a rejected put changes nothing.",
    "linearizability",
)
ATOMIC_WRITE = Requirement(
    VERSIONS,
    Kind.SAFETY,
    "A get during a put returns the whole old value and version, or the whole new ones.",
    "linearizability",
)
ONE_WINNER = Requirement(
    ONE_VALUE,
    Kind.SAFETY,
    "Of concurrent puts with the same version, only one succeeds, because the version check "
    "and the write are one atomic step.",
    "linearizability",
)
SERVER_REPLIES = Requirement(
    None, Kind.PROGRESS, "The server replies to every request without delay."
)
BOUNDED_MEMORY = Requirement(
    MEMORY,
    Kind.COST,
    "The server keeps only each key's latest value and version: no overwritten values, and "
    "nothing about clients or earlier requests.",
)

# The clerk
KEEPS_RETRYING = Requirement(
    RETRIES,
    Kind.PROGRESS,
    "The clerk retries until it receives a reply, and never raises CallTimeout.",
)
RETRY_INTERVAL = Requirement(
    RETRIES, Kind.PROGRESS, "The clerk waits at most 10 s between two attempts."
)
FINISHES = Requirement(
    RETRIES,
    Kind.PROGRESS,
    "An operation ends once messages get through: the clerk keeps retrying, the server replies, "
    "and the clerk stops at a result or a rejection.",
)
ENDS_AT_REPLY = Requirement(
    RETRIES, Kind.PROGRESS, "An operation ends once it has received a result or a rejection."
)
OWN_REQUEST = Requirement(
    RETRIES,
    Kind.SAFETY,
    "Each operation sends and retries its own request, even if another one is in progress.",
    "linearizability",
)
REQUEST_RATE = Requirement(
    RETRIES, Kind.COST, "The clerk sends at most 200 requests per second for one operation."
)
ONE_REQUEST = Requirement(
    RETRIES,
    Kind.COST,
    "If no message is lost and replies arrive within 10 ms, an operation takes one request.",
    clause="No losses",
)
ONLY_PUT = Requirement(
    RETRIES,
    Kind.DEVIATION,
    "A put sends a Put and no other request, and leaves the version check to the server.",
)
PACE = Requirement(
    RETRIES,
    Kind.COST,
    "If no message is lost, a clerk completes at least 50 operations per second.",
    clause="No losses",
)
MAYBE_AFTER_RETRY = Requirement(
    MAYBE,
    Kind.SAFETY,
    "If one attempt at a put has no reply and another is rejected, the clerk raises Maybe, "
    "because it can't tell whether the put was applied.",
    _ACCURACY,
)
NO_GUESS = Requirement(
    MAYBE,
    Kind.DEVIATION,
    "A put reports the reply to its Put, and raises Maybe if a retry is rejected, even if it could "
    "guess the outcome.",
)
NO_MAYBE_FOR_GET = Requirement(
    MAYBE, Kind.ERROR, "A get never raises Maybe.", clause="Known outcomes"
)
NO_NEEDLESS_MAYBE = Requirement(
    MAYBE,
    Kind.DEVIATION,
    "A put raises Maybe only if one attempt has had no reply in time, and another was rejected.",
    clause="Known outcomes",
)
NO_MAYBE_AFTER_SUCCESS = Requirement(
    MAYBE,
    Kind.DEVIATION,
    "A put that receives PutOk returns normally, even if it was retried.",
    clause="Known outcomes",
)
NO_MAYBE_WITHOUT_RETRY = Requirement(
    MAYBE,
    Kind.DEVIATION,
    "A put that was sent once and rejected raises the server's error, and not Maybe.",
    clause="Known outcomes",
)
RIGHT_ERROR = Requirement(
    MAYBE,
    Kind.DEVIATION,
    "An operation reports the server's reply, except that a rejected retry of a put raises Maybe.",
)
SAME_REQUEST = Requirement(
    OUTCOMES,
    Kind.SAFETY,
    "Every attempt at an operation sends exactly the caller's arguments.",
    _ACCURACY,
)
REPORTS_REPLY = Requirement(
    OUTCOMES,
    Kind.SAFETY,
    "A put returns normally if and only if it has received PutOk, and raises only a rejection "
    "that it has received.",
    _ACCURACY,
)
FRESH_READ = Requirement(
    READS,
    Kind.SAFETY,
    "A get returns exactly the value and version in the server's reply to a request that was sent "
    "after the get began.",
    "linearizability",
)

# Hardening
OPEN_AFTER_UNAVAILABLE = Requirement(
    MAYBE,
    Kind.SAFETY,
    "A put never raises Unavailable after an attempt that had no reply, because that attempt may "
    "have been applied.",
    _ACCURACY,
    clause="Busy server",
)
SHORT_RETRY_INTERVAL = Requirement(
    RETRIES,
    Kind.PROGRESS,
    "The clerk waits at most 5 s between two attempts.",
    clause="Long outage",
)
LOW_REQUEST_RATE = Requirement(
    RETRIES,
    Kind.COST,
    "The clerk sends at most 50 requests per second for one operation.",
    clause="Long outage",
)
LOSSY_PACE = Requirement(
    RETRIES,
    Kind.COST,
    "If every tenth message is lost, a clerk completes 3 operations every 2 s, so each "
    "operation's first retries come within 1 s.",
    clause="Frequent losses",
)
FAST_PACE = Requirement(
    RETRIES,
    Kind.COST,
    "Once no message is lost any more, a clerk completes at least 200 operations per second.",
    clause="Frequent losses",
)
