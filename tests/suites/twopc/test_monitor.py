"""The monitors of the `twopc` suite name the first wrong message, and its key placement is the lab's."""

from __future__ import annotations

import asyncio
import json
import re

import msgspec
import pytest

from autograder.base.catalog import GIVEN
from autograder.suites.twopc import test_transactions
from autograder.suites.twopc.checks.coordinator_monitor import Monitor
from autograder.suites.twopc.checks.ledger import GROUPS, group_of_key
from autograder.testing import Verdict, run_test, suite_of
from labs.twopc.config import Config
from tests.mutants import mutants


def test_a_split_decision_is_named() -> None:
    async def split(cluster) -> None:
        Monitor(cluster)
        id = {"client": "c", "number": 1}
        script = [("c", "TC1", {"type": "transact", **id, "writes": {"alice": "1", "bob": "2"}})]
        for n, (server, writes) in enumerate([("A1", {"alice": "1"}), ("B1", {"bob": "2"})], 1):
            script += [
                ("TC1", server, {"type": "prepare", "msg_id": n, **id, "writes": writes}),
                (server, "TC1", {"type": "prepare_ok", "in_reply_to": n, "yes": True}),
            ]
        script += [("TC1", "A1", {"type": "commit", **id}), ("TC2", "B1", {"type": "abort", **id})]
        cluster.attach("TC1", lambda message: None)
        for src, dest, body in script:
            line = json.dumps({"src": src, "dest": dest, "body": body}).encode()
            cluster.network.send(cluster.engine.now, src, msgspec.Raw(line))
            await asyncio.sleep(0.01)

    outcome = run_test(split, GIVEN, host="inline")
    assert outcome.verdict is Verdict.FAIL
    assert outcome.seen.startswith("T1 committed at A but aborted at B later")
    assert "sent Commit to A1, TC2 sent Abort to B1." in outcome.seen


@pytest.mark.parametrize(
    ("mutant", "test", "seen"),
    [
        ("no_read_locks", "test_conflicting_transactions", r"voted yes on T\d+.*read lock"),
        (
            "get_ignores_locks",
            "test_read_after_commit",
            r"B1 replied to Get for 'bob' with a value",
        ),
        (
            "read_only_abort_is_not_sent",
            "test_one_no_aborts",
            r"where it only reads .*no Commit or Abort",
        ),
        ("late_abort_lowers_number", "test_late_prepare", r"Abort (T\d+), Abort T\d+, Prepare \1 "),
        ("snapshot_omits_open", "test_coordinator_snapshots", r"crashed, restored a snapshot"),
        ("timeout_is_abort", "test_commit_is_retried", r"requests to TC1, and got no reply"),
    ],
)
def test_a_failure_names_the_first_wrong_event(mutant, test, seen, tmp_path) -> None:
    recipe = mutants.read(mutants.HERE / "twopc" / f"{mutant}.toml")
    root = mutants.apply(recipe, mutants.SOLUTIONS, tmp_path / "labs")
    assert re.search(seen, run_test(suite_of("twopc")[test], root, host="inline").seen)


@pytest.mark.slow
def test_a_leaked_lock_is_named_instead_of_the_timeout_that_it_causes(tmp_path) -> None:
    recipe = mutants.read(mutants.HERE / "twopc" / "read_only_abort_is_not_sent.toml")
    root = mutants.apply(recipe, mutants.SOLUTIONS, tmp_path / "labs")
    test = test_transactions.test_bank
    runs = (run_test(test, root, seed=seed, host="inline") for seed in range(30))
    seen = next(run.seen for run in runs if run.verdict is Verdict.FAIL)
    assert re.match(r"T\d+ is still open at \w, where it only reads .*no Commit or Abort", seen)


@pytest.mark.parametrize("mutant", ["prepare_has_all_writes", "abort_goes_to_all_groups"], ids=str)
def test_a_harmless_deviation_passes_another_test(mutant, tmp_path) -> None:
    recipe = mutants.read(mutants.HERE / "twopc" / f"{mutant}.toml")
    root = mutants.apply(recipe, mutants.SOLUTIONS, tmp_path / "labs")
    outcome = run_test(suite_of("twopc")["test_one_no_aborts"], root, host="inline")
    assert outcome.verdict is Verdict.PASS


@pytest.mark.parametrize(
    ("mutant", "seen"), [("lazy", "20 times in a row"), ("every_reply_is_late", "no client sent")]
)
def test_a_stalled_bank_fails_early(mutant, seen, tmp_path) -> None:
    recipe = mutants.read(mutants.HERE / "twopc" / f"{mutant}.toml")
    root = mutants.apply(recipe, mutants.SOLUTIONS, tmp_path / "labs")
    outcome = run_test(test_transactions.test_bank, root, host="inline")
    assert seen in outcome.seen
    assert outcome.virtual_seconds < 60


def test_the_suite_places_keys_as_the_provided_config_does() -> None:
    config = Config(["TC1"], {group: [f"{group}1"] for group in GROUPS})
    keys = ["", "0", "a", "Alice", "azz", "b", "carol", "yz", "z", "zoe", "é"]
    assert [*map(group_of_key, keys)] == [*map(config.group_of, keys)] == [*"AAAAABBBZZZ"]


@pytest.mark.parametrize(
    ("mutant", "test", "file"),
    [
        ("retry_has_new_number", "test_each_message_is_lost", "clerk.py"),
        ("unknown_abort_fails", "test_each_message_is_lost", "participant.py"),
        ("no_recovery", "test_blocking", "coordinator.py"),
    ],
)
def test_a_failure_of_the_whole_store_names_the_program(mutant, test, file, tmp_path) -> None:
    recipe = mutants.read(mutants.HERE / "twopc" / f"{mutant}.toml")
    root = mutants.apply(recipe, mutants.SOLUTIONS, tmp_path / "labs")
    failure = run_test(suite_of("twopc")[test], root, host="inline").failure
    assert failure.files == (f"twopc/{file}",)
