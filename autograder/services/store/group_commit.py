"""Group commit for any Raft: consecutive appends to a file share one fsync.

A solution syncs its log after each append, so a leader could accept only one command in the time of an
fsync. But no other process can tell when the fsync happened, provided that it precedes the next message.
`GroupCommit` therefore postpones it, and the host sends nothing until `commit` has returned. A power loss
before then has the same effect as one just before a postponed fsync, with the later messages never sent.

Only appends to one file overtake a postponed fsync. Any other change commits first, so snapshots, renames
and truncations reach the disk in the solution's order, and their own fsyncs are not postponed.
"""

from __future__ import annotations

import errno
import os
from contextlib import suppress
from pathlib import Path

from labs.node.disk import DiskAnswer, DiskOperation, Perform


class GroupCommit:
    """A layer above the disk in `directory` that postpones the fsyncs of the file that was synced last.

    Attributes:
        is_pending: Whether an fsync has been postponed, so that no message may be sent.
    """

    def __init__(self, perform: Perform, directory: Path) -> None:
        self.is_pending = False
        self._has_failed = False  # the postponed fsync
        self._perform = perform
        self._directory = directory
        self._file: str | None = None  # since its last fsync, the only changes were `_appends`
        self._synced_size = 0
        self._appends: list[DiskOperation] = []

    def perform(self, operation: DiskOperation) -> DiskAnswer:
        """Execute or postpone a disk operation. Raise `OSError` if it or a necessary commit fails."""
        if not self._has_failed:
            if operation.verb in ("read", "names"):
                return self._perform(operation)
            if operation.verb == "append" and operation.name == self._file:
                return self._append(operation)
            if operation.verb == "fsync" and operation.name == self._file:
                self.is_pending = True
                return DiskAnswer()
        self.commit()
        self._file, self._appends = None, []
        answer = self._perform(operation)
        if operation.verb == "fsync" and not answer.missing:
            self._synced_size = (self._directory / operation.name).stat().st_size
            self._file = operation.name
        return answer

    def _append(self, operation: DiskOperation) -> DiskAnswer:
        try:
            answer = self._perform(operation)
        except OSError:
            self.commit()
            self._file = None  # its size is unknown, because a part may have been written
            raise
        self._appends.append(operation)
        return answer

    def commit(self) -> None:
        """Perform the postponed fsync, if any, or raise `OSError`.

        The solution already relies on the appends, so they cannot be given up if the fsync fails. Nor
        is it enough to repeat the fsync, which can report success for data that the first one lost. The
        next commit therefore writes the appends again.
        """
        if not self.is_pending:
            return
        assert self._file is not None
        try:
            if self._has_failed:
                os.truncate(self._directory / self._file, self._synced_size)
                for append in self._appends:
                    self._perform(append)
            if self._perform(DiskOperation("fsync", self._file)).missing:
                raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT))
        except OSError:
            self._has_failed = True
            with suppress(OSError):  # or a restarted server could read lost data from the cache
                os.truncate(self._directory / self._file, self._synced_size)
            raise
        self._synced_size += sum(len(append.data) for append in self._appends)
        self._appends = []
        self.is_pending = self._has_failed = False
