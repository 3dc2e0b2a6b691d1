"""Tests of the LMDB backend: corrupted files, a full database, and use inside a node."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import Any

import pytest

from autograder.base.error_codes import MAYBE
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.runner.outcome import Outcome
from autograder.services.kv.solution import BACKENDS
from autograder.suites.storage.harness.in_node import APPS
from labs.node import RPCError, Unavailable
from tests.helpers import run_on
from tests.suites.storage.backends import SOLUTIONS, open_on

FILE = "store.mdb"
DAMAGED, FAILED = 1003, 1002


def filled(folder: Path) -> bytes:
    """Create and close a database with a few entries, and return the bytes of its file."""
    storage = open_on("lmdb", folder)
    for n in range(20):
        storage.put(f"key {n}", f"value {n} " * 50, 0)
    storage.close()
    return (folder / FILE).read_bytes()


def error_of(folder: Path) -> RPCError:
    """Return the error that opening a database and reading all its entries raises."""
    with pytest.raises(RPCError) as caught:
        list(open_on("lmdb", folder).items())
    return caught.value


def test_database_file_is_sparse(tmp_path: Path) -> None:
    filled(tmp_path)
    status = os.stat(tmp_path / FILE)
    assert status.st_size == 1 << 27
    assert status.st_blocks * 512 < 1 << 20


DAMAGES: dict[str, Callable[[bytes], bytes]] = {
    "empty": lambda content: b"",
    "short": lambda content: content[: 1 << 14],
    "cut": lambda content: content[:-1],
    "no database": lambda content: b"\0" * len(content),
    "text": lambda content: b"text" * (len(content) // 4),
    "a value": lambda content: content.replace(b"value 7", b"value 8"),
    "a key": lambda content: content.replace(b"key 7", b"key 8"),
}


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", DAMAGES)
def test_corrupted_file_is_reported_and_left_unchanged(name: str, tmp_path: Path) -> None:
    damaged = DAMAGES[name](filled(tmp_path))
    (tmp_path / FILE).write_bytes(damaged)
    error = error_of(tmp_path)
    assert error.code == DAMAGED
    assert FILE in error.text
    assert (tmp_path / FILE).read_bytes() == damaged


def test_failure_to_open_releases_the_lock(tmp_path: Path) -> None:
    content = filled(tmp_path)
    (tmp_path / FILE).write_bytes(content[:5000])
    assert error_of(tmp_path).code == DAMAGED
    (tmp_path / FILE).write_bytes(content)
    assert open_on("lmdb", tmp_path).get("key 7").version == 1


def test_partly_created_file_is_recreated(tmp_path: Path) -> None:
    (tmp_path / "store.new").write_bytes(b"half")
    filled(tmp_path)
    assert sorted(path.name for path in tmp_path.iterdir()) == [FILE, "store.mdb.lock"]


@pytest.mark.slow
def test_full_database_raises_unavailable_and_keeps_its_entries(tmp_path: Path) -> None:
    storage = open_on("lmdb", tmp_path)
    storage.put("small", "one", 0)
    large = "x" * (40 << 20)
    for n in range(3):
        storage.put(f"large {n}", large, 0)
    with pytest.raises(Unavailable, match="nothing was stored"):
        storage.put("one too many", large, 0)
    storage.put("small", "two", 1)
    storage.close()
    storage = open_on("lmdb", tmp_path)
    assert tuple(storage.get("small")) == ("two", 2)
    assert [key for key, _ in storage.items()] == ["large 0", "large 1", "large 2", "small"]


def test_keys_of_every_length_keep_their_order(tmp_path: Path) -> None:
    storage, random = open_on("lmdb", tmp_path), Random(1)
    lengths = [*range(470, 490), 0, 1, 1000]
    keys = {"".join(random.choice("aü\U0001f984") for _ in range(n // 2)) for n in lengths}
    keys |= {"x" * n for n in lengths} | {"x" * n + random.choice("aü") for n in lengths}
    for key in keys:
        storage.put(key, key, 0)
    assert [key for key, _ in storage.items()] == sorted(keys)
    assert [key for key, _ in storage.items("x" * 480)] == sorted(
        key for key in keys if key.startswith("x" * 480)
    )


def test_items_returns_a_snapshot(tmp_path: Path) -> None:
    storage = open_on("lmdb", tmp_path)
    storage.put("a", "one", 0)
    items = storage.items()
    storage.put("a", "two", 1)
    storage.put("b", "one", 0)
    assert [(key, tuple(entry)) for key, entry in items] == [("a", ("one", 1))]


# ---- in a node -----------------------------------------------------------------------------------


def use_in_a_node(cluster_clock: str) -> Outcome:
    options: dict[str, Any] = {"storage": {"$class": BACKENDS["lmdb"]}}

    async def test(cluster: Cluster) -> None:
        cluster.shares_folder = True
        server = await cluster.start("storage/server.py:StorageServer", **options)
        [clerk] = await cluster.clients(1, f"{APPS}/clerk.py:Clerk", server=server.id)
        for version in range(20):
            try:
                await clerk.invoke("put", "k", f"value {version}", version, type=None)
            except RPCError as error:
                # in real time, a reply may be late
                if cluster_clock != "wall" or error.code != MAYBE:
                    raise
            if version % 5 == 4:
                await cluster.crash(server)
                await cluster.restart(server)
        entry = await clerk.invoke("get", "k", type=tuple[str, int])
        assert entry == ("value 19", 20), f"the final entry is {entry}"

    return run_on(SOLUTIONS, test, clock=cluster_clock)


@pytest.mark.slow_variations
@pytest.mark.parametrize("clock", ["virtual", "wall"])
def test_backend_runs_in_a_node_and_survives_kills(clock: str) -> None:
    outcome = use_in_a_node(clock)
    assert outcome.verdict is Verdict.PASS, outcome.seen
