"""Tests of the storage server: how it reports storage errors, and how storage calls block it."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Any

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.member import Member
from autograder.cluster.runner.variants import Test
from labs.node import KeyDoesNotExist, PreconditionFailed, RPCError, Unavailable
from tests.helpers import run_on, write_root
from tests.suites.storage.backends import SOLUTIONS

FILES = {
    "faulty.py": '''
        from labs.node import Unavailable
        from storage.memory import MemoryStorage
        from storage.storage import StorageDamaged, StorageFailed

        class Faulty(MemoryStorage):
            """Raises the error that the key selects."""

            def put(self, key, value, version):
                if key == "full":
                    raise Unavailable("no room")
                if key == "broken":
                    raise StorageFailed("nobody knows")
                if key == "bug":
                    raise OSError("input/output error")
                super().put(key, value, version)

        class Damaged(MemoryStorage):
            """Fails in `__init__`."""

            def __init__(self, disk):
                raise StorageDamaged("store.json is no JSON")
    ''',
    "slow.py": '''
        import asyncio
        import time
        from dataclasses import dataclass
        from kv.messages import Put, PutOk
        from labs.node import Message, Request, handler
        from storage.memory import MemoryStorage
        from storage.server import StorageServer

        @dataclass(frozen=True)
        class PingOk(Message):
            most: int

        @dataclass(frozen=True)
        class Ping(Request[PingOk]):
            """A request for the largest number of concurrent puts so far."""

        class Slow(MemoryStorage):
            """Blocks for a while in each put."""

            now = most = 0

            def put(self, key, value, version):
                self.now += 1
                self.most = max(self.most, self.now)
                time.sleep(0.5)
                super().put(key, value, version)
                self.now -= 1

        class Direct(StorageServer):
            """Calls its storage directly, on the event loop."""

            @handler
            async def ping(self, request: Ping) -> PingOk:
                return PingOk(self.storage.most)

        class Threaded(Direct):
            """Calls its storage through `asyncio.to_thread`, without a lock."""

            @handler
            async def put(self, request: Put) -> PutOk:
                await asyncio.to_thread(self.storage.put, request.key, request.value, request.version)
                return PutOk()
    ''',
}


def verdict_of(test: Test, root: Path = SOLUTIONS, clock: str = "virtual") -> tuple[Verdict, str]:
    outcome = run_on(root, test, clock=clock)
    return outcome.verdict, outcome.seen


def put(key: str, version: int = 0) -> dict[str, Any]:
    return {"type": "put", "key": key, "value": "x", "version": version}


async def start(cluster: Cluster, root: Path, server: str, storage: str) -> Member:
    program = server if server.startswith("storage/") else f"{root}/{server}"
    return await cluster.start(program, storage={"$class": f"{root}/{storage}"})


ERRORS: list[tuple[dict[str, Any], int, bool]] = [
    (put("full"), Unavailable.code, True),
    (put("broken"), 1002, False),
    (put("k", 3), KeyDoesNotExist.code, True),
    ({"type": "get", "key": "k"}, KeyDoesNotExist.code, True),
    (put("there", 2), PreconditionFailed.code, True),
]


@pytest.mark.parametrize(("request_", "code", "definite"), ERRORS)
def test_storage_errors_become_error_replies(
    request_: dict[str, Any], code: int, definite: bool, tmp_path: Path
) -> None:
    root = write_root(tmp_path, FILES)

    async def test(cluster: Cluster) -> None:
        server = await start(cluster, root, "storage/server.py:StorageServer", "faulty.py:Faulty")
        await cluster.call(server, put("there"))
        with pytest.raises(RPCError) as caught:
            await cluster.call(server, request_)
        assert (caught.value.code, caught.value.definite) == (code, definite)

    assert verdict_of(test, root) == (Verdict.PASS, "")


def test_other_storage_exceptions_fail_the_run(tmp_path: Path) -> None:
    root = write_root(tmp_path, FILES)

    async def test(cluster: Cluster) -> None:
        server = await start(cluster, root, "storage/server.py:StorageServer", "faulty.py:Faulty")
        await cluster.call(server, put("bug"))

    verdict, seen = verdict_of(test, root)
    assert verdict is Verdict.FAIL
    assert "OSError: input/output error" in seen
    assert "faulty.py" in seen


def test_server_with_corrupted_storage_exits_with_the_reason(tmp_path: Path) -> None:
    root = write_root(tmp_path, FILES)

    async def test(cluster: Cluster) -> None:
        server = await start(cluster, root, "storage/server.py:StorageServer", "faulty.py:Damaged")
        await cluster.ended(server, within=1)
        assert server.exit_status is not None
        assert server.exit_status.code == 1
        assert "store.json is no JSON" in server.printed("advice")[0]

    assert verdict_of(test, root) == (Verdict.PASS, "")


def test_unknown_storage_class_is_rejected() -> None:
    async def test(cluster: Cluster) -> None:
        storage = {"$class": "storage/file.py:Nobody"}
        await cluster.start("storage/server.py:StorageServer", storage=storage)

    verdict, seen = verdict_of(test)
    assert verdict is Verdict.FAIL
    assert "there is no Nobody in this file" in seen


# ---- blocking ------------------------------------------------------------------------------------


def measure_blocking(root: Path, server: str, clock: str) -> tuple[float, int]:
    """Return the latency of a request that needs no storage, and the most concurrent puts."""
    results: list[tuple[float, int]] = []

    async def test(cluster: Cluster) -> None:
        member = await start(cluster, root, f"slow.py:{server}", "slow.py:Slow")
        puts = [asyncio.create_task(cluster.call(member, put(key))) for key in "abc"]
        await asyncio.sleep(0.1)
        began = cluster.now
        await cluster.call(member, {"type": "ping"})
        waited = cluster.now - began
        await asyncio.gather(*puts)
        results.append((waited, (await cluster.call(member, {"type": "ping"}))["most"]))

    assert verdict_of(test, root, clock) == (Verdict.PASS, "")
    return results[0]


def test_direct_storage_call_blocks_the_node(tmp_path: Path) -> None:
    root = write_root(tmp_path, FILES)
    for clock in ("virtual", "wall"):
        waited, most = measure_blocking(root, "Direct", clock)
        assert waited > 0.3
        assert most == 1


def test_to_thread_overlaps_calls_only_in_real_time(tmp_path: Path) -> None:
    root = write_root(tmp_path, FILES)
    waited, most = measure_blocking(root, "Threaded", "virtual")
    assert waited > 0.3
    assert most == 1
    waited, most = measure_blocking(root, "Threaded", "wall")
    assert waited < 0.3
    assert most == 3
