"""The check that a file is complete from the moment it exists."""

from __future__ import annotations

import asyncio
from pathlib import Path

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.checks.output import WrongOutput, read_file
from autograder.testkit import GO, Cluster, CrashDecision, FileAccess

_POLL_INTERVAL = 0.02  # seconds


class OutputWatcher:
    """A check that output files never change once they exist, applied at file operations during `poll`."""

    def __init__(self, cluster: Cluster, folder: Path, n_reduce: int) -> None:
        self._cluster = cluster
        self._folder, self._n_reduce = folder, n_reduce
        self._paths = [folder / f"mr-out-{y}" for y in range(n_reduce)]
        self._intermediates: set[Path] = set()
        self._first: dict[Path, tuple[float, bytes]] = {}
        self._status: dict[Path, tuple[int, int, int]] = {}
        self._change, self._changed_at = "", 0
        self._active = False
        cluster.on_file(self._on_file_access)

    def include_intermediates(self, number: int) -> None:
        """Also watch the intermediate files of the first `number` map tasks."""
        names = (f"mr-{x}-{y}" for x in range(number) for y in range(self._n_reduce))
        paths = [self._folder / name for name in names]
        self._paths += paths
        self._intermediates.update(paths)

    def _on_file_access(self, touch: FileAccess) -> CrashDecision:
        if self._active:
            self.inspect()
        return GO

    def inspect(self) -> None:
        """Read every watched file that is new or has changed."""
        for path in self._paths:
            try:
                status = path.stat()
            except FileNotFoundError:
                continue
            seen = (status.st_ino, status.st_size, status.st_mtime_ns)
            if self._status.get(path) != seen:
                self._status[path] = seen
                self._read(path)

    def _read(self, path: Path) -> None:
        try:
            now, content = self._cluster.now, read_file(path)
        except WrongOutput:
            return  # the final output check reports this
        when, first = self._first.setdefault(path, (now, content))
        is_truncated = content.startswith(first) or first.startswith(content)
        if path in self._intermediates and not is_truncated:
            return  # two runs of a map may write different bytes
        if content != first and not self._change:
            self._changed_at = self._cluster.engine.now
            self._change = (
                f"{path.name} had {len(first)} bytes at {when:.3f} s, and different contents "
                f"({len(content)} bytes) at {now:.3f} s; expected it to be complete as soon as it exists"
            )

    async def poll(self) -> None:
        """Inspect the files periodically, to catch changes between file operations."""
        self._active = True
        try:
            while True:
                self.inspect()
                await asyncio.sleep(_POLL_INTERVAL)
        finally:
            self._active = False

    def check(self) -> None:
        """Raise `AssertionError` if a file's contents changed after it first appeared."""
        self.inspect()
        req.ATOMIC_FILES.check(not self._change, self._change, moment=self._changed_at)
