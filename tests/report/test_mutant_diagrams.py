"""Diagrams of mutants from several labs show the cause of the failure within their first few rows."""

from __future__ import annotations

import importlib
import re
from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.base.verdict import Verdict
from autograder.cluster.runner.runs import seeds_for
from autograder.cluster.runner.variants import Test
from autograder.report.diagram import Scene, draw
from autograder.report.events.folding import MAX_OPEN
from autograder.report.events.lanes import readable_names
from autograder.report.render.diagram_data import Drawing
from tests.helpers import run_on
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read

# A mutant, a test that it fails, and the labels that show the cause and the effect.
CASES = [
    (
        "mapreduce/done_when_given",
        "test_killed_before_writing",
        ["book-0.txt', n_reduce=3, lost", "crashes", "reduce_task number=0", "no report"],
    ),
    ("mapreduce/renamed_before_closed", "test_killed_while_writing", ["crashes while", "rename"]),
    (
        "kv/refused_put_is_written",
        "test_refused_put_changes_nothing",
        ["PreconditionFailed", "get → "],
    ),
    (
        "kv/retry_without_maybe",
        "test_lost_reply",
        ["put → ok, lost", "retry", "① put → PreconditionFailed"],
    ),
    ("kv/others_between_check_and_write", "test_clients_race_on_one_key", ["① put → ok", "② put"]),
    (
        "lock/maybe_taken_for_acquired",
        "test_acquire_was_refused",
        ["version 0", 'Maybe", then ① acquire returns ok', 'Maybe", then ② acquire returns ok'],
    ),
    (
        "lock/release_frees_whoever_holds",
        "test_release_by_another",
        [
            "① acquire returns ok",
            "put a='', version 1",
            "release returns ok",
            "② acquire returns ok",
        ],
    ),
    (
        "lease/lost_lease_is_put_blindly",
        "test_many_want_a_lost_lease",
        [
            "get b10 → ",
            "(from c",
            "…, version 4",
            "then ① acquire returns",
            "then ② acquire returns",
        ],
    ),
    (
        "exactly_once/forgotten_for_another",
        "test_copies_after_other_clerks",
        ["put k=other", "put k=ours, duplicate, delayed by 5 s", "① get → ours"],
    ),
    (
        "storage/acknowledged_before_written",
        "test_crashes_among_clients",
        ["crashes before it can", "① put → ok", "② get → "],
    ),
    (
        "storage/renamed_before_written",
        "test_killed_at_every_moment",
        [
            "disk: create",
            "disk: rename store.json.new to store.json",
            "killed before the write to store.json",
            "disk: read store.json",
            "② recovery after the crash → fails",
        ],
    ),
    (
        "gossip/broadcast_told_once",
        "test_broadcast_through_cuts",
        ["broadcast 5", "[5], lost", "read → "],
    ),
    (
        "gossip/log_efficient_fetches_all_the_time",
        "test_efficient_log_takes_few_messages",
        ["fetch known", "one of ", ", every "],
    ),
    (
        "gossip/txn_lost_update",
        "test_one_after_the_other",
        ["txn append ", "① txn ", "② txn ", "incompatible-order"],
    ),
]


def find(lab: str, test: str) -> Test:
    """Return a test of a lab's suite by name."""
    module = next(path.stem for path in LABS[lab].suite if f"def {test}(" in path.read_text())
    found: Test = getattr(importlib.import_module(f"autograder.suites.{lab}.{module}"), test)
    return found


def draw_failure(directory: Path, mutant: str, test: str, host: str = "process") -> Drawing:
    """Return the drawing of a mutant's failure in a test."""
    recipe = read(HERE / f"{mutant}.toml")
    [seed] = seeds_for(test, None, 1)
    root = apply(recipe, SOLUTIONS, directory / "root")
    outcome = run_on(root, find(recipe.lab, test), seed, host)
    assert outcome.verdict is Verdict.FAIL
    assert not re.search(r"@[0-9a-f]{8} ", outcome.seen), (
        "the marker of the test's own notes must be hidden"
    )
    scene = Scene(
        test, seen=outcome.seen, events=outcome.trace.events, operations=list(outcome.history),
        evidence=outcome.evidence, names=readable_names(outcome.trace.names), failure=outcome.failure,
        errors=outcome.trace.errors,
    )  # fmt: skip
    return draw(scene).drawing


@pytest.mark.slow_variations
@pytest.mark.parametrize(("mutant", "test", "expected"), CASES, ids=[name for name, _, _ in CASES])
def test_first_rows_explain_the_failure(
    tmp_path: Path, mutant: str, test: str, expected: list[str]
) -> None:
    drawing = draw_failure(tmp_path, mutant, test)
    labels = [drawing.rows[place].text for place in drawing.open]
    assert len(labels) <= MAX_OPEN + any(row.has("moment") for row in drawing.rows)
    assert [words for words in expected if not any(words in text for text in labels)] == [], labels


# A mutant, the node at fault, and labels that must be visible in this order.
CAUSES = [
    ("raft/old_answers_count", "n1", ["(stale, from term 2)", "applies z"]),
    ("raft/old_votes_count", "n1", ["in term 1 (stale)", "becomes leader in term 2"]),
    ("raft/old_snapshot_of_a_new_leader", "n1", ["InstallSnapshot", "(with term 2, not 12)"]),
    ("raft/answers_have_no_term", "n1", ["rejects: already in term"]),
    ("raft/follows_once_it_has_room", "n1", ["AppendEntries with zzz", "Unavailable"]),
    (
        "replicated/restore_keeps_old_clients",
        "n1",
        ["client=ann", "old=''", "installs a snapshot", "client=ann", "old=bcdef"],
    ),
    ("replicated/stays_with_the_silent", "c1", ["① put", "retry, one of "]),
    (
        "shards/numbers_travel_without_answers",
        "B1",
        ["client=bob", "KeyDoesNotExist", "no longer owns", "now owns", "client=bob", "→ ok"],
    ),
    ("shards/told_at_the_end", "m1", ["install shard="]),
    ("twopc/outcome_is_forgotten", "TC1", ["T1 committed", "Transact T1", "T1 aborted"]),
    ("twopc/restore_keeps_old_outcomes", "TC1", ["installs a snapshot", "T1 aborted"]),
    ("twopc/no_recovery", "TC1", ["crashes", "votes yes"]),
]


@pytest.mark.parametrize(("mutant", "node", "expected"), CAUSES, ids=[case[0] for case in CAUSES])
def test_failure_opens_at_its_cause_and_marks_the_node_at_fault(
    tmp_path: Path, mutant: str, node: str, expected: list[str]
) -> None:
    test = read(HERE / f"{mutant}.toml").recipe.caught_by[0]
    drawing = draw_failure(tmp_path, mutant, test, "inline")
    *rows, failure = (drawing.rows[place] for place in drawing.open)
    lane = drawing.lanes[failure.src]
    assert failure.src >= 0
    assert (lane.id or lane.name) == node
    labels = [row.text for row in rows]
    remaining = iter(labels)
    assert all(any(words in text for text in remaining) for words in expected), labels
