"""The rules of the `raft` handout, and the requirements that the suite's checks cite."""

from autograder.failure import INVARIANTS, Rule

ELECTIONS = Rule("raft", "Elections", 1)
HEARTBEATS = Rule("raft", "Heartbeats", 2)
COMMANDS = Rule("raft", "Commands", 3)
CATCHING_UP = Rule("raft", "Catching up", 4)
THE_STATE_MACHINE = Rule("raft", "The state machine", 5)
PERSISTENCE = Rule("raft", "Persistence", 6)
SNAPSHOTS = Rule("raft", "Snapshots", 7)
ELECTION_SAFETY = Rule("raft", "Election Safety", section=INVARIANTS)
LOG_MATCHING = Rule("raft", "Log Matching", section=INVARIANTS)
LEADER_COMPLETENESS = Rule("raft", "Leader Completeness", section=INVARIANTS)
STATE_MACHINE_SAFETY = Rule("raft", "State Machine Safety", section=INVARIANTS)
