"""Simulation of a crash at every operation of a disk.

The disk is copied before each operation and halfway through each write. A program can then recover from
every copy, either unchanged, as after a kill, or after a simulated power failure. Pillai et al. explore
crash states in the same way (All File Systems Are Not Created Equal, OSDI 2014, section 3).
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from random import Random

from autograder.testkit import SimulatedDisk
from labs.node import Disk
from labs.node.disk import DiskOperation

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


def files_of(disk: SimulatedDisk) -> Files:
    """Return the names and contents of a disk's files."""
    files = Disk(disk.perform)
    return tuple((name, files.open(name).read()) for name in files.names())
