"""The node that hosts the student's Raft and reports each call of its state machine to the test."""

from __future__ import annotations

import gc
import json
from collections import deque
from typing import Any

from labs.node import Node, UsageError
from labs.node.hosts.load import load
from labs.node.hosts.sessions import notify_test

Place = load("raft/machine.py:Place")
LIBRARIES = "builtins", "asyncio", "_asyncio", "labs"  # their objects hold no entries


class Member(Node):
    """A server whose state machine is the list of all commands.

    It takes a snapshot every `every` commands, or never if that is 0.
    """

    def __init__(self, raft: Any, every: int = 0) -> None:
        self.commands: list[Any] = []
        self.every = every
        self._from_apply: list[Any] = []  # a command that the next call of `apply` submits
        self.raft = raft(self, self)
        self._began_with = len(self.commands)

    def apply(self, place: Any, command: Any) -> None:
        """Append a committed command to the list, and take a snapshot if one is due. Raft calls this."""
        self.commands.append(command)
        notify_test(self, "applied", place.index, place.term, command)
        if self.every and len(self.commands) % self.every == 0:
            self.raft.compact(place.index, json.dumps(self.commands))
        if self._from_apply:
            self.raft.submit(self._from_apply.pop())

    def restore(self, index: int, snapshot: str) -> None:
        """Replace the list of commands with that of a snapshot. Raft calls this."""
        self.commands = json.loads(snapshot or "[]")
        notify_test(self, "restored", index, snapshot)

    async def submit(self, command: Any) -> tuple[int, int] | None:
        """Submit a command, and return its index and term, or None if Raft is not the leader."""
        place = self.raft.submit(command)
        if place is None:
            return None
        if not isinstance(place, Place):
            raise UsageError(f"submit returned {place!r:.80}, which is neither a Place nor None")
        return place.index, place.term

    async def submit_from_apply(self, command: Any) -> None:
        """Make the state machine submit a command while it applies the next one."""
        self._from_apply.append(command)

    async def compact(self, index: int, snapshot: str) -> None:
        """Pass Raft a snapshot up to `index`, which may be less than the last applied index."""
        self.raft.compact(index, snapshot)

    async def look(self) -> tuple[int, bool]:
        """Return Raft's current term and whether it is the leader."""
        return self.raft.term, self.raft.leads

    async def began_with(self) -> int:
        """Return how many commands the state machine had when Raft's constructor returned."""
        return self._began_with

    async def remembered(self) -> int:
        """Count the applied string commands that Raft still references, to check that it frees entries."""
        commands, count = set(self.commands), 0
        seen, pending = set[int](), [self.raft]
        while pending:
            value = pending.pop()
            if isinstance(value, str):
                count += value in commands
            elif id(value) not in seen and may_hold_entries(value):
                seen.add(id(value))
                pending += gc.get_referents(value)
        return count

    async def log_size(self) -> int:
        """Return Raft's `log_size`."""
        size: int = self.raft.log_size
        return size


def may_hold_entries(value: object) -> bool:
    """Return whether the search for log entries in memory should follow this value's references.

    It follows collections and the student's objects. Nodes are excluded, because the node holds the
    state machine's own copy of the commands.
    """
    if isinstance(value, dict | list | tuple | set | deque):
        return True
    package = type(value).__module__.partition(".")[0]
    return package not in LIBRARIES and not isinstance(value, Node | type)
