"""A bug in a replica group cites its own rule, even in a test of another rule."""

from __future__ import annotations

import pytest

from autograder.testing import suite_of
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import SOLUTIONS, apply
from tests.suites.support.test_own_layers import RSM, edited, stored

APPLY = "        future = self._waiting.get(place) or"
FOLLOWER_SKIPS = edited(
    RSM, APPLY, f"        if not self._raft.leads:\n            return\n{APPLY}"
)
DROPS_ERRORS = edited(RSM, "future.set_exception(rejection)", "return")
HIDES_ERRORS = edited(RSM, "set_exception(rejection)", "set_exception(Unavailable())")
ONE_WAITER = edited(RSM, "future = self._waiting[", "self._waiting = {}; future = self._waiting[")
SKIPS_LOG = edited(RSM, "place = self._raft.submit(command)", "return self._machine.do(command)")


@pytest.mark.parametrize(
    ("mutant", "test", "rule"),
    [
        (stored("replicated/answered_when_submitted"), "another_command_at_its_index", "1"),
        (stored("replicated/known_by_index"), "another_command_at_its_index", "2"),
        (DROPS_ERRORS, "follower_does_nothing", "5"),
        (HIDES_ERRORS, "follower_does_nothing", "5"),
        (ONE_WAITER, "get_waits_for_its_entry", "1"),
        (SKIPS_LOG, "rules_hold_after_snapshots", "1"),
        (FOLLOWER_SKIPS, "snapshot_takes_the_place_of_all", "Linearizability"),
        (stored("shards/copied_and_switched"), "shard_travels_back_and_forth", "2"),
        (stored("raft/follows_only_its_candidate"), "rules_after_a_snapshot", "4"),
        (stored("twopc/snapshot_omits_read_locks"), "shared_read_locks", "5"),
        (stored("twopc/snapshot_is_merged"), "snapshot_replaces_the_state", "5"),
    ],
    ids=str,
)
def test_the_rule_depends_on_the_bug_and_not_on_the_test(mutant, test, rule, tmp_path):
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of(mutant.lab)[f"test_{test}"], USUAL_SEED, host="inline")
    assert outcome.failure.rule.key == rule, outcome.seen
    assert outcome.failure.at_fault


@pytest.mark.parametrize(
    ("mutant", "test", "fact"),
    [
        (
            edited("raft/raft.py", "self._restart_timer()\n        if not", "if not"),
            "tries_again",
            "no RequestVote with a new term in the remaining",
        ),
        (
            edited("raft/raft.py", ">= own_last", "> own_last"),
            "one_vote_a_term",
            "empty like its own",
        ),
        (
            edited(
                "raft/log.py",
                "tuple(self._entries[index - self.snapshot_index :])",
                "tuple(self._entries[index:])",
            ),
            "killed_at_a_snapshot",
            "- ran compact(",
        ),
        (
            edited("raft/log.py", "self.after(index) if self.matches(index, term) else ()", "()"),
            "what_follows_a_snapshot",
            "- received InstallSnapshot of term 1 up to entry 3",
        ),
        (
            edited("replicated/once.py", "-{node.random.getrandbits(64):016x}", ""),
            "retry_is_the_same_operation",
            "Two clerks used the same name",
        ),
        (
            edited("shards/server.py", "config > self._shards", "config >= self._shards"),
            "steps_are_repeated",
            "a duplicate Install(config=1) at A.",
        ),
        (
            edited(
                "twopc/coordinator.py",
                "asyncio.gather(*(self._send_until_acknowledged(group, request) for group in groups))",
                "self._send_until_acknowledged(groups[0], request)",
            ),
            "decision_is_resent",
            "no Commit or Abort was sent to B",
        ),
        (
            edited("raft/raft.py", "peer, previous + len(entries))", "peer, log.last_index)"),
            "far_away_followers",
            "last replied Appended(",
        ),
        (
            edited("raft/raft.py", "_votes = {self.node.id}", "_votes.add(self.node.id)"),
            "majority_elects",
            "to RequestVote of term",
        ),
        (
            stored("replicated/snapshot_without_versions"),
            "snapshot_is_the_whole_store",
            '"x1": ["ppp...4", 1]',
        ),
        (stored("shards/deletes_late"), "late_steps", "The key is lost"),
        (stored("replicated/never_waits_longer"), "far_servers", "already sent its next request"),
        (
            stored("replicated/get_forgets_the_client"),
            "next_leader_knows_what_was_answered",
            "a duplicate of index",
        ),
        (stored("replicated/answers_at_looks"), "pace", "ms between `apply` and the reply"),
        (stored("replicated/deposed_is_no_doubt"), "what_is_a_maybe", "put to n1: Deposed"),
        (
            edited("shards/mover.py", "source, Delete", "config.groups[new], Delete"),
            "groups_join_and_leave",
            "6 x Delete(config=2) to B1: ok",
        ),
        (
            edited(RSM, "compact(place.index,", "compact(place.index - 1,"),
            "snapshot_is_the_whole_store",
            "took after applying entry",
        ),
        (
            edited(
                "quorum/replica.py",
                "timestamp > self._entry(request.key).timestamp",
                "timestamp[0] > self._entry(request.key).timestamp[0]",
            ),
            "power_failure_after_a_reply",
            "(10, 'p'), then 'new' with timestamp (10, 'q')",
        ),
    ],
    ids=str,
)
def test_a_failure_states_the_step_that_preceded_it(mutant, test, fact, tmp_path):
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    function = suite_of(mutant.lab, optional=True)[f"test_{test}"]
    outcome = run_on(root, function, USUAL_SEED, host="inline")
    assert fact in outcome.seen


@pytest.mark.parametrize(
    ("mutant", "own", "other"),
    [
        (
            edited("shards/server.py", " if key in self.entries else KeyDoesNotExist.code", ""),
            "only_shards_that_are_here",
            "refused_stays_refused",
        ),
    ],
    ids=str,
)
def test_a_harmless_deviation_fails_only_the_test_of_its_rule(mutant, own, other, tmp_path):
    root, suite = apply(mutant, SOLUTIONS, tmp_path / "root"), suite_of(mutant.lab)
    assert run_on(root, suite[f"test_{own}"], USUAL_SEED, host="inline").failure
    assert not run_on(root, suite[f"test_{other}"], USUAL_SEED, host="inline").seen


def test_the_output_of_a_test_application_does_not_displace_the_students(tmp_path):
    mutant = edited("mapreduce/worker.py", "range(task.n_map)", "print('mine') or range(1)")
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of("mapreduce")["test_word_count"], USUAL_SEED, host="inline")
    lines = outcome.seen.partition("the nodes printed:\n")[2].splitlines()
    assert {line.split()[-1] for line in lines} == {"mine"}
