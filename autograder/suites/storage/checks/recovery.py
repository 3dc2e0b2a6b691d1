"""Simulation of a crash at every disk operation, and checks of the state that the storage recovers.

While a storage runs a series of puts, its disk is copied before each operation and halfway through
each write. Each copy is a *crash point*. The storage is then reopened on every copy, either
unchanged, as after a kill, or after a simulated power failure. Pillai et al. explore crash states
in the same way (All File Systems Are Not Created Equal, OSDI 2014, section 3).
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from random import Random
from typing import NamedTuple, Protocol

from autograder.checkers import Operation
from autograder.suites.storage import requirements as req
from autograder.suites.storage.checks.conformance import (
    Entry,
    Store,
    describe_difference,
    has_inflated_version,
    put,
    short,
    unexpected,
)
from autograder.testkit import SimulatedDisk
from labs.node import Disk, RPCError
from labs.node.disk import DiskOperation

Entries = dict[str, Entry]
Files = tuple[tuple[str, bytes], ...]  # after a power failure, this is the whole state of a disk

# The wording of disk operations in failure messages. A file name follows, if the operation has one.
OPERATION_PHRASES = {
    "create": "the creation of",
    "append": "the write to",
    "fsync": "the fsync of",
    "replace": "the rename of",
    "remove": "the removal of",
    "lock": "the locking of",
    "unlock": "the unlocking of",
    "sync": "the directory sync",
    "names": "the directory listing",
}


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

    async def recover(self) -> Entries:
        """Reopen the storage, as after a kill, and return its entries."""


class Put(NamedTuple):
    """A put that succeeds if all earlier puts of its series have been applied."""

    key: str
    value: str
    version: int


class CrashPoint(NamedTuple):
    """A copy of the disk at a time when `done` puts were acknowledged and the next may have begun."""

    disk: SimulatedDisk
    done: int
    when: str
    at: int  # microseconds
    calls: tuple[Operation, ...]  # the call in or after which it crashed, if that is recorded


def random_puts(random: Random, number: int) -> list[Put]:
    """Return puts with values of varying length on three keys, so that most values are overwritten."""
    versions = dict.fromkeys("abc", 0)
    puts = []
    for n in range(1, number + 1):
        key = random.choice("abc")
        puts.append(Put(key, f"{n}" * random.randint(1, 60), versions[key]))
        versions[key] += 1
    return puts


def states_of(puts: Sequence[Put]) -> list[Entries]:
    """Return the storage's expected contents before the first put and after each put."""
    states: list[Entries] = [{}]
    for key, value, version in puts:
        states.append({**states[-1], key: Entry(value, version + 1)})
    return states


async def record_crash_points(store: CrashStore, puts: Sequence[Put]) -> list[CrashPoint]:
    """Open the storage, run the puts, and return a crash point for each disk operation and each put."""
    disk, done = store.simulated, 0
    with record_steps(disk) as steps:
        await store.open()
    crash_points = [
        CrashPoint(copy, 0, f"{when} in the first __init__", store.now, store.last_call())
        for copy, when in steps
    ]
    with record_steps(disk) as steps:
        for key, value, version in puts:
            at = store.now
            await put(store, key, value, version)
            # The disk performs a whole step's operations at once, so their times are known only now.
            times, calls = iter(store.disk_times(at)), store.last_call()
            for copy, when in steps:
                at = at if when.is_halfway else next(times, at)
                crash_points.append(CrashPoint(copy, done, f"{when} in put {done + 1}", at, calls))
            steps.clear()
            done += 1
            crash_points.append(
                CrashPoint(disk.copy(), done, f"after put {done}", store.now, calls)
            )
    return crash_points


@dataclass(frozen=True)
class Moment:
    """The time just before a disk operation or halfway through it: "before the fsync of a"."""

    operation: DiskOperation
    is_halfway: bool = False

    def __str__(self) -> str:
        return f"{'during' if self.is_halfway else 'before'} {_describe_operation(self.operation)}"


@contextmanager
def record_steps(
    disk: SimulatedDisk, on_copy: Callable[[], None] = lambda: None
) -> Iterator[list[tuple[SimulatedDisk, Moment]]]:
    """Copy a disk before each operation and halfway through each write, and call `on_copy` each time.

    Yields:
        A growing list of the copies, each with the moment at which it was made.
    """
    steps: list[tuple[SimulatedDisk, Moment]] = []

    def record(operation: DiskOperation) -> None:
        steps.append((disk.copy(), Moment(operation)))
        on_copy()
        if operation.verb == "append":
            half = disk.copy()
            half.perform(_half_of(operation))
            steps.append((half, Moment(operation, is_halfway=True)))
            on_copy()

    disk.before = record
    try:
        yield steps
    finally:
        disk.before = None


def _half_of(operation: DiskOperation) -> DiskOperation:
    """Return the first half of a write."""
    return DiskOperation("append", operation.name, operation.data[: len(operation.data) // 2])


def _describe_operation(operation: DiskOperation) -> str:
    """Describe a disk operation, for example as "the write to store.json"."""
    phrase = OPERATION_PHRASES.get(operation.verb, f"the {operation.verb} of")
    return f"{phrase} {operation.name}" if operation.name else phrase


def power_failures(disk: SimulatedDisk, random: Random, number: int) -> Iterator[SimulatedDisk]:
    """Simulate `number` power failures on copies of `disk`, and yield each distinct result once."""
    before, seen = disk.copy(), set[Files]()
    for _ in range(number):
        crashed = before.copy()
        crashed.lose_power(random)
        if (files := files_of(crashed)) not in seen:
            seen.add(files)
            yield crashed


def describe_unsynced(disk: SimulatedDisk) -> str:
    """Describe the data that no fsync has made durable, as a parenthesis, or return ""."""
    files = ", ".join(
        f"{len(file.data) - file.synced:,} of the {len(file.data):,} bytes of {name}"
        for name, file in disk.files().items()
        if file.synced < len(file.data)
    )
    return files and f" (unsynced at the crash: {files})"


def files_of(disk: SimulatedDisk) -> Files:
    """Return the names and contents of a disk's files."""
    files = Disk(disk.perform)
    return tuple((name, files.open(name).read()) for name in files.names())


def _at_risk(crashed: SimulatedDisk, point: CrashPoint) -> str:
    """Describe a crash point's unsynced data, unless the crash was a kill, which loses none."""
    return "" if crashed is point.disk else describe_unsynced(point.disk)


class RecoveryChecker:
    """A checker that reopens a storage on a crashed disk and compares its entries with the puts."""

    def __init__(self, store: CrashStore, puts: Sequence[Put]) -> None:
        self._store = store
        self._puts = puts
        self._states = states_of(puts)
        self._checked: dict[tuple[int, Files], Entries] = {}

    async def check_power_loss(self, disk: SimulatedDisk, point: CrashPoint, how: str) -> Entries:
        """Run `check`, but reuse the result if an earlier power failure left the same files."""
        key = point.done, files_of(disk)
        if key not in self._checked:
            self._checked[key] = await self.check(disk, point, how)
        return self._checked[key]

    async def check(self, disk: SimulatedDisk, point: CrashPoint, how: str) -> Entries:
        """Reopen the storage on `disk` and return its entries. `how` describes the crash.

        Raises:
            Violation: Unless the entries result from all acknowledged puts, or from those and the next.
        """
        self._store.simulated.become(disk)
        crash = f"{how} {point.when}"
        self._store.announce_crash(crash)
        try:
            recovered = await self._store.recover()
        except RPCError as error:
            self._store.record_crash(point.at, crash)
            raise unexpected(error, "recover").broken(
                f"when {crash}, the storage failed to open: {error}{_at_risk(disk, point)}",
                point.calls + self._store.last_call(),
            ) from None
        if recovered not in (allowed := self._states[point.done : point.done + 2]):
            is_miscounted = any(has_inflated_version(recovered, state) for state in allowed)
            requirement = req.STORED_ENTRIES if is_miscounted else req.CRASH_SAFE
            self._store.record_crash(point.at, crash)
            raise requirement.broken(
                f"when {crash}, {self._describe_loss(recovered, point.done)}{_at_risk(disk, point)}",
                point.calls + self._store.last_call(),
            )
        return recovered

    def _describe_loss(self, recovered: Entries, done: int) -> str:
        """Name the first lost put if `recovered` is an earlier state, or else the first wrong key."""
        for n, state in enumerate(self._states[:done]):
            if recovered == state:
                key = short(self._puts[n].key)
                return f"put {n + 1} (of the key {key}) was lost, although it had been acknowledged"
        allowed = self._states[done : done + 2]
        closest = min(
            allowed,
            key=lambda state: (
                len(recovered.keys() - state),
                len(state.items() ^ recovered.items()),
            ),
        )
        return f"the storage {describe_difference(recovered, closest)}"
