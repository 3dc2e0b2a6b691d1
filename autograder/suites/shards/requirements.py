"""The rules of the `shards` handout, and the requirements that the suite's checks cite."""

from autograder.base.failure import INVARIANTS
from autograder.testkit import Kind, Requirement, Rule

MOVE = Rule("shards", "How a shard moves", section="How a shard moves")
BALANCE = Rule("shards", "Balance", 1)
OWNERSHIP = Rule("shards", "Ownership", 2)
CONTENTS = Rule(
    "shards", "A shard moves with its values, its versions and its deduplication table", 3
)
NUMBERS = Rule("shards", "Configuration numbers", 4)
DELETION = Rule("shards", "Deleted keys and values", 5)
CLERK = Rule("shards", "The clerk", 6)
CONTROLLER = Rule("shards", "The controller", 7)
CRASHES = Rule("shards", "Controller crashes", 8)
CONCURRENCY = Rule("shards", "Concurrent controllers", 9)
LINEARIZABILITY = Rule("shards", "Linearizability", section=INVARIANTS)
NO_LOSS = Rule(
    "shards",
    "At most one owner, and no loss",
    section=INVARIANTS,
    guarantee="exclusive ownership of shards",
)

CONTROLLER_FILES = ("shards/mover.py",)
ASSIGNMENT_FILES = "shards/spread.py", "shards/mover.py"

# Assignment
BALANCED = Requirement(
    BALANCE,
    Kind.COST,
    "Each of the twelve shards belongs to a current group, and the groups' counts differ by at most one.",
)
FEW_MOVES = Requirement(
    BALANCE,
    Kind.COST,
    "A shard moves only if its group has left or has more than its share.",
    clause="Few moves",
)

# Servers
SERVES = Requirement(
    OWNERSHIP,
    Kind.PROGRESS,
    "A group executes gets and puts for every shard that it has installed and not frozen since, even "
    "if an earlier attempt got WrongGroup.",
)
REFUSES = Requirement(
    OWNERSHIP,
    Kind.SAFETY,
    "A get or put gets WrongGroup unless the group has the shard at that request's position in the log.",
    NO_LOSS.guarantee,
)
REPLIES = Requirement(
    OWNERSHIP,
    Kind.PROGRESS,
    "The leader replies to a request with its result, or with WrongGroup if the group lacks the shard.",
)
RESULT_FROM_LOG = Requirement(
    OWNERSHIP,
    Kind.SAFETY,
    "A server replies with a result only after the request's log entry has been applied.",
    "linearizability",
    clause="The log decides",
)
PASSES_ON_ERROR = Requirement(
    OWNERSHIP,
    Kind.DEVIATION,
    "A follower or a deposed leader passes on the log's error, so that the client tries another server.",
    clause="The log decides",
)
ACKNOWLEDGES = Requirement(
    MOVE,
    Kind.PROGRESS,
    "A group replies to a `Freeze` with the shard's state, and acknowledges an `Install` or a `Delete`.",
)
ACKNOWLEDGES_OLD = Requirement(
    NUMBERS,
    Kind.PROGRESS,
    "A group replies normally to a duplicate or late `Freeze`, `Install` or `Delete`. It may reply "
    "`WrongGroup` only once that move has ended.",
)
KEEPS_SERVING = Requirement(
    NUMBERS,
    Kind.PROGRESS,
    "A duplicate or late `Freeze` or `Delete` does not stop a group from serving a shard.",
)
IGNORES_OLD_STEP = Requirement(
    NUMBERS,
    Kind.SAFETY,
    "A duplicate or late `Freeze`, `Install` or `Delete` changes nothing, even after the shard is "
    "deleted.",
    "linearizability",
)
MOVES_DATA = Requirement(
    CONTENTS,
    Kind.SAFETY,
    "After an install, a shard has exactly the values, versions and deduplication table that it had "
    "at the freeze.",
    "linearizability",
)
PUT_ONCE = Requirement(
    CONTENTS,
    Kind.SAFETY,
    "A put is executed or rejected once, at any group, and a duplicate of a client's last put gets "
    "the same reply. WrongGroup does not count.",
    "exactly-once execution",
)
KEEPS_FROZEN_DATA = Requirement(
    NO_LOSS,
    Kind.SAFETY,
    "A shard reaches its new group with all its data, even if steps of a move are repeated or arrive "
    "late.",
    "the durability of shards",
)
LATEST_DATA = Requirement(
    LINEARIZABILITY,
    Kind.SAFETY,
    "A key reflects each successful put once, even after moves, snapshots and repeated requests.",
    "linearizability",
)
STORE_RESULT = Requirement(
    LINEARIZABILITY,
    Kind.SAFETY,
    "Gets and puts have the same results as in lab `kv`.",
    "linearizability",
)
RIGHT_REJECTION = Requirement(
    LINEARIZABILITY,
    Kind.DEVIATION,
    "A rejected put gets KeyDoesNotExist for a missing key, and PreconditionFailed for a wrong version.",
)
FREES_SPACE = Requirement(
    DELETION,
    Kind.COST,
    "After a `Delete`, the shard's keys and values take no space in snapshots.",
)

# Clerks
FINDS_SHARD = Requirement(
    CLERK,
    Kind.PROGRESS,
    "Once a reconfiguration has ended, a clerk finds the group that has the shard within 10 s, and "
    "passes on its result or rejection.",
)
KEEPS_TRYING = Requirement(
    CLERK,
    Kind.PROGRESS,
    "A clerk waits until a group serves the shard, and raises only that group's KeyDoesNotExist or "
    "PreconditionFailed.",
    clause="Waiting",
)
CLERK_RATE = Requirement(
    CLERK,
    Kind.COST,
    "A clerk pauses between its attempts, and sends at most 250 requests per second for one operation.",
    clause="Waiting",
)
NEW_NUMBER = Requirement(
    CLERK,
    Kind.SAFETY,
    "Each clerk has a unique name, even after a restart, and gives each new put a higher number.",
    "exactly-once execution",
    clause="Client name",
)
SAME_NUMBER = Requirement(
    CONTENTS,
    Kind.SAFETY,
    "Every attempt at a put has the same client name and number, so that the put is executed only once.",
    "exactly-once execution",
)
RETURNS_REPLY = Requirement(
    LINEARIZABILITY,
    Kind.SAFETY,
    "A clerk sends each operation as a new request, and returns the reply of the group that has the "
    "shard.",
    "linearizability",
)

# Controllers
STEP_ORDER = Requirement(
    MOVE,
    Kind.SAFETY,
    "A controller stores the new configuration, freezes the shard at the old group, installs that "
    "state at the new group, and only then deletes it.",
    "the durability of shards",
)
STEPS_HAPPEN = Requirement(
    MOVE,
    Kind.PROGRESS,
    "A controller stores the new configuration, sends `Freeze`, `Install` and `Delete`, and stores it "
    "again without `before`.",
)
DELETES = Requirement(
    MOVE,
    Kind.COST,
    "A controller removes `before` only after the old groups have acknowledged every `Delete`.",
)
STORES_CONFIG = Requirement(
    MOVE,
    Kind.DEVIATION,
    "A controller stores each new configuration as `Config.text()`, with a higher number and with the "
    "old one in `before`.",
)
HIGHER_NUMBER = Requirement(
    MOVE,
    Kind.SAFETY,
    "Each new configuration has a higher number, or else groups take its steps for duplicates.",
    "the durability of shards",
)
RETURNS = Requirement(
    CONTROLLER,
    Kind.PROGRESS,
    "`join` and `leave` raise no error, and return within 30 s once all groups reply.",
)
AWAITS_SHARDS = Requirement(
    CONTROLLER,
    Kind.PROGRESS,
    "A controller returns only when every shard is at its new owner and the configuration has no "
    "`before`.",
)
MAKES_CHANGE = Requirement(
    CONTROLLER,
    Kind.PROGRESS,
    "When it returns, `join` has added the group with the given servers unless it was a member, and "
    "`leave` has removed it.",
)
FINISHES = Requirement(
    CRASHES,
    Kind.PROGRESS,
    "`finish` completes any reconfiguration and returns, even after a timeout or Maybe, or if another "
    "controller completes it first.",
)
FINISHES_FIRST = Requirement(
    CRASHES,
    Kind.SAFETY,
    "A controller completes a stored reconfiguration, under its number, before it makes a change of "
    "its own.",
    "the durability of shards",
)
NO_OVERWRITE = Requirement(
    CONCURRENCY,
    Kind.SAFETY,
    "A controller's put uses the version of the configuration that it builds on, so it never "
    "overwrites a later one.",
    "agreement on the configuration",
)
KEEPS_ALL_CHANGES = Requirement(
    CONCURRENCY,
    Kind.DEVIATION,
    "Each controller makes its own change and no other, and starts over if another one's put wins.",
)

# The whole store
LINEARIZABLE = Requirement(
    LINEARIZABILITY,
    Kind.SAFETY,
    "To its clients, the store behaves like a single server.",
    "linearizability",
)
COMPLETES = Requirement(
    None,
    Kind.PROGRESS,
    "Every operation and every reconfiguration completes once the groups that it needs are up.",
)
UNAFFECTED = Requirement(
    CONTROLLER,
    Kind.PROGRESS,
    "A reconfiguration does not block operations on shards that do not move.",
    clause="Other shards",
)

# Hardening
BALANCES_MANY = Requirement(
    BALANCE,
    Kind.COST,
    "With more groups than shards, no group has two shards, and as few shards move as possible.",
    clause="Many groups",
)
REFUSAL_FROM_LOG = Requirement(
    OWNERSHIP,
    Kind.DEVIATION,
    "Only the log decides on WrongGroup, so a server does not reply with it from its own state.",
    clause="Early refusal",
)
ANY_STRING = Requirement(
    CONTENTS,
    Kind.SAFETY,
    "Any string, even the empty one, works as a key or a value, and survives moves and snapshots.",
    "linearizability",
    clause="Any string",
)
ONE_REQUEST = Requirement(
    CLERK,
    Kind.COST,
    "Once a clerk has found a shard, an operation takes one request to that group and none to the "
    "configuration store.",
    clause="Known shard",
)
FINDS_MOVING_SHARD = Requirement(
    CLERK,
    Kind.PROGRESS,
    "A clerk finds a shard at its old or its new group within 1 s, or within 3 s if a group is down.",
    clause="Moving shard",
)
AWAITS_FIRST_GROUP = Requirement(
    CLERK,
    Kind.PROGRESS,
    "A clerk waits until the first group has joined, and finds the shard within 1 s of its install.",
    clause="First group",
)
NEVER_GIVES_UP = Requirement(
    CLERK,
    Kind.PROGRESS,
    "A clerk waits as long as it takes, and completes its operation soon after the shard is available.",
    clause="Long wait",
)
OUTLASTS_OUTAGE = Requirement(
    CONTROLLER,
    Kind.PROGRESS,
    "A controller waits as long as it takes, and returns within 5 s after the group is back.",
    clause="Long outage",
)
NOT_REDONE = Requirement(
    CONCURRENCY,
    Kind.DEVIATION,
    "A controller never makes its change again after another one has undone it.",
    clause="Undone change",
)
LATE_RETURNS = Requirement(
    CONCURRENCY,
    Kind.PROGRESS,
    "Once others have completed its reconfiguration, a late controller returns, and does not wait for "
    "a group that has left.",
    clause="Group that has left",
)
