"""The rules of the `lease` handout, and the requirements that the suite's checks cite."""

from autograder.testkit import Kind, Requirement, Rule

DURATION = Rule("lease", "Duration", 1, guarantee="the lease's duration")
EXPIRY = Rule("lease", "Expiry", 2)
TOKENS = Rule("lease", "Tokens", 3)
MAYBE = Rule("lease", "Maybe", 4)
RELEASE = Rule("lease", "Release", 5)
POLLING = Rule("lease", "Polling", 7)
NAMES = Rule("lease", "Names and usage", 8)

FULL_DURATION = Requirement(
    DURATION,
    Kind.SAFETY,
    "A client takes over an unreleased lease only after that version of it has lasted the full "
    "duration, by the client's own monotonic clock.",
    "the lease's duration",
)
# The lease has lasted its duration since the holder's first put, so no harm is proven.
STILL_WAITS = Requirement(
    DURATION,
    Kind.DEVIATION,
    "A client waits until the holder's lease has lasted its full duration.",
)
ACQUIRES = Requirement(
    EXPIRY,
    Kind.PROGRESS,
    "A waiting client acquires a lease within 5 s of its release, or of its expiry by the "
    "client's own monotonic clock.",
)
KEEPS_POLLING = Requirement(
    EXPIRY,
    Kind.PROGRESS,
    "A waiting client polls at least every 5 s, so that it acquires a released lease in time.",
    clause="Long leases",
)
HIGHER_TOKEN = Requirement(
    TOKENS,
    Kind.SAFETY,
    "Each acquire returns a token of its own, which is higher than those of all earlier holders.",
    "the order of fencing tokens",
)
HANDLES_ERRORS = Requirement(
    MAYBE,
    Kind.ERROR,
    "Neither acquire nor release lets an exception of the clerk reach its caller.",
)
RELEASE_RETURNS = Requirement(
    RELEASE,
    Kind.PROGRESS,
    "A release returns once this object no longer holds the lease, even if another client holds "
    "it.",
)
CANCEL_ENDS = Requirement(
    RELEASE,
    Kind.PROGRESS,
    "A canceled acquire stops waiting for the lease.",
    clause="Canceled acquire",
)
NO_BUSY_LOOP = Requirement(
    POLLING,
    Kind.COST,
    "A waiting client sleeps between polls, and sends the store at most 1,500 requests per second.",
)
FEW_REQUESTS = Requirement(
    POLLING,
    Kind.COST,
    "A waiting client sends the store at most 100 requests in any second.",
    clause="Few requests",
)
INDEPENDENT_NAMES = Requirement(
    NAMES, Kind.PROGRESS, "Leases with different names never block each other."
)
SIMILAR_NAMES = Requirement(
    NAMES,
    Kind.PROGRESS,
    "Leases with different names never block each other, however similar the names are.",
    clause="Similar names",
)
