"""The attempts of a job's workers at its tasks.

The calls of `map` and `reduce` reveal an attempt in any design. The provided assignment messages reveal
it earlier, which matters if the worker is killed before its assignment arrives. A test's trace has
only those messages.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Protocol

from autograder.report.viewer.picture import Chip, color
from autograder.suites.mapreduce.harness.call_log import Marker
from autograder.suites.mapreduce.harness.protocol import Task

COLORS = {"map": color(1), "reduce": color(4)}


class Worker(Protocol):
    """The current state of a worker's process."""

    id: str
    paused: bool

    @property
    def running(self) -> bool:
        """Whether it has neither exited nor been killed."""


@dataclass(eq=False)
class Attempt:
    """One worker's attempt at a task.

    Attributes:
        worker: The worker.
        kind: "map" or "reduce".
        task: The task, or None if neither a message nor the files reveal it.
        since: The second at which the task was last assigned to the worker, or else began.
        calls: The input or the keys for which the worker has called `map` or `reduce`.
        is_in_call: Whether the last of those calls is unfinished.
        is_reported: Whether the worker has sent the provided report.
    """

    worker: Worker
    kind: str
    task: Task | None
    since: float
    calls: list[str] = field(default_factory=list)
    is_in_call: bool = False
    is_reported: bool = False

    @property
    def has_ended(self) -> bool:
        """Whether the worker has made its calls. A reduce task without keys has only a report."""
        return not self.is_in_call and (bool(self.calls) or self.is_reported)

    def repeats(self, other: Attempt) -> bool:
        """Return whether another attempt is at the same task."""
        if self.task and other.task:
            return self.task == other.task
        return self.kind == other.kind and bool({*self.calls} & {*other.calls})


class Observer:
    """The attempts so far.

    Args:
        on_new: A function to call with each new attempt.
        sees_calls: Whether `note_call` receives the workers' calls.

    Attributes:
        all: The attempts, in the order in which they were found.
        by_task: The same attempts, by their task.
        latest: The last attempt of each worker.
        lines: The beginnings and ends of each worker's calls.
        killed: The workers that have been killed.
        changes: The number of changes so far.
    """

    def __init__(self, on_new: Callable[[Attempt], None], *, sees_calls: bool) -> None:
        self.all: list[Attempt] = []
        self.by_task: dict[Task | None, list[Attempt]] = {}
        self.latest: dict[str, Attempt] = {}
        self.lines: dict[str, list[Marker]] = {}
        self.killed: set[str] = set()
        self.changes = 0
        self._on_new, self._sees_calls = on_new, sees_calls

    def assign(self, worker: Worker, task: Task, now: float) -> None:
        """Note that the coordinator has sent an assignment at the second `now`."""
        last = self.latest.get(worker.id)
        self.changes += 1
        if last and last.task == task and not last.has_ended:
            last.since = now
        elif not (last and last.is_in_call):  # a late reply to an old request starts nothing
            self._add(Attempt(worker, task.kind, task, now))

    def report(self, worker: str, task: Task) -> None:
        """Note that a worker has sent a report."""
        if (last := self.latest.get(worker)) and last.task == task:
            last.is_reported = True
            self.changes += 1

    def current(self, worker: str) -> Attempt | None:
        """Return the attempt in which a worker is calling `map` or `reduce`."""
        last = self.latest.get(worker)
        return last if last and last.is_in_call else None

    def fate(self, attempt: Attempt) -> str:
        """Return the reason why an attempt makes no progress, or ""."""
        worker = attempt.worker
        if attempt.has_ended:
            return ""
        if not attempt.calls and attempt is not self.latest[worker.id]:
            return "never began" if self._sees_calls else "did not report"
        if not worker.running:
            return "killed" if worker.id in self.killed else "exited"
        return "paused" if worker.paused else ""

    def chip_of(self, attempt: Attempt) -> Chip:
        """Return an attempt's worker and state."""
        if fate := self.fate(attempt):
            return Chip(f"{attempt.worker.id} {fate}", "bad")
        if attempt.has_ended:
            return Chip(attempt.worker.id, COLORS[attempt.kind])
        doing = "running" if attempt.is_in_call else "assigned"
        return Chip(f"{attempt.worker.id} {doing}", f"{COLORS[attempt.kind]} open")

    def note_call(self, worker: Worker, line: Marker, task: Task | None) -> None:
        """Note the beginning of a call for a task, or its end."""
        self.lines.setdefault(worker.id, []).append(line)
        self.changes += 1
        last = self.latest.get(worker.id)
        if line.event == "end":
            for each in self.all:  # a worker with threads can have several unfinished attempts
                if each.worker is worker and each.calls[-1:] == [line.name]:
                    each.is_in_call = False
            return
        if last and _continues(last, line, task):
            last.calls.append(line.name)
            last.is_in_call = True
        else:
            self._add(Attempt(worker, line.kind, task, line.now, [line.name], is_in_call=True))

    def _add(self, attempt: Attempt) -> None:
        self.all.append(attempt)
        self.by_task.setdefault(attempt.task, []).append(attempt)
        self.latest[attempt.worker.id] = attempt
        self._on_new(attempt)


def _continues(attempt: Attempt, line: Marker, task: Task | None) -> bool:
    is_same_task = attempt.kind == line.kind and task in (None, attempt.task)
    return is_same_task and line.name not in attempt.calls and not attempt.is_reported
