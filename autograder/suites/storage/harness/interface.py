"""The interfaces through which the checks use a storage, in a node or in the current process."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple, Protocol

from autograder.checkers import Operation
from autograder.testkit import SimulatedDisk


class Entry(NamedTuple):
    """The value and version of a key; see `storage/storage.py`."""

    value: str
    version: int


Entries = list[tuple[str, Entry]]  # in key order
Contents = dict[str, Entry]


class Store(Protocol):
    """The interface through which a check uses a backend. Its methods raise the backend's exceptions."""

    async def open(self) -> None:
        """Create a new storage object on the disk, without closing an earlier one."""

    async def close(self) -> None:
        """Close the most recently created storage object."""

    async def get(self, key: str) -> Entry: ...

    async def put(self, key: str, value: str, version: int) -> None: ...

    async def items(self, *prefix: str) -> Entries: ...


class CrashStore(Store, Protocol):
    """A `Store` on a simulated disk, which a check can inspect and replace with a crashed state."""

    simulated: SimulatedDisk

    @property
    def now(self) -> int:
        """The current time in microseconds, on the clock of the history."""

    def disk_times(self, since: int) -> Sequence[int]:
        """Return the times of the disk operations after `since`, if the store records them."""

    def announce_crash(self, how: str) -> None:
        """Describe a simulated crash in advance, in case the recovery ends the storage's process."""

    def record_crash(self, at: int, how: str) -> None:
        """Record the simulated crash that made a check fail. It happened at time `at`."""

    def last_call(self) -> tuple[Operation, ...]:
        """Return the most recent call as a failure's evidence, if the store records its calls."""

    async def recover(self) -> Contents:
        """Reopen the storage, as after a kill, and return its entries."""
