"""The time limits and rates of the Raft suite. Times are in seconds."""

# Limits that the student's servers must meet.
MAX_ELECTION_TIMEOUT = 3.0  # without a leader, after which a server must start an election
ELECTION_LIMIT = 5.0  # for a connected majority to elect a leader
LOSSY_ELECTION_LIMIT = 60.0  # the same if most votes are late or lost, so that many elections fail
APPLY_LIMIT = 2.0  # for a stable leader to commit a command and all servers to apply it
REPLY_LIMIT = 1.0  # for a server to reply to a request
MAX_SILENCE = 0.5  # between two messages from a leader to a follower
MAX_UNANSWERED_SILENCE = 1.5  # the same if the leader waits for a reply that does not come
MAX_IDLE_RATE = 50  # messages per second from an idle leader to a follower

# The tighter limits of the hardening step. Other tests use them only to time their own actions.
COMMIT_LIMIT = 0.03  # for a leader to apply a command on a fast network
MAX_HEARTBEAT_GAP = 0.2  # between two messages from a leader to a follower
MAX_HEARTBEAT_RATE = 20  # messages per second from an idle leader to a follower

# The timing of the tests themselves.
HEARTBEAT_INTERVAL = 0.05  # between two messages from a scripted leader
MARGIN = 0.1  # added to a time limit, because messages take time too
REACTION_TIME = 0.01  # for a server to react to a message
SLOW_REPLY = 0.18  # for a reply that is almost as late as the handout allows
LONG_OUTAGE = 20.0  # for a follower to return, after hundreds of requests to it have failed
ARRIVAL_WINDOW = 0.001  # for all messages that were sent together to arrive
