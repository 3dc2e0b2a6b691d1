"""The node that hosts the student's Raft in a game, where a player can fire its election timer."""

from __future__ import annotations

import asyncio
import gc
import json
from pathlib import Path
from typing import Any

from labs.node.hosts.load import load

Member: Any = load(f"{Path(__file__).parent}/member.py:Member")
may_hold_entries = load(f"{Path(__file__).parent}/member.py:may_hold_entries")


class Server(Member):  # type: ignore[misc]
    """A `Member` that also reports its snapshots, and whose clock can skip ahead."""

    _compacted = 0, False  # the last index passed to `compact`, and whether Raft kept that snapshot

    def apply(self, place: Any, command: Any) -> None:
        """Apply a command, and note whether Raft keeps the snapshot, if one was due."""
        super().apply(place, command)
        if self.every and len(self.commands) % self.every == 0:
            self._compacted = place.index, _refers_to(self.raft, json.dumps(self.commands))

    async def status(self) -> tuple[int, bool, int, bool]:
        """Return Raft's term, whether it is the leader, and the outcome of the last `compact`."""
        return self.raft.term, self.raft.leads, *self._compacted

    async def skip_ahead(self, microseconds: int) -> None:
        """Advance this node's monotonic clock, so that its timers are due that much sooner."""
        loop: Any = asyncio.get_running_loop()
        loop.skip_ahead(microseconds)
        self._wiring.host.origin += microseconds  # for `time.monotonic`


def _refers_to(raft: object, snapshot: str) -> bool:
    seen, pending = set[int](), [raft]
    while pending:
        value = pending.pop()
        if isinstance(value, str) and value == snapshot:
            return True
        if id(value) not in seen and may_hold_entries(value):
            seen.add(id(value))
            pending += gc.get_referents(value)
    return False
