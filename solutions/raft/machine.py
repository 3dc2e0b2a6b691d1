"""The interface between Raft and the replicated state machine, the service that uses it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Protocol


@dataclass(frozen=True, order=True)
class Place:
    """The index and term of a log entry.

    An index alone does not identify a command, because a new leader may overwrite an uncommitted
    entry. An index and a term together always do.
    """

    index: int
    term: int


class Machine(Protocol):
    """The state machine. Raft calls these methods, and `apply` may call `compact`."""

    def apply(self, place: Place, command: Any) -> None:
        """Execute a committed command. Raft passes each command once, in log order.

        The first call comes after Raft's `__init__` has returned. In a group of several servers, no call
        comes from inside `submit`, because a commit needs a follower's reply.
        """

    def restore(self, index: int, snapshot: str) -> None:
        """Replace the whole state with `snapshot`, the state after all commands up to `index`.

        After a restart, Raft calls this before its `__init__` returns.
        """
