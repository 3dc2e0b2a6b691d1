"""The rules of the `gossip` handout, and the requirements that the suite's checks cite."""

from autograder.failure import Rule

GENERAL_NODES = Rule("gossip", "Nodes", 1, "General rules")
GENERAL_THE_NETWORK = Rule("gossip", "The network", 2, "General rules")
GENERAL_CRASHES = Rule("gossip", "Crashes", 3, "General rules")
GENERAL_ACKNOWLEDGMENTS = Rule("gossip", "Acknowledgments", 4, "General rules")
GENERAL_TOTAL_AVAILABILITY = Rule("gossip", "Total availability", 5, "General rules")
GENERAL_SERVICES = Rule("gossip", "Services", 6, "General rules")
UNIQUE_UNIQUENESS = Rule("gossip", "Uniqueness", 1, "Unique ids")
UNIQUE_AVAILABILITY = Rule("gossip", "Availability", 2, "Unique ids")
BROADCAST_TOPOLOGY = Rule("gossip", "Topology", 1, "Broadcast")
BROADCAST_READS = Rule("gossip", "Reads", 2, "Broadcast")
BROADCAST_EVENTUAL_DELIVERY = Rule("gossip", "Eventual delivery", 3, "Broadcast")
BROADCAST_DURABILITY = Rule("gossip", "Durability", 4, "Broadcast")
BROADCAST_NO_BROADCAST_STORMS = Rule("gossip", "No broadcast storms", 5, "Broadcast")
BROADCAST_PERFORMANCE = Rule("gossip", "Performance", 6, "Broadcast")
BROADCAST_FAULT_TOLERANCE = Rule("gossip", "Fault tolerance", 7, "Broadcast")
BROADCAST_NO_SINGLE_POINT_OF_FAILURE = Rule("gossip", "No single point of failure", 8, "Broadcast")
COUNTERS_CONVERGENCE = Rule("gossip", "Convergence", 1, "Counters")
COUNTERS_DURABILITY = Rule("gossip", "Durability", 2, "Counters")
COUNTERS_DELTAS = Rule("gossip", "Deltas", 3, "Counters")
COUNTERS_SHARED_STORE = Rule("gossip", "Shared store", 4, "Counters")
COUNTERS_CRDTS = Rule("gossip", "CRDTs", 5, "Counters")
LOGS_OFFSETS = Rule("gossip", "Offsets", 1, "Logs")
LOGS_POLLS = Rule("gossip", "Polls", 2, "Logs")
LOGS_COMMITTED_OFFSETS = Rule("gossip", "Committed offsets", 3, "Logs")
LOGS_DURABILITY = Rule("gossip", "Durability", 4, "Logs")
LOGS_AVAILABILITY = Rule("gossip", "Availability", 5, "Logs")
LOGS_MESSAGE_LIMITS = Rule("gossip", "Message limits", 6, "Logs")
TRANSACTIONS_OPERATIONS = Rule("gossip", "Operations", 1, "Transactions")
TRANSACTIONS_INVALID_TRANSACTIONS = Rule("gossip", "Invalid transactions", 2, "Transactions")
TRANSACTIONS_DURABILITY_AND_ATOMICITY = Rule(
    "gossip", "Durability and atomicity", 3, "Transactions"
)
TRANSACTIONS_STRICT_SERIALIZABILITY = Rule("gossip", "Strict serializability", 4, "Transactions")
TRANSACTIONS_AVAILABILITY_AND_CONVERGENCE = Rule(
    "gossip", "Availability and convergence", 5, "Transactions"
)
TRANSACTIONS_READ_UNCOMMITTED = Rule("gossip", "Read uncommitted", 6, "Transactions")
TRANSACTIONS_READ_COMMITTED = Rule("gossip", "Read committed", 7, "Transactions")
