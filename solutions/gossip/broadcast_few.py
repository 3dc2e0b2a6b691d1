"""Efficient broadcast, which accepts higher latency in order to send far fewer messages."""

from __future__ import annotations

# BEGIN SOLUTION
import asyncio
from collections.abc import Iterable, Mapping

# END SOLUTION
from dataclasses import dataclass
from typing import NamedTuple

from labs.node import Message, Node, Request, handler

# BEGIN SOLUTION
from gossip.journal import Journal

# END SOLUTION

# BEGIN SOLUTION
# Design: batching at a hub for economy, and anti-entropy for reliability.
#
# A node appends a client's message to its own log and sends it to the hub, which sends one batch to
# every node after `_BATCH_DELAY`. Each message between nodes carries the sender's version vector,
# so the batch also confirms that the hub has the message. A node that gets no confirmation fails
# over to the next hub. Nodes need not agree on the hub: a second one only costs extra messages.
#
# Losses are repaired with digests, as in `broadcast_fast.py`, but with fewer of them. A node that
# sees a lasting gap sends a digest to a peer that is ahead, and an occasional digest to a random peer
# finds the remaining losses. A node that receives a repair forwards it to all other nodes.

_BATCH_DELAY = 0.3  # seconds for which a hub collects messages into one batch
_HUB_TIMEOUT = 1.5  # seconds to wait for a hub to forward messages, before failing over
_TICK = 0.5  # seconds; a message missing for this long is lost, not just in flight
_DIGEST_AFTER = 2.0  # seconds without a sign that peers are up to date, before sending a digest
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
    """Log segments. `parts` maps each log's owner to a start index and the messages from there.

    `counts` is the sender's version vector: the length of its gap-free prefix of each log.
    `pass_on` asks the receiver to act as the hub and forward the segments to all nodes.
    """

    from_: str
    counts: dict[str, int]
    parts: dict[str, tuple[int, list[int]]]
    pass_on: bool = False


@dataclass(frozen=True)
class Digest(Message):
    """The sender's version vector. A receiver that has more messages sends them back."""

    from_: str
    counts: dict[str, int]


# END SOLUTION


class FewBroadcast(Node):
    """A node that delivers each message to every other node with little traffic."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        # The logs are those of `broadcast_fast.py`. Any node acts as a hub when it is asked to
        # forward messages. All nodes use the first node as their hub while it keeps forwarding.
        self._others = [peer for peer in self.peers if peer != self.id]
        self._journal = Journal(self.disk)
        self._logs = _Logs()
        self._logs.add({self.id: (0, self._journal.entries())})
        self._gaps: dict[str, _Gap] = {}  # by log, the last peer that was seen to be ahead
        self._old_gaps: list[_Gap] = []  # the gaps that were already open at the previous tick
        self._quiet_time = 0.0  # seconds since a peer was last seen to have all local messages
        self._hub = 0  # index of the current hub in `self.peers`
        self._confirmed = 0  # length of our log's prefix that a peer has, or that we batched
        self._hub_wait = 0.0  # seconds spent waiting for the current hub's next confirmation
        # As a hub: for each log, the index at which the next batch starts.
        self._batch: dict[str, int] = {}
        # END SOLUTION

    async def main(self) -> None:
        """Run the background work after each start. The node exits if this method returns."""
        # BEGIN SOLUTION
        # Anti-entropy: if no peer has been seen to be up to date for a while, send a digest.
        if self._logs.count(self.id):  # this is a restart, so the other nodes' logs were lost
            for other in self._others:
                self._send_digest(other)
        while self._others:
            await asyncio.sleep(_TICK)
            self._quiet_time += _TICK
            self._watch_hub()
            overdue = self._unfilled(self._old_gaps)
            if overdue:
                self._send_digest(self.random.choice(overdue).peer)
            elif self._quiet_time >= _DIGEST_AFTER:
                self._send_digest(self.random.choice(self._others))
            self._old_gaps = self._unfilled(self._gaps.values())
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
        self._logs.add({self.id: (self._logs.count(self.id), [request.message])})
        self._send_to_hub()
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
        """Store the new messages, and detect any that are missing."""
        # A hub's batch has gone to every node; other segments need forwarding.
        before = self._logs.counts()
        self._logs.add(request.parts)
        self._observe_counts(request.from_, request.counts)
        if request.pass_on:
            for log in request.parts:
                self._add_to_batch(log, before.get(log, 0))

    @handler
    async def digest(self, request: Digest) -> None:
        """Send the messages that the sender lacks, and request those that this node lacks."""
        # Other nodes may lack the same messages as the sender.
        if parts := self._logs.segments_after(request.counts):
            self.send(request.from_, News(self.id, self._logs.counts(), parts, pass_on=True))
        self._observe_counts(request.from_, request.counts)
        if _is_ahead(request.counts, self._logs.counts()):
            self._send_digest(request.from_)

    # ---- sending to the hub ----------------------------------------------------------------------

    def _send_to_hub(self) -> None:
        """Send the hub all local messages that no peer has confirmed, including any that were lost."""
        hub, counts = self.peers[self._hub], self._logs.counts()
        if hub == self.id:
            self._add_to_batch(self.id, self._confirmed)
            self._confirmed = counts[self.id]
        else:
            parts = self._logs.segments_after({**counts, self.id: self._confirmed})
            self.send(hub, News(self.id, counts, parts, pass_on=True))

    def _record_confirmation(self, peer: str, count: int) -> None:
        """Record that a peer has the first `count` messages of this node's log."""
        if count > self._confirmed:
            self._confirmed, self._hub_wait = count, 0.0
        if self._confirmed == self._logs.count(self.id):
            # Prefer the first node that is up, so that all nodes return to one hub after a fault.
            self._hub = min(self._hub, self.peers.index(peer))

    def _watch_hub(self) -> None:
        """Fail over to the next hub if the current one has stopped forwarding."""
        if self._confirmed == self._logs.count(self.id):
            return
        self._hub_wait += _TICK
        if self._hub_wait >= _HUB_TIMEOUT:
            self._hub, self._hub_wait = (self._hub + 1) % len(self.peers), 0.0
            self._send_to_hub()

    # ---- acting as the hub -----------------------------------------------------------------------

    def _add_to_batch(self, log: str, start: int) -> None:
        """Add a log's messages from `start` on to the next batch. A new batch starts a timer."""
        if start == self._logs.count(log):
            return
        if not self._batch:
            self.spawn(self._flush_batch())
        self._batch.setdefault(log, start)

    async def _flush_batch(self) -> None:
        """Wait for the batch to fill, then send it to all nodes."""
        await asyncio.sleep(_BATCH_DELAY)
        parts = self._logs.segments_after({**self._logs.counts(), **self._batch})
        self._batch = {}
        for other in self._others:
            self.send(other, News(self.id, self._logs.counts(), parts))

    # ---- anti-entropy ----------------------------------------------------------------------------

    def _send_digest(self, peer: str) -> None:
        """Send this node's version vector; a peer that has more messages will send them."""
        self.send(peer, Digest(self.id, self._logs.counts()))
        self._quiet_time = 0.0

    def _unfilled(self, gaps: Iterable[_Gap]) -> list[_Gap]:
        """Return the gaps that have not been filled yet."""
        return [gap for gap in gaps if gap.length > self._logs.count(gap.log)]

    def _observe_counts(self, peer: str, counts: Mapping[str, int]) -> None:
        """Compare a peer's version vector with ours, and record where the peer is ahead."""
        own = self._logs.counts()
        # A peer that is behind must not postpone our digest, or it might never see its gap.
        if not _is_ahead(own, counts):
            self._quiet_time = 0.0
        gaps = [_Gap(log, n, peer) for log, n in counts.items() if n > own.get(log, 0)]
        # Discard the peer's earlier counts, because it may have lost messages in a crash.
        kept = [gap for gap in self._gaps.values() if gap.peer != peer]
        self._gaps = {gap.log: gap for gap in kept + gaps}
        self._record_confirmation(peer, counts.get(self.id, 0))

    # END SOLUTION


# BEGIN SOLUTION
def _is_ahead(counts: Mapping[str, int], other: Mapping[str, int]) -> bool:
    """Return whether a version vector covers a message that `other` lacks. Both can be ahead."""
    return any(length > other.get(log, 0) for log, length in counts.items())


class _Gap(NamedTuple):
    """A log of which `peer` has `length` messages, more than this node has."""

    log: str
    length: int
    peer: str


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
