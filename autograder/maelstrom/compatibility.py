"""Relaxed protocol rules for programs written for Maelstrom, which is less strict than our protocol.

They apply to the executables that `autograder gossip test` runs, and never to the lab. See
"executables" in docs/protocol.md.
"""

from __future__ import annotations

from typing import Any

import msgspec

from autograder.cluster.network import WireHeader, WireMessage, decode_wire
from autograder.cluster.trace import Message
from autograder.maelstrom.latency import is_client
from labs.node.errors import Crashed
from labs.node.messages import DECODE_ERRORS, encode_json


class _LooseHeader(msgspec.Struct):
    type: Any = None
    msg_id: Any = None
    in_reply_to: Any = None


class _LooseWire(msgspec.Struct):
    src: str
    dest: str
    body: _LooseHeader | list[Any] | str | float | bool | None = None


_decode_loosely = msgspec.json.Decoder(_LooseWire).decode


def decode_message(line: msgspec.Raw) -> WireMessage:
    """Decode the header of a message. A message for a server or a service may have any body."""
    try:
        wire = decode_wire(line)
    except DECODE_ERRORS:
        loose = _decode_loosely(line)
        if is_client(loose.dest):
            raise
        header = loose.body if isinstance(loose.body, _LooseHeader) else _LooseHeader()
        name = header.type if isinstance(header.type, str) else ""
        wire = WireMessage(
            loose.src, loose.dest, WireHeader(name, _id(header.msg_id), _id(header.in_reply_to))
        )
    wire.body.type = wire.body.type or "untyped"
    return wire


def _id(value: Any) -> int | None:
    return value if type(value) is int else None


def return_address(line: msgspec.Raw) -> tuple[str, Any]:
    """Return the `src` and the `msg_id` of a request exactly as its sender wrote them."""
    loose = _decode_loosely(line)
    return loose.src, loose.body.msg_id if isinstance(loose.body, _LooseHeader) else None


def complete_error(message: Message) -> Message:
    """Fill in the fields that an error reply may omit in Maelstrom. Other messages are unchanged.

    `text` becomes a string, and a missing `code` becomes that of `Crashed` (outcome unknown).
    """
    if message.type != "error":
        return message
    try:
        decoded = msgspec.json.decode(message.line)
    except DECODE_ERRORS:
        return message
    body = decoded["body"]
    body["text"] = str(body.get("text") or "")
    if body.get("code") is None:
        body["code"] = Crashed.code
    return msgspec.structs.replace(message, line=msgspec.Raw(encode_json(decoded)))
