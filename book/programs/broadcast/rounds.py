"""Gossip without fixed neighbors: in each round, every node contacts a random peer."""

import asyncio
from dataclasses import dataclass

from broadcast.rumour import BaseNode, Gossip
from labs.node import Message, handler

ROUND = 0.1  # seconds


@dataclass(frozen=True)
class PullMessages(Message):
    """A request for all messages that are not in `known`."""

    sender: str
    known: list[int]


class Push(BaseNode):
    """A node that periodically sends all its messages to a random peer."""

    async def main(self) -> None:
        while True:
            await asyncio.sleep(ROUND)
            others = [peer for peer in self.peers if peer != self.id]
            self.gossip_with(self.random.choice(others))

    def gossip_with(self, peer: str) -> None:
        if self.known:
            self.send(peer, Gossip(sorted(self.known)))


class Pull(Push):
    """A node that periodically asks a random peer for the messages that it lacks."""

    def gossip_with(self, peer: str) -> None:
        self.send(peer, PullMessages(self.id, sorted(self.known)))

    @handler
    async def pull_messages(self, request: PullMessages) -> None:
        if new := sorted(self.known.difference(request.known)):
            self.send(request.sender, Gossip(new))


class PushAndPull(Pull):
    """A node that both pushes and pulls in every round."""

    def gossip_with(self, peer: str) -> None:
        Push.gossip_with(self, peer)
        Pull.gossip_with(self, peer)
