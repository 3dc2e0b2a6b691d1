"""The rules of the `lease` handout, and the requirements that the suite's checks cite."""

from dataclasses import replace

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
WINS_FIRST = Requirement(
    DURATION,
    Kind.SAFETY,
    "An acquire returns only once the store has recorded this very acquisition.",
    "the lease's duration",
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
)
RELEASE_FREES = Requirement(
    EXPIRY,
    Kind.PROGRESS,
    "The holder's release frees the lease in the store, so that a waiting client acquires it "
    "within 5 s.",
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
MAYBE_NOT_APPLIED = Requirement(
    MAYBE,
    Kind.SAFETY,
    "A put that raises Maybe may have been rejected, so acquire finds out who holds the lease "
    "before it returns.",
    "the lease's duration",
)
# The same requirement, as the cause of two equal tokens.
MAYBE_EARNS_NO_TOKEN = replace(MAYBE_NOT_APPLIED, guarantee=HIGHER_TOKEN.guarantee)
MAYBE_APPLIED = Requirement(
    MAYBE,
    Kind.PROGRESS,
    "A put that raises Maybe may have been applied, and acquire then recognizes that it holds the "
    "lease.",
)
RELEASES_OWN = Requirement(
    RELEASE,
    Kind.SAFETY,
    "A release frees only this object's own acquisition, and never the lease of another holder.",
    "the lease's duration",
)
IDLE_RELEASE = Requirement(
    RELEASE, Kind.PROGRESS, "A release does nothing if this object doesn't hold the lease."
)
RELEASE_RETURNS = Requirement(
    RELEASE,
    Kind.PROGRESS,
    "A release returns once this object no longer holds the lease, even if another client holds "
    "it.",
)
CANCELS_SAFELY = Requirement(
    POLLING,
    Kind.SAFETY,
    "A canceled acquire never frees or takes a lease that another client holds.",
    "the lease's duration",
)
CANCEL_ENDS = Requirement(POLLING, Kind.PROGRESS, "A canceled acquire stops waiting for the lease.")
REQUEST_RATE = Requirement(
    POLLING, Kind.COST, "A waiting client sends the store at most 100 requests in any second."
)
INDEPENDENT_NAMES = Requirement(
    NAMES,
    Kind.PROGRESS,
    "Leases with different names never block each other, however similar the names are.",
)

# Causes that the lock's handout distinguishes, and this one does not; see `lock/explanations.py`.
ONE_HOLDER = NO_TAKEOVER = FULL_DURATION
UNIQUE_ID = RELEASE_COMPLETES = WINS_FIRST
