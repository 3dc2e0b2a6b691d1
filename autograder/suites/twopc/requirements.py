"""The rules of the `twopc` handout, and the requirements that the suite's checks cite.

The monitors stop a half-applied commit at its first wrong message, so a failure of atomicity cites the
numbered rule that the message breaks.
"""

from autograder.base.failure import INVARIANTS
from autograder.testkit import Kind, Requirement, Rule

VOTES = Rule("twopc", "Votes", 1)
READS_AND_WRITES = Rule("twopc", "Reads and writes", 2)
BINDING = Rule("twopc", "A yes vote is binding", 3)
DUPLICATES = Rule("twopc", "Duplicate and late requests", 4)
LOG = Rule("twopc", "Only the log changes a group's state", 5)
PHASE_1 = Rule("twopc", "Phase 1", 6)
ONE_DECISION = Rule("twopc", "One decision", 7)
PHASE_2 = Rule("twopc", "Phase 2", 8)
CLERK = Rule("twopc", "The clerk", 9)
RECOVERY = Rule("twopc", "Recovery", 10)
BOUNDED_STATE = Rule("twopc", "Bounded state", 11)
FAILOVER = Rule("twopc", "Failover", 12)
SERIALIZABILITY = Rule(
    "twopc", "Strict serializability", section=INVARIANTS, guarantee="serializability"
)
PROGRESS = Rule("twopc", "Progress", section=INVARIANTS)

# ---- the participant -----------------------------------------------------------------------------

VOTES_NO = Requirement(
    VOTES,
    Kind.SAFETY,
    "A group votes no if a checked version is not current, or if a prepared transaction holds a "
    "conflicting lock.",
    "serializability",
)
VOTES_YES = Requirement(
    VOTES,
    Kind.PROGRESS,
    "A group votes yes on a new transaction if its versions are current and no lock conflicts. "
    "Locks last only from a yes vote until the Commit or Abort (rule 2).",
)
REPLIES = Requirement(
    VOTES,
    Kind.PROGRESS,
    "A group's leader answers each request within 0.1 s, and a Prepare always with a vote.",
)
COMMITTED_VALUE = Requirement(
    READS_AND_WRITES,
    Kind.SAFETY,
    "Get returns the committed value and version. Only Commit changes them, once for each "
    "transaction.",
    "serializability",
)
HIDES_LOCKED_KEY = Requirement(
    READS_AND_WRITES,
    Kind.SAFETY,
    "Get fails with TransactionConflict from a writer's yes vote until that writer's decision.",
    "serializability",
)
READABLE = Requirement(
    READS_AND_WRITES,
    Kind.PROGRESS,
    "Get fails with TransactionConflict only between a writer's yes vote and its Commit or Abort, "
    "and otherwise returns a value.",
)
KEEPS_LOCKS = Requirement(
    BINDING,
    Kind.SAFETY,
    "After a yes vote, a group keeps the transaction's locks until its own decision arrives.",
    "serializability",
)
SAME_VOTE = Requirement(
    DUPLICATES,
    Kind.PROGRESS,
    "Until the decision arrives, a duplicate Prepare gets the same vote as the original.",
)
LATE_PREPARE = Requirement(
    DUPLICATES,
    Kind.PROGRESS,
    "Once its decision has arrived, a transaction holds no locks, even if a Prepare follows.",
)
ACKNOWLEDGES = Requirement(
    DUPLICATES,
    Kind.PROGRESS,
    "A group acknowledges every Commit and Abort, even a duplicate or an Abort of an unknown "
    "transaction.",
)
DURABLE_LOCKS = Requirement(
    LOG,
    Kind.SAFETY,
    "A prepared transaction's locks survive restarts, snapshots and changes of leader.",
    "serializability",
)
ONLY_LEADER = Requirement(
    LOG,
    Kind.SAFETY,
    "Only a leader with a majority votes, acknowledges a decision or returns a value.",
    "serializability",
)
REDIRECTS = Requirement(
    LOG,
    Kind.DEVIATION,
    "A server that does not lead replies with the error that Log.submit raises.",
)

# ---- the coordinator -----------------------------------------------------------------------------

ADDRESSES = Requirement(
    PHASE_1,
    Kind.DEVIATION,
    "The coordinator sends only Prepare, Commit and Abort, with the ID from the Transact, and it "
    "asks only the groups that store its keys to vote.",
)
WHOLE_SHARE = Requirement(
    PHASE_1,
    Kind.SAFETY,
    "A Prepare carries exactly its group's checks and writes.",
    "serializability",
)
ONLY_SHARE = Requirement(PHASE_1, Kind.DEVIATION, "A Prepare carries only its own group's checks.")
ONLY_PARTICIPANTS = Requirement(
    PHASE_1,
    Kind.DEVIATION,
    "A group receives only the writes and the decisions that concern its own keys.",
    clause="Needless messages",
)
UNANIMOUS = Requirement(
    PHASE_1,
    Kind.SAFETY,
    "The coordinator commits only after a yes vote from every group at which the transaction "
    "reads or writes.",
    "atomicity",
)
JUSTIFIED_ABORT = Requirement(
    PHASE_1,
    Kind.PROGRESS,
    "The coordinator aborts only after a no vote, after 1 s without a vote, or after a crash or "
    "change of leader.",
    clause="Needless aborts",
)
ASKS = Requirement(
    PHASE_1,
    Kind.PROGRESS,
    "The coordinator gets a vote from the leader of each of the transaction's groups.",
)
DECIDES = Requirement(
    PHASE_1,
    Kind.PROGRESS,
    "The coordinator replies with an outcome within 10 s, even if a vote never arrives.",
)
FINAL = Requirement(
    ONE_DECISION,
    Kind.SAFETY,
    "A transaction has one decision, which every group and every reply to the client gets.",
    "atomicity",
)
REPEATS_OUTCOME = Requirement(
    ONE_DECISION,
    Kind.PROGRESS,
    "A duplicate Transact for a decided transaction gets its outcome within 1 s.",
)
REPLIES_PROMPTLY = Requirement(
    PHASE_2,
    Kind.PROGRESS,
    "If the groups vote at once, the coordinator replies with the outcome within 1 s.",
)
DELIVERS = Requirement(
    PHASE_2,
    Kind.PROGRESS,
    "The coordinator promptly sends the decision to every group that was sent a Prepare and did not "
    "vote no, and resends it until that group acknowledges it.",
)
FINAL_AFTER_RESTART = Requirement(
    RECOVERY,
    Kind.SAFETY,
    "A decision that anyone has been sent stays the same after a restart (rule 7 across crashes).",
    "atomicity",
)
FINISHES_AFTER_RESTART = Requirement(
    RECOVERY,
    Kind.PROGRESS,
    "Within 10 s, a restarted coordinator sends each reachable group the decision on every open "
    "transaction, and it answers each Transact (rules 6 to 8 across crashes).",
)
FINAL_AFTER_FAILOVER = Requirement(
    FAILOVER,
    Kind.SAFETY,
    "Old and new leaders all send the same decision (rule 7 across changes of leader).",
    "atomicity",
)
FINISHES_AFTER_FAILOVER = Requirement(
    FAILOVER,
    Kind.PROGRESS,
    "Within 10 s, a new or reelected leader sends each reachable group the decision on every open "
    "transaction, and it answers each Transact (rules 6 to 8 across changes of leader).",
)
KEEPS_RUNNING = Requirement(
    FAILOVER, Kind.PROGRESS, "A server keeps running, whether or not it is the leader."
)

# ---- the clerk -----------------------------------------------------------------------------------

UNIQUE_ID = Requirement(
    CLERK,
    Kind.SAFETY,
    "Each transaction has its own ID: its clerk's unique name, and an increasing number.",
    "atomicity",
)
POSITIVE_NUMBER = Requirement(
    CLERK, Kind.DEVIATION, "A clerk's transaction numbers are positive.", clause="One name"
)
ONE_NAME = Requirement(
    CLERK, Kind.COST, "A clerk uses one name for all of its transactions.", clause="One name"
)
SAME_TRANSACT = Requirement(
    CLERK,
    Kind.SAFETY,
    "commit sends its arguments in one Transact, and resends that same request until it learns "
    "the outcome.",
    "atomicity",
)
TRUE_OUTCOME = Requirement(
    CLERK,
    Kind.SAFETY,
    "commit raises TransactionConflict if and only if the coordinator reports an abort.",
    "atomicity",
)
TRUE_VALUE = Requirement(
    CLERK,
    Kind.SAFETY,
    "get returns the value and version in the group's reply to this call.",
    "serializability",
)
RETRIES = Requirement(
    CLERK,
    Kind.PROGRESS,
    "A clerk never gives up, and returns within 10 s once a reply is available.",
)
ROUTES = Requirement(
    CLERK, Kind.PROGRESS, "A clerk sends Get to the key's group, and Transact to the coordinator."
)
RATE = Requirement(CLERK, Kind.COST, "A waiting clerk sends at most 500 requests per second.")

# ---- any program ---------------------------------------------------------------------------------

WELL_FORMED = Requirement(None, Kind.ERROR, "Requests and replies are those of messages.py.")
BOUNDED = Requirement(
    BOUNDED_STATE,
    Kind.COST,
    "Finished transactions leave only one record per client in a snapshot.",
    clause="One record",
)
BLOCKS = Requirement(
    RECOVERY,
    Kind.SAFETY,
    "While the coordinator is down, a get of a key that a prepared transaction writes must wait.",
    "serializability",
)
SERIALIZABLE = Requirement(
    SERIALIZABILITY,
    Kind.SAFETY,
    "Committed transactions and gets appear to run one at a time, each between its call and its "
    "return, and aborted transactions have no effect.",
    "serializability",
)
ENDS = Requirement(
    PROGRESS,
    Kind.PROGRESS,
    "Once the faults are over, every transaction commits or aborts, and its locks are released.",
)
COMMITS = Requirement(
    PROGRESS, Kind.PROGRESS, "A transaction commits unless it meets a conflict or a fault."
)
