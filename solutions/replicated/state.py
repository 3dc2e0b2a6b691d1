"""The interfaces above and below `Rsm`, and the error for a command whose outcome is unknown."""

from __future__ import annotations

from typing import Any, Protocol

from labs.node import RPCError
from raft.machine import Place


class StateMachine(Protocol):
    """A deterministic program: the same commands in the same order always give the same state.

    Only commands may change the state. It must not depend on a clock, random numbers, the server's
    name or the iteration order of a `set`.
    """

    def do(self, command: Any) -> Any:
        """Execute a command, which is a JSON value. Return its result, or raise an `RPCError`."""
        ...

    def snapshot(self) -> str:
        """Serialize the whole state to a string."""
        ...

    def restore(self, snapshot: str) -> None:
        """Discard the current state and replace it with the contents of `snapshot`."""
        ...


class Raft(Protocol):
    """A server's Raft instance, created by `raft(node, machine)`; see `raft/machine.py`."""

    term: int  # the latest term that this server has seen
    leads: bool  # whether this server believes that it is the leader of that term
    log_size: int  # the size of the log in bytes, excluding the snapshot

    def submit(self, command: Any) -> Place | None:
        """Append a command to the log and return its index and term, or None if not the leader.

        The entry may never be committed. If it is, Raft calls `apply` with this same `Place`.
        """
        ...

    def compact(self, index: int, snapshot: str) -> None:
        """Replace the log up to and including `index` with `snapshot`, the state after that entry.

        The machine must already have applied `index`.
        """
        ...


class Deposed(RPCError):
    """The server lost leadership while a command was pending, so the outcome is unknown.

    The next leader may or may not have the command. A retry may therefore execute it twice.
    """

    code = 1004
