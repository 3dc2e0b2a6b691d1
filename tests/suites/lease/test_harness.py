"""Tests of the failure messages of the `lease` harness."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.cluster import Cluster
from autograder.suites.lease.harness import holders as lease
from autograder.suites.support.stores.fake_store import FakeStore
from tests.helpers import write_root
from tests.suites.kv.test_harness import failure_of

LEASE = """
class Lease:
    def __init__(self, clerk, name, seconds):
        pass

    async def acquire(self):
        return 7

    async def release(self):
        pass
"""


@pytest.fixture
def root(tmp_path: Path) -> Path:
    return write_root(tmp_path, {"lease/lease.py": LEASE})


def test_repeated_token_is_reported(root: Path) -> None:
    async def test(cluster: Cluster) -> None:
        holders = await lease.start(cluster, FakeStore(cluster), clients=2)
        one, two = holders.clients
        await holders.acquire(one, "a")
        await holders.release(one, "a")
        await holders.acquire(two, "a")

    assert "c2 received token 7 at 0.000 s, after c1 had received token 7" in failure_of(root, test)
