"""The table of election and log replication checks (steps 1 and 2 of the lab).

The tests of steps 3 and 4 run them again on a server that has restarted or has a snapshot.
"""

from __future__ import annotations

from autograder.suites.raft import follower_scenarios, leader_scenarios, vote_scenarios
from autograder.suites.raft.starting_states import Check

CHECKS: dict[str, Check] = {
    "one vote per term": vote_scenarios.one_vote,
    "election restriction": vote_scenarios.up_to_date,
    "missing previous entry": follower_scenarios.gaps,
    "conflicting entries": follower_scenarios.conflicts,
    "late requests": follower_scenarios.late_requests,
    "follower's commit index": follower_scenarios.commit_index,
    "commit by majority": leader_scenarios.majority,
    "entries of earlier terms": leader_scenarios.old_terms,
    "repairing followers": leader_scenarios.repair,
    "slow followers with empty logs": leader_scenarios.late_replies,
    "new commands with slow followers": leader_scenarios.replies_in_flight,
    "elected twice": leader_scenarios.requests_of_an_old_term,
}
