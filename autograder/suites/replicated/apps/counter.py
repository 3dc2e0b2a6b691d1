"""A counter on the student's `Rsm`. Unlike in a store, a command that runs twice changes its state."""

from __future__ import annotations

import asyncio
import json
from contextlib import suppress
from typing import Any

from labs.node import Node, PreconditionFailed
from labs.node.hosts.load import load
from labs.node.messages import encode_json

Place = load("raft/machine.py:Place")
Rsm = load("replicated/rsm.py:Rsm")
_TRIAL_LIMIT = 5.0  # seconds
_COMMIT_DELAY = 0.001  # seconds


class Counter:
    """A `StateMachine` that counts its commands, including those that it rejects."""

    def __init__(self) -> None:
        self._count = 0

    def do(self, command: dict[str, Any]) -> str | None:
        """Count a command, and then return the count, return nothing or raise, as it asks."""
        self._count += 1
        if command["result"] == "error":
            raise PreconditionFailed("the command asked to be rejected")
        return f"{self._count}" if command["result"] == "count" else None

    def snapshot(self) -> str:
        """Serialize the count."""
        return f"{self._count}"

    def restore(self, snapshot: str) -> None:
        """Replace the count."""
        self._count = int(snapshot)


class TrialRaft:
    """A Raft that commits every command soon, and whose log always needs a snapshot.

    Attributes:
        saved: The arguments of the last call of `compact`.
        failed: Whether `apply` has raised an exception.
    """

    term, leads, log_size = 1, True, 1_000

    def __init__(self) -> None:
        self.saved: tuple[int, str] | None = None
        self.failed = False
        self._last = 0

    def attach(self, node: Node, machine: Any) -> TrialRaft:
        """Return this instance, in the place of a Raft class's constructor."""
        self._machine = machine
        return self

    def submit(self, command: Any) -> Any:
        """Apply a command shortly, and return its place."""
        self._last += 1
        place = Place(self._last, self.term)
        copy = json.loads(encode_json(command))
        asyncio.get_running_loop().call_later(_COMMIT_DELAY, self._apply, place, copy)
        return place

    def _apply(self, place: Any, command: Any) -> None:
        try:
            self._machine.apply(place, command)
        except Exception:
            self.failed = True

    def compact(self, index: int, snapshot: str) -> None:
        """Record a snapshot."""
        self.saved = index, snapshot


class CounterServer(Node):
    """One server of a replicated counter. The test calls it directly."""

    def __init__(self, raft: Any, max_log: int = 0) -> None:
        self._rsm = Rsm(self, Counter(), raft, max_log)

    async def supports_counter(self) -> bool:
        """Return whether another `Rsm` can run a counter at all, without any fault."""
        raft = TrialRaft()
        try:
            rsm = Rsm(self, Counter(), raft.attach, 1)
            async with asyncio.timeout(_TRIAL_LIMIT):
                await rsm.submit({"result": "none"})
                with suppress(PreconditionFailed):
                    await rsm.submit({"result": "error"})
                count = await rsm.submit({"result": "count"})
            if raft.saved:
                rsm.restore(*raft.saved)
        except Exception:
            return False
        return count == "3" and not raft.failed

    async def increment(self, result: str, size: int) -> Any:
        """Submit a command with `size` bytes of padding, and return its result."""
        return await self._rsm.submit({"result": result, "padding": size * "p"})
