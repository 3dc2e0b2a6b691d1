"""The rules of the `storage` handout, and the requirements that the suite's checks cite."""

from autograder.testkit import Kind, Requirement, Rule

VERSIONS = Rule("storage", "Versions", 1)
THE_FILE = Rule("storage", "The file", 2)
DURABILITY = Rule("storage", "Durability", 3)
CORRUPTION = Rule("storage", "Corruption", 4)
EXCLUSIVE_ACCESS = Rule("storage", "Exclusive access", 5)
ERRORS = Rule("storage", "Errors", 6)

STORED_ENTRIES = Requirement(
    VERSIONS,
    Kind.SAFETY,
    "`get` and `items` return each key's last successful put, with a version that counts its puts.",
    "the correctness of reads",
)
LISTING = Requirement(
    VERSIONS,
    Kind.SAFETY,
    "`items` returns the entries with the prefix, in key order.",
    "the correctness of reads",
)
SNAPSHOT = Requirement(
    VERSIONS,
    Kind.SAFETY,
    "`items` returns the entries as of the time of the call.",
    "the correctness of reads",
    clause="Put during iteration",
)
KEY_ORDER = Requirement(VERSIONS, Kind.DEVIATION, "`items` returns the entries in key order.")
VERSION_CHECK = Requirement(
    VERSIONS,
    Kind.SAFETY,
    "A wrong version raises `PreconditionFailed`, and a missing key raises `KeyDoesNotExist`.",
    "the version check",
)
VALID_CALL = Requirement(
    VERSIONS, Kind.ERROR, "A put succeeds if it has the stored version, or version 0 for a new key."
)
LINEARIZABLE = Requirement(
    VERSIONS,
    Kind.SAFETY,
    "A put succeeds only with the stored version, and a get returns the last successful put.",
    "the version check",
)
THROUGHPUT = Requirement(
    VERSIONS,
    Kind.PROGRESS,
    "The server handles at least 40 requests per second.",
)

COMPLETE_FILE = Requirement(
    THE_FILE,
    Kind.SAFETY,
    "At every moment, `store.json` is complete and contains every acknowledged put.",
    "the file's integrity",
)
FORMAT = Requirement(
    THE_FILE, Kind.DEVIATION, "`store.json` has the format given in the docstring of `FileStorage`."
)
LAYOUT = Requirement(
    THE_FILE,
    Kind.DEVIATION,
    "`store.json` has sorted keys, an indent of 2 and no unnecessary escapes.",
    clause="Readable file",
)
FEW_FILES = Requirement(
    THE_FILE,
    Kind.COST,
    "The disk holds at most ten files, even after many kills.",
    clause="Leftover files",
)

REOPENED = Requirement(
    DURABILITY,
    Kind.SAFETY,
    "A newly opened storage has all stored entries, with their values and versions.",
    "durability",
)
CRASH_SAFE = Requirement(
    DURABILITY,
    Kind.SAFETY,
    "A crash loses no acknowledged put, and an interrupted put takes effect completely or not at "
    "all.",
    "durability",
)
DURABLE_READ = Requirement(
    DURABILITY,
    Kind.SAFETY,
    "An entry that the storage has returned survives a power failure, even if its put did not "
    "succeed.",
    "durability",
)
DURABLE_PUT = Requirement(
    DURABILITY,
    Kind.SAFETY,
    "`put` returns only when its entry is durable, whether or not a disk operation has failed.",
    "durability",
)
RESTARTS = Requirement(
    DURABILITY, Kind.PROGRESS, "After a crash, the storage opens again and serves its entries."
)

DAMAGE_DETECTED = Requirement(
    CORRUPTION,
    Kind.SAFETY,
    "The storage does not open on a corrupted file.",
    "corruption detection",
)
DAMAGE_PRESERVED = Requirement(
    CORRUPTION,
    Kind.SAFETY,
    "A corrupted file stays unchanged, so that someone can repair it.",
    "the preservation of corrupted files",
)
DAMAGE_REPORTED = Requirement(
    CORRUPTION, Kind.ERROR, "Opening a corrupted file raises `StorageDamaged`."
)
DAMAGE_NAMED = Requirement(CORRUPTION, Kind.DEVIATION, "`StorageDamaged` names the corrupted file.")
VALID_FILE = Requirement(
    CORRUPTION,
    Kind.ERROR,
    "The storage opens on an empty disk, and on any file that a `FileStorage` wrote.",
)

ONE_USER = Requirement(
    EXCLUSIVE_ACCESS,
    Kind.SAFETY,
    "While one storage object uses a disk, creating another raises `Unavailable`.",
    "exclusive access",
    clause="Second storage",
)
LOCK_FIRST = Requirement(
    EXCLUSIVE_ACCESS,
    Kind.SAFETY,
    "A storage has every entry that another storage put just before this one locked the disk.",
    "exclusive access",
    clause="Second storage",
)
RELEASED = Requirement(
    EXCLUSIVE_ACCESS,
    Kind.ERROR,
    "A disk that no storage uses can be opened, and `close` always releases the disk.",
)

FULL_DISK = Requirement(
    ERRORS, Kind.SAFETY, "A put that doesn't fit on the disk raises `Unavailable`.", "durability"
)
NO_EFFECT = Requirement(
    ERRORS,
    Kind.SAFETY,
    "A put raises `Unavailable` only if it has changed no entry, in memory or on the disk.",
    "the guarantee that a rejected put has no effect",
)
READ_ERROR = Requirement(
    ERRORS,
    Kind.SAFETY,
    "If `__init__` cannot read the file, it raises an exception instead of opening without the "
    "entries.",
    "durability",
    clause="Failing disk",
)
ERROR_TYPE = Requirement(
    ERRORS,
    Kind.ERROR,
    "A valid call fails only if the disk is full or has failed, with `Unavailable` or "
    "`StorageFailed`.",
)
