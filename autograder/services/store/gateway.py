"""A gRPC gateway that lets clients of `autograder kv` use a replica group like a single server."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from autograder.services.kv.messages import load_methods
from autograder.services.kv.server import IsolatedHost, Server
from autograder.services.kv.solution import Store
from autograder.services.store.refusals import unless_full
from labs.node import Node, handler
from labs.node.hosts import load


async def serve(clerk: Any, address: str, listening: Callable[[int], None]) -> None:
    """Forward gRPC requests to `clerk` until canceled."""
    store = Store(_gateway_class(clerk))
    await Server(store, load_methods(), IsolatedHost("gateway")).run(address, listening)


def _gateway_class(clerk: Any) -> type[Node]:
    """Build a node class whose handlers forward each request to `clerk`."""
    get_ok, put_ok = _message_class("GetOk"), _message_class("PutOk")

    async def get(self: Node, request: Any) -> Any:
        return get_ok(*await clerk.get(request.key))

    async def put(self: Node, request: Any) -> Any:
        await unless_full(clerk.put(request.key, request.value, request.version))
        return put_ok()

    get.__annotations__ = {"request": _message_class("Get"), "return": get_ok}
    put.__annotations__ = {"request": _message_class("Put"), "return": put_ok}
    return type("Gateway", (Node,), {"get": handler(get), "put": handler(put)})


def _message_class(name: str) -> Any:
    return load.load(f"kv/messages.py:{name}")
