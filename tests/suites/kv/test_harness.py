"""Tests of the failure messages of the `kv` harness."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.runner.variants import Test
from autograder.suites.kv.harness import store as kv
from autograder.suites.support.clerks.versioned_clerk import Result
from autograder.suites.support.stores.fake_store import FakeStore
from autograder.testing import First, is_reply, is_request
from tests.helpers import run_on, write_root
from tests.mutants.mutants import SOLUTIONS

PROBE = """
import asyncio
from kv.messages import Get, Maybe
from labs.node import CallTimeout, Node, RPCError

class Clerk:
    def __init__(self, node: Node, server: str) -> None:
        self.node, self.server = node, server

    async def get(self, key):
        if key == "never":
            await asyncio.get_running_loop().create_future()
        while key == "again":
            await self.node.call(self.server, Get(key))
        if key == "flood":
            while True:
                try:
                    await self.node.call("nobody", Get(key), 0.002)
                except RPCError:
                    pass
        if key == "number":
            return 7
        raise CallTimeout("no answer")

    async def put(self, key, value, version):
        raise Maybe("who knows")
"""
SERVER = """
from kv.messages import Get, GetOk
from labs.node import Node, handler

class KVServer(Node):
    @handler
    async def get(self, request: Get) -> GetOk:
        return GetOk("", 1)
"""


@pytest.fixture
def root(tmp_path: Path) -> Path:
    return write_root(tmp_path, {"kv/clerk.py": PROBE, "kv/server.py": SERVER})


def failure_of(root: Path, test: Test) -> str:
    """Run a test that must fail, and return its failure message."""
    outcome = run_on(root, test, host="inline")
    assert outcome.verdict is Verdict.FAIL, outcome.seen
    return outcome.seen


@pytest.mark.parametrize(
    ("key", "expected"),
    [
        ("never", "c1's get('never') was still waiting after 50 s; expected it to return"),
        ("flood", "c1's get('flood') has not returned, and its process sent "),
        ("again", "c1's get('again') was still waiting after 50 replies"),
        ("number", "Clerk.get returned an int, but must return tuple[str, int]"),
        (
            "x",
            "c1's get('x') raised CallTimeout (no answer); expected the clerk to retry",
        ),
    ],
)
def test_faulty_clerk_is_reported(key: str, expected: str, root: Path) -> None:
    async def test(cluster: Cluster) -> None:
        await (await kv.start(cluster)).clerks[0].get(key)

    assert expected in failure_of(root, test)


def test_a_broken_invariant_outranks_the_expected_outcome(root: Path) -> None:
    async def test(cluster: Cluster) -> None:
        store = await kv.start(cluster)
        await store.clerks[0].must_put("x", "a", 1, Result.APPLIED, Result.REJECTED)

    seen = failure_of(root, test)
    assert seen == "For c1's put('x', 'a', 1), the clerk sent no Put. The put then raised Maybe."


def test_wrong_put_outcome_is_reported_with_the_expected_ones() -> None:
    async def test(cluster: Cluster) -> None:
        store = await kv.start(cluster)
        await store.clerks[0].must_put("x", "a", 1, Result.APPLIED, Result.REJECTED)

    expected = "expected success or PreconditionFailed"
    assert f"c1's put('x', 'a', 1) raised KeyDoesNotExist; {expected}" in failure_of(
        SOLUTIONS, test
    )


def test_a_restarted_server_may_have_lost_its_keys() -> None:
    async def test(cluster: Cluster) -> None:
        store = await kv.start(cluster)
        await store.clerks[0].must_put("x", "a", 0)
        await cluster.restart(store.server)
        await store.clerks[0].must_miss("x")

    outcome = run_on(SOLUTIONS, test, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


def test_first_affects_only_the_first_messages(root: Path) -> None:
    async def test(cluster: Cluster) -> None:
        store_id = FakeStore(cluster).id
        late = First(1, is_reply, delays=(2.0,))
        cluster.network.rule(late)
        with cluster.network.rule(First(2, is_request)):
            for _ in range(2):
                with pytest.raises(Exception, match="did not answer"):
                    await cluster.call(store_id, {"type": "get", "key": "x"}, timeout=1.0)
            with pytest.raises(Exception, match="no such key"):
                await cluster.call(store_id, {"type": "get", "key": "x"})
            assert 4.0 < cluster.now < 4.1
            assert late.reached.is_set()

    outcome = run_on(root, test, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
