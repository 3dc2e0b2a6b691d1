"""A fake replicated log, for which the test decides the leader and which commands commit.

It stands in for the `Rsm` (replicated state machine) of lab `replicated`, but is not a real one. It
extends the fake Raft, so it learns of every election at once, and it relies on the test to make it
step down before any of its entries is replaced.
"""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Any

from labs.node import Node, RPCError, Unavailable
from labs.node.hosts.load import load

MAX_LOG = 4_000  # bytes of applied entries after which it takes a snapshot
SUITES = Path(__file__).parents[2]
Ordered: Any = load(f"{SUITES}/support/apps/ordered_raft.py:Ordered")
Deposed = load("replicated/state.py:Deposed")


class Log(Ordered):  # type: ignore[misc]
    """A fake replicated log that the test controls. It implements `Log` in `shards/parts.py`."""

    def __init__(self, node: Node, machine: Any) -> None:
        self._outcomes: dict[int, asyncio.Queue[Any]] = {}  # by index
        super().__init__(node, machine)

    async def submit(self, command: Any) -> Any:
        """Wait until the test commits the command, and return the state machine's result."""
        if super().submit(command) is None:
            raise Unavailable("this server does not lead")
        outcome = await self._outcomes.setdefault(self._last, asyncio.Queue()).get()
        if isinstance(outcome, RPCError):
            raise outcome
        return outcome

    def _deliver_entry(self, index: int, term: int, command: Any) -> None:
        try:
            outcome = self._machine.do(command)
        except RPCError as error:
            outcome = error
        if index in self._outcomes:
            self._outcomes.pop(index).put_nowait(outcome)
        if sum(size for position, size in self._sizes.items() if position <= index) > MAX_LOG:
            self._save()

    def _deliver_snapshot(self, index: int, snapshot: str) -> None:
        self._machine.restore(snapshot)

    def _follow(self, term: int) -> None:
        super()._follow(term)
        for queue in self._outcomes.values():
            queue.put_nowait(Deposed("this server has stepped down"))
        self._outcomes.clear()

    def _save(self) -> None:
        """Take a snapshot now."""
        self.compact(self._applied, self._machine.snapshot())
