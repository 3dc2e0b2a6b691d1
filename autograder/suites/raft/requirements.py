"""The rules of the `raft` handout, and the requirements that the suite's checks cite.

A rule of the paper's Figure 2 cites the invariant that it protects, if the mistake is unsafe. A check
after a restart or a snapshot cites that invariant too, unless it can tell that this event did the harm.
"""

from autograder.base.failure import INVARIANTS
from autograder.testkit import Kind, Requirement, Rule

ELECTIONS = Rule("raft", "Elections", 1)
HEARTBEATS = Rule("raft", "Heartbeats", 2)
COMMANDS = Rule("raft", "Commands", 3)
CATCHING_UP = Rule("raft", "Catching up", 4)
STATE_MACHINE = Rule("raft", "The state machine", 5)
PERSISTENCE = Rule("raft", "Persistence", 6)
SNAPSHOTS = Rule("raft", "Snapshots", 7)
ELECTION_SAFETY = Rule("raft", "Election Safety", section=INVARIANTS)
LOG_MATCHING = Rule("raft", "Log Matching", section=INVARIANTS)
LEADER_COMPLETENESS = Rule("raft", "Leader Completeness", section=INVARIANTS)
STATE_MACHINE_SAFETY = Rule("raft", "State Machine Safety", section=INVARIANTS)

_GUARANTEES = {
    STATE_MACHINE: "exactly-once, in-order delivery of commands",
    PERSISTENCE: "durability",
    SNAPSHOTS: "the integrity of snapshots",
}


def _safety(rule: Rule, expected: str, *, clause: str = "") -> Requirement:
    guarantee = _GUARANTEES.get(rule, rule.title)
    return Requirement(rule, Kind.SAFETY, expected, guarantee, clause=clause)


ACTS_IN_TIME = Requirement(None, Kind.PROGRESS, "A server takes its next step in time.")
REPLIES = Requirement(
    None, Kind.PROGRESS, "A server replies to each request in time, without an error."
)

# ---- rule 1 --------------------------------------------------------------------------------------

STARTS_ELECTION = Requirement(
    ELECTIONS,
    Kind.PROGRESS,
    "A follower or candidate starts an election within 3 s, unless it grants a vote or receives a "
    "request from the current leader.",
)
REQUESTS_VOTES = Requirement(
    ELECTIONS,
    Kind.PROGRESS,
    "In each election, a candidate sends RequestVote with a new term and its own ID to every other "
    "server.",
)
RANDOM_TIMEOUT = Requirement(
    ELECTIONS,
    Kind.PROGRESS,
    "A server draws a new random election timeout each time.",
    clause="Random timeout",
)
GRANTS_VOTE = Requirement(
    ELECTIONS,
    Kind.PROGRESS,
    "A server has a new vote in each term. It grants that vote to the first candidate whose log "
    "is at least as up-to-date: by last term, and then by last index (§5.4.1). Otherwise a majority "
    "may never elect a leader.",
)
_LAST_ENTRY = "RequestVote carries the index and term of the last entry in the candidate's log."
CLAIMS_WHOLE_LOG = Requirement(
    ELECTIONS, Kind.PROGRESS, f"{_LAST_ENTRY} Otherwise a majority may never elect a leader."
)
VOTER_WAITS = Requirement(
    ELECTIONS,
    Kind.PROGRESS,
    "A server restarts its election timer when it grants a vote, and starts no election before "
    "the new timeout.",
)
WINS = Requirement(
    ELECTIONS,
    Kind.PROGRESS,
    "A candidate with the votes of a majority, counting its own, becomes the leader and sends heartbeats.",
)
ELECTS_LEADER = Requirement(
    ELECTIONS, Kind.PROGRESS, "A majority of servers that can communicate elects a leader in time."
)
KEEPS_LEADING = Requirement(
    ELECTIONS,
    Kind.PROGRESS,
    "A leader that reaches a majority stays the leader until it sees a later term.",
)
ADOPTS_TERM = Requirement(
    ELECTIONS,
    Kind.DEVIATION,
    "A server that sees a later term in a request or a reply first adopts that term and becomes a "
    "follower (Figure 2).",
)
REJECTS_OLD_TERM = Requirement(
    ELECTIONS,
    Kind.DEVIATION,
    "A server rejects a request of an earlier term, and replies with its own term (Figure 2).",
)
LEADS_ALONE = Requirement(
    ELECTIONS,
    Kind.PROGRESS,
    "The only server of a group elects itself.",
    clause="Group of one",
)

# ---- rule 2 --------------------------------------------------------------------------------------

KEEPS_CONTACT = Requirement(
    HEARTBEATS,
    Kind.PROGRESS,
    "A leader sends each follower a message at least every 0.5 s, or every 1.5 s while the "
    "follower does not reply.",
)
IDLE_RATE = Requirement(
    HEARTBEATS, Kind.COST, "An idle leader sends each follower at most 50 messages per second."
)
STEADY_HEARTBEATS = Requirement(
    HEARTBEATS,
    Kind.COST,
    "An idle leader sends each follower a message at least every 0.2 s, and at most 20 per second.",
    clause="Steady heartbeats",
)
FOLLOWS = Requirement(
    HEARTBEATS,
    Kind.PROGRESS,
    "A server follows the leader of the current term, and restarts its election timer at each of that "
    "leader's requests.",
    clause="Quiet followers",
)
STABLE_LEADER = Requirement(
    HEARTBEATS,
    Kind.PROGRESS,
    "Without faults, no server starts another election: neither a follower nor the leader itself.",
)

# ---- rule 3 --------------------------------------------------------------------------------------

ACCEPTS_COMMANDS = Requirement(
    COMMANDS, Kind.PROGRESS, "An elected server stays the leader, and its `submit` returns a Place."
)
COMMITS = Requirement(
    COMMANDS,
    Kind.PROGRESS,
    "A leader sends each command to its followers, and commits and applies it once a majority, "
    "counting the leader, stores it.",
)
SENDS_COMMIT_INDEX = Requirement(
    COMMANDS,
    Kind.PROGRESS,
    "A leader sends its commit index to every follower, so that they apply the command too.",
)
ALL_APPLY = Requirement(
    COMMANDS, Kind.PROGRESS, "All reachable servers apply a submitted command in time."
)
LATENCY = Requirement(
    COMMANDS,
    Kind.COST,
    "On a fast network, a leader that reaches a majority sends, commits and applies a command within "
    "30 ms.",
    clause="Low latency",
)
SENDS_ONCE = Requirement(
    COMMANDS,
    Kind.COST,
    "A leader stops sending an entry to a follower that has acknowledged it.",
    clause="Acknowledged entries",
)

# ---- rule 4 --------------------------------------------------------------------------------------

REPAIRS = Requirement(
    CATCHING_UP,
    Kind.PROGRESS,
    "A leader finds where a follower's log matches its own, and resends the missing entries or "
    "snapshot until the follower has them.",
)
REPAIR_COST = Requirement(
    CATCHING_UP,
    Kind.COST,
    "A leader and a lagging follower find where to resume in a few messages, for example with "
    "`Appended.next_index`.",
    clause="Short log",
)
VALID_NEXT_INDEX = Requirement(
    CATCHING_UP, Kind.DEVIATION, "A leader never moves a follower's nextIndex below 1."
)
ACCEPTS_ENTRIES = Requirement(
    CATCHING_UP,
    Kind.PROGRESS,
    "A follower accepts the current leader's AppendEntries if it has acknowledged the previous entry, "
    "or if prevLogIndex is 0.",
)

# ---- rule 5 --------------------------------------------------------------------------------------

APPLIES = Requirement(
    STATE_MACHINE, Kind.PROGRESS, "A server applies every command that it knows to be committed."
)
APPLIES_IN_ORDER = _safety(
    STATE_MACHINE,
    "The state machine receives each committed command once, unchanged and in log order.",
)
SKIPS_NO_OPS = _safety(
    STATE_MACHINE, "The state machine never receives a no-op entry.", clause="No-op entries"
)
TRUE_PLACE = _safety(
    STATE_MACHINE,
    "Each submitted command gets its own entry, and `submit` and `apply` both report that entry's "
    "index and term.",
)

# ---- rule 6 --------------------------------------------------------------------------------------

SAVES_TERM = _safety(
    PERSISTENCE,
    "Once a server has replied in a term, it recovers that term or a later one after any crash.",
)
SAVES_VOTE = _safety(
    PERSISTENCE, "Once a server has acted on its vote, it recovers that vote after any crash."
)
SAVES_ENTRIES = _safety(
    PERSISTENCE,
    "A server saves an entry or a snapshot before it acknowledges or counts it, and recovers it after "
    "a crash.",
)
FAILED_WRITE = _safety(
    PERSISTENCE,
    "A write that fails on a full disk leaves the log as it was, in memory too.",
    clause="Failed write",
)
REPORTS_FULL_DISK = Requirement(
    PERSISTENCE,
    Kind.DEVIATION,
    "A handler that cannot write to a full disk replies with the error Unavailable.",
    clause="Full disk",
)
RESUMES = Requirement(
    PERSISTENCE,
    Kind.PROGRESS,
    "A failed write has no effect, and the server resumes normal operation once its disk has space.",
    clause="Failed write",
)
TIMER_OUTLASTS = Requirement(
    PERSISTENCE,
    Kind.PROGRESS,
    "A failed write does not stop the election timer, so the server starts an election once its disk "
    "has space.",
    clause="Timers and tasks",
)
RESTARTS_AS_FOLLOWER = Requirement(
    PERSISTENCE,
    Kind.DEVIATION,
    "A server recovers its term, vote and log, but always restarts as a follower.",
)

# ---- rule 7 --------------------------------------------------------------------------------------

COMPACTS = Requirement(
    SNAPSHOTS,
    Kind.COST,
    "`compact` removes the snapshot's entries from memory and disk, and `log_size` counts only the "
    "remaining entries.",
)
LOG_SIZE = Requirement(
    SNAPSHOTS, Kind.DEVIATION, "`log_size` is the size of the log's entries on disk, in bytes."
)
TRUE_SNAPSHOT = _safety(
    SNAPSHOTS,
    "A server keeps a snapshot's data unchanged, together with the index and term of the last entry "
    "that it covers.",
)
NO_ROLLBACK = _safety(
    SNAPSHOTS,
    "A server never restores a snapshot that is older than its state machine.",
    clause="Old snapshot",
)
NO_NEEDLESS_RESTORE = Requirement(
    SNAPSHOTS, Kind.DEVIATION, "A server calls `restore` only if it has a snapshot."
)
RESTORES_AT_START = Requirement(
    SNAPSHOTS,
    Kind.DEVIATION,
    "A restarted server restores its latest snapshot before `__init__` returns.",
)
RESTORES = _safety(SNAPSHOTS, "A server restores its snapshot before it applies any later entry.")
KEEPS_SNAPSHOT = _safety(
    SNAPSHOTS,
    "A follower saves a snapshot before it acknowledges it, and restores it after a crash.",
)
LOG_AFTER_SNAPSHOT = _safety(
    SNAPSHOTS,
    "A snapshot replaces the log in one step and keeps its last entry's index and term. Later entries "
    "remain if and only if the log had that entry.",
)
ACCEPTS_AFTER_SNAPSHOT = Requirement(
    SNAPSHOTS,
    Kind.PROGRESS,
    "A follower knows the index and term of its snapshot's last entry, and lets a leader continue "
    "from there.",
)
SENDS_SNAPSHOT = Requirement(
    SNAPSHOTS,
    Kind.PROGRESS,
    "A leader sends its snapshot to a follower that needs compacted entries.",
)
APPLIES_ON_FULL_DISK = Requirement(
    SNAPSHOTS,
    Kind.PROGRESS,
    "A leader keeps committing and applying commands, even if `apply` raises Unavailable from "
    "`compact`.",
    clause="Compacting from apply",
)

# ---- Election Safety -----------------------------------------------------------------------------

ONE_LEADER = _safety(ELECTION_SAFETY, "Each term has at most one leader.")
LEADS_BY_MAJORITY = _safety(
    ELECTION_SAFETY,
    "A server acts as the leader only of a term in which a majority voted for it, and stops as soon "
    "as its term changes.",
)
ONE_VOTE = _safety(
    ELECTION_SAFETY, "A server votes for at most one candidate per term, which may be itself."
)
ONE_VOTE_DESPITE_FAULTS = _safety(
    ELECTION_SAFETY,
    "A server votes for at most one candidate per term. It saves the vote before it sends it, and "
    "keeps it until the term ends, despite any fault (rule 6).",
)
TERM_NEVER_DECREASES = _safety(ELECTION_SAFETY, "A server's term never decreases.")

# ---- Log Matching --------------------------------------------------------------------------------

SAME_ENTRIES = _safety(
    LOG_MATCHING,
    "Entries with the same index and term have the same command and the same previous entry.",
)
SENDS_OWN_LOG = _safety(
    LOG_MATCHING,
    "A leader sends the entries that directly follow prevLogIndex in its log, and prevLogTerm is the "
    "term of its entry at that index.",
)
CONSISTENCY_CHECK = _safety(
    LOG_MATCHING,
    "A follower rejects any AppendEntries, even a heartbeat, unless it has stored an entry with "
    "prevLogIndex and prevLogTerm.",
)
MERGES_ENTRIES = _safety(
    LOG_MATCHING,
    "A follower deletes a conflicting entry and all later ones for good, and appends each new entry "
    "once, unchanged.",
)
ONLY_LEADER_APPENDS = _safety(
    LOG_MATCHING, "`submit` appends nothing and returns None unless the server is the leader."
)

# ---- Leader Completeness -------------------------------------------------------------------------

LEADER_HAS_COMMITTED = _safety(
    LEADER_COMPLETENESS, "A committed entry is in the log of every leader of a later term."
)
ELECTION_RESTRICTION = _safety(
    LEADER_COMPLETENESS,
    "A server votes only for a candidate whose log is at least as up-to-date as the entries that it "
    "has stored: by last term, and then by last index (§5.4.1).",
)
CLAIMS_OWN_LOG = _safety(LEADER_COMPLETENESS, _LAST_ENTRY)
KEEPS_ENTRIES = _safety(
    LEADER_COMPLETENESS,
    "A server keeps every entry that it has acknowledged, in memory and on disk, unless the current "
    "leader sends a conflicting one.",
)
KEEPS_ENTRIES_AFTER_SNAPSHOT = _safety(
    LEADER_COMPLETENESS,
    "A snapshot removes only the entries up to its index. The acknowledged entries after it stay in "
    "the log, in memory and on disk.",
)
REJECTS_OLD_LEADER = _safety(
    LEADER_COMPLETENESS, "A server accepts no AppendEntries from the leader of an earlier term."
)
COMMITS_OWN_TERM = _safety(
    LEADER_COMPLETENESS,
    "A leader commits an entry of an earlier term only once a majority stores an entry of its own "
    "term (Figure 8).",
)

# ---- State Machine Safety ------------------------------------------------------------------------

SAME_COMMANDS = _safety(
    STATE_MACHINE_SAFETY, "All state machines apply the same commands in the same order."
)
COMMITS_BY_MAJORITY = _safety(
    STATE_MACHINE_SAFETY,
    "An entry is committed and applied only after a majority of all servers has acknowledged that "
    "entry in the leader's current term.",
)
APPLIES_ONLY_COMMITTED = _safety(
    STATE_MACHINE_SAFETY,
    "A follower applies entries only up to both leaderCommit and the last entry of a request that it "
    "accepted, which first replaces any conflicting entries.",
)

# A second vote in a term breaks one of these.
ABOUT_THE_VOTE = ONE_VOTE, ONE_VOTE_DESPITE_FAULTS, SAVES_VOTE
# A scripted test that cites one of these also lists the last changes to the server's log.
ABOUT_THE_LOG = {
    *(ACCEPTS_ENTRIES, MERGES_ENTRIES, KEEPS_ENTRIES, SAVES_ENTRIES, SAME_ENTRIES),
    *(APPLIES, APPLIES_IN_ORDER, APPLIES_ONLY_COMMITTED, SAME_COMMANDS, LEADER_HAS_COMMITTED),
    *(
        LOG_AFTER_SNAPSHOT,
        KEEPS_ENTRIES_AFTER_SNAPSHOT,
        NO_ROLLBACK,
        RESTORES,
        ACCEPTS_AFTER_SNAPSHOT,
    ),
}
