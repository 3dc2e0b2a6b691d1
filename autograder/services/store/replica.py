"""Additions to a solution's server class for running it as a real replica."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any, TypeVar

from autograder.services.store.host import host_of
from autograder.services.store.status import Status, StatusOk
from labs.node import CallTimeout, Node, Request, handler

ReplyT = TypeVar("ReplyT")


class ReplicaMixin(Node):
    """A mixin for a solution's server that answers `Status` and limits large transfers."""

    raft: Any

    @handler
    async def status(self, request: Status) -> StatusOk:
        """See `Status`."""
        error, fsyncs = (host.disk_error, host.fsyncs) if (host := host_of(self)) else ("", 0)
        leads = self.raft.leads and not error
        return StatusOk(self.raft.term, leads, self.raft.log_size, error, fsyncs)

    async def call(self, dest: str, body: Request[ReplyT], timeout: float = 1.0) -> ReplyT:
        """See `Node.call`. A request that the host drops times out, as a lost one does."""
        if (host := host_of(self)) and host.should_drop(dest, body):
            await asyncio.sleep(timeout)
            raise CallTimeout(f"{dest} did not reply within {timeout:g} s")
        return await super().call(dest, body, timeout)


def replica_class(server: type[Node]) -> type[Node]:
    """Return a subclass of the solution's server that includes `ReplicaMixin`."""
    return type("Replica", (ReplicaMixin, server), {})


def exposing_raft(raft: Callable[[Node, Any], Any]) -> Callable[[Node, Any], Any]:
    """Wrap a Raft factory so that it stores the instance as `node.raft` for `ReplicaMixin`."""

    def make(node: Node, machine: Any) -> Any:
        instance = raft(node, machine)
        setattr(node, "raft", instance)  # noqa: B010
        return instance

    return make
