"""Adapters that run a storage backend in the current process, without a cluster."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from autograder.checkers import Operation
from autograder.suites.storage.harness.interface import Entries, Entry
from autograder.testkit import SimulatedDisk
from labs.node import Disk
from labs.node.disk import FolderDisk

Backend = Callable[[Disk], Any]


class LocalStorage:
    """An adapter that lets the conformance checks call a storage backend in this process.

    Each `open` creates a new `backend` object on a new `Disk` from the factory `disk`.
    """

    def __init__(self, backend: Backend, disk: Callable[[], Disk]) -> None:
        self._backend = backend
        self._disk = disk
        self._storage: Any = None

    async def open(self) -> None:
        self._storage = self._backend(self._disk())

    async def close(self) -> None:
        self._storage.close()

    async def get(self, key: str) -> Entry:
        return _as_entry("get", self._storage.get(key))

    async def put(self, key: str, value: str, version: int) -> None:
        self._storage.put(key, value, version)

    async def items(self, *prefix: str) -> Entries:
        return [(key, _as_entry("items", entry)) for key, entry in self._storage.items(*prefix)]


class OnDirectory(LocalStorage):
    """A `Store` on a real directory. Each storage object sees the files as a new process would."""

    def __init__(self, backend: Backend, folder: Path) -> None:
        super().__init__(backend, lambda: Disk(FolderDisk(folder).perform, str(folder)))


class OnSimulatedDisk(LocalStorage):
    """A `CrashStore` on an in-memory disk. Files that bypass the `Disk` go to the directory `folder`."""

    def __init__(self, backend: Backend, folder: Path) -> None:
        self.simulated = SimulatedDisk()
        super().__init__(backend, lambda: Disk(self.simulated.perform, str(folder)))

    @property
    def now(self) -> int:
        """Always 0, because there is no clock."""
        return 0

    def disk_times(self, since: int) -> list[int]:
        """Return no times, because this store has no trace."""
        return []

    def announce_crash(self, how: str) -> None:
        """Do nothing, because there is no report."""

    def record_crash(self, at: int, how: str) -> None:
        """Do nothing, because there is no diagram."""

    def last_call(self) -> tuple[Operation, ...]:
        """Return no evidence, because there is no history."""
        return ()

    async def recover(self) -> dict[str, Entry]:
        """Reopen the storage, as after a kill, and return its entries."""
        await self.open()
        return dict(await self.items())


def _as_entry(method: str, result: Any) -> Entry:
    """Convert the result of a storage method to an `Entry`, or raise `AssertionError`."""
    match result:
        case (str(value), int(version)):
            return Entry(value, version)
    raise AssertionError(f"{method} returned {result!r:.80}; expected a value and a version")
