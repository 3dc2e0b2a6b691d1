"""The IDs in the messages of an executable: the envelope's `id`, and the body's `msg_id`.

A restarted executable numbers its requests from the beginning, so a late reply to an earlier
incarnation could be mistaken for the reply to a new request. On a real machine such a reply would
be lost with the old connection.
"""

from __future__ import annotations

from typing import Any

import msgspec

from labs.node.hosts.control import CALLS_PER_INCARNATION
from labs.node.messages import DECODE_ERRORS, decode_envelope, encode_envelope

RawFields = dict[str, msgspec.Raw]
_decode_body = msgspec.json.Decoder(RawFields).decode


class _Delivery(msgspec.Struct, kw_only=True):
    id: msgspec.Raw = msgspec.Raw(b"null")
    src: str
    dest: str
    body: msgspec.Raw = msgspec.Raw(b"null")


_decode_delivery = msgspec.json.Decoder(_Delivery).decode


def with_envelope_id(line: bytes, number: int) -> bytes:
    """Return a message as Maelstrom delivers it: with only `id`, `src`, `dest` and `body`, in order.

    A node that builds its reply from a request may send an `id` of its own, which this replaces.
    """
    delivery = _decode_delivery(line)
    delivery.id = msgspec.Raw(b"%d" % number)
    return msgspec.json.encode(delivery)


class MessageIdMapper:
    """A mapping of each incarnation's message IDs to a separate range.

    Only `msg_id` and `in_reply_to` change, and the first incarnation's messages not at all.
    """

    def __init__(self, life: int, node: str | None = None) -> None:
        self._node = node
        self._first = CALLS_PER_INCARNATION * (life - 1)

    def outgoing(self, line: bytes) -> msgspec.Raw:
        """Map the ID of an outgoing message. An invalid line is left for the network to reject."""
        own = self._first and self._is_own(line)
        return msgspec.Raw((own and _shift_id(line, "msg_id", self._first)) or line)

    def _is_own(self, line: bytes) -> bool:
        """Return False for a forwarded request, whose reply goes straight to its original sender."""
        try:
            return self._node in (None, decode_envelope(line).src)
        except DECODE_ERRORS:
            return False

    def incoming(self, line: msgspec.Raw) -> bytes | None:
        """Map an incoming reply's ID back, or return None if it is for an earlier incarnation."""
        if not self._first:
            return bytes(line)
        try:
            number = _read_id(line, "in_reply_to")
        except DECODE_ERRORS:
            return bytes(line)
        if number is None:
            return bytes(line)
        own = self._first <= number < self._first + CALLS_PER_INCARNATION
        return _shift_id(line, "in_reply_to", -self._first) if own else None


def _read_id(line: msgspec.Raw | bytes, field: str) -> int | None:
    """Return an integer field of a message's body, or None if there is no such integer."""
    raw = _decode_body(decode_envelope(line).body).get(field)
    number: Any = None if raw is None else msgspec.json.decode(raw)
    return number if isinstance(number, int) else None


def _shift_id(line: msgspec.Raw | bytes, field: str, by: int) -> bytes | None:
    """Return a message with `by` added to an integer field, or None if there is no such field."""
    try:
        envelope = decode_envelope(line)
        body, number = _decode_body(envelope.body), _read_id(line, field)
    except DECODE_ERRORS:
        return None
    if number is None:
        return None
    body[field] = msgspec.Raw(msgspec.json.encode(number + by))
    return encode_envelope(envelope.src, envelope.dest, msgspec.json.encode(body))
