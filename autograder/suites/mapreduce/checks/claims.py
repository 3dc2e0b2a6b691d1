"""Checks of the claims that a task, a phase or the job is complete, at the moment of each claim.

A false claim usually ends in an exception, such as a `FileNotFoundError` in a reduce task, which breaks no
particular rule. These checks come first. They read messages only if the job uses the provided ones, and
they need evidence from the files too. A map task may omit its empty files, so one missing file alone
proves nothing.
"""

from __future__ import annotations

import math
from collections.abc import Callable

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.checks.invariants import audit_at_once
from autograder.suites.mapreduce.harness.observations import Observations, Snapshots
from autograder.suites.mapreduce.harness.protocol import REPORTS, Step, Task, read_step
from autograder.suites.mapreduce.harness.workers import Workers
from autograder.testkit import Event


class Claims:
    """A trace watcher that compares a job's reports, its first reduce task and its end with its files."""

    def __init__(
        self,
        job: Workers,
        snapshots: Snapshots,
        is_complete: Callable[[], bool],
        observations: Callable[[], Observations],
    ) -> None:
        self._job, self._snapshots = job, snapshots
        self._is_complete, self._observations = is_complete, observations
        self._is_reducing = False
        self._reported: set[Task] = set()
        self._writers: set[str] = set()  # workers with a file operation since their latest report
        self._doubtful: dict[str, tuple[Step, list[str]]] = {}  # a report and its missing files

    def __call__(self, event: Event) -> None:
        if event.kind == "file":
            self._writers.add(event.node)
        elif (
            event.kind == "exit" and event.exit_code == 0 and event.node == self._job.coordinator.id
        ):
            self._check_end()
        elif event.kind == "send" and event.message:
            if event.message.type == "get_task":
                self._check_late_files(event.node)
            elif event.message.type in REPORTS and (report := read_step(event)):
                self._check_report(report)
            elif event.message.type == "reduce_task" and not self._is_reducing:
                self._is_reducing = True
                self._check_first_reduce(read_step(event))

    def _check_first_reduce(self, assignment: Step | None) -> None:
        """Fail the run unless every map task with pairs has a report or a file."""
        run = self._observations()
        if assignment is None or not _has_provided_meaning(run):
            return
        for task in run.unreported("map"):
            if _has_pairs(run, task) and len(self._snapshots.absent(task)) == run.n_reduce:
                violation = req.MAPS_FIRST.broken(
                    f"{assignment.task} was assigned at {assignment.now:.3f} s, when {task} had no "
                    "report and no file; expected all map tasks to complete first",
                    involved=(run.coordinator, assignment.worker),
                    rejected=assignment.event,
                )
                self._job.cluster.engine.fail(violation)
                return

    def _check_report(self, report: Step) -> None:
        """Audit that the first worker to report a map task has run it, unless all of its files exist."""
        if report.task in self._reported:
            return
        self._reported.add(report.task)
        has_written = report.worker in self._writers
        self._writers.discard(report.worker)
        if not (absent := self._snapshots.absent(report.task)):
            return
        self._doubtful[report.worker] = report, absent
        if has_written or report.task.kind != "map":
            return
        run = self._observations()
        if run.calls and run.changes and _has_pairs(run, report.task):
            mapped = {call.name for call in run.calls if call.node == report.worker}
            if run.inputs[report.task.number] not in mapped:
                self._reject(report, f"without having run it, and {absent[0]} did not exist")

    def _check_late_files(self, worker: str) -> None:
        """Audit that a worker wrote none of a task's files between its report and its next request."""
        if worker not in self._doubtful:
            return
        report, absent = self._doubtful.pop(worker)
        late = sorted(set(absent).difference(self._snapshots.absent(report.task)))
        if late and worker in self._writers:
            self._reject(report, f"but wrote {late[0]} only afterward")

    def _reject(self, report: Step, flaw: str) -> None:
        if _has_provided_meaning(self._observations()):
            violation = req.FILES_BEFORE_REPORT.broken(
                f"{report.worker} reported {report.task} complete at {report.now:.3f} s, {flaw}; "
                "expected all of the task's files to exist before its report",
                at_fault=report.worker,
                files=req.WORKER_FILES,
                involved=(self._job.coordinator.id,),
                rejected=report.event,
            )
            audit_at_once(self._job.cluster, violation)

    def _check_end(self) -> None:
        """Audit that the coordinator does not return in the middle of the reduce phase."""
        coordinator = self._job.coordinator
        if self._is_complete():
            return
        run = self._observations()
        if run.steps:
            is_unfinished = self._is_reducing and any(
                map(self._snapshots.absent, run.unreported("reduce"))
            )
        else:
            calls = [call for call in run.calls if call.kind == "reduce"]
            reduced = {call.name for call in calls if call.end < math.inf}
            keys = {key for pairs in run.pairs for key, _ in pairs}
            is_unfinished = bool(calls and keys - reduced)
        if is_unfinished:
            violation = req.COMPLETE_AT_EXIT.broken(
                f"{run.missing()[0]} did not exist when {coordinator.id} ended the job; "
                "expected every reduce task to complete first",
                involved=(coordinator.id,),
            )
            audit_at_once(self._job.cluster, violation)


def _has_provided_meaning(run: Observations) -> bool:
    return bool(run.steps) and not run.invalid_assignments()


def _has_pairs(run: Observations, task: Task) -> bool:
    return 0 <= task.number < len(run.pairs) and bool(run.pairs[task.number])
