"""A stand-in for one of a lab's nodes, so that a test can run another node alone."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar, cast

import msgspec

from autograder.cluster import trace
from autograder.cluster.client import Client
from autograder.cluster.cluster import Cluster
from autograder.cluster.errors import NodeFault
from labs.node import messages
from labs.node.errors import NotSupported, RPCError
from labs.node.messages import Codec, Message, Request

MessageT = TypeVar("MessageT", bound=Message)
ReplyT = TypeVar("ReplyT")


class ScriptedPeer:
    """A peer that runs in the test, and sends and receives the lab's own message classes.

    Its messages pass through the network, so the network's faults apply. Like a node without a
    handler, it rejects a request of an unknown class with `NotSupported`, and ignores any other
    unknown message. A malformed message of a known class fails the test.

    Args:
        cluster: The test's cluster.
        id: The peer's address, such as `n2`.

    Attributes:
        id: The peer's address.
        received: The messages of the classes passed to `on`, in the order of their arrival.
            `Cluster.until` can wait for one.
    """

    def __init__(self, cluster: Cluster, id: str) -> None:
        self.id = id
        self.received: list[Message] = []
        self._cluster = cluster
        self._client = Client(cluster, id)
        self._handlers: dict[str, tuple[Codec, Callable[[Any], Message | None]]] = {}
        cluster.attach(id, self._receive)
        cluster.trace.names[id] = "scripted peer"

    def on(self, kind: type[MessageT], answer: Callable[[MessageT], Message | None]) -> None:
        """Handle the messages of one class from now on, replacing any earlier function for it.

        Args:
            kind: The message class.
            answer: A plain function that receives each message. It returns the reply, or None to
                send none. If it raises an `RPCError`, that error is the reply.
        """
        codec = messages.codec_for(kind)
        self._handlers[codec.name] = codec, answer

    def send(self, dest: str, message: Message) -> None:
        """Send a one-way message to the node with the ID `dest`."""
        self._transmit(messages.encode(self.id, dest, message))

    async def call(self, dest: str, request: Request[ReplyT], timeout: float = 5.0) -> ReplyT:
        """Send a request once to the node with the ID `dest`, and return the reply as a message.

        Raises:
            CallTimeout: If no reply arrives within `timeout` seconds.
            RPCError: If the node replies with an error.
            NodeFault: If the reply is malformed, or is not of a class that the request declares.
        """
        body = await self._client.call(dest, request, timeout)
        codecs = messages.reply_codecs(type(request))
        if body["type"] not in codecs:
            expected = " or ".join(map(repr, codecs))
            raise NodeFault(dest, f"replied with {body['type']!r:.40}; expected {expected}")
        return cast(ReplyT, _decode(dest, codecs[body["type"]], msgspec.json.encode(body)))

    def _receive(self, message: trace.Message) -> None:
        if message.in_reply_to is not None:
            self._client.receive(message)
            return
        try:
            self._serve(message)
        except Exception as error:  # the real-time engine would only log it
            self._cluster.engine.fail(error)

    def _serve(self, message: trace.Message) -> None:
        src, number = message.src, message.msg_id
        try:
            reply = self._answer(message)
        except RPCError as error:
            if number is not None:
                self._transmit(messages.encode_error(self.id, src, error.code, error.text, number))
        else:
            if reply is not None and number is not None:
                self._transmit(messages.encode(self.id, src, reply, in_reply_to=number))

    def _answer(self, message: trace.Message) -> Message | None:
        if message.type not in self._handlers:
            raise NotSupported(f"{self.id} has no handler for {message.type!r:.40}")
        codec, answer = self._handlers[message.type]
        decoded = _decode(message.src, codec, messages.decode_envelope(message.line).body)
        self.received.append(decoded)
        self._cluster.notify()
        return answer(decoded)

    def _transmit(self, line: bytes) -> None:
        self._cluster.network.send(self._cluster.engine.now, self.id, msgspec.Raw(line))


def _decode(sender: str, codec: Codec, body: bytes | msgspec.Raw) -> Message:
    try:
        return cast(Message, codec.decode(body))
    except messages.DECODE_ERRORS as error:
        why = messages.explain_malformed(msgspec.Raw(body), codec.cls, error)
        raise NodeFault(sender, f"sent a malformed {codec.name!r} message: {why}") from None
