"""The resource that a lease protects, which rejects tokens below the highest one it has seen."""

from __future__ import annotations

from typing import Any

import msgspec

from autograder.suites.support.operations.endpoints import error_body, send_reply
from autograder.testkit import Cluster, Message
from labs.node import MalformedRequest, PreconditionFailed
from labs.node.messages import DECODE_ERRORS, decode_envelope


class Use(msgspec.Struct, tag_field="type", tag="use"):
    """The wire format of a `use` request."""

    name: str
    token: int


_decode_use = msgspec.json.Decoder(Use).decode


class Resource:
    """A fake resource that serves `use` requests, in place of a disk or a database."""

    def __init__(self, cluster: Cluster, id: str = "resource") -> None:
        self.id = id
        self._cluster = cluster
        self._highest: dict[str, int] = {}
        cluster.attach(id, self._receive)

    def _receive(self, message: Message) -> None:
        send_reply(self._cluster, message, self._reply_to(message))

    def _reply_to(self, message: Message) -> dict[str, Any]:
        try:
            use = _decode_use(decode_envelope(message.line).body)
        except DECODE_ERRORS as error:
            return error_body(MalformedRequest.code, str(error))
        highest = self._highest.get(use.name, use.token)
        if use.token < highest:
            text = f"token {use.token} is below {highest}"
            return error_body(PreconditionFailed.code, text)
        self._highest[use.name] = use.token
        return {"type": "used"}
