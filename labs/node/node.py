"""The `Node` base class: one process of a distributed system."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine, Mapping
from random import Random
from typing import Any, TypeVar, cast

from labs.node.disk import Disk
from labs.node.handlers import register_handlers
from labs.node.messages import Message, Request
from labs.node.rpc import Host, Wiring

ReplyT = TypeVar("ReplyT")
ResultT = TypeVar("ResultT")
NodeT = TypeVar("NodeT", bound="Node")


class Node:
    """One process of a distributed system.

    Subclass it and mark a method with `@handler` for each type of message that the node accepts.
    Override `main` if the node also acts on its own::

        class Server(Node):
            def __init__(self) -> None:
                self.values: dict[str, str] = {}

            @handler
            async def get(self, request: Get) -> GetOk:
                return GetOk(self.values[request.key])

    You never instantiate a node yourself: a test or a command does. The attributes below are set
    before your `__init__` runs, and you don't need to call `super().__init__()`.

    Attributes:
        id: The node's name, such as `"n1"`.
        peers: The names of the nodes that this node has been told about.
        random: A seeded `random.Random`. Use it for every random choice, so that a failed run can
            be reproduced.
        disk: The node's files, which are the only state that survives a crash.
    """

    id: str
    peers: tuple[str, ...]
    random: Random
    disk: Disk

    _wiring: Wiring  # holds all library state, so subclasses may use any other name

    def __init_subclass__(cls) -> None:
        register_handlers(cls)

    async def main(self) -> None:
        """Run the node's own activity, concurrently with its handlers.

        The node exits when this method returns. The default implementation waits forever, which
        suits a server that only responds to messages.
        """
        await asyncio.get_running_loop().create_future()

    async def call(self, dest: str, body: Request[ReplyT], timeout: float = 1.0) -> ReplyT:
        """Send a request to another node and wait for its reply.

        The request is sent once and is not retried. The node's other handlers and tasks keep running
        while this call waits. A reply that arrives after the timeout is ignored.

        Args:
            dest: The name of the destination node.
            body: The request.
            timeout: The number of seconds to wait. It must be positive.

        Returns:
            The reply, which has a type that the request declares in `Request[...]`.

        Raises:
            CallTimeout: If no reply arrives in time. The request may have been executed, and may
                still be executed later.
            RPCError: If the destination replies with an error. A built-in error is raised as its own
                class, such as `KeyDoesNotExist`.
            UsageError: If `body` is not a `Request`, a field has the wrong type, or `timeout` is
                invalid.
        """
        return await self._wiring.call(dest, body, timeout)

    def send(self, dest: str, body: Message) -> None:
        """Send a one-way message and return immediately.

        The message may be lost, and the sender is not notified.

        Args:
            dest: The name of the destination node.
            body: The message.

        Raises:
            UsageError: If `body` is not a `Message`, or a field has the wrong type.
        """
        self._wiring.send(dest, body)

    def spawn(self, coroutine: Coroutine[Any, Any, ResultT]) -> asyncio.Task[ResultT]:
        """Run a coroutine as a background task.

        Prefer this to `asyncio.create_task`: the node keeps a reference to the task, so that it is
        not garbage collected, and reports the exception if the task raises one.

        Args:
            coroutine: The result of calling an `async def` function, such as `self.heartbeat()`.

        Returns:
            The task, which you can await or cancel.
        """
        return self._wiring.spawn(coroutine)


def create(cls: type[NodeT], host: Host, options: Mapping[str, Any]) -> NodeT:
    """Create a node on `host`, which is then responsible for running its `main`.

    Raises:
        UsageError: If the class has an invalid handler.
    """
    node = cls.__new__(cls)
    node._wiring = Wiring(node, host)
    node.id, node.peers, node.random, node.disk = host.id, host.peers, host.random, host.disk
    cast(Any, node).__init__(**options)
    return node
