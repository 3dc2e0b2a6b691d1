"""The observations of one job: its messages, calls and files. Both checks and explanations read them."""

from __future__ import annotations

import math
import os
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path, PurePath
from typing import NamedTuple

from autograder.suites.mapreduce.harness.call_log import Call
from autograder.suites.mapreduce.harness.faults import RENAMING, WRITING
from autograder.suites.mapreduce.harness.inputs import Pair
from autograder.suites.mapreduce.harness.protocol import (
    ASSIGNMENTS,
    REPORTS,
    Step,
    Task,
    read_step,
    read_steps,
)
from autograder.suites.mapreduce.harness.workers import Workers
from autograder.testkit import Event, Member, Message


class FileChange(NamedTuple):
    """A file operation that a worker attempted. For a rename, `path` is the old name."""

    now: float
    node: str
    operation: str
    path: PurePath
    event: Event

    @property
    def is_final(self) -> bool:
        """Whether the name is that of an intermediate or output file."""
        return re.fullmatch(r"mr-(out|\d+)-\d+", self.path.name) is not None

    def describe(self, action: str) -> str:
        """Return a sentence in which the worker performs `action` at the time of this operation."""
        return f"at {self.now:.3f} s, {self.node} {action}"


def file_changes(events: Iterable[Event]) -> list[FileChange]:
    """Return the file operations among some events."""
    return [
        FileChange(each.now / 1e6, each.node, each.access.event, PurePath(each.access.path), each)
        for each in events
        if each.kind == "file" and each.access
    ]


def exit_time(member: Member) -> float:
    """Return the time at which a node exited by itself, or infinity."""
    has_exited = member.exit_status is not None and member.exit_status.code is not None
    return (member.ended_at or 0) / 1e6 if has_exited else math.inf


def _inode(folder: str, name: str) -> int | None:
    try:
        return os.lstat(f"{folder}/{name}").st_ino
    except (OSError, ValueError):
        return None


class Snapshots:
    """A trace watcher that records which files exist whenever a node claims that tasks are complete.

    Attributes:
        unwritten: The missing files of each report's task, by the number of the message.
        listings: The directory at the first reduce assignment and the first `Exit` from each node.
    """

    def __init__(self, root: Path, folder: Path, n_reduce: int) -> None:
        self._root = str(root)  # the cluster's directory, to which the trace's paths are relative
        self._folder, self._n_reduce = str(folder), n_reduce
        self.unwritten: dict[int, list[str]] = {}
        self.listings: dict[tuple[str, str], set[str]] = {}
        self._opened: dict[str, Event] = {}  # by name
        self._renamed: dict[int | None, Event] = {}  # by inode, as the trace lacks the new name

    def __call__(self, event: Event) -> None:
        if event.kind == "file" and (access := event.access):
            if access.event in WRITING:
                self._opened[PurePath(access.path).name] = event
            elif access.event in RENAMING and (inode := _inode(self._root, access.path)):
                self._renamed[inode] = event
        if event.kind != "send" or (message := event.message) is None:
            return
        claim = message.src, message.type
        if message.type in REPORTS and (step := read_step(event)):
            self.unwritten[message.number] = self.absent(step.task)
        elif message.type in ("reduce_task", "exit") and claim not in self.listings:
            self.listings[claim] = {path.name for path in Path(self._folder).glob("mr-*")}

    def last_write(self, name: str) -> Event | None:
        """Return the last operation that gave a file its name, or opened it under that name."""
        found = filter(
            None, [self._opened.get(name), self._renamed.get(_inode(self._folder, name))]
        )
        return max(found, key=lambda event: event.now, default=None)

    def absent(self, task: Task) -> list[str]:
        """Return the files of a task that do not exist now."""
        names = task.files(self._n_reduce)
        return [name for name in names if not os.access(f"{self._folder}/{name}", os.F_OK)]


@dataclass
class Observations:
    """A job at one moment, such as that of its failure.

    Attributes:
        job: The nodes and their calls.
        inputs: The names of the inputs.
        contents: The inputs by name.
        n_reduce: The number of reduce tasks.
        snapshots: The files at earlier moments.
        pairs: The pairs that `map` emits for each input, or none if they are unknown.
        not_found: The name of the file for which a worker raised `FileNotFoundError`, or "".
    """

    job: Workers
    inputs: list[str]
    contents: Mapping[str, str | bytes]
    n_reduce: int
    snapshots: Snapshots
    pairs: list[list[Pair]]
    not_found: str = ""

    @property
    def coordinator(self) -> str:
        """The coordinator's ID."""
        return self.job.coordinator.id

    @cached_property
    def events(self) -> list[Event]:
        """The events of this job's nodes."""
        nodes = {self.coordinator, *(worker.id for worker in self.job.workers)}
        return [event for event in self.job.cluster.trace.events if event.node in nodes]

    @cached_property
    def steps(self) -> list[Step]:
        """The job's messages, or none if their meaning is unknown."""
        return read_steps(self.events, self.coordinator)

    @cached_property
    def calls(self) -> list[Call]:
        """The calls of `map` and `reduce`, if the application logs them."""
        return self.job.runs()

    @cached_property
    def changes(self) -> list[FileChange]:
        """The workers' file operations."""
        return file_changes(e for e in self.events if e.node != self.coordinator)

    @cached_property
    def has_unique_names(self) -> bool:
        """Whether each worker kept its name until it restarted, and no other worker sent it."""
        requests = [step for step in self.steps if step.sends("get_task", *REPORTS)]
        names = {((s.worker, self.restarts_before(s)), s.fields["worker"]) for s in requests}
        senders = {(s.fields["worker"], s.worker) for s in requests}
        return len(names) == len(dict(names)) and len(senders) == len(dict(senders))

    @cached_property
    def _crashes(self) -> list[Event]:
        return [event for event in self.events if event.kind == "crash"]

    def restarts_before(self, step: Step) -> int:
        """Return how often a step's worker had been killed before it."""
        return sum(e.node == step.worker and e.now / 1e6 < step.now for e in self._crashes)

    def messages(self, node: str, kind: str) -> list[tuple[float, Message]]:
        """Return the time and the message of a node's `send` or `deliver` events."""
        events = (event for event in self.events if (event.node, event.kind) == (node, kind))
        return [(event.now / 1e6, event.message) for event in events if event.message]

    def start_of(self, kind: str, number: int | None = None) -> float | None:
        """Return the time at which a worker first received a task, by default any of its kind."""
        steps = (step for step in self.steps if step.delivers(f"{kind}_task"))
        return next((step.now for step in steps if number in (None, step.task.number)), None)

    def tasks(self, kind: str) -> list[Task]:
        """Return the tasks of a phase."""
        return [Task(kind, n) for n in range(len(self.inputs) if kind == "map" else self.n_reduce)]

    def parameters(self, task: Task) -> dict[str, object] | None:
        """Return the fields that a task's assignment must have, or None if the job has no such task."""
        if not 0 <= task.number < (len(self.inputs) if task.kind == "map" else self.n_reduce):
            return None
        if task.kind == "map":
            return {"file": self.inputs[task.number], "n_reduce": self.n_reduce}
        return {"n_map": len(self.inputs)}

    def invalid_assignments(self) -> list[Step]:
        """Return the assignments that do not match the job's parameters."""

        def is_valid(step: Step) -> bool:
            wanted = self.parameters(step.task)
            return wanted is not None and wanted.items() <= step.fields.items()

        return [step for step in self.steps if step.sends(*ASSIGNMENTS) and not is_valid(step)]

    def reports(self, until: float = math.inf) -> list[Step]:
        """Return the reports that had reached the coordinator by some time."""
        return [step for step in self.steps if step.delivers(*REPORTS) and step.now <= until]

    def unreported(self, kind: str, until: float = math.inf) -> list[Task]:
        """Return the tasks of a phase for which no report had reached the coordinator."""
        reported = {step.task for step in self.reports(until)}
        return [task for task in self.tasks(kind) if task not in reported]

    def missing(self) -> list[str]:
        """Return the output files that do not exist."""
        return [name for task in self.tasks("reduce") for name in self.snapshots.absent(task)]
