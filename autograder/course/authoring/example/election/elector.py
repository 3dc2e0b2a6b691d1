"""A node that agrees with its peers on a leader."""

import asyncio
import time
from dataclasses import dataclass

from labs.node import Message, Node, handler

from election.messages import GetLeader, GetLeaderOk


@dataclass(frozen=True)
class Heartbeat(Message):
    """A sign that the sender is running."""

    sender: str


class Elector(Node):
    """One of the candidates."""

    def __init__(self) -> None:
        self.last_heard: dict[str, float] = {}

    async def main(self) -> None:
        """Run until the node crashes."""
        # BEGIN SOLUTION: Let the peers know that this node is running.
        while True:
            for peer in self.peers:
                self.send(peer, Heartbeat(self.id))
            await asyncio.sleep(0.25)
        # END SOLUTION

    @handler
    async def heartbeat(self, message: Heartbeat) -> None:
        """Record that a peer is running."""
        # BEGIN SOLUTION
        self.last_heard[message.sender] = time.monotonic()
        # END SOLUTION

    @handler
    async def get_leader(self, request: GetLeader) -> GetLeaderOk:
        """Return the current leader."""
        # BEGIN SOLUTION
        now = time.monotonic()
        alive = [peer for peer, at in self.last_heard.items() if now - at < 1]
        return GetLeaderOk(min([self.id, *alive]))
        # END SOLUTION
