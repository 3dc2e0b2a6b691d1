"""A Raft server that starts an election on request, by a private method of the reference solution."""

import sys
from typing import Any

from labs.node import Node
from labs.node.hosts.sessions import notify_test


class Server(Node):
    """A server whose state machine only reports the commands that it receives."""

    def __init__(self, raft: Any) -> None:
        sys.audit("book.reference")  # for book.browser.needs
        self.raft = raft(self, self)

    def apply(self, place: Any, command: Any) -> None:
        notify_test(self, "applied", place.index, place.term, command)

    async def submit(self, command: Any) -> bool:
        return self.raft.submit(command) is not None

    async def leads(self) -> bool:
        leads: bool = self.raft.leads
        return leads

    async def stand(self) -> None:
        """Start an election, as if the election timeout had expired."""
        self.raft._on_election_timeout()
