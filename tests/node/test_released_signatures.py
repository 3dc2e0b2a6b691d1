"""The helpers for messages and RPCs accept the arguments of every release."""

from __future__ import annotations

from dataclasses import dataclass

import msgspec
import pytest

from labs.node import MalformedRequest, Message, Node, Request, messages, wiring


@dataclass(frozen=True)
class GetOk(Message):
    value: str


@dataclass(frozen=True)
class Get(Request[GetOk]):
    pass


@pytest.mark.parametrize("name", ["Form", "Codec"])
def test_a_codec_takes_its_class_optionally(name: str) -> None:
    create, current = getattr(messages, name), messages.codec_for(GetOk)
    fields = {"name": "get_ok", "decode": current.decode, "encode": current.encode}
    assert create(*fields.values(), GetOk) == create(**fields, cls=GetOk) == current
    for codec in (create(*fields.values()), create(**fields)):
        assert codec.decode(codec.encode(GetOk("x"))) == GetOk("x")
        error = ValueError("no value")
        assert messages.explain_malformed(msgspec.Raw(b"{}"), codec.cls, error) == "no value"


def test_a_reply_is_decoded_without_a_host() -> None:
    def decode(body: bytes) -> Message:
        envelope = messages.Envelope("n1", "c1", msgspec.Raw(body))
        return wiring.decode_reply(Get, messages.Header("get_ok"), envelope)

    assert decode(b'{"value": "x"}') == GetOk("x")
    with pytest.raises(MalformedRequest):
        decode(b'{"value": 1}')


def test_a_missing_handler_is_reported_for_a_class_or_for_names() -> None:
    expected = wiring.unhandled(owners=["Node"], name="get").text
    assert wiring.unhandled(Node, "get").text == expected
    assert wiring.unhandled(cls=Node, name="get").text == expected
