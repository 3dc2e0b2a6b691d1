"""The attempts of a game's workers at the job's tasks.

The calls of `map` and `reduce` reveal an attempt in any design. The provided assignment messages reveal
it earlier, which matters if the worker is killed before its assignment arrives.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field

from autograder.suites.mapreduce.harness.call_log import Marker, parse_notes
from autograder.suites.mapreduce.harness.job import Job
from autograder.suites.mapreduce.harness.protocol import Task
from autograder.suites.mapreduce.pictures.play.files import Files
from autograder.testkit import Member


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

    worker: Member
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


class Attempts:
    """The attempts so far.

    Args:
        job: The job.
        files: Its files.
        on_new: A function to call with each new attempt.

    Attributes:
        all: The attempts, in the order in which they were found.
        latest: The last attempt of each worker.
        lines: The beginnings and ends of each worker's calls.
        changes: The number of changes so far.
    """

    def __init__(self, job: Job, files: Files, on_new: Callable[[Attempt], None]) -> None:
        self.all: list[Attempt] = []
        self.latest: dict[str, Attempt] = {}
        self.lines: dict[str, list[Marker]] = {}
        self.changes = 0
        self._job, self._files, self._on_new = job, files, on_new
        self._read = Counter[str]()  # the number of each worker's notes that have been parsed

    def refresh(self) -> None:
        """Read the workers' new calls."""
        for worker in self._job.workers:
            # Reading `log` instead would let prints wake the game, so drawing could change the run.
            if len(worker.notes) > (read := self._read[worker.id]):
                self._read[worker.id] = len(worker.notes)
                for line in parse_notes(worker.notes[read:], self._job.nonce):
                    self._add_line(worker, line)

    def assign(self, worker: Member, task: Task) -> None:
        """Note that the coordinator has sent an assignment."""
        now, last = self._job.cluster.now, self.latest.get(worker.id)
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

    def _add_line(self, worker: Member, line: Marker) -> None:
        self.lines.setdefault(worker.id, []).append(line)
        self.changes += 1
        last = self.latest.get(worker.id)
        if line.event == "end":
            for each in self.all:  # a worker with threads can have several unfinished attempts
                if each.worker is worker and each.calls[-1:] == [line.name]:
                    each.is_in_call = False
            return
        task = self._task_of(line)
        if last and _continues(last, line, task):
            last.calls.append(line.name)
            last.is_in_call = True
        else:
            self._add(Attempt(worker, line.kind, task, line.now, [line.name], is_in_call=True))

    def _task_of(self, line: Marker) -> Task | None:
        if line.kind == "reduce":
            return self._files.reduce_task_of(line.name)
        inputs = self._job.inputs
        return Task("map", inputs.index(line.name)) if line.name in inputs else None

    def _add(self, attempt: Attempt) -> None:
        self.all.append(attempt)
        self.latest[attempt.worker.id] = attempt
        self._on_new(attempt)


def _continues(attempt: Attempt, line: Marker, task: Task | None) -> bool:
    is_same_task = attempt.kind == line.kind and task in (None, attempt.task)
    return is_same_task and line.name not in attempt.calls and not attempt.is_reported
