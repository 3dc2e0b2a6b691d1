"""A handle that sends scripted requests to the student's replica, which lets it earn points alone."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from itertools import groupby
from typing import Any

import msgspec

from autograder.base.error_codes import error_name
from autograder.base.wording import short
from autograder.cluster.runner.rejected import last_response
from autograder.suites.quorum import requirements as req
from autograder.suites.quorum.harness.fakes import EMPTY, Entry, QueryOk
from autograder.suites.quorum.harness.store import REPLICA
from autograder.testkit import Cluster, Member, NodeFault
from labs.node import CallTimeout, RPCError
from labs.node.messages import DECODE_ERRORS
from labs.node.type_errors import explain

REPLY_LIMIT = 0.11  # seconds: 0.1 for the replica, and the rest for the network

# A lower and a higher timestamp. Their values are equal or sort the other way.
PAIRS = {
    "different counters": (Entry((1, "p"), "old"), Entry((2, "p"), "new")),
    "the counter decides before the tag": (Entry((9, "q"), "old"), Entry((10, "p"), "new")),
    "equal counters": (Entry((3, "p"), "old"), Entry((3, "q"), "new")),
    "equal values": (Entry((1, "p"), "same"), Entry((5, "p"), "same")),
    "equal counters and values": (Entry((3, "p"), "same"), Entry((3, "q"), "same")),
    "tags that look like numbers": (Entry((3, "10"), "old"), Entry((3, "9"), "new")),
}


class Replica:
    """A handle for one of the student's replicas."""

    def __init__(self, cluster: Cluster, member: Member) -> None:
        self.member = member
        self._cluster = cluster
        self._stored: list[tuple[str, Entry]] = []

    async def store(self, key: str, entry: Entry) -> None:
        """Send a `Store`, which the replica must acknowledge."""
        self._stored.append((key, entry))
        await self._call({"type": "store", "key": key, **entry._asdict()})

    async def query(self, key: str) -> Entry:
        """Send a `Query`, and return the entry in the reply."""
        body = await self._call({"type": "query", "key": key})
        try:
            reply = msgspec.convert(body, QueryOk)
        except DECODE_ERRORS as error:
            why = explain(body, QueryOk, "reply", error)
            raise NodeFault(self.member.id, f"sent an invalid reply to a Query: {why}") from None
        return Entry(reply.timestamp, reply.value)

    async def must_have(self, key: str, *allowed: Entry, after: str = "") -> Entry:
        """Send a `Query`, whose reply must be one of the `allowed` entries."""
        entry = await self.query(key)
        if entry not in allowed:
            owners = [other for other, stored in self._stored if stored == entry != EMPTY]
            broken = req.DURABLE if self.member.starts > 1 else req.KEEPS_HIGHEST
            origin = self._stores(key, max(allowed))
            if owners and key not in owners and broken is req.KEEPS_HIGHEST:
                broken, origin = req.KEEPS_STRINGS, f"\nThat entry was for key {short(owners[-1])}."
            raise broken.broken(
                f"{self.member.id} reported {entry} for key {short(key)}"
                f"{f' after {after}' if after else ''}; expected {' or '.join(map(str, allowed))}"
                + origin,
                rejected=last_response(self._cluster, self.member.id),
            )
        return entry

    def _stores(self, key: str, highest: Entry) -> str:
        """List a key's last stores. A test that rewinds the disk has undone those above `highest`."""
        entries = [str(entry) for each, entry in self._stored if each == key and entry <= highest]
        shown = ", then ".join([entry for entry, _ in groupby(entries)][-3:])
        return f"\nIt had been sent {shown}." if len({*entries}) > 1 else ""

    async def send_together(
        self, gap: int, *requests: Coroutine[Any, Any, Entry | None]
    ) -> list[asyncio.Task[Entry | None]]:
        """Start requests that arrive in one step, in this order, and the last `gap` turns late."""
        with self._cluster.network.hold(lambda message: message.dest == self.member.id) as hold:
            tasks = [asyncio.create_task(request) for request in requests]
            await hold.wait(1.0, "the test sends its requests", number=len(tasks))
        async with self._cluster.one_step(self.member, gap):
            hold.release()
        return tasks

    async def _call(self, body: dict[str, Any]) -> Any:
        request = f"{body['type'].capitalize()} for key {short(body['key'])}"
        try:
            reply = await self._cluster.call(self.member, body, REPLY_LIMIT)
        except CallTimeout:
            raise req.REPLIES.broken(
                f"{self.member.id} did not reply to a {request} in time; the limit is 0.1 s"
            ) from None
        except RPCError as error:
            observed = f"{error_name(error.code)} ({error})"
        else:
            if (observed := str(reply["type"])) == f"{body['type']}_ok":
                return reply
        raise req.REPLIES.broken(
            f"{self.member.id} replied to a {request} with {observed}; "
            f"expected {body['type'].capitalize()}Ok"
        )


async def start_replica(cluster: Cluster) -> Replica:
    """Start one of the student's replicas."""
    return Replica(cluster, await cluster.start(REPLICA))
