"""The gRPC server, which passes each request to a handler of the solution's node."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any, cast

import grpc
from google.protobuf.message import DecodeError
from grpc import aio

from autograder.services.kv.loss import LossService, RandomLoss, ServerLoss
from autograder.services.kv.messages import SERVICE, Method
from autograder.services.kv.node_loop import NodeLoop, SharedLoop, ThreadLoop
from autograder.services.kv.solution import Store
from autograder.services.kv.status_codes import ERROR_CODE, status_of
from labs.node import Crashed, Disk, MalformedRequest, Message, Node, RPCError, UsageError
from labs.node.disk import FolderDisk
from labs.node.errors import source_location
from labs.node.handlers import handlers_of
from labs.node.hosts.control import FRAME_LIMIT
from labs.node.hosts.standalone_base import StandaloneHost
from labs.node.messages import type_name
from labs.node.rpc import no_handler_error, wrong_reply_error

_SHUTDOWN_GRACE = 0.5  # seconds for in-flight calls to finish at shutdown
_MAX_ERROR_CHARS = 500  # gRPC replaces an error of more than 8 KiB with one of its own

_OPTIONS = [
    ("grpc.max_receive_message_length", FRAME_LIMIT),
    ("grpc.max_send_message_length", FRAME_LIMIT),
    ("grpc.so_reuseport", 0),  # make binding to a port in use fail
]


class IsolatedHost(StandaloneHost):
    """The host of a node that communicates only through gRPC. Its disk is `folder` itself."""

    def __init__(self, id: str, folder: Path = Path("disks"), seed: int | None = None) -> None:
        super().__init__(id, seed=seed)
        self.disk = Disk(FolderDisk(folder).perform, str(folder))

    def transmit(self, line: bytes) -> None:
        """Drop the message, because the node has no peers."""


class Endpoint:
    """An adapter from one gRPC method to the node's handler for it."""

    def __init__(
        self, home: NodeLoop, host: StandaloneHost, cls: type[Node], method: Method
    ) -> None:
        self._node_loop = home
        self._host = host
        self._cls = cls
        self._method = method
        self._name = type_name(method.request)
        self._handler = handlers_of(cls).get(self._name)

    async def serve(self, data: bytes, context: Any) -> Any:
        """Return the protobuf reply, or abort the call with a status code.

        The handler runs to completion even if the client cancels the call.
        """
        reply = await self._node_loop.do(partial(self._respond, data))
        if isinstance(reply, RPCError):
            metadata = ((ERROR_CODE, str(reply.code)),)
            await context.abort(status_of(reply), str(reply)[:_MAX_ERROR_CHARS], metadata)
        return reply

    async def _respond(self, data: bytes, node: Node) -> Any:
        """Run the handler, and return the protobuf reply or an `RPCError`."""
        try:
            return self._write(await self._handle(self._read(data), node))
        except RPCError as error:
            return error
        except Exception as problem:
            self._host.report(problem)
            return Crashed(f"{type(problem).__name__} in {self._host.id}")

    def _read(self, data: bytes) -> Message:
        try:
            return self._method.read_request(data)
        except DecodeError as error:
            raise MalformedRequest(f"{self._method.name}: {error}") from None

    async def _handle(self, request: Message, node: Node) -> Message:
        if self._handler is None:
            raise no_handler_error([self._cls.__name__], self._name)
        reply = await self._handler.function(node, request)
        if not isinstance(reply, self._handler.replies):
            raise wrong_reply_error(self._handler, reply)
        return cast(Message, reply)

    def _write(self, reply: Message) -> Any:
        try:
            return self._method.write_reply(reply)
        except UsageError as error:
            raise UsageError(str(error), source_location(self._cls)) from None


class Server:
    """A gRPC server for one store. If `dice` is given, the server drops the messages it selects."""

    def __init__(
        self,
        store: Store,
        methods: Sequence[Method],
        host: IsolatedHost,
        dice: RandomLoss | None = None,
    ) -> None:
        self.port: int | None = None  # until it listens
        self._store = store
        self._methods = methods
        self._host = host
        self._node_loop: NodeLoop = ThreadLoop() if store.blocks else SharedLoop()
        self._server = aio.server(interceptors=[ServerLoss(dice)] if dice else (), options=_OPTIONS)
        if dice:
            LossService(dice.losses).add_to(self._server)

    async def run(self, address: str, listening: Callable[[int], None]) -> None:
        """Serve until the node's `main` returns or this task is canceled.

        Exceptions from the node's constructor and from its `main` propagate.

        Args:
            address: The `HOST:PORT` to listen on.
            listening: A callback that receives the port once the server is listening.

        Raises:
            OSError: If the server cannot listen on the address.
        """
        await self._node_loop.open(partial(self._store.make, self._host))
        try:
            self._add_endpoints()
            self.port = self._bind(address)
            await self._server.start()
            listening(self.port)
            await self._node_loop.ended()
        finally:
            await self._server.stop(_SHUTDOWN_GRACE)
            await self._node_loop.close(self._store.close)

    def _add_endpoints(self) -> None:
        cls = self._store.cls
        endpoints = {
            method.name: grpc.unary_unary_rpc_method_handler(
                Endpoint(self._node_loop, self._host, cls, method).serve,
                response_serializer=method.wire_reply.SerializeToString,
            )
            for method in self._methods
        }
        handler = grpc.method_handlers_generic_handler(SERVICE, endpoints)
        self._server.add_generic_rpc_handlers([handler])

    def _bind(self, address: str) -> int:
        try:
            return self._server.add_insecure_port(address)
        except RuntimeError as error:
            raise OSError(f"cannot listen on {address}") from error
