"""A recorded call of one of the student's functions."""

from __future__ import annotations

from typing import NamedTuple

from labs.node.hosts.control import CodePath


class Call(NamedTuple):
    """A call on a node or client, as it was after a step."""

    step: int
    owner: str
    path: CodePath

    def continues(self, other: Call) -> bool:
        """Return whether this is a later record of the same call."""
        is_same = self.owner == other.owner and self.path.call == other.path.call
        return is_same and not other.path.is_over
