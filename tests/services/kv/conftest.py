"""Fixtures: the loaded reference solution, and storage backends with unusual behavior."""

from __future__ import annotations

import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from autograder.services.kv.solution import Solution
from tests.helpers import write_root
from tests.services.kv.services import loaded

BACKENDS = """
import threading
from storage.memory import MemoryStorage

class Gated(MemoryStorage):
    entered, gate = threading.Event(), threading.Event()

    def put(self, key, value, version):
        if value == "late":
            self.entered.set()
            assert self.gate.wait(60)
        super().put(key, value, version)

class Hangs(MemoryStorage):
    def __init__(self, disk):
        super().__init__(disk)
        self.marker = disk.folder + "/entered"

    def put(self, key, value, version):
        open(self.marker, "w").close()
        threading.Event().wait()

class Watched(MemoryStorage):
    threads = []

    def __init__(self, disk):
        super().__init__(disk)
        self.note("init")

    def note(self, what):
        self.threads.append((what, threading.current_thread().name))

    def get(self, key):
        self.note("get")
        return super().get(key)

    def put(self, key, value, version):
        self.note("put")
        super().put(key, value, version)

    def close(self):
        self.note("close")

class Fails(MemoryStorage):
    def put(self, key, value, version):
        from storage.storage import StorageFailed
        raise StorageFailed("the disk is not responding: " + "水" * 100_000)

class Breaks(MemoryStorage):
    def put(self, key, value, version):
        raise ZeroDivisionError

class Unfit:
    get = put = 7

    def get(self, key):
        return key

class Refuses(MemoryStorage):
    def __init__(self, disk):
        from storage.storage import StorageDamaged
        raise StorageDamaged("store.json is damaged")
"""


@pytest.fixture
def lab() -> Iterator[Solution]:
    with loaded() as lab:
        yield lab


@pytest.fixture
def deaf_proxy(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Point the proxy variables at a local socket that accepts connections but never replies."""
    with socket.create_server(("127.0.0.1", 0)) as proxy:
        for name in ("http_proxy", "https_proxy", "grpc_proxy"):
            monkeypatch.setenv(name, f"http://127.0.0.1:{proxy.getsockname()[1]}")
        for name in ("no_proxy", "no_grpc_proxy"):
            monkeypatch.delenv(name, raising=False)
        yield


@pytest.fixture
def backends(tmp_path: Path) -> str:
    write_root(tmp_path, {"backends.py": BACKENDS})
    return f"{tmp_path}/backends.py"
