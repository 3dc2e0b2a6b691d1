"""Flooding with batching."""

import asyncio

from broadcast.rumour import BaseNode, Gossip


class Batching(BaseNode):
    """A node that collects new messages for `wait` seconds, then forwards them in one batch."""

    def __init__(self, wait: float) -> None:
        super().__init__()
        self.wait = wait  # seconds
        self.batch: list[int] = []

    def receive(self, messages: list[int]) -> None:
        new = [message for message in messages if message not in self.known]
        self.known.update(new)
        if new and not self.batch:
            self.spawn(self.flush())
        self.batch += new

    async def flush(self) -> None:
        await asyncio.sleep(self.wait)
        batch, self.batch = self.batch, []
        for neighbor in self.neighbors:
            self.send(neighbor, Gossip(batch))
