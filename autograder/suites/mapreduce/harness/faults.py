"""Faults triggered by a worker's file operations."""

from __future__ import annotations

import asyncio
from collections.abc import Collection
from pathlib import Path
from random import Random

from autograder.cluster.crash_points import FileRule
from autograder.testkit import DIE, GO, CrashDecision, FileAccess, Member, tear

WRITING = frozenset({"open"})
RENAMING = frozenset({"os.rename", "os.link", "os.symlink"})
CHANGING = WRITING | RENAMING | {"os.remove"}


class AtFileOperation:
    """A rule for `Cluster.on_file` that crashes a worker at its nth file operation.

    Only the kinds of operation in `events` count. `leave` is the `CrashDecision` for that
    operation: by default, the worker is killed.
    """

    def __init__(
        self, worker: Member, events: Collection[str], nth: int = 1, leave: CrashDecision = DIE
    ) -> None:
        self.reached = asyncio.Event()
        self.operation = ""  # its description, once it is reached
        self._worker = worker.id
        self._events = events
        self._remaining = nth
        self._decision = leave

    def __call__(self, touch: FileAccess) -> CrashDecision:
        if touch.node == self._worker and touch.event in self._events:
            self._remaining -= 1
            if self._remaining == 0:
                self.operation = f"{touch.event} {Path(touch.path).name}"
                self.reached.set()
                return self._decision
        return GO


def tear_outputs(worker: Member, size: int) -> FileRule:
    """Return a rule that crashes a worker after `size` bytes if it opens an output file for writing."""

    def rule(touch: FileAccess) -> CrashDecision:
        is_output = touch.event in WRITING and Path(touch.path).name.startswith("mr-out-")
        return tear(size) if touch.node == worker.id and is_output else GO

    return rule


class RandomCrashes:
    """A rule for `Cluster.on_file` that kills a worker with some probability at each file operation.

    The first `certain` operations always kill, because a short job could otherwise finish unharmed.
    """

    def __init__(self, random: Random, probability: float, certain: int = 0) -> None:
        self.probability = probability
        self._random = random
        self._certain = certain

    def __call__(self, touch: FileAccess) -> CrashDecision:
        if not touch.node.startswith("w"):
            return GO
        self._certain -= 1
        return DIE if self._random.random() < self.probability or self._certain >= 0 else GO
