"""Two kinds of flooding: forward only new messages, or forward every message."""

from broadcast.rumour import BaseNode, Gossip


class Once(BaseNode):
    """A node that forwards a message to its neighbors the first time it receives it."""

    def receive(self, messages: list[int]) -> None:
        new = [message for message in messages if message not in self.known]
        self.known.update(new)
        if new:
            for neighbor in self.neighbors:
                self.send(neighbor, Gossip(new))


class Chatterbox(BaseNode):
    """A node that forwards a message to its neighbors every time it receives it."""

    def receive(self, messages: list[int]) -> None:
        self.known.update(messages)
        for neighbor in self.neighbors:
            self.send(neighbor, Gossip(messages))
