"""The layer between a service and its Raft in a real server: logging and the snapshot policy."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from typing import Any

from autograder.services.store.host import DiskFailed, ReplicaHost
from autograder.services.store.limits import MAX_DATA
from autograder.services.store.recovery import Donor
from labs.node import Node, Part, handler

POLL = 0.05  # seconds between checks of the term, the role and the disk
REMINDER = 10.0  # seconds between repeated reports of a disk error

log = logging.getLogger("autograder.store")


class Supervisor(Part):
    """A proxy that gives the service the `replicated.state.Raft` interface of the solution's Raft.

    A snapshot rewrites all data, so taking one after a fixed number of log bytes makes the total
    bytes written quadratic. The supervisor postpones each snapshot until the log has grown by as
    many bytes as the previous one wrote.
    """

    def __init__(
        self, node: Node, machine: Any, raft: Callable[[Node, Any], Any], host: ReplicaHost
    ) -> None:
        self._host = host
        self._machine = machine
        self._threshold = 0  # the size of the log at which the next snapshot is due
        self._raft = raft(node, self)
        Donor(node, self._raft, host)
        node.spawn(self._log_disk_errors())
        node.spawn(self._log_elections())

    # ---- for the service -------------------------------------------------------------------------

    @property
    def term(self) -> int:
        """The current term."""
        return int(self._raft.term)

    @property
    def leads(self) -> bool:
        """Whether this server is the leader and is not stepping down after a disk error."""
        return bool(self._raft.leads) and not self._is_stepping_down

    @property
    def log_size(self) -> int:
        """The size of the log in bytes, or 0 while a snapshot would be premature."""
        size = int(self._raft.log_size)
        return size if size >= self._threshold else 0

    def submit(self, command: Any) -> Any:
        """Append a command to the log and return its position, or None if this server is not the leader."""
        return None if self._is_stepping_down else self._raft.submit(command)

    def compact(self, index: int, snapshot: str) -> None:
        """Replace the log up to `index` with a snapshot, unless that would be premature."""
        if self._raft.log_size >= self._threshold:
            self._raft.compact(index, snapshot)
            self._note_snapshot("took", index, snapshot)
            backlog = 2 * self._raft.log_size  # entries after `index` were rewritten too
            self._threshold = max(backlog, min(self._threshold + backlog, MAX_DATA))

    def __getattr__(self, name: str) -> Any:
        """Delegate everything else, since a student's service may use more of the student's Raft."""
        return getattr(object.__getattribute__(self, "_raft"), name)

    @property
    def _is_stepping_down(self) -> bool:
        return self._host.is_failing and bool(self._host.peers)

    # ---- for Raft --------------------------------------------------------------------------------

    def apply(self, place: Any, command: Any) -> None:
        """Apply a committed command to the state machine."""
        self._machine.apply(place, command)

    def restore(self, index: int, snapshot: str) -> None:
        """Load a snapshot from the disk or from the leader into the state machine."""
        self._machine.restore(index, snapshot)
        self._note_snapshot("restored", index, snapshot)

    # ---- logging ---------------------------------------------------------------------------------

    def _note_snapshot(self, verb: str, index: int, snapshot: str) -> None:
        self._threshold = min(len(snapshot), MAX_DATA)
        size = f"{len(snapshot):,} bytes"
        log.info("%s: %s a snapshot of %s at index %d", self.node.id, verb, size, index)

    async def _log_elections(self) -> None:
        term, leads = 0, False
        while True:
            if self.leads and (self.term != term or not leads):
                log.info("%s: elected leader in term %d", self.node.id, self.term)
            elif leads and not self.leads:
                log.info("%s: no longer the leader, in term %d", self.node.id, self.term)
            elif self.term != term:
                log.info("%s: entered term %d", self.node.id, self.term)
            term, leads = self.term, self.leads
            await asyncio.sleep(POLL)

    async def _log_disk_errors(self) -> None:
        loop = asyncio.get_running_loop()
        reported_at = None
        while True:
            error = self._host.disk_error
            if error and (reported_at is None or loop.time() > reported_at + REMINDER):
                reported_at = loop.time()
                log.error("%s: disk error: %s", self.node.id, error)
                for peer in self._host.peers:
                    self.node.send(peer, DiskFailed(self.node.id, error))
            elif not error and reported_at is not None:
                reported_at = None
                log.info("%s: the disk is writable again", self.node.id)
            await asyncio.sleep(POLL)

    @handler
    async def disk_failed(self, message: DiskFailed) -> None:
        """Log a peer's disk error."""
        log.warning("%s: %s reports a disk error: %s", self.node.id, message.server, message.error)
