"""Polls of a whole log, and checks of the messages that they return."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from typing import Any

from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.harness.calls import call, calls_of
from autograder.suites.gossip.harness.observations import crashes
from autograder.testkit import Cluster, Member, Requirement
from labs.node import RPCError

POLL_LAG = 3.0  # seconds after the last message until polls must return every message
POLL_LAG_AFTER_FAULT = 10.0  # seconds


async def poll_all(cluster: Cluster, node: Member, key: str) -> list[Any]:
    """Return all messages of a key, polling until there are no more."""
    entries: list[tuple[int, Any]] = []
    sent = len(calls_of(cluster, "send"))
    while len(entries) <= sent:
        offset = entries[-1][0] + 1 if entries else 0
        reply = await call(cluster, node, {"type": "poll", "offsets": {key: offset}})
        if not (more := reply["msgs"].get(key)):
            return [message for _, message in entries]
        if more[-1][0] < offset:  # the polls would never end
            raise req.POLL_ORDER.broken(
                f"a poll of {node.id} from offset {offset} returned {more!s:.80} for the key {key!r}; "
                "expected no lower offset",
                involved=[node.id],
            )
        entries += more
    raise req.OWN_OFFSET.broken(
        f"polls of {node.id} returned {len(entries)} messages for the key {key!r}; "
        f"expected at most the {sent} that clients had sent",
        involved=[node.id],
    )


async def diagnose_missing(cluster: Cluster, node: Member, key: str, message: Any) -> Requirement:
    """Return the requirement that a missing message breaks. It is lost only if no node returns it."""
    for each in cluster.members.values():
        if message in await poll_all(cluster, each, key):
            return req.COMPLETE_POLLS
    await check_lone_message(cluster, node)
    return req.LOG_SURVIVES if crashes(cluster) else req.TRUE_ACKNOWLEDGMENT


async def check_lone_message(cluster: Cluster, node: Member) -> None:
    """Check that some node returns a new key's only message, before a failed check blames a fault."""
    key = "lone"
    with suppress(RPCError):
        reply = await cluster.call(node, {"type": "send", "key": key, "msg": 1})
        for lag in (0.0, POLL_LAG_AFTER_FAULT):
            await asyncio.sleep(lag)
            for each in cluster.members.values():
                if each.running and await poll_all(cluster, each, key):
                    return
        # A report omits the faults from before a case.
        cluster.trace.labels.append("no faults")
        cluster.trace.add(cluster.engine.now, "case", "", detail="no faults")
        raise req.COMPLETE_POLLS.broken(
            f"a poll of {node.id} from offset 0 returned nothing for the key {key!r}; expected its only "
            f"message, which {node.id} had acknowledged with offset {reply.get('offset')} 10 s earlier",
            involved=[node.id],
        )
