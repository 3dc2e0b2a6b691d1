"""Repeated kills of a storage's process at chosen disk operations."""

from __future__ import annotations

from autograder.suites.storage import requirements as req
from autograder.suites.storage.checks.conformance import describe_difference
from autograder.suites.storage.harness.in_node import NodeStorage
from autograder.suites.storage.harness.interface import Entry
from autograder.testkit import DIE, GO, Cluster, CrashDecision, FileAccess, SessionLost
from labs.node import Disk

KEY = "k"
_MAX_FILES = 10


class CrashLoop:
    """A series of puts that kills may interrupt, with a check of the entries after each restart."""

    def __init__(self, cluster: Cluster, store: NodeStorage) -> None:
        self._store = store
        self._random = cluster.random
        self._stored = Entry("", 0)
        self._countdown: int | None = None  # disk operations until the kill
        self._number = 0
        cluster.on_file(self._on_file_access)

    def _on_file_access(self, access: FileAccess) -> CrashDecision:
        if self._countdown is None or access.node != self._store.member.id:
            return GO
        self._countdown -= 1
        return GO if self._countdown >= 0 else DIE

    async def run(self, crashes: int) -> None:
        """Crash at each disk operation in turn, half of the time with a power failure."""
        for n in range(crashes):
            await self._crash_and_recover(operations=n % 12, power=self._random.random() < 0.5)

    async def _crash_and_recover(self, operations: int, power: bool) -> None:
        """Open the storage and put, kill it after `operations` disk operations, and check its recovery.

        If `power` is true, the crash is also a power failure.
        """
        self._number += 1
        before, new = self._stored, Entry(f"{self._number}" * 20, self._stored.version + 1)
        self._countdown = operations
        try:
            await self._store.open()
            await self._store.put(KEY, new.value, before.version)
            before = new
        except SessionLost:
            pass
        self._countdown = None
        await (self._store.lose_power() if power else self._store.kill())
        await self._check_recovery(before, new, "a power failure" if power else "a kill")
        await self._store.close()

    async def _check_recovery(self, before: Entry, new: Entry, crash: str) -> None:
        recovered = await self._store.recover()
        self._stored = recovered.get(KEY, Entry("", 0))
        when = f"after {crash} in or after put {self._number}, the storage"
        if self._stored not in (before, new) or recovered.keys() - {KEY}:
            raise req.CRASH_SAFE.broken(f"{when} {describe_difference(recovered, {KEY: before})}")

    def check_leftovers(self) -> None:
        """Check that the kills have not left more than `_MAX_FILES` files."""
        names = Disk(self._store.simulated.perform).names()
        if len(names) > _MAX_FILES:
            raise req.FEW_FILES.broken(
                f"the kills left {len(names)} files ({', '.join(names)}); the limit is {_MAX_FILES}"
            )
