"""Fake clerks and a fake server, which let each half of the lab earn points without the other."""

from __future__ import annotations

from typing import Any, NamedTuple

import msgspec

from autograder.suites.support.clerks import fake_clerk
from autograder.suites.support.operations.endpoints import error_body, send_reply
from autograder.suites.support.operations.requests import OLD_REQUEST
from autograder.testkit import Cluster, Member, Message, NodeFault
from labs.node import CallTimeout, MalformedRequest
from labs.node.messages import DECODE_ERRORS, decode_envelope

ARGUMENTS = {"get": ("key",), "put": ("key", "value"), "append": ("key", "value")}
_RESULT_FIELDS = {"get": "value", "append": "old"}  # the reply field that a clerk returns
_TIMEOUT = 1.0  # seconds until a fake clerk retries
OPERATION_TIMEOUT = 300.0  # seconds, unless a test passes its own limit


class NumberingClerk(fake_clerk.FakeClerk):
    """A fake clerk that numbers its requests, and retries each until the server replies.

    The sequence number starts from `number`, as if the clerk had already run operations. Each operation
    increases it by `step`, as if the operations in between had been canceled before any request
    arrived.
    """

    timeout = OPERATION_TIMEOUT

    def __init__(
        self, cluster: Cluster, id: str, server: Member, number: int = 0, step: int = 1
    ) -> None:
        super().__init__(cluster, id, server)
        self._number = number
        self._step = step

    async def _call(self, name: str, args: tuple[Any, ...]) -> dict[str, Any]:
        self._number += self._step
        body = {
            "type": name,
            **dict(zip(ARGUMENTS[name], args, strict=True)),
            "client": f"{self.id:_>30}",  # IDs that differ only at the end
            "number": self._number,
        }
        for _ in range(int(self.timeout / _TIMEOUT)):
            try:
                return await self._client.call(self._server.id, body, _TIMEOUT)
            except CallTimeout:
                continue
        raise CallTimeout("no attempt got a reply")

    def _parse_reply(self, name: str, reply: dict[str, Any]) -> str | None:
        result = reply.get(_RESULT_FIELDS[name]) if name in _RESULT_FIELDS else None
        if reply.get("type") != f"{name}_ok" or isinstance(result, str) is (name == "put"):
            raise NodeFault(self._server.id, f"sent the invalid reply {reply!r:.200} to {name}")
        return result


class _Request(msgspec.Struct):
    """The wire format of a request."""

    type: str
    key: str
    client: str
    number: int
    value: str = ""


class TableEntry(NamedTuple):
    """An entry of the deduplication table: a client's latest sequence number and the reply to it."""

    number: int
    reply: dict[str, Any]


_decode_request = msgspec.json.Decoder(_Request).decode


class FakeServer:
    """A server that applies each request once, and repeats its reply to duplicates of the latest one."""

    def __init__(self, cluster: Cluster, id: str = "server") -> None:
        self.id = id
        self._cluster = cluster
        self._values: dict[str, str] = {}
        self._table: dict[str, TableEntry] = {}
        cluster.attach(id, self._receive)

    def _receive(self, message: Message) -> None:
        try:
            request = _decode_request(decode_envelope(message.line).body)
        except DECODE_ERRORS as problem:
            send_reply(self._cluster, message, error_body(MalformedRequest.code, str(problem)))
            return
        send_reply(self._cluster, message, self._reply_to(request))

    def _reply_to(self, request: _Request) -> dict[str, Any]:
        """Return the reply to a request, and apply the request unless it is a duplicate or old."""
        if request.type == "get":  # changes nothing, so its number does not matter
            return self._apply(request)
        last = self._table.get(request.client, TableEntry(-1, {}))
        if request.number < last.number:
            return error_body(OLD_REQUEST, f"{request.client} has already sent a later request")
        if request.number > last.number:
            self._table[request.client] = last = TableEntry(request.number, self._apply(request))
        return last.reply

    def _apply(self, request: _Request) -> dict[str, Any]:
        old = self._values.get(request.key, "")
        match request.type:
            case "get":
                return {"type": "get_ok", "value": old}
            case "put":
                self._values[request.key] = request.value
                return {"type": "put_ok"}
        self._values[request.key] = old + request.value
        return {"type": "append_ok", "old": old}
