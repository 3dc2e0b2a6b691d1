"""Reliable broadcast: every acknowledged message eventually reaches every node, despite faults."""

from __future__ import annotations

# BEGIN SOLUTION
import asyncio

# END SOLUTION
from dataclasses import dataclass
from typing import Any

from labs.node import Message, Node, Request, RPCError, handler

# BEGIN SOLUTION
from gossip.journal import Journal

# END SOLUTION

# BEGIN SOLUTION
# Design: flooding with acknowledgments. A node forwards each new message to its neighbors, and
# retries until they acknowledge it. It journals a message before acknowledging it, so after a
# restart it can resume every delivery for which it is responsible.

_FIRST_TIMEOUT = 0.4  # seconds to wait for a neighbor's reply
_MAX_TIMEOUT = 1.6  # seconds; the timeout doubles after each attempt, up to this
_RETRY_DELAY = 0.1  # seconds between attempts, even if the neighbor replies with an error

_Entry = dict[str, list[Any]]  # a journal entry; `_apply` lists the three kinds
# END SOLUTION


@dataclass(frozen=True)
class TopologyOk(Message):
    """The reply to `Topology`."""


@dataclass(frozen=True)
class Topology(Request[TopologyOk]):
    """Suggested neighbors for each node. Every node receives this request once."""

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
class GossipOk(Message):
    """The acknowledgment that the neighbor has stored the messages durably."""


@dataclass(frozen=True)
class Gossip(Request[GossipOk]):
    """Messages from a neighbor."""

    from_: str
    messages: list[int]


# END SOLUTION


class BroadcastNode(Node):
    """A node that stores messages and delivers them to the other nodes.

    It may crash at any moment, and recovers every acknowledged message from its disk.
    """

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._known: set[int] = set()
        self._pending: dict[str, set[int]] = {}  # unacknowledged messages, by neighbor
        self._sending: set[str] = set()  # neighbors with a running sender task
        self._journal = Journal(self.disk)
        for entry in self._journal.entries():
            self._apply(entry)
        # END SOLUTION

    async def main(self) -> None:
        """Run the background work after each start. The node exits if this method returns."""
        # BEGIN SOLUTION
        # Acknowledgments are not stored, so after a crash the neighbors need every message again.
        for neighbor in self._pending:
            self._start_sender(neighbor)
        await super().main()
        # END SOLUTION

    @handler
    async def topology(self, request: Topology) -> TopologyOk:
        """Acknowledge the suggested topology, which you may use or ignore."""
        # BEGIN SOLUTION
        self._record({"neighbours": request.topology.get(self.id, [])})
        return TopologyOk()
        # END SOLUTION

    @handler
    async def broadcast(self, request: Broadcast) -> BroadcastOk:
        """Store a message durably, start its delivery, and acknowledge it without waiting."""
        # BEGIN SOLUTION
        self._record({"messages": [request.message]})
        return BroadcastOk()
        # END SOLUTION

    @handler
    async def read(self, request: Read) -> ReadOk:
        """Return all messages that this node knows."""
        # BEGIN SOLUTION
        return ReadOk(sorted(self._known))
        # END SOLUTION

    # BEGIN SOLUTION AND INTERFACE: Handlers for your messages, and helper methods.
    @handler
    async def gossip(self, request: Gossip) -> GossipOk:
        """Store a neighbor's messages, and forward the new ones to the other neighbors."""
        if unseen := [each for each in request.messages if each not in self._known]:
            self._record({"messages": unseen, "from": [request.from_]})
        return GossipOk()

    def _record(self, entry: _Entry) -> None:
        """Write an entry to the journal, apply it, and start the deliveries that it requires."""
        self._journal.add(entry)
        self._apply(entry)
        for neighbor in self._pending:
            self._start_sender(neighbor)

    def _apply(self, entry: _Entry) -> None:
        """Apply a journal entry in memory. A new neighbor is sent every known message."""
        match entry:
            case {"neighbours": neighbors}:
                self._pending = {neighbor: set(self._known) for neighbor in neighbors}
            case {"messages": messages, "from": [sender]}:
                self._learn(messages, sender)
            case {"messages": messages}:  # from a client
                self._learn(messages, sender=None)

    def _learn(self, messages: list[int], sender: str | None) -> None:
        """Add messages to the known set, and queue them for every neighbor except their sender."""
        # Forward only new messages, or they would circulate forever in a topology with a cycle.
        unseen = set(messages) - self._known
        self._known |= unseen
        for neighbor, pending in self._pending.items():
            if neighbor != sender:
                pending |= unseen

    def _start_sender(self, neighbor: str) -> None:
        """Start a sender task for a neighbor that has pending messages, unless one is running."""
        if neighbor not in self._sending and self._pending[neighbor]:
            self._sending.add(neighbor)
            self.spawn(self._send_pending(neighbor))

    async def _send_pending(self, neighbor: str) -> None:
        """Send a neighbor its pending messages, retrying until it has acknowledged them all.

        Only one request is in flight at a time, and new messages join the next batch. An
        unreachable neighbor therefore costs one request per timeout, however large its backlog is.
        """
        timeout = _FIRST_TIMEOUT
        while batch := sorted(self._pending.get(neighbor, ())):
            try:
                await self.call(neighbor, Gossip(self.id, batch), timeout)
                # The reply acknowledges this batch only. More messages may be pending by now.
                self._pending.get(neighbor, set()).difference_update(batch)
                timeout = _FIRST_TIMEOUT
            except RPCError:
                await asyncio.sleep(_RETRY_DELAY)
                timeout = min(2 * timeout, _MAX_TIMEOUT)
        self._sending.discard(neighbor)

    # END SOLUTION
