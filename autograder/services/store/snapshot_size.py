"""The size of any solution's snapshot, which is measured rarely because that blocks the server."""

from __future__ import annotations

import json
import time
from typing import Any

import msgspec

_ENTRY = 32  # bytes that a snapshot may need around a key and its value
_REST = 10  # the time between two measurements, relative to the CPU time of one


def encoded_size(value: object) -> int:
    """Estimate the bytes that a value adds to a message that carries a snapshot in JSON."""
    text = json.dumps(value, default=repr)
    return len(text) + text.count("\\") + text.count('"') + _ENTRY


class MeasuredMachine:
    """A proxy for a `replicated.state.StateMachine`, which never changes a command or its result.

    Attributes:
        size: The bytes that the latest snapshot takes in a message.
        bound: An upper estimate of that size after the commands since.
    """

    def __init__(self, machine: Any) -> None:
        self._machine = machine
        self._rests_until = 0.0
        self.size = self.bound = 0

    def do(self, command: Any) -> Any:
        """Execute a command."""
        self.bound += 2 * encoded_size(command)  # a solution's format may be less compact
        return self._machine.do(command)

    def snapshot(self) -> str:
        """Serialize the state."""
        snapshot: str = self._machine.snapshot()
        self.size = self.bound = len(msgspec.json.encode(snapshot))
        return snapshot

    def restore(self, snapshot: str) -> None:
        """Replace the state."""
        self._machine.restore(snapshot)
        self.size = self.bound = len(msgspec.json.encode(snapshot))

    def measure(self) -> bool:
        """Bring `size` up to date, or return False if the last measurement was too recent."""
        if time.monotonic() < self._rests_until:
            return False
        began = time.thread_time()
        try:
            self.snapshot()
        except NotImplementedError:  # a store without snapshots runs with `--max-log 0`
            self.bound = 0
        self._rests_until = time.monotonic() + _REST * (time.thread_time() - began)
        return True

    def __getattr__(self, name: str) -> Any:
        return getattr(self._machine, name)
