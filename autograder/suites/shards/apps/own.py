"""Adapters that run the shards on the student's own `Rsm` and `Group` from lab `replicated`."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from labs.node import CallTimeout, Node, RPCError
from labs.node.hosts.load import load

SUITES = Path(__file__).parents[2]
Ordered: Any = load(f"{SUITES}/support/apps/ordered_raft.py:Ordered")
WRONG_GROUP = load("shards/messages.py:WrongGroup").code
Log: Any = load(f"{SUITES}/support/apps/watched_rsm.py:Log")
# Seconds that rule 7 of lab `replicated` allows for finding a new leader. A `Group` that is canceled
# earlier may begin each search at the same server, and never reach the leader.
ASK_TIMEOUT = 5.0


class OwnLog(Log):  # type: ignore[misc]
    """A replicated log on the student's `Rsm` and the fake Raft."""

    def __init__(self, node: Node, machine: Any) -> None:
        super().__init__(node, machine, Ordered)


class Doubts(list[RPCError]):
    """The list in which `Group.ask` collects the errors of attempts that may have been executed.

    `WrongGroup` is a leader's definite reply, so it is raised instead of collected.
    """

    def append(self, error: RPCError) -> None:
        """Collect an error, or raise it if it is `WrongGroup`."""
        if error.code == WRONG_GROUP:
            raise error
        super().append(error)


class OwnGroups:
    """An RPC client that finds each group's leader with the student's `Group` from lab `replicated`.

    It has the interface of `Groups` in `support/apps/leader_search.py`.
    """

    def __init__(self, node: Node) -> None:
        self._node = node
        self._known: dict[Sequence[str], Any] = {}

    async def ask(self, servers: Sequence[str], request: Any) -> Any:
        """Return the leader's reply. Raise its error, or `CallTimeout` after `ASK_TIMEOUT`."""
        names = tuple(servers)
        if names not in self._known:
            self._known[names] = load("replicated/clerk.py:Group")(self._node, names)
        try:
            async with asyncio.timeout(ASK_TIMEOUT):
                return await self._known[names].ask(request, Doubts())
        except TimeoutError:
            raise CallTimeout(f"no leader replied among {', '.join(names)}") from None
