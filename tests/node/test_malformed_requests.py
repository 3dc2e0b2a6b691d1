"""A malformed request gets `MalformedRequest`, and never reaches a handler."""

from __future__ import annotations

from dataclasses import dataclass

import pytest

from labs.node import MalformedRequest, Message, Node, Request, handler
from tests.node.fake_host import FakeHost


@dataclass(frozen=True)
class PutOk(Message):
    pass


@dataclass(frozen=True)
class Put(Request[PutOk]):
    key: str
    value: str
    version: int


class Server(Node):
    def __init__(self) -> None:
        self.handled: list[Put] = []

    @handler
    async def put(self, request: Put) -> PutOk:
        self.handled.append(request)
        return PutOk()


MALFORMED = {
    "missing field": b'"key":"x","value":"b"',
    "number for a string": b'"key":7,"value":"b","version":1',
    "list for a string": b'"key":["x"],"value":"b","version":1',
    "null for a string": b'"key":"x","value":null,"version":1',
    "string for a number": b'"key":"x","value":"b","version":"1"',
    "fraction": b'"key":"x","value":"b","version":1.5',
    "huge exponent": b'"key":"x","value":"b","version":1e999999',
    "invalid UTF-8": b'"key":"x","value":"\xff\xfe","version":1',
    "deep nesting": b'"key":"x","value":' + b"[" * 500 + b"]" * 500 + b',"version":1',
}


@pytest.mark.parametrize("fields", MALFORMED.values(), ids=MALFORMED)
def test_a_malformed_request_is_rejected_and_the_node_continues(fields: bytes) -> None:
    host = FakeHost(Server)

    rejection = host.ask(b'{"type":"put","msg_id":1,%s}' % fields)
    reply = host.ask({"type": "put", "msg_id": 2, "key": "x", "value": "a", "version": 0})

    assert (rejection["code"], rejection["in_reply_to"]) == (MalformedRequest.code, 1)
    assert reply["type"] == "put_ok"
    assert host.node.handled == [Put("x", "a", 0)]
