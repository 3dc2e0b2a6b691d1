"""Tests of the failure messages of the `lock` harness."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from autograder.cluster import Cluster
from autograder.suites.lock.harness import critical_sections
from autograder.suites.support.stores.fake_store import FakeStore
from autograder.testing import within
from tests.helpers import write_root
from tests.suites.kv.test_harness import failure_of

LOCK = """
import asyncio
from kv.messages import Maybe

class Lock:
    def __init__(self, clerk, name):
        self.name = name

    async def acquire(self):
        if self.name == "never":
            await asyncio.get_running_loop().create_future()
        if self.name == "maybe":
            raise Maybe("who knows")

    async def release(self):
        pass
"""


@pytest.fixture
def root(tmp_path: Path) -> Path:
    return write_root(tmp_path, {"lock/lock.py": LOCK})


def test_second_holder_of_a_lock_is_reported(root: Path) -> None:
    async def test(cluster: Cluster) -> None:
        sections = await critical_sections.start(cluster, FakeStore(cluster), clients=2)
        for client in sections.clients:
            await sections.enter(client, "a")
            await asyncio.sleep(1)

    assert "c2 acquired the lock 'a' at 1.0" in failure_of(root, test)


def test_timeout_lists_waiters_and_holders(root: Path) -> None:
    async def test(cluster: Cluster) -> None:
        sections = await critical_sections.start(cluster, FakeStore(cluster), clients=2)
        one, two = sections.clients
        await sections.enter(one, "a")
        await within(1, sections.enter(two, "never"), sections.describe_waiters)

    expected = (
        "all clients acquire the lock and finish. Still waiting: c2 for 'never'; c1 holds 'a'"
    )
    assert f"timed out after 1 s; expected: {expected}\n" in failure_of(root, test)


def test_free_lock_that_is_not_acquired_is_reported_as_a_timeout(root: Path) -> None:
    async def test(cluster: Cluster) -> None:
        sections = await critical_sections.start(cluster, FakeStore(cluster))
        await sections.must_enter(sections.clients[0], "never")

    expected = "timed out after 5 s; expected: c1 acquires the lock 'never', which no client holds"
    assert f"{expected}\n" in failure_of(root, test)


def test_maybe_that_escapes_from_acquire_is_reported(root: Path) -> None:
    async def test(cluster: Cluster) -> None:
        sections = await critical_sections.start(cluster, FakeStore(cluster))
        await sections.enter(sections.clients[0], "maybe")

    assert "c1's acquire of the lock 'maybe' raised Maybe (who knows)" in failure_of(root, test)
