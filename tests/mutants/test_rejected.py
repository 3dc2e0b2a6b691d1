"""A mutant's failure rejects the event that its message describes.

`test_mutants.py` checks for every mutant that the rejected events are in the run.
"""

import pytest

from autograder.cluster.runner.runs import seeds_for
from autograder.testing import suite_of
from tests.mutants.diagnosis import invented_event
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.mutants.test_mutants import hybrid_runner as hybrid_runner

# Each mutant's first rejected events, as their action and a summary.
EXPECTED = {
    "raft/vote_is_not_stored": ["sent vote to n3", "sent vote to n2"],
    "raft/candidate_votes_again": ["sent vote to n3", "sent request_vote to n2"],
    "raft/comparison_is_reversed": ["sent vote to n3"],
    "raft/log_is_not_stored": ["sent appended to n2", "sent appended to n2"],
    "raft/emptied_before_written": ["received start", "sent vote to n2"],
    "raft/old_terms_are_counted": ["told applied 2"],
    "raft/older_entries_never_overwrite": ["told applied 3"],  # the second of four in one step
    "raft/old_heartbeat_deposes": ["received append_entries to n1"],
    "raft/heartbeat_reply_commits_nothing": ["received appended to n1"],
    "raft/only_the_latest_rejection_counts": ["received appended to n1"],
    "raft/snapshot_is_no_heartbeat": ["sent request_vote to n2", "received install_snapshot to n1"],
    "raft/time_outs_alike": [],  # no single election is wrong
    "kv/version_of_the_request": ["sent get_ok to c1"],
    "kv/doubt_is_kept_in_the_clerk": ["returned put"],
    "lock/gives_back_what_it_asked_for": ["sent put to store", "returned acquire"],
    "lock/release_does_nothing": ["returned release"],
    "replicated/asks_only_who_leads": ["received put to n1"],
    "replicated/put_ignores_deposed": ["sent put_ok to ann"],
    "shards/asked_and_not_logged": ["sent put_ok to bob"],
    "shards/last_one_wins": ["sent put to store"],
    "mapreduce/leftovers_are_appended_to": ["wrote open"],
    "mapreduce/spill_is_shared": ["wrote os.rename"],
    "mapreduce/timer_not_cancelled": ["sent map_task to w2", "received map_done to coordinator"],
    "exactly_once/appends_alone_are_remembered": ["sent put_ok to c1", "sent get_ok to c1"],
    "twopc/waits_for_locks": ["received prepare to A1"],
    "quorum/equal_value_keeps_its_timestamp": ["sent query_ok to test"],
    "storage/versions_from_zero": ["returned get"],
    "gossip/txn_calendar_for_stamps": ["sent txn_ok to test", "sent txn_ok to test"],
}


def summary(rejected, outcome):
    if rejected.operation is not None:
        return outcome.history[rejected.operation].name
    if rejected.message is not None:
        messages = (event.message for event in outcome.trace.events if event.message)
        message = next(each for each in messages if each.number == rejected.message)
        return f"{message.type} to {message.dest}"
    event = outcome.trace.events[rejected.event]
    if event.access:
        return event.access.event
    return " ".join(map(str, event.notification[:2])) or event.kind


@pytest.mark.parametrize(("name", "expected"), EXPECTED.items(), ids=[*EXPECTED])
def test_the_described_event_comes_first(name, expected, hybrid_runner, tmp_path):
    mutant = read(HERE / f"{name}.toml")
    test = mutant.recipe.caught_by[0]
    [seed], root = seeds_for(test, None, 1), apply(mutant, SOLUTIONS, tmp_path / "root")
    outcome = hybrid_runner.run(suite_of(mutant.lab, optional=True)[test], seed, root, inline=True)
    assert invented_event(outcome) == ""
    found = [f"{each.action.value} {summary(each, outcome)}" for each in outcome.failure.rejected]
    assert found[: len(expected) or None] == expected
