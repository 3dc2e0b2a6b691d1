"""Maelstrom's services, which nodes can call: lin-kv, seq-kv, lww-kv and lin-tso.

They run in the test's process, but network rules treat them as nodes, so a partition can include
them. They never crash, and they execute each message once even if the network duplicates it.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Mapping
from typing import Any

import msgspec

from autograder.cluster import Cluster, seeds
from autograder.cluster.trace import Message
from autograder.maelstrom.compatibility import return_address
from autograder.maelstrom.stores import LastWriteWins, Linearizable, Sequential, Store, Value
from labs.node.errors import (
    KeyDoesNotExist,
    MalformedRequest,
    NotSupported,
    PreconditionFailed,
    RPCError,
    Unavailable,
)
from labs.node.messages import DECODE_ERRORS, ENCODE_ERRORS, decode_envelope

SERVICES = ("lin-kv", "seq-kv", "lww-kv", "lin-tso")
MAX_VALUE_BYTES = 1 << 20  # applies to keys too
# The total for one service. Each key counts with the largest value ever requested for it.
MAX_STORE_BYTES = 64 << 20
_DEDUPLICATION_WINDOW = 10_000  # the number of recent messages whose duplicates are detected

Reply = dict[str, Any]


class Read(msgspec.Struct):
    """A request for the value of a key."""

    key: Any


class Write(msgspec.Struct):
    """A request to set a key."""

    key: Any
    value: Any


class Cas(msgspec.Struct, rename={"from_": "from"}):
    """A compare-and-set request."""

    key: Any
    to: Any
    from_: Any = None  # JavaScript omits undefined values
    create_if_not_exists: bool | None = False


class Ts(msgspec.Struct):
    """A request for a timestamp."""


REQUESTS: dict[str, Any] = {
    name: msgspec.json.Decoder(cls)
    for name, cls in (("read", Read), ("write", Write), ("cas", Cas), ("ts", Ts))
}


class ForeignWrite(Write):
    """A write whose value may be left out, as JavaScript and Go do for empty values."""

    value: Any = None


class ForeignCas(Cas):
    """A compare-and-set whose new value may be left out."""

    to: Any = None


FOREIGN_REQUESTS = REQUESTS | {
    "write": msgspec.json.Decoder(ForeignWrite),
    "cas": msgspec.json.Decoder(ForeignCas),
}


class KeyValue:
    """The handler of `read`, `write` and `cas`. A `cas` can create a key only if `creates` is set."""

    types = frozenset({"read", "write", "cas"})

    def __init__(self, store: Store, creates: bool = True) -> None:
        self._store = store
        self._creates = creates
        self._sizes: dict[bytes, int] = {}
        self._size = 0

    def answer(self, client: str, request: Any, now: float) -> Reply:
        """Execute a request and return the reply, or raise an `RPCError` for an error reply."""
        key = canonical_json(request.key)
        match request:
            case Read():
                value = self._store.run(client, key, require_value, now)
                return {"type": "read_ok", "value": msgspec.Raw(value or b"")}
            case Write():
                value = self._reserve(key, canonical_json(request.value))
                self._store.run(client, key, lambda found: value, now)
                return {"type": "write_ok"}
        old, new = canonical_json(request.from_), self._reserve(key, canonical_json(request.to))
        create = self._creates and bool(request.create_if_not_exists)
        self._store.run(client, key, lambda found: _compare_and_set(found, old, new, create), now)
        return {"type": "cas_ok"}

    def _reserve(self, key: bytes, value: bytes) -> bytes:
        """Reserve space for a value and return it. Raises `Unavailable` if the store is full."""
        before = self._sizes.get(key, 0)
        size = max(before, len(key) + len(value))
        if self._size + size - before > MAX_STORE_BYTES:
            raise Unavailable(f"this service is full (limit: {MAX_STORE_BYTES >> 20} MiB)")
        self._size += size - before
        self._sizes[key] = size
        return value


def require_value(found: Value) -> Value:
    """Return a key's stored value, or raise `KeyDoesNotExist`. A read runs this as its `Update`."""
    if found is None:
        raise KeyDoesNotExist("key does not exist")
    return found


def _compare_and_set(current: Value, old: bytes, new: bytes, create: bool) -> Value:
    if current is None and create:
        return new
    if require_value(current) != old:
        raise PreconditionFailed(
            f"expected {_excerpt(old)}, but the value is {_excerpt(current or b'')}"
        )
    return new


class TimestampOracle:
    """The handler of `ts`, which returns strictly increasing integers."""

    types = frozenset({"ts"})

    def __init__(self) -> None:
        self._next = 0

    def answer(self, client: str, request: Any, now: float) -> Reply:
        """Return the reply with the next timestamp."""
        self._next += 1
        return {"type": "ts_ok", "ts": self._next - 1}


class Service:
    """A service's endpoint on the network."""

    def __init__(
        self, cluster: Cluster, name: str, kind: KeyValue | TimestampOracle, foreign: bool = False
    ) -> None:
        self._foreign = foreign
        self.name = name
        self._cluster = cluster
        self._kind = kind
        self._known: set[int] = set()
        self._order: deque[int] = deque()

    def receive(self, message: Message) -> None:
        """Execute a request and send the reply.

        A request without a `msg_id` gets a reply only if its program was written for Maelstrom,
        whose services also reply to one.
        """
        is_request = message.in_reply_to is None or (
            self._foreign and message.type in self._kind.types
        )
        if not is_request or self._is_duplicate(message.number):
            return
        sender, msg_id = (
            return_address(message.line) if self._foreign else (message.src, message.msg_id)
        )
        try:
            reply = self._answer(message, sender)
        except RPCError as error:
            reply = {"type": "error", "code": error.code, "text": error.text}
        if msg_id is None and not (self._foreign and message.type in self._kind.types):
            return
        body = {**reply, "in_reply_to": msg_id}
        line = msgspec.json.encode({"src": self.name, "dest": sender, "body": body})
        self._cluster.network.send(self._cluster.engine.now, self.name, msgspec.Raw(line))

    def _answer(self, message: Message, sender: str) -> Reply:
        if message.type not in self._kind.types:
            supported = ", ".join(sorted(self._kind.types))
            raise NotSupported(
                f"{self.name} does not support {message.type[:80]!r}, only {supported}"
            )
        decoder = (FOREIGN_REQUESTS if self._foreign else REQUESTS)[message.type]
        try:
            request = decoder.decode(decode_envelope(message.line).body)
        except DECODE_ERRORS as error:
            raise MalformedRequest(f"{message.type} to {self.name}: {error}") from None
        return self._kind.answer(sender, request, self._cluster.now)

    def _is_duplicate(self, number: int) -> bool:
        """Record a message's number, and return whether it was seen before."""
        if number in self._known:
            return True
        self._known.add(number)
        self._order.append(number)
        if len(self._order) > _DEDUPLICATION_WINDOW:
            self._known.discard(self._order.popleft())
        return False


def canonical_json(value: Any) -> bytes:
    """Encode a value so that two encodings are equal exactly if the values are."""
    try:
        text = msgspec.json.encode(value, order="sorted")
    except ENCODE_ERRORS as error:
        raise MalformedRequest(f"the value cannot be stored: {error}") from None
    if len(text) > MAX_VALUE_BYTES:
        raise MalformedRequest(f"keys and values are limited to {MAX_VALUE_BYTES >> 20} MiB")
    return text


def _excerpt(text: bytes) -> str:
    return text[:80].decode(errors="replace") + ("..." if text[80:] else "")


class Services:
    """Maelstrom's services `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso`.

    Creating this object attaches them to the cluster. `drive` does that for you.
    """

    names = SERVICES

    def __init__(
        self, cluster: Cluster, foreign: bool = False, seq_kv: Sequential | None = None
    ) -> None:
        kinds: Mapping[str, Callable[[], KeyValue | TimestampOracle]] = {
            "lin-kv": lambda: KeyValue(Linearizable()),
            "seq-kv": lambda: KeyValue(seq_kv or Sequential(seeds.stream(cluster.seed, "seq-kv"))),
            # Like Maelstrom's (src/maelstrom/service.clj, LWWKV), it ignores
            # `create_if_not_exists`.
            "lww-kv": lambda: KeyValue(LastWriteWins(seeds.stream(cluster.seed, "lww-kv")), False),
            "lin-tso": TimestampOracle,
        }
        for name, kind in kinds.items():
            cluster.attach(name, Service(cluster, name, kind(), foreign).receive)
