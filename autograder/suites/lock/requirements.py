"""The rules of the `lock` handout, and the requirements that the suite's checks cite."""

from dataclasses import replace
from typing import Protocol

from autograder.base.failure import INVARIANTS
from autograder.testkit import Kind, Requirement, Rule

PROGRESS_LIMIT = 5.0  # seconds to acquire a free lock or to release a held one
BUSY_RATE = 1_500  # requests per second that only a client without any sleep exceeds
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
INDEPENDENT_NAMES = Requirement(
    MUTUAL_EXCLUSION,
    Kind.PROGRESS,
    "Locks with different names never block each other.",
    clause="Different names",
)
SIMILAR_NAMES = Requirement(
    MUTUAL_EXCLUSION,
    Kind.PROGRESS,
    "Locks with different names never block each other, however similar the names are.",
    clause="Similar names",
)
ACQUIRES = Requirement(
    PROGRESS,
    Kind.PROGRESS,
    "A waiting client acquires a free lock within 5 s, plus the time that the store takes.",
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
NO_TAKEOVER = Requirement(
    CRASHED_HOLDER,
    Kind.SAFETY,
    "A lock stays held even if its holder has crashed.",
    "mutual exclusion",
)
CANCEL_ENDS = Requirement(
    RELEASE,
    Kind.PROGRESS,
    "A canceled acquire stops waiting for the lock.",
    clause="Canceled acquire",
)
RELEASE_FREES = Requirement(
    RELEASE,
    Kind.PROGRESS,
    "When the holder's release returns, the lock is free in the store or has passed to another "
    "client.",
)
REPEATED_RELEASE_FREES = Requirement(
    RELEASE,
    Kind.PROGRESS,
    "A canceled release may not have freed the lock, so a repeated one returns only once it is free "
    "or has passed to another client.",
    clause="Canceled release",
)
RELEASE_RETURNS = Requirement(
    RELEASE,
    Kind.PROGRESS,
    "A release returns within 5 s, plus the time that the store takes.",
)
NO_BUSY_LOOP = Requirement(
    POLLING,
    Kind.COST,
    "A waiting client sleeps between polls, and sends the store at most 1,500 requests per second.",
)
FEW_REQUESTS = Requirement(
    POLLING,
    Kind.COST,
    "A waiting client sends the store at most 200 requests in any second.",
    clause="Few requests",
)
PACE = Requirement(
    POLLING,
    Kind.COST,
    "Ten clients that each hold the lock for 10 ms together acquire it at least five times in 20 s.",
)
QUICK_TURNS = Requirement(
    POLLING,
    Kind.COST,
    "Ten clients that each hold the lock for 10 ms together acquire it at least five times per "
    "second.",
    clause="Quick turns",
)
STORES_ID = Requirement(
    HOLDER_ID,
    Kind.DEVIATION,
    "Each Lock object stores an ID that no other has, in its own process or in another.",
)
MANY_IDS = replace(STORES_ID, rule=MUTUAL_EXCLUSION, clause="Many objects")


class SharedRequirements(Protocol):
    """The names that the `requirements` modules of both `lock` and `lease` define."""

    ACQUIRES: Requirement
    CANCEL_ENDS: Requirement
    FEW_REQUESTS: Requirement
    HANDLES_ERRORS: Requirement
    KEEPS_POLLING: Requirement
    NO_BUSY_LOOP: Requirement
    RELEASE_RETURNS: Requirement
