"""Long partitions that heal at the worst moment for a program whose retries become ever rarer."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from autograder.cluster.runner.deadlines import wait_at_most
from autograder.maelstrom.latency import between_servers
from autograder.maelstrom.services import SERVICES
from autograder.maelstrom.validation import MAX_MESSAGES
from autograder.testkit import Cluster, Event, Member, Run

OUTAGE = 30.0  # seconds
_SAME_ATTEMPT = 0.05  # seconds within which a node sends one attempt to all its peers


def other_servers(cluster: Cluster, node: str) -> list[str]:
    """Return the names of all other nodes and of the services."""
    return [name for name in (*cluster.members, *SERVICES) if name != node]


def extend_message_limit(run: Run, seconds: float = OUTAGE) -> None:
    """Raise the message limit so that the rate that it has allowed so far may continue for `seconds`."""
    limit = run.validator.limit * (1 + seconds / run.cluster.now)
    run.validator.limit = min(MAX_MESSAGES, int(limit))


@asynccontextmanager
async def long_outage(
    cluster: Cluster, node: Member, seconds: float = OUTAGE
) -> AsyncIterator[None]:
    """Isolate a node during the block, for `seconds` after it, and then until its next retry is lost.

    A partition of a fixed length could end just before a retry, however long the backoff has become.
    """
    with cluster.network.partition([node.id], other_servers(cluster, node.id)):
        yield
        await asyncio.sleep(seconds)
        await next_message(cluster, node, within=seconds)
        await asyncio.sleep(_SAME_ATTEMPT)


async def next_message(cluster: Cluster, node: Member, within: float) -> None:
    """Wait until a node sends a message to another server, but at most `within` seconds."""
    sent = asyncio.Event()

    def watch(event: Event) -> None:
        own = event.message if event.kind == "send" and event.node == node.id else None
        if own is not None and between_servers(own):
            sent.set()

    cluster.trace.watchers.append(watch)
    await wait_at_most(sent, within)
    cluster.trace.watchers.remove(watch)
