"""The rules of the `lock` handout, and the requirements that the suite's checks cite."""

from dataclasses import replace
from typing import Protocol

from autograder.base.failure import INVARIANTS
from autograder.testkit import Kind, Requirement, Rule

PROGRESS_LIMIT = 5.0  # seconds to acquire a free lock or to release a held one
REPLIES = 30  # replies of a slow store by which a deadline is extended

MUTUAL_EXCLUSION = Rule("lock", "Mutual exclusion", 1)
PROGRESS = Rule("lock", "Progress", 2)
MAYBE = Rule("lock", "Maybe", 3)
CRASHED_HOLDER = Rule("lock", "A crashed holder keeps the lock", 4)
RELEASE = Rule("lock", "Release", 5)
POLLING = Rule("lock", "Polling", 6)
HOLDER_ID = Rule("lock", "The stored value identifies the holder", section=INVARIANTS)

ONE_HOLDER = Requirement(
    MUTUAL_EXCLUSION,
    Kind.SAFETY,
    "No client acquires a lock until its holder has called release.",
    "mutual exclusion",
)
WINS_FIRST = Requirement(
    MUTUAL_EXCLUSION,
    Kind.SAFETY,
    "An acquire returns only once the store names this Lock object, and no other, as the holder.",
    "mutual exclusion",
)
INDEPENDENT_NAMES = Requirement(
    MUTUAL_EXCLUSION,
    Kind.PROGRESS,
    "Locks with different names never block each other.",
    clause="Different names",
)
ACQUIRES = Requirement(
    PROGRESS,
    Kind.PROGRESS,
    "A waiting client acquires a free lock within 5 s, plus the time that the store takes.",
)
INDEPENDENT_STORES = Requirement(
    PROGRESS,
    Kind.PROGRESS,
    "Locks in different stores never block each other, even if they have the same name.",
    clause="Different stores",
)
FINISHES = Requirement(
    None,
    Kind.PROGRESS,
    "Locks change hands quickly enough for all clients to finish before the test's deadline.",
)
KEEPS_POLLING = Requirement(
    PROGRESS,
    Kind.PROGRESS,
    "A waiting client polls at least every 5 s, so that it acquires a released lock in time.",
)
HANDLES_ERRORS = Requirement(
    MAYBE,
    Kind.ERROR,
    "Neither acquire nor release lets an exception of the clerk reach its caller.",
)
# Without a Maybe, the mistake may be a wrong version as well as a missing `except`.
NO_DEFINITE_ERROR = Requirement(None, Kind.ERROR, HANDLES_ERRORS.expected)
MAYBE_NOT_APPLIED = Requirement(
    MAYBE,
    Kind.SAFETY,
    "A put that raises Maybe may have been rejected, so acquire finds out who holds the lock "
    "before it returns.",
    "mutual exclusion",
)
MAYBE_APPLIED = Requirement(
    MAYBE,
    Kind.PROGRESS,
    "A put that raises Maybe may have been applied, and acquire then recognizes that it holds the "
    "lock.",
)
NO_TAKEOVER = Requirement(
    CRASHED_HOLDER,
    Kind.SAFETY,
    "A lock stays held even if its holder has crashed or has discarded the Lock object.",
    "mutual exclusion",
)
RELEASES_OWN = Requirement(
    RELEASE,
    Kind.SAFETY,
    "A release frees only this object's own acquisition, and never the lock of another holder.",
    "mutual exclusion",
)
RELEASE_COMPLETES = Requirement(
    RELEASE,
    Kind.SAFETY,
    "A release returns only after its put has reached the store, so that the put cannot free a "
    "later acquisition.",
    "mutual exclusion",
    clause="Finished release",
)
CANCELS_SAFELY = Requirement(
    RELEASE,
    Kind.SAFETY,
    "A canceled acquire never frees or overwrites a lock that another acquire has obtained.",
    "mutual exclusion",
    clause="Canceled acquire",
)
CANCEL_ENDS = Requirement(RELEASE, Kind.PROGRESS, "A canceled acquire stops waiting for the lock.")
RELEASE_FREES = Requirement(
    RELEASE,
    Kind.PROGRESS,
    "When the holder's release returns, the lock is free in the store or has passed to another "
    "client.",
    clause="Finished release",
)
REPEATED_RELEASE_FREES = Requirement(
    RELEASE,
    Kind.PROGRESS,
    "A canceled release may not have freed the lock, so a repeated one returns only once it is free "
    "or has passed to another client.",
    clause="Canceled release",
)
IDLE_RELEASE = Requirement(
    RELEASE, Kind.PROGRESS, "A release does nothing if this object doesn't hold the lock."
)
RELEASE_RETURNS = Requirement(
    RELEASE,
    Kind.PROGRESS,
    "A release returns within 5 s, plus the time that the store takes.",
)
REQUEST_RATE = Requirement(
    POLLING, Kind.COST, "A waiting client sends the store at most 200 requests in any second."
)
PACE = Requirement(
    POLLING,
    Kind.COST,
    "Ten clients that each hold the lock for 10 ms together acquire it at least five times per "
    "second.",
)
STORES_ID = Requirement(
    HOLDER_ID,
    Kind.DEVIATION,
    "Each Lock object stores an ID that no other has, in its own process or in another.",
)
# The same requirement, as the cause of two observed holders.
UNIQUE_ID = replace(STORES_ID, kind=Kind.SAFETY, guarantee="mutual exclusion")


class SharedRequirements(Protocol):
    """The names that the `requirements` modules of both `lock` and `lease` define."""

    ACQUIRES: Requirement
    CANCEL_ENDS: Requirement
    CANCELS_SAFELY: Requirement
    HANDLES_ERRORS: Requirement
    IDLE_RELEASE: Requirement
    INDEPENDENT_NAMES: Requirement
    KEEPS_POLLING: Requirement
    MAYBE_APPLIED: Requirement
    MAYBE_NOT_APPLIED: Requirement
    NO_TAKEOVER: Requirement
    ONE_HOLDER: Requirement
    RELEASE_COMPLETES: Requirement
    RELEASE_FREES: Requirement
    RELEASE_RETURNS: Requirement
    RELEASES_OWN: Requirement
    REQUEST_RATE: Requirement
    UNIQUE_ID: Requirement
    WINS_FIRST: Requirement
