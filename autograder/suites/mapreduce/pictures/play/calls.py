"""The calls of `map` and `reduce`, which a game reads from its workers' notes."""

from __future__ import annotations

from collections import Counter

from autograder.suites.mapreduce.harness.call_log import Marker, parse_notes
from autograder.suites.mapreduce.harness.job import Job
from autograder.suites.mapreduce.harness.protocol import Task
from autograder.suites.mapreduce.pictures.observer import Observer
from autograder.suites.mapreduce.pictures.play.files import Files


class Calls:
    """A reader that passes the workers' calls to an observer."""

    def __init__(self, job: Job, files: Files, observer: Observer) -> None:
        self._job, self._files, self._observer = job, files, observer
        self._read = Counter[str]()  # the number of each worker's notes that have been parsed

    def refresh(self) -> None:
        """Read the workers' new calls."""
        for worker in self._job.workers:
            # Reading `log` instead would let prints wake the game, so drawing could change the run.
            if len(worker.notes) > (read := self._read[worker.id]):
                self._read[worker.id] = len(worker.notes)
                for line in parse_notes(worker.notes[read:], self._job.nonce):
                    task = self._task_of(line) if line.event == "begin" else None
                    self._observer.note_call(worker, line, task)

    def _task_of(self, line: Marker) -> Task | None:
        if line.kind == "reduce":
            return self._files.reduce_task_of(line.name)
        inputs = self._job.inputs
        return Task("map", inputs.index(line.name)) if line.name in inputs else None
