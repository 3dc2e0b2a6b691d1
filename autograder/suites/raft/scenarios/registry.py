"""The registry of election and log replication scenarios (steps 1 and 2 of the lab).

The tests of steps 3 and 4 run them again on a server that has restarted or has a snapshot.
"""

from __future__ import annotations

from autograder.suites.raft.scenarios import follower_rules, leader_rules, vote_rules
from autograder.suites.raft.scenarios.starting_states import Check

CHECKS: dict[str, Check] = {
    "one vote per term": vote_rules.one_vote,
    "election restriction": vote_rules.up_to_date,
    "missing previous entry": follower_rules.gaps,
    "conflicting entries": follower_rules.conflicts,
    "late requests": follower_rules.late_requests,
    "follower's commit index": follower_rules.commit_index,
    "commit by majority": leader_rules.majority,
    "entries of earlier terms": leader_rules.old_terms,
    "repairing followers": leader_rules.repair,
    "slow followers with empty logs": leader_rules.late_replies,
    "new commands with slow followers": leader_rules.replies_in_flight,
    "elected twice": leader_rules.requests_of_an_old_term,
}
