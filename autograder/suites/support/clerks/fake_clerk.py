"""Fake clerks, which let a student's server earn points without the student's clerk.

By default, a fake clerk sends each request once, as a correct clerk does on a reliable network.
"""

from __future__ import annotations

from typing import Any, NamedTuple

import msgspec

from autograder.checkers import Operation
from autograder.suites.support.operations.endpoints import attach_client
from autograder.suites.support.operations.pending import operation_name
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.testkit import Cluster, Member, NodeFault
from labs.node import CallTimeout, RPCError
from labs.node.messages import DECODE_ERRORS
from labs.node.type_errors import explain

_REPLY_TIMEOUT = 10.0  # seconds
ARGUMENTS = {"get": ("key",), "put": ("key", "value", "version")}


class Address(NamedTuple):
    """A fake clerk's network address. It replaces the `Member` (process handle) of a real clerk."""

    id: str


class GetOk(msgspec.Struct, tag_field="type", tag="get_ok"):
    """The wire format of the reply to a get."""

    value: str
    version: int


class PutOk(msgspec.Struct, tag_field="type", tag="put_ok"):
    """The wire format of the reply to an applied put."""


class FakeClerk:
    """A stand-in for a clerk's `Session`. Its operations are recorded in the cluster's history.

    It is a client of the versioned store. For another protocol, override `_call` and `_parse_reply`.
    """

    timeout = _REPLY_TIMEOUT  # seconds after which `_call` raises `CallTimeout`

    def __init__(self, cluster: Cluster, id: str, server: Member) -> None:
        self.id = id
        self.member = Address(id)
        self._cluster = cluster
        self._server = server
        self._client = attach_client(cluster, id, "scripted clerk")

    async def invoke(self, name: str, *args: Any, type: Any = Any) -> Any:
        """Send a request and return its result, or raise the `RPCError` in the reply."""
        cluster = self._cluster
        number = cluster.history.begin(self.id, name, args, cluster.engine.now, self.id)
        try:
            reply = await self._call(name, args)
        except CallTimeout:
            operation = operation_name(self.id, name, *args)
            message = f"{self._server.id} did not reply to {operation} within {self.timeout:g} s"
            raise OperationFailed(Symptom.NO_REPLY, message, [self.last]) from None
        except RPCError as error:
            cluster.history.end(number, cluster.engine.now, error=error.code)
            raise
        result = self._parse_reply(name, reply)
        cluster.history.end(number, cluster.engine.now, result)
        return result

    async def _call(self, name: str, args: tuple[Any, ...]) -> dict[str, Any]:
        body = {"type": name, **dict(zip(ARGUMENTS[name], args, strict=True))}
        return await self._client.call(self._server.id, body, self.timeout)

    def _parse_reply(self, name: str, reply: dict[str, Any]) -> Any:
        """Convert a reply to the value that a clerk would return."""
        try:
            if name == "put":
                msgspec.convert(reply, PutOk)
                return None
            entry = msgspec.convert(reply, GetOk)
        except DECODE_ERRORS as error:
            why = explain(reply, PutOk if name == "put" else GetOk, "reply", error)
            raise NodeFault(
                self._server.id, f"sent the invalid reply {reply} to a {name}: {why}"
            ) from None
        return entry.value, entry.version

    @property
    def last(self) -> Operation:
        """The clerk's most recent operation."""
        return self._cluster.history.last(self.id)
