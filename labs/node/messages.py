"""Message types, and their encoding as lines of JSON.

    @dataclass(frozen=True)
    class GetOk(Message):
        value: str

    @dataclass(frozen=True)
    class Get(Request[GetOk]):          # a request declares the type of its reply
        key: str

When `c1` sends `Get("x")` to `n1`, this line goes on the wire:

    {"src":"c1","dest":"n1","body":{"type":"get","msg_id":1,"key":"x"}}

The format is Maelstrom's. `type` is the class name in snake_case, `msg_id` numbers a request, and
`in_reply_to` in a reply holds the `msg_id` of its request.
"""

from __future__ import annotations

import dataclasses
import functools
import keyword
import re
import threading
import types
import typing
from collections.abc import Callable
from typing import Any, Generic, NamedTuple, TypeVar

import msgspec

from labs.node.errors import UsageError, source_location
from labs.node.type_errors import explain, explain_json

ReplyT = TypeVar("ReplyT", covariant=True)
KeyT = TypeVar("KeyT")
ResultT = TypeVar("ResultT")
_RESERVED_FIELDS = frozenset({"type", "msg_id", "in_reply_to"})
_RESERVED_TYPES = frozenset({"error", "init", "init_ok"})


class Message:
    """The base class of all messages. Subclass it directly for replies and one-way messages.

    A message class must be a frozen dataclass::

        @dataclass(frozen=True)
        class GetOk(Message):
            value: str

    Messages are sent as JSON, and both sender and receiver check the fields against their
    annotations. Fields can be strings, numbers, booleans, bytes or `None`, and lists, tuples,
    dictionaries or dataclasses of these.

    The protocol reserves the field names `type`, `msg_id` and `in_reply_to`, and the class names
    `Error`, `Init` and `InitOk`. To name a field after a Python keyword, append an underscore:
    `from_` is sent as `from`.
    """


class Request(Message, Generic[ReplyT]):
    """The base class of messages that expect a reply. Send them with `Node.call`.

    Put the reply type in brackets, and define that type first::

        @dataclass(frozen=True)
        class Get(Request[GetOk]):
            key: str

    If several replies are possible, use a union, as in `Request[Task | Wait]`.
    """


class Header(msgspec.Struct):
    """The fields that the protocol adds to every message body."""

    type: str
    msg_id: int | None = None
    in_reply_to: int | None = None


class Envelope(msgspec.Struct):
    """A message on the wire: its source, its destination and its undecoded body."""

    src: str
    dest: str
    body: msgspec.Raw


class ErrorBody(msgspec.Struct):
    """The body of a reply of type `error`."""

    code: int
    text: str = ""


# Nodes may run in threads, and msgspec can crash if several first use a type concurrently.
_CODEC_LOCK = threading.RLock()
_caches: list[Any] = []  # every function decorated with `cached`

decode_envelope = msgspec.json.Decoder(Envelope).decode
decode_header = msgspec.json.Decoder(Header).decode
decode_error = msgspec.json.Decoder(ErrorBody).decode
encode_json = msgspec.json.Encoder().encode

# The exceptions that msgspec raises for an invalid message.
DECODE_ERRORS = (ValueError, RecursionError)
ENCODE_ERRORS = (TypeError, ValueError, OverflowError, RecursionError)


def cached(function: Callable[[KeyT], ResultT]) -> Callable[[KeyT], ResultT]:
    """Memoize a function of a class with `functools.cache`, so that `clear_class_caches` can clear it.

    Unlike that of `functools.cache`, this signature lets type checkers accept classes as arguments.
    """
    wrapper = functools.cache(function)
    _caches.append(wrapper)
    return wrapper


def clear_class_caches() -> None:
    """Clear the caches keyed by class, so that the classes and their modules can be freed."""
    for cache in _caches:
        cache.cache_clear()


class Codec(NamedTuple):
    """The wire name, decoder and encoder of the message class `cls`."""

    name: str
    decode: Callable[[bytes | msgspec.Raw], Any]  # validates the fields
    encode: Callable[[Any], bytes]  # encodes the fields without the header
    cls: type  # only for explaining why a message is malformed


@cached
def codec_for(cls: type) -> Codec:
    """Return the codec of a message class, or raise `UsageError` if the class is invalid."""
    with _CODEC_LOCK:
        problem = check_message_class(cls)
        if problem:
            raise UsageError(problem, source_location(cls) if issubclass(cls, Message) else "")
        if any(name != _wire_name(name) for name in _field_names(cls)):
            return _keyword_field_codec(cls)
        return Codec(type_name(cls), msgspec.json.Decoder(cls).decode, encode_json, cls)


def _keyword_field_codec(cls: type) -> Codec:
    """Build the codec of a class with a field such as `from_`, whose wire name differs."""
    names, hints = _field_names(cls), typing.get_type_hints(cls)
    struct = msgspec.defstruct(
        cls.__name__,
        [
            (field.name, hints[field.name], *_field_default(field))
            for field in dataclasses.fields(cls)
        ],
        rename={name: _wire_name(name) for name in names},
        kw_only=True,
    )
    decode = msgspec.json.Decoder(struct).decode

    def read(line: bytes | msgspec.Raw) -> Any:
        decoded = decode(line)
        return cls(**{name: getattr(decoded, name) for name in names})

    return Codec(
        type_name(cls),
        read,
        lambda body: encode_json({_wire_name(name): getattr(body, name) for name in names}),
        cls,
    )


def _field_default(field: dataclasses.Field[Any]) -> tuple[Any, ...]:
    """Return a 1-tuple with the field's default in msgspec's form, or () if it has none."""
    if field.default is not dataclasses.MISSING:
        return (field.default,)
    if field.default_factory is not dataclasses.MISSING:
        return (msgspec.field(default_factory=field.default_factory),)
    return ()


def _field_names(cls: type) -> list[str]:
    return [field.name for field in dataclasses.fields(cls)]


def _wire_name(name: str) -> str:
    """Return a field's name on the wire: `from_` becomes `from`."""
    bare = name.removesuffix("_")
    return bare if keyword.iskeyword(bare) else name


@cached
def type_name(cls: type) -> str:
    """Return a message class's name on the wire: `GetOk` becomes `get_ok`."""
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "_", cls.__name__).lower()


def encode(src: str, dest: str, body: Message, **numbers: int) -> bytes:
    """Encode a message as a line of JSON. `numbers` holds its `msg_id` or `in_reply_to`.

    Raises:
        UsageError: If the message cannot be encoded, or a field does not match its annotation.
    """
    codec = codec_for(type(body))
    if not isinstance(dest, str):
        raise UsageError(f"{dest!r:.80} is not a node name. Pass the destination's name as a str")
    try:
        fields = codec.encode(body)
        codec.decode(fields)
    except ENCODE_ERRORS as error:
        with _CODEC_LOCK:
            why = explain(body, type(body), type(body).__name__, error)
        raise UsageError(f"{body!r:.80} cannot be sent: {why}") from None
    return encode_envelope(src, dest, _prepend_header(codec.name, numbers, fields))


def explain_malformed(body: msgspec.Raw, cls: type, error: Exception) -> str:
    """Describe why a received body could not be decoded as a `cls`."""
    with _CODEC_LOCK:
        return explain_json(body, cls, cls.__name__, error)


def encode_error(src: str, dest: str, code: int, text: str, in_reply_to: int) -> bytes:
    """Encode an error reply as a line of JSON."""
    body = encode_body("error", ErrorBody(code, text), {"in_reply_to": in_reply_to})
    return encode_envelope(src, dest, body)


def encode_body(name: str, body: object, numbers: dict[str, int]) -> bytes:
    """Encode the header fields and then the fields of `body` as one JSON object."""
    return _prepend_header(name, numbers, encode_json(body))


def _prepend_header(name: str, numbers: dict[str, int], fields: bytes) -> bytes:
    """Insert the header fields at the start of the JSON object `fields`."""
    head = encode_json({"type": name, **numbers})
    return head if fields == b"{}" else head[:-1] + b"," + fields[1:]


def encode_envelope(src: str, dest: str, body: bytes) -> bytes:
    """Wrap an encoded body with its source and destination."""
    return encode_json(Envelope(src, dest, msgspec.Raw(body)))


@cached
def reply_codecs(cls: type[Request[Any]]) -> dict[str, Codec]:
    """Return the codecs of a request's possible replies, by wire name."""
    return {type_name(reply): codec_for(reply) for reply in union_members(declared_reply(cls))}


def declared_reply(cls: type[Request[Any]]) -> object:
    """Return the type between the brackets of `Request[...]`."""
    for base in cls.__mro__:
        for generic in base.__dict__.get("__orig_bases__", ()):
            if typing.get_origin(generic) is Request:
                reply = typing.get_args(generic)[0]
                if isinstance(reply, typing.ForwardRef):
                    name = reply.__forward_arg__
                    raise UsageError(
                        f"the reply type must not be a string. Define {name} first, "
                        f"and write Request[{name}]",
                        source_location(cls),
                    )
                return reply
    name = cls.__name__
    raise UsageError(
        f"{name} has no reply type. Write class {name}(Request[TheReply])", source_location(cls)
    )


def union_members(annotation: object) -> tuple[Any, ...]:
    """Return the members of a union, or a 1-tuple for any other type."""
    if typing.get_origin(annotation) in (typing.Union, types.UnionType):
        return typing.get_args(annotation)
    return (annotation,)


def check_message_class(cls: object) -> str | None:
    """Return the reason why `cls` is not a valid message class, or None if it is valid."""
    if not (isinstance(cls, type) and issubclass(cls, Message)):
        return f"{name_of(cls)} is not a message class. Subclass Message or Request[TheReply]"
    return _check_definition(cls)


@cached
def _check_definition(cls: type[Message]) -> str | None:
    name, params = cls.__name__, cls.__dict__.get("__dataclass_params__")
    if params is None or not params.frozen:
        return f"{name} must be a frozen dataclass. Write @dataclass(frozen=True) above it"
    if type_name(cls) in _RESERVED_TYPES:
        return f"the message name {name} is reserved by the protocol. Rename the class"
    reserved = _RESERVED_FIELDS & {
        field.name for field in dataclasses.fields(typing.cast(Any, cls))
    }
    if reserved:
        return (
            f"{name} has a field '{min(reserved)}', which the protocol reserves. Rename the field"
        )
    return _check_field_types(cls)


def _check_field_types(cls: type[Message]) -> str | None:
    """Return the reason why the fields of `cls` cannot be decoded, or None if they can."""
    try:
        msgspec.json.Decoder(cls)
    except (TypeError, NameError) as error:
        return f"{cls.__name__} has a field type that cannot be sent as JSON: {error}"
    return None


def name_of(thing: object) -> str:
    """Return the name of a class, or the `repr` of any other object."""
    return thing.__name__ if isinstance(thing, type) else repr(thing)
