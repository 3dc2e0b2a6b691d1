"""The wire format of the `quorum` lab, and a fake replica that lets a clerk earn points alone."""

from __future__ import annotations

from typing import NamedTuple

import msgspec

from autograder.base.wording import short
from autograder.suites.support.operations.endpoints import send_reply
from autograder.testkit import Cluster, Message, NodeFault
from labs.node.messages import DECODE_ERRORS, decode_envelope

Timestamp = tuple[int, str]
ZERO: Timestamp = (0, "")


class Entry(NamedTuple):
    """A replica's state for one key."""

    timestamp: Timestamp
    value: str

    def __str__(self) -> str:
        return f"{short(self.value)} with timestamp {short(self.timestamp)}"


EMPTY = Entry(ZERO, "")


class QueryRequest(msgspec.Struct, tag_field="type", tag="query"):
    """The wire format of a `Query`."""

    key: str


class QueryOk(msgspec.Struct, tag_field="type", tag="query_ok"):
    """The wire format of the reply to a `Query`."""

    timestamp: Timestamp
    value: str


class StoreRequest(msgspec.Struct, tag_field="type", tag="store"):
    """The wire format of a `Store`."""

    key: str
    timestamp: Timestamp
    value: str


_decode = msgspec.json.Decoder(QueryRequest | StoreRequest).decode
_decode_reply = msgspec.json.Decoder(QueryOk).decode


def request_in(message: Message) -> QueryRequest | StoreRequest:
    """Decode a clerk's request, or raise `NodeFault` if it is of another kind."""
    try:
        request: QueryRequest | StoreRequest = _decode(decode_envelope(message.line).body)
    except DECODE_ERRORS as error:
        raise NodeFault(
            message.src, f"sent a {message.type!r:.40} message ({error}); expected Query or Store"
        ) from None
    return request


def reply_in(message: Message) -> Entry | None:
    """Return the entry in a `QueryOk`, or None for any other message."""
    try:
        reply = _decode_reply(decode_envelope(message.line).body)
    except DECODE_ERRORS:
        return None
    return Entry(reply.timestamp, reply.value)


class FakeReplica:
    """A correct replica in the test's own process. It never crashes, but it can be cut off."""

    def __init__(self, cluster: Cluster, id: str) -> None:
        self.id = id
        self.entries: dict[str, Entry] = {}
        self._cluster = cluster
        cluster.attach(id, self._receive)
        cluster.trace.names[id] = "replica"

    def _receive(self, message: Message) -> None:
        request = request_in(message)
        entry = self.entries.get(request.key, EMPTY)
        body: dict[str, object] = {"type": f"{message.type}_ok"}
        if isinstance(request, QueryRequest):
            body |= entry._asdict()
        elif request.timestamp > entry.timestamp:
            self.entries[request.key] = Entry(request.timestamp, request.value)
            self._cluster.notify()
        send_reply(self._cluster, message, body)
