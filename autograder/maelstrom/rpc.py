"""Request types and the validation of their replies. docs/protocol.md lists all of them."""

from __future__ import annotations

import functools
import json
from dataclasses import dataclass
from typing import Any, ClassVar, Generic, TypeVar, get_args, get_origin

import msgspec

from autograder.cluster.errors import NodeFault
from autograder.cluster.protocol_errors import cite, excerpt
from labs.node.type_errors import explain

ReplyT = TypeVar("ReplyT", bound="Reply")


class Reply(msgspec.Struct, frozen=True):
    """The base class of reply bodies, which declare all fields but `type` and `in_reply_to`.

    If `may_be_empty` is set, null is accepted for an empty list or object, because Go encodes them
    that way.
    """

    may_be_empty: ClassVar[bool] = True


class EmptyReply(Reply, frozen=True):
    """An acknowledgment without further fields."""


@dataclass(frozen=True)
class Rpc(Generic[ReplyT]):
    """A request type. The type of its reply is `name` followed by `_ok`.

    Error messages quote `example`, a valid reply body, and cite `section` of docs/protocol.md.
    """

    name: str
    reply: type[ReplyT]
    example: str
    section: str

    def read(self, node: str, body: dict[str, Any]) -> ReplyT:
        """Parse a reply from `node`. Raises `NodeFault` if it is malformed."""
        if body.get("type") != f"{self.name}_ok":
            raise self.invalid_reply(node, body, f"its type must be '{self.name}_ok'")
        fields = {**body, **_fill_null_collections(self.reply, body)}
        try:
            return msgspec.convert(fields, self.reply)
        except msgspec.ValidationError as error:
            raise self.invalid_reply(
                node, body, explain(fields, self.reply, "reply", error)
            ) from None

    def invalid_reply(self, node: str, body: dict[str, Any], why: str) -> NodeFault:
        """Build the error for a malformed reply."""
        # Unlike msgspec, the json module encodes integers of any size.
        text = json.dumps(body, ensure_ascii=False, separators=(",", ":"))
        return NodeFault(
            node,
            f"replied to '{self.name}' with {excerpt(text.encode())}: {why}; "
            f"expected a reply like {self.example} {cite(self.section)}",
        )


def _fill_null_collections(reply: type[Reply], body: dict[str, Any]) -> dict[str, Any]:
    """Return the list and object fields of a reply, with null replaced by an empty one."""
    present = ((name, kind) for name, kind in _collection_fields(reply) if name in body)
    return {name: _empty_for_null(kind, body[name]) for name, kind in present}


@functools.cache
def _collection_fields(reply: type[Reply]) -> tuple[tuple[str, Any], ...]:
    """Return the names and types of the list and object fields that may be null."""
    if not reply.may_be_empty:
        return ()
    fields = ((field.encode_name, field.type) for field in msgspec.structs.fields(reply))
    return tuple((name, kind) for name, kind in fields if get_origin(kind) in (list, dict))


def _empty_for_null(kind: Any, value: Any) -> Any:
    """Replace null with an empty list or dict, recursing into dicts."""
    origin = get_origin(kind)
    if value is None and origin in (list, dict):
        return origin()
    if origin is dict and isinstance(value, dict):
        return {name: _empty_for_null(get_args(kind)[1], item) for name, item in value.items()}
    return value
