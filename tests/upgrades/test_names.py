"""Programs, scripts and `course.toml` files that were written against a release keep working."""

from __future__ import annotations

import asyncio
import json

import pytest
from book.programs.service.losses import lose

from autograder import selection
from autograder.catalog import LABS, REPOSITORY
from autograder.cluster import Cluster
from autograder.cluster.runner.runs import Settings
from autograder.course.grading_config import GradingConfig
from autograder.course.result_store import cache_key
from autograder.course.settings import settings_of
from autograder.course.submission_files import Submission
from autograder.verdict import Verdict
from book.figures.cycle import as_registers, on_used_keys, txn
from tests.helpers import run_on
from tests.upgrades.names import RELEASED, breaking_changes, current_interface

INTERFACE = json.loads(RELEASED.read_text(encoding="utf-8"))
TESTS = INTERFACE.pop("tests")


def test_the_released_interface_is_intact() -> None:
    assert list(breaking_changes(INTERFACE, current_interface(INTERFACE))) == []


@pytest.mark.parametrize("lab", TESTS)
def test_every_released_test_name_is_accepted(lab: str) -> None:
    for test in TESTS[lab]:
        assert selection.tests_named(LABS[lab], test)
        settings_of({"labs": {lab: {"weights": {test: 3}}}}, "")


def test_breaking_changes_are_reported() -> None:
    before = {"node": {"call": ["0:dest", "1:body", "timeout=", "retries="], "send": []}}
    now = {"node": {"call": ["0:body", "1:timeout=", "retries"]}}
    assert list(breaking_changes(before, now)) == [
        "node: call: 0:dest is gone",
        "node: call: 1:body is gone",
        "node: call: 0:body is now required",
        "node: call: retries is now required",
        "node: send is gone",
    ]


def test_faults_accept_their_target_by_keyword() -> None:
    async def scenario(cluster: Cluster) -> None:
        server = await cluster.start("kv/server.py:KVServer")
        for fault in (cluster.crash, cluster.lose_power):
            await fault(member=server)
            assert not server.running
            await cluster.restart(member=server)
            assert server.running
        with cluster.network.isolate(node=server.id):
            assert any(server.id in event.detail for event in cluster.trace.events[-1:])

    outcome = run_on(REPOSITORY / "solutions", scenario, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


def test_renamed_keywords_and_attributes_still_work() -> None:
    lab, submission = LABS["kv"], Submission({}, [])
    config = settings_of({"smaller": True}, "").terms(lab)

    assert config == GradingConfig(smaller=True) == GradingConfig(minimize=True)
    assert config.smaller
    assert cache_key(hand_in=submission, lab=lab, terms=config) == cache_key(
        submission, lab, config
    )
    assert Settings(REPOSITORY, REPOSITORY, rungs=("uid",)).sandbox_levels == ("uid",)


def test_list_histories_convert_to_register_histories() -> None:
    history = [txn("A", ("r", "x", []), ("append", "x", 1))]
    assert [each.result for each in as_registers(on_used_keys(history))] == [
        [["w", "x", 0]],
        [["r", "x", 0], ["w", "x", 1]],
    ]


@pytest.mark.slow
@pytest.mark.parametrize("side", ["client", "server"])
def test_a_lost_request_leaves_the_old_value(side: str) -> None:
    assert list(asyncio.run(lose(side, "request")).values()) == ["DEADLINE_EXCEEDED", "old"]
