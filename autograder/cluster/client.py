"""The test's own client, which sends requests through the network like any node."""

from __future__ import annotations

import asyncio
from typing import Any

import msgspec

from autograder.cluster import protocol_errors
from autograder.cluster.context import Context
from autograder.cluster.errors import ORIGIN, NodeFault
from autograder.cluster.trace import Message
from labs.node.errors import CallTimeout, RPCError
from labs.node.messages import DECODE_ERRORS, Request, decode_envelope, decode_error, encode

_decode_body = msgspec.json.Decoder(dict[str, Any]).decode


class Client:
    """A client that sends requests and awaits the replies."""

    def __init__(self, cluster: Context, id: str = "test") -> None:
        self.id = id
        self._cluster = cluster
        self._calls: dict[int, asyncio.Future[dict[str, Any]]] = {}
        self._last = 0

    def asked(self) -> int:
        """Return the number of requests sent, which is also the latest `msg_id`."""
        return self._last

    async def call(
        self, dest: str, body: Request[Any] | dict[str, Any], timeout: float
    ) -> dict[str, Any]:
        """Send a request and return the body of the reply; see `Cluster.call`."""
        if isinstance(body, Request):
            body = _decode_body(decode_envelope(encode(self.id, dest, body)).body)
        self._last += 1
        msg_id = self._last
        reply: asyncio.Future[dict[str, Any]]
        loop = asyncio.get_running_loop()
        reply = self._calls[msg_id] = loop.create_future()
        line = msgspec.json.encode(
            {"src": self.id, "dest": dest, "body": {**body, "msg_id": msg_id}}
        )
        now = self._cluster.history.recorded_time(self._cluster.engine.now)
        request = self._cluster.network.send(now, self.id, msgspec.Raw(line))
        timer = loop.call_at(loop.time() + timeout, _expire, reply, request, body)
        try:
            return await reply
        finally:
            timer.cancel()
            del self._calls[msg_id]

    def receive(self, message: Message) -> None:
        """Complete the call that a reply belongs to. Drop the reply if no call is waiting."""
        reply = self._calls.get(message.in_reply_to or 0)
        if reply is None or reply.done():
            return
        try:
            reply.set_result(_decode_reply(message))
        except RPCError as error:
            vars(error)[ORIGIN] = message
            reply.set_exception(error)


def _expire(reply: asyncio.Future[Any], request: Message, body: dict[str, Any]) -> None:
    if not reply.done():
        error = CallTimeout(f"{request.dest} did not answer {body.get('type')!r}")
        vars(error)[ORIGIN] = request
        reply.set_exception(error)


def _decode_reply(message: Message) -> dict[str, Any]:
    """Return the body of a reply.

    Raises:
        RPCError: If the reply is an error.
        NodeFault: If the reply is malformed.
    """
    try:
        envelope = decode_envelope(message.line)
        if message.type == "error":
            error = decode_error(envelope.body)
            raise RPCError.from_code(error.code, error.text)
        return _decode_body(envelope.body)
    except DECODE_ERRORS as error:
        raise NodeFault(
            message.src, protocol_errors.invalid_reply(message.type, message.line, error)
        ) from None
