"""Tests of the `exactly_once` harness: memory limits, batches and network rules."""

from __future__ import annotations

import random
from typing import Any
from unittest.mock import Mock

import msgspec
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster, rules
from autograder.cluster.trace import Message
from autograder.suites.exactly_once.checks.memory import batches, limit_growth
from autograder.suites.exactly_once.harness.store import Clerk, start
from autograder.testing import First, is_request
from tests.helpers import run_on

SOLUTIONS = REPOSITORY / "solutions"
MIB = 1 << 20
SESSION: Any = Mock()


@pytest.mark.slow
def test_ten_mib_of_escaped_characters_are_delivered_and_freed() -> None:
    # JSON encodes each null character in six bytes.
    async def run(cluster: Cluster) -> None:
        store = await start(cluster, 2)
        one, other = store.clerks
        async with limit_growth(store, at_most=4 * MIB):
            await one.put("k", "\0" * (10 * MIB))
            await other.must_append("k", "", old="\0" * (10 * MIB))
            await other.put("k", "")

    outcome = run_on(SOLUTIONS, run)
    assert (outcome.verdict, outcome.seen) == (Verdict.PASS, "")


def test_excess_memory_is_reported_in_bytes() -> None:
    async def run(cluster: Cluster) -> None:
        store = await start(cluster, 1)
        async with limit_growth(store, at_most=MIB):
            await store.clerks[0].put("k", "x" * (3 * MIB))

    outcome = run_on(SOLUTIONS, run)
    assert outcome.verdict is Verdict.FAIL
    assert outcome.seen.startswith("the server's memory grew by 3,")
    assert "bytes; the limit is 1,048,576" in outcome.seen


def test_at_once_delivers_all_requests_in_one_server_step() -> None:
    async def run(cluster: Cluster) -> None:
        store = await start(cluster, 30)
        began = cluster.engine.events
        await store.at_once(clerk.put("k", clerk.id) for clerk in store.clerks)
        arrived = [
            event.now
            for event in cluster.trace.events
            if event.kind == "send" and event.node == store.server.id
        ]
        assert (len(arrived), len(set(arrived))) == (30, 1)
        assert cluster.engine.events - began < 30 * 5

    outcome = run_on(SOLUTIONS, run)
    assert (outcome.verdict, outcome.seen) == (Verdict.PASS, "")


def test_first_drops_only_the_first_messages() -> None:
    rule, rng = First(2, is_request), random.Random(1)
    message = Message(1, "p1", "n1", "get", 1, None, msgspec.Raw(b"{}"))
    actual = [rule(message, rng) for _ in range(4)]
    assert actual == [rules.LOST, rules.LOST, rules.PASS, rules.PASS]


def test_batches_cover_all_clerks() -> None:
    clerks = [Clerk(SESSION, session) for session in [SESSION] * 1_200]
    actual = list(batches(clerks))
    assert [len(batch) for batch in actual] == [500, 500, 200]
    assert [clerk for batch in actual for clerk in batch] == clerks
