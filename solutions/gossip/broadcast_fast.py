"""Low-latency broadcast, on a network where a message between nodes takes 100 ms."""

from __future__ import annotations

# BEGIN SOLUTION
import asyncio
from collections.abc import Mapping

# END SOLUTION
from dataclasses import dataclass

from labs.node import Message, Node, Request, handler

# BEGIN SOLUTION
from gossip.journal import Journal

# END SOLUTION

# BEGIN SOLUTION
# Design: direct sends for speed, and anti-entropy for reliability.
#
# A node appends a client's message to its own log and sends it straight to every other node, which
# takes one hop. Nodes neither acknowledge nor retry. Instead, each node regularly sends a digest to
# a random peer, and the two exchange the segments that either one lacks.
#
# A node sends digests even while it seems to be up to date. Peers that agree with each other may all
# lack the same message, for example because the only node that has it was partitioned.

_DIGEST_INTERVAL = 0.5  # seconds; twenty rounds of gossip fit into the deadline of rule 3
_MAX_SEGMENT = 500  # maximum number of messages per log segment
# END SOLUTION


@dataclass(frozen=True)
class TopologyOk(Message):
    """The reply to `Topology`."""


@dataclass(frozen=True)
class Topology(Request[TopologyOk]):
    """Suggested neighbors for each node. Any node may still send to any other."""

    topology: dict[str, list[str]]


@dataclass(frozen=True)
class BroadcastOk(Message):
    """The acknowledgment of a broadcast: the message is durable and will reach every node."""


@dataclass(frozen=True)
class Broadcast(Request[BroadcastOk]):
    """A client's request to deliver a message to every node."""

    message: int


@dataclass(frozen=True)
class ReadOk(Message):
    """The messages that a node knows, each once, in any order."""

    messages: list[int]


@dataclass(frozen=True)
class Read(Request[ReadOk]):
    """A client's request for the messages that a node knows."""


# BEGIN SOLUTION AND INTERFACE: The messages between your nodes.
@dataclass(frozen=True)
class News(Message):
    """Log segments. `parts` maps each log's owner to a start index and the messages from there."""

    parts: dict[str, tuple[int, list[int]]]


@dataclass(frozen=True)
class Digest(Message):
    """The sender's version vector: the length of its gap-free prefix of each log.

    A receiver that has more messages sends them back.
    """

    from_: str
    counts: dict[str, int]


# END SOLUTION


class FastBroadcast(Node):
    """A node that delivers each message to every other node as early as it can."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        # Each node has a log of the messages that clients sent to it. Its own log is on disk before
        # any other node sees it. After a crash, it fetches the other logs again.
        self._others = [peer for peer in self.peers if peer != self.id]
        self._journal = Journal(self.disk)
        self._logs = _Logs()
        self._logs.add({self.id: (0, self._journal.entries())})
        # END SOLUTION

    async def main(self) -> None:
        """Run the background work after each start. The node exits if this method returns."""
        # BEGIN SOLUTION
        # Anti-entropy recovers lost messages.
        while self._others:
            await asyncio.sleep(_DIGEST_INTERVAL)
            self._send_digest(self.random.choice(self._others))
        await super().main()
        # END SOLUTION

    @handler
    async def topology(self, request: Topology) -> TopologyOk:
        """Acknowledge the suggested topology, which you may ignore."""
        # BEGIN SOLUTION
        return TopologyOk()
        # END SOLUTION

    @handler
    async def broadcast(self, request: Broadcast) -> BroadcastOk:
        """Store a message durably, start its delivery, and acknowledge it without waiting."""
        # BEGIN SOLUTION
        # Journal first, or a restart could give another message an index that peers have seen.
        self._journal.add(request.message)
        part = {self.id: (self._logs.count(self.id), [request.message])}
        self._logs.add(part)
        for other in self._others:
            self.send(other, News(part))
        return BroadcastOk()
        # END SOLUTION

    @handler
    async def read(self, request: Read) -> ReadOk:
        """Return all messages that this node knows."""
        # BEGIN SOLUTION
        return ReadOk(self._logs.messages())
        # END SOLUTION

    # BEGIN SOLUTION AND INTERFACE: Handlers for your messages, and helper methods.
    @handler
    async def news(self, request: News) -> None:
        """Store the new messages."""
        self._logs.add(request.parts)

    @handler
    async def digest(self, request: Digest) -> None:
        """Send the messages that the sender lacks, and request those that this node lacks."""
        if parts := self._logs.segments_after(request.counts):
            self.send(request.from_, News(parts))
        if _is_ahead(request.counts, self._logs.counts()):
            self._send_digest(request.from_)

    def _send_digest(self, peer: str) -> None:
        """Send this node's version vector; a peer that has more messages will send them."""
        self.send(peer, Digest(self.id, self._logs.counts()))

    # END SOLUTION


# BEGIN SOLUTION
def _is_ahead(counts: Mapping[str, int], other: Mapping[str, int]) -> bool:
    """Return whether a version vector covers a message that `other` lacks. Both can be ahead."""
    return any(length > other.get(log, 0) for log, length in counts.items())


class _Logs:
    """The local copy of every node's log: the messages that clients sent to that node, in order.

    The lengths of the gap-free prefixes form a version vector, so 25 numbers summarize thousands of
    messages (Parker et al., "Detection of Mutual Inconsistency in Distributed Systems", 1983).
    """

    def __init__(self) -> None:
        self._logs: dict[str, list[int]] = {}
        self._out_of_order: dict[str, dict[int, int]] = {}  # messages after a gap, by log and index

    def count(self, log: str) -> int:
        """Return the length of a log's gap-free prefix."""
        return len(self._logs.get(log, ()))

    def counts(self) -> dict[str, int]:
        """Return the version vector."""
        return {name: len(log) for name, log in self._logs.items()}

    def messages(self) -> list[int]:
        """Return all known messages, each once."""
        known = {message for log in self._logs.values() for message in log}
        return sorted(known.union(*(early.values() for early in self._out_of_order.values())))

    def add(self, parts: Mapping[str, tuple[int, list[int]]]) -> None:
        """Merge log segments, which may be duplicates or arrive out of order."""
        for name, (start, messages) in parts.items():
            log = self._logs.setdefault(name, [])
            early = self._out_of_order.setdefault(name, {})
            early.update((n, each) for n, each in enumerate(messages, start) if n >= len(log))
            # Never skip an index, because a count of n claims all of the first n messages.
            while len(log) in early:
                log.append(early.pop(len(log)))

    def segments_after(self, counts: Mapping[str, int]) -> dict[str, tuple[int, list[int]]]:
        """Return the segments that a node with version vector `counts` lacks, limited in length."""
        return {
            name: (start, log[start : start + _MAX_SEGMENT])
            for name, log in self._logs.items()
            if (start := counts.get(name, 0)) < len(log)
        }


# END SOLUTION
