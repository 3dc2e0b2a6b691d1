"""The files of a game's job, which are listed again only after a worker has changed one."""

from __future__ import annotations

import os
import re
from contextlib import suppress
from pathlib import PurePath

from autograder.suites.mapreduce.harness.faults import WRITING
from autograder.suites.mapreduce.harness.job import Job
from autograder.suites.mapreduce.harness.protocol import Task
from autograder.testkit import Event

_LAG = 2_000  # microseconds by which a file operation may follow its event


class Files:
    """The shared directory.

    Attributes:
        names: The files besides the inputs, as of the last `refresh`.
        writers: For each file that was opened for writing and may be incomplete, its worker.
    """

    def __init__(self, job: Job) -> None:
        self.names: list[str] = []
        self.writers: dict[str, str] = {}
        self._job = job
        self._listed, self._settled = 0, -1  # the times of the last listing and the last change

    def follow(self, event: Event) -> None:
        """Note a file operation, or the end of a pause that may have delayed one."""
        if event.kind not in ("file", "resume"):
            return
        self._settled = event.now + _LAG
        if event.access and event.access.event in WRITING:
            path = PurePath(event.access.path)
            if len(path.parts) == 1:
                self.writers[path.name] = event.node

    def close(self, worker: str) -> None:
        """Count a worker's files as complete, because it has moved on from its task."""
        self.writers = {name: each for name, each in self.writers.items() if each != worker}

    def refresh(self) -> bool:
        """List the directory if it may have changed, and return whether it has."""
        if self._listed > self._settled:
            return False
        self._listed, before = self._job.cluster.engine.now, self.names
        self.names = sorted({*os.listdir(self._job.folder)} - self._job.files.keys())
        return self.names != before

    def prove(self, task: Task) -> bool:
        """Return whether all files of a task exist, and no worker is still writing one."""
        names = task.files(self._job.n_reduce)
        return all(name in self.names and name not in self.writers for name in names)

    def reduce_task_of(self, key: str) -> Task | None:
        """Return the only reduce task whose intermediate files contain a key as plain text."""
        word = re.compile(rb"(?<![a-z])%s(?![a-z])" % re.escape(key.encode(errors="replace")))
        found = set()
        for x in range(len(self._job.files)):
            for y in range(self._job.n_reduce):
                with suppress(OSError):
                    if word.search((self._job.folder / f"mr-{x}-{y}").read_bytes()):
                        found.add(y)
        return Task("reduce", found.pop()) if len(found) == 1 else None
