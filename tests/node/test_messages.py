"""The wire format of messages, and the validation of their classes and fields."""

from __future__ import annotations

import json
import math
from dataclasses import dataclass, field
from typing import Any

import pytest

from labs.node import Message, Node, Request, UsageError, handler, messages
from labs.node.messages import check_message_class, codec_for, encode, reply_codecs, type_name
from tests.node.fake_host import FakeHost


@dataclass(frozen=True)
class GetOk(Message):
    value: str


@dataclass(frozen=True)
class Absent(Message):
    pass


@dataclass(frozen=True)
class Get(Request[GetOk | Absent]):
    key: str


@dataclass(frozen=True)
class Entry:
    term: int
    command: str | None = None


@dataclass(frozen=True)
class Append(Request[Absent]):
    entries: list[Entry]
    leader: str = "nobody"
    index: dict[int, float] = field(default_factory=dict)
    flags: tuple[bool, ...] = ()
    blob: bytes = b""


class Server(Node):
    def __init__(self) -> None:
        self.got: list[Message] = []

    @handler
    async def get(self, request: Get) -> GetOk | Absent:
        self.got.append(request)
        return GetOk(request.key) if request.key else Absent()

    @handler
    async def append(self, request: Append) -> Absent:
        self.got.append(request)
        return Absent()


# ---- wire format ---------------------------------------------------------------------------------


def test_a_request_on_the_wire() -> None:
    line = encode("c1", "n1", Get("x"), msg_id=1)
    assert line == b'{"src":"c1","dest":"n1","body":{"type":"get","msg_id":1,"key":"x"}}'


def test_a_reply_on_the_wire() -> None:
    line = encode("n1", "c1", GetOk("ä\n"), in_reply_to=1)
    assert line == (
        '{"src":"n1","dest":"c1","body":{"type":"get_ok","in_reply_to":1,"value":"ä\\n"}}'.encode()
    )


def test_a_message_without_fields_or_numbers_on_the_wire() -> None:
    assert encode("a", "b", Absent()) == b'{"src":"a","dest":"b","body":{"type":"absent"}}'


def test_an_error_on_the_wire() -> None:
    assert messages.encode_error("n1", "c1", 20, "no x", 7) == (
        b'{"src":"n1","dest":"c1","body":{"type":"error","in_reply_to":7,"code":20,"text":"no x"}}'
    )


def test_every_field_type_round_trips() -> None:
    request = Append([Entry(1), Entry(2, "x")], "n2", {3: 0.5}, (True, False), b"\0\xff")
    line = encode("c1", "n1", request, msg_id=1)
    assert json.loads(line)["body"] == {
        "type": "append",
        "msg_id": 1,
        "entries": [{"term": 1, "command": None}, {"term": 2, "command": "x"}],
        "leader": "n2",
        "index": {"3": 0.5},
        "flags": [True, False],
        "blob": "AP8=",
    }
    host = FakeHost(Server)
    host.deliver(json.loads(line)["body"])
    assert host.node.got == [request]


@pytest.mark.parametrize(
    ("name", "wire"),
    [
        ("Get", "get"),
        ("GetOk", "get_ok"),
        ("AppendEntries", "append_entries"),
        ("RPCDone", "rpc_done"),
        ("ListV2Keys", "list_v2_keys"),
        ("CAS", "cas"),
        ("already_snake", "already_snake"),
    ],
)
def test_names_are_snake_case(name: str, wire: str) -> None:
    assert type_name(type(name, (), {})) == wire


def test_reply_codecs_lists_the_declared_replies() -> None:
    assert list(reply_codecs(Get)) == ["get_ok", "absent"]
    assert list(reply_codecs(Append)) == ["absent"]


# ---- receiving -----------------------------------------------------------------------------------


def ask(body: str | bytes) -> Any:
    return FakeHost(Server).ask(body if isinstance(body, bytes) else body.encode())


def test_unknown_fields_are_ignored() -> None:
    body = '{"type":"get","msg_id":1,"key":"x","more":[1,{"a":2}]}'
    assert ask(body) == {"type": "get_ok", "in_reply_to": 1, "value": "x"}


def test_field_order_does_not_matter() -> None:
    assert ask('{"key":"x","msg_id":1,"type":"get"}')["type"] == "get_ok"


def test_the_last_duplicate_field_wins() -> None:
    assert ask('{"type":"get","msg_id":1,"key":"x","key":"y"}')["value"] == "y"


MALFORMED = {
    "a wrong type": b'{"type":"get","msg_id":1,"key":3}',
    "null": b'{"type":"get","msg_id":1,"key":null}',
    "a missing field": b'{"type":"get","msg_id":1}',
    "a list": b'{"type":"get","msg_id":1,"key":["x"]}',
    "invalid UTF-8": b'{"type":"get","msg_id":1,"key":"\xff"}',
    "infinity": b'{"type":"append","msg_id":1,"entries":[],"index":{"1":1e999}}',
    "a float for an int": b'{"type":"append","msg_id":1,"entries":[{"term":1.5}]}',
    "a bool for an int": b'{"type":"append","msg_id":1,"entries":[{"term":true}]}',
    "an int too long": b'{"type":"append","msg_id":1,"entries":[{"term":%s}]}' % (b"9" * 5000),
    "a wrong entry": b'{"type":"append","msg_id":1,"entries":[{}]}',
    "invalid base64": b'{"type":"append","msg_id":1,"entries":[],"blob":"?"}',
    "a non-numeric key": b'{"type":"append","msg_id":1,"entries":[],"index":{"x":1}}',
}
WARNINGS = {
    "a wrong type": "Get.key is an int, but must be str",
    "null": "Get.key is None, but must be str",
    "a missing field": "Get.key is missing",
    "a list": "Get.key is a list[str], but must be str",
    "a float for an int": "Append.entries[0].term is a float, but must be int",
    "a bool for an int": "Append.entries[0].term is a bool, but must be int",
    "a wrong entry": "Append.entries[0].term is missing",
    "invalid base64": "Append.blob is a str, but must be bytes",
    "a non-numeric key": "a key of Append.index is a str, but must be int",
}
UNPARSABLE = {
    "a lone surrogate": b'{"type":"get","msg_id":1,"key":"\\ud800"}',
    "NaN": b'{"type":"append","msg_id":1,"entries":[],"index":{"1":NaN}}',
    "deep nesting": b'{"type":"get","msg_id":1,"key":"x","more":%s}'
    % (b"[" * 10**6 + b"]" * 10**6),  # Python 3.14 parses as deep as its stack allows
    "half an object": b'{"type":"get","msg_id":1,"key":"x"',
    "no type": b'{"msg_id":1,"key":"x"}',
    "a number for a type": b'{"type":3,"msg_id":1,"key":"x"}',
    "a string for a number": b'{"type":"get","msg_id":"1","key":"x"}',
    "a list for a body": b"[]",
}


@pytest.mark.parametrize("name", MALFORMED)
def test_invalid_fields_are_rejected_and_reported(name: str) -> None:
    host = FakeHost(Server)
    reply = host.ask(MALFORMED[name])
    assert (reply["type"], reply["code"], reply["in_reply_to"]) == ("error", 12, 1)
    assert host.node.got == []
    kind = "get" if b'"get"' in MALFORMED[name] else "append"
    start = f"'{kind}' from n2 does not fit its type: "
    assert reply["text"].startswith(start)
    warning = start + WARNINGS[name] if name in WARNINGS else reply["text"]
    assert [str(report) for report in host.reports] == [warning]


def test_an_error_reply_describes_fields_in_terms_of_json() -> None:
    reply = FakeHost(Server).ask(MALFORMED["null"])
    assert reply["text"].endswith(": Expected `str`, got `null` - at `$.key`")


@pytest.mark.parametrize(
    ("body", "why"),
    [
        (Append([Entry(1), Entry(None)]), "Append.entries[1].term is None, but must be int"),
        (Append([Entry(1, 2)]), "Append.entries[0].command is an int, but must be str | None"),
        (Append([(1, "x")]), "Append.entries[0] is a tuple[int, str], but must be Entry"),
        (Append(Entry(1)), "Append.entries is an Entry, but must be list[Entry]"),
        (Append([], index={1: "x"}), "Append.index[1] is a str, but must be float"),
        (Append([], flags=True), "Append.flags is a bool, but must be tuple[bool, ...]"),
        (GetOk(GetOk("x")), "GetOk.value is a GetOk, but must be str"),
    ],
)
def test_a_field_of_the_wrong_type_is_named(body: Message, why: str) -> None:
    with pytest.raises(UsageError) as raised:
        encode("n1", "n2", body)
    assert str(raised.value).endswith(f" cannot be sent: {why}")


@pytest.mark.parametrize("name", UNPARSABLE)
def test_an_unparsable_message_gets_no_reply(name: str) -> None:
    host = FakeHost(Server)
    host.deliver(UNPARSABLE[name])
    assert (host.sent, host.node.got) == ([], [])
    assert isinstance(host.reports[0], messages.DECODE_ERRORS)


def test_large_integers_are_accepted() -> None:
    host = FakeHost(Server)
    host.deliver({"type": "append", "msg_id": 1, "entries": [{"term": 10**30}]})
    assert host.node.got == [Append([Entry(10**30)])]


# ---- sending -------------------------------------------------------------------------------------

UNSENDABLE = {
    "a wrong type": Get(3),  # type: ignore[arg-type]
    "None": Get(None),  # type: ignore[arg-type]
    "an object": Get(object()),  # type: ignore[arg-type]
    "a lone surrogate": Get("\ud800"),
    "NaN": Append([], index={1: math.nan}),
    "a wrong element": Append([Get("x")]),  # type: ignore[list-item]
    "a wrong key": Append([], index={(1, 2): 3.0}),  # type: ignore[dict-item]
}


@pytest.mark.parametrize("name", UNSENDABLE)
def test_invalid_fields_cannot_be_sent(name: str) -> None:
    with pytest.raises(UsageError, match="cannot be sent"):
        encode("a", "b", UNSENDABLE[name])


def test_a_circular_value_cannot_be_sent() -> None:
    entries: list[Any] = []
    entries.append(entries)
    with pytest.raises(UsageError, match="cannot be sent"):
        encode("a", "b", Append(entries))


def test_the_destination_must_be_a_string() -> None:
    with pytest.raises(UsageError, match="None is not a node name"):
        encode("a", None, Get("x"))  # type: ignore[arg-type]


@dataclass
class Loose(Message):
    pass


@dataclass(frozen=True)
class Typed(Message):
    type: str


@dataclass(frozen=True)
class InitOk(Message):
    pass


@dataclass(frozen=True)
class Mixed(Message):
    value: list[int] | set[int]


@pytest.mark.parametrize(
    ("cls", "message"),
    [
        (int, "int is not a message class"),
        ("Get", "'Get' is not a message class"),
        (Loose, "Loose must be a frozen dataclass"),
        (Typed, "Typed has a field 'type'"),
        (InitOk, "InitOk is reserved by the protocol"),
        (Mixed, "Mixed has a field type that cannot be sent as JSON"),
    ],
)
def test_invalid_message_classes(cls: Any, message: str) -> None:
    assert message in str(check_message_class(cls))
    if isinstance(cls, type):
        with pytest.raises(
            UsageError, match=str(check_message_class(cls)).split("[")[0].split("(")[0]
        ):
            codec_for(cls)


def test_valid_message_classes() -> None:
    assert [check_message_class(cls) for cls in (Get, GetOk, Absent, Append)] == [None] * 4


@dataclass(frozen=True)
class Noted(Message):
    note: str
    from_: str
    as_: list[int] = field(default_factory=list)
    ins: int = 0


def test_keyword_fields_lose_their_underscore_on_the_wire() -> None:
    line = encode("n1", "n2", Noted("x", "a", [1]))
    body = json.loads(line)["body"]
    assert body == {"type": "noted", "note": "x", "from": "a", "as": [1], "ins": 0}
    assert codec_for(Noted).decode(json.dumps({"note": "x", "from": "a"}).encode()) == Noted(
        "x", "a"
    )


def test_keyword_fields_are_validated() -> None:
    with pytest.raises(UsageError, match="cannot be sent"):
        encode("n1", "n2", Noted("x", 1))  # type: ignore[arg-type]
