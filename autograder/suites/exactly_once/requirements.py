"""The rules of the `exactly_once` handout, and the requirements that the suite's checks cite."""

from autograder.base.failure import INVARIANTS
from autograder.testkit import Kind, Requirement, Rule

OPERATIONS = Rule("exactly_once", "Operations", 1)
EXACTLY_ONCE = Rule("exactly_once", "Exactly once", 2, guarantee="exactly-once execution")
CLERKS = Rule("exactly_once", "Clerks", 3)
RETRIES = Rule("exactly_once", "Retries", 4)
MEMORY = Rule("exactly_once", "Memory", 6)
NUMBERS = Rule("exactly_once", "Sequence numbers identify operations", section=INVARIANTS)
DUPLICATES = Rule("exactly_once", "Duplicates get the original result", section=INVARIANTS)
OLD_REQUESTS = Rule("exactly_once", "Old requests are never applied", section=INVARIANTS)

LINEARIZABLE = Requirement(
    EXACTLY_ONCE,
    Kind.SAFETY,
    "Each new operation of each clerk takes effect exactly once, at one instant between its call "
    "and its return.",
    "exactly-once execution",
)
TAKES_EFFECT = Requirement(
    EXACTLY_ONCE, Kind.PROGRESS, "An operation takes effect once, even while its replies are lost."
)
NEW_OPERATION = Requirement(
    EXACTLY_ONCE,
    Kind.ERROR,
    "A new operation has a higher number than the last one, and is never rejected as old.",
)
NO_ERROR = Requirement(
    OPERATIONS,
    Kind.ERROR,
    "A get, a put or an append succeeds for any key, even one that has never been set.",
)
RIGHT_VALUE = Requirement(
    OPERATIONS,
    Kind.SAFETY,
    "A get returns exactly the string that the key's puts and appends have built, and an append "
    "returns the value before it.",
    "linearizability",
)

# The server
IGNORES_DUPLICATE = Requirement(
    EXACTLY_ONCE,
    Kind.SAFETY,
    "The server never applies a duplicate of a put or an append.",
    "exactly-once execution",
)
ACCEPTS_NEW = Requirement(
    EXACTLY_ONCE,
    Kind.ERROR,
    "The server executes a request whose number is higher than all earlier ones of the same "
    "client.",
)
SAME_RESULT = Requirement(
    DUPLICATES,
    Kind.SAFETY,
    "A duplicate of an append is not applied again, and gets the original result.",
    "exactly-once execution",
)
ANSWERS_DUPLICATE = Requirement(
    DUPLICATES,
    Kind.ERROR,
    "The server repeats its reply to a clerk's latest request until that clerk's next request "
    "arrives.",
)
OLD_RESULT = Requirement(
    DUPLICATES,
    Kind.DEVIATION,
    "A duplicate of an old append is not applied, and gets OldRequest or the original result.",
)
IGNORES_OLD = Requirement(
    OLD_REQUESTS,
    Kind.SAFETY,
    "The server never applies a put or an append after a request of any type with a higher number "
    "from the same clerk.",
    "exactly-once execution",
)
SERVER_REPLIES = Requirement(
    None, Kind.PROGRESS, "The server replies to every request without delay."
)
BOUNDED_MEMORY = Requirement(
    MEMORY,
    Kind.COST,
    "Apart from the current values, the server keeps one small entry per clerk, however many "
    "requests it has sent, with at most the reply to its latest request.",
)
FREES_VALUES = Requirement(
    MEMORY,
    Kind.COST,
    "The server keeps no overwritten value, not even inside a saved request, reply or exception.",
    clause="Large values",
)
FREES_REPLIES = Requirement(
    MEMORY,
    Kind.COST,
    "The server frees overwritten values, and the reply to an append when its clerk's next "
    "request arrives, even if that is a get or skips a number.",
    clause="Large replies",
)
FORGETS_READERS = Requirement(
    MEMORY,
    Kind.COST,
    "The server keeps nothing for a clerk that has only called get.",
    clause="Readers",
)

# The clerk
UNIQUE_ID = Requirement(
    CLERKS,
    Kind.SAFETY,
    "Each clerk has a client ID that no other has had: in its process, in another one or before a "
    "restart.",
    "exactly-once execution",
)
NEW_AFTER_CANCEL = Requirement(
    CLERKS,
    Kind.SAFETY,
    "The call after a canceled operation is a new operation, with a higher sequence number.",
    "exactly-once execution",
    clause="Canceled calls",
)
NEW_NUMBER = Requirement(
    NUMBERS,
    Kind.SAFETY,
    "Each operation of a clerk has a higher sequence number than the one before.",
    "exactly-once execution",
)
NUMBERS_GETS = Requirement(
    NUMBERS,
    Kind.DEVIATION,
    "A get also has a new sequence number, so that the server can free the previous reply.",
)
KEEPS_ID = Requirement(
    MEMORY,
    Kind.COST,
    "A clerk uses one client ID for all its operations, so that the server keeps one entry for it.",
)
ENDS_WHEN_CANCELED = Requirement(
    CLERKS,
    Kind.PROGRESS,
    "An operation ends when the application cancels it.",
    clause="Canceled calls",
)
KEEPS_RETRYING = Requirement(
    RETRIES,
    Kind.PROGRESS,
    "The clerk retries until it receives a reply, and never raises CallTimeout.",
)
RETRY_INTERVAL = Requirement(
    RETRIES,
    Kind.PROGRESS,
    "The clerk retries within 5 s, keeps retrying, and returns when it receives a reply.",
)
SHORT_RETRY_INTERVAL = Requirement(
    RETRIES,
    Kind.PROGRESS,
    "The clerk retries at least every 5 s, however many attempts have failed.",
    clause="Long outage",
)
PACE = Requirement(
    RETRIES,
    Kind.COST,
    "If no message is lost or delayed, a clerk completes at least 50 operations per second.",
)
