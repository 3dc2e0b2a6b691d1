"""Wrappers that report how the student's Raft and its state machine call each other."""

from __future__ import annotations

from binascii import crc32
from pathlib import Path
from typing import Any

from labs.node import Node, RPCError, Unavailable, UsageError
from labs.node.hosts.load import load
from labs.node.hosts.sessions import notify_test

STATUS = "order_of_the_test"  # a method of the node, for `Cluster.ask`; diagrams hide this name
HiddenMethod = load(f"{Path(__file__).parent}/ordered_raft.py:HiddenMethod")
require_json = load(f"{Path(__file__).parent}/watched_rsm.py:require_json")


class Raft:
    """A proxy for the student's Raft. `own_layers/monitors.py` checks its reports.

    It is no subclass, because a Raft may call its own `submit` and `compact` in any way that it likes.
    """

    def __init__(self, node: Node, machine: Any) -> None:
        async def status(log_size: bool = False) -> Any:
            return self._raft.log_size if log_size else (self._raft.term, bool(self._raft.leads))

        setattr(node, STATUS, HiddenMethod(status))
        notify_test(node, "rsm", "watched")
        self._node = node
        self._led = 0  # the last term in which it accepted a command
        self._machine = Machine(node, machine)
        self._raft = load("raft/raft.py:Raft")(node, self._machine)

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_raft"), name)

    def submit(self, command: Any) -> Any:
        """Report the place of an accepted command, and before that a new term as the leader."""
        require_json(command)
        if self._raft.leads and self._raft.term != self._led:
            self._led = self._raft.term
            notify_test(self._node, "leading", self._led)
        place = self._raft.submit(command)
        if place is not None and command is not None:
            notify_test(self._node, "submitted", place.index, place.term, command)
        return place

    def compact(self, index: int, snapshot: Any) -> None:
        """Report a snapshot, and pass it on unless it is outdated, which lab `replicated` allows."""
        if not isinstance(snapshot, str):
            raise UsageError(f"compact got the snapshot {snapshot!r:.80}; expected a string")
        if index > self._machine.snapshot_index:
            notify_test(self._node, "saved", index, _checksum(snapshot))
            self._raft.compact(index, snapshot)
            self._machine.snapshot_index = index


class Machine:
    """A state machine that reports each call, and passes it on to the student's."""

    def __init__(self, node: Node, machine: Any) -> None:
        self._node = node
        self._machine = machine
        self.snapshot_index = 0

    def apply(self, place: Any, command: Any) -> None:
        """Report a committed command, and execute it."""
        notify_test(self._node, "applied", place.index, place.term, command)
        try:
            self._machine.apply(place, command)
        except RPCError as error:
            if error.code != Unavailable.code:  # which `compact` may raise
                notify_test(self._node, "rsm", "escaped", "", f"{error!r:.100}")
            raise

    def restore(self, index: int, snapshot: str) -> None:
        """Report a snapshot, and load it. Lab `raft` accepts an empty one at index 0."""
        if index:
            self.snapshot_index = index
            notify_test(self._node, "restored", index, _checksum(snapshot))
            self._machine.restore(index, snapshot)


def _checksum(snapshot: str) -> str:
    return f"{crc32(ascii(snapshot).encode()):08x}"
