"""The crash points of a series of puts, and the check of the state that a storage recovers from each.

A *crash point* is a copy of the disk from `harness/crash_simulation.py`, with the number of puts that
had been acknowledged by then.
"""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import NamedTuple

from autograder.checkers import Operation
from autograder.suites.storage import requirements as req
from autograder.suites.storage.checks.conformance import (
    describe_difference,
    has_inflated_version,
    put,
    quote,
)
from autograder.suites.storage.checks.json_file import broken_by_error
from autograder.suites.storage.harness.crash_simulation import Files, files_of, record_steps
from autograder.suites.storage.harness.interface import Contents, CrashStore, Entry
from autograder.testkit import SimulatedDisk
from labs.node import RPCError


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


def states_of(puts: Sequence[Put]) -> list[Contents]:
    """Return the storage's expected contents before the first put and after each put."""
    states: list[Contents] = [{}]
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


def describe_unsynced(disk: SimulatedDisk) -> str:
    """Describe the data that no fsync has made durable, as a parenthesis, or return ""."""
    files = ", ".join(
        f"{len(file.data) - file.synced:,} of the {len(file.data):,} bytes of {name}"
        for name, file in disk.files().items()
        if file.synced < len(file.data)
    )
    return files and f" (unsynced at the crash: {files})"


def _at_risk(crashed: SimulatedDisk, point: CrashPoint) -> str:
    """Describe a crash point's unsynced data, unless the crash was a kill, which loses none."""
    return "" if crashed is point.disk else describe_unsynced(point.disk)


class RecoveryChecker:
    """A checker that reopens a storage on a crashed disk and compares its entries with the puts."""

    def __init__(self, store: CrashStore, puts: Sequence[Put]) -> None:
        self._store = store
        self._puts = puts
        self._states = states_of(puts)
        self._checked: dict[tuple[int, Files], Contents] = {}

    async def check_power_loss(self, disk: SimulatedDisk, point: CrashPoint, how: str) -> Contents:
        """Run `check`, but reuse the result if an earlier power failure left the same files."""
        key = point.done, files_of(disk)
        if key not in self._checked:
            self._checked[key] = await self.check(disk, point, how)
        return self._checked[key]

    async def check(self, disk: SimulatedDisk, point: CrashPoint, how: str) -> Contents:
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
            raise broken_by_error(error, "recover", self._store.simulated).broken(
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

    def _describe_loss(self, recovered: Contents, done: int) -> str:
        """Name the first lost put if `recovered` is an earlier state, or else the first wrong key."""
        for n, state in enumerate(self._states[:done]):
            if recovered == state:
                key = quote(self._puts[n].key)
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
