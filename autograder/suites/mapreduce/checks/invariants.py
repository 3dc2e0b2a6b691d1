"""The rules about files, calls and exits that a job can break even though its output ends up correct."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress

from autograder.cluster.runner.audits import audit
from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.checks.output import is_task_file
from autograder.suites.mapreduce.harness.call_log import Call
from autograder.suites.mapreduce.harness.faults import WRITING
from autograder.suites.mapreduce.harness.observations import FileChange, file_changes
from autograder.suites.mapreduce.harness.workers import Workers
from autograder.testkit import Cluster, Event, Requirement, Violation

_REMOVING = ("os.remove", "os.rename")
# Times in seconds.
_PROMPT_REPLY = 0.005  # a slower reply may have missed its worker's timeout
_GIVE_UP_MARGIN = 1.0  # for a worker that counts attempts instead of seconds


class Invariants:
    """A trace watcher for one job, which records suspicious events for its checks."""

    def __init__(
        self, job: Workers, n_map: int, n_reduce: int, is_complete: Callable[[], bool]
    ) -> None:
        self._job, self._is_complete = job, is_complete
        self._n_map, self._n_reduce = n_map, n_reduce
        self._opened: list[tuple[FileChange, int]] = []  # under final names, with their sizes then
        self._removed: list[FileChange] = []  # before the job was complete
        self._lost: list[FileChange] = []  # removed although they were still needed
        self._exits: list[Event] = []  # before the job was complete

    def __call__(self, event: Event) -> None:
        if event.kind == "exit" and not self._is_complete():
            self._exits.append(event)
        elif event.kind == "file" and (change := file_changes([event])[0]).is_final:
            self._record(change)

    def _record(self, change: FileChange) -> None:
        job, name = self._job, change.path.name
        if os.path.normpath(job.cluster.folder / change.path.parent) != str(job.folder):
            return  # a temporary directory may use the final names
        if not is_task_file(name, self._n_map, self._n_reduce):
            return  # a temporary name may be a final one plus random digits
        size = self._size(name)
        if change.operation in WRITING:
            self._opened.append((change, size or 0))
        if change.operation not in _REMOVING or not size:
            return
        # The coordinator's exit proves that it considers the reduce tasks complete, and a call of
        # `reduce` proves the same for the map tasks.
        if name.startswith("mr-out-"):
            if not job.coordinator.running:
                self._lose(change)
        elif job.runs("reduce") and not self._is_complete():
            self._removed.append(change)
            if self._size(f"mr-out-{name.rpartition('-')[2]}") is None:
                self._lose(change)

    def _lose(self, change: FileChange) -> None:
        self._lost.append(change)
        if self._job.is_audited and self._job.has_faults():
            audit_at_once(self._job.cluster, _blame(change, req.FILES_REMAIN, _removal(change)))

    def _size(self, name: str) -> int | None:
        with suppress(OSError):
            return (self._job.folder / name).stat().st_size
        return None

    def check_files(self) -> None:
        """Audit whether a reader could have found a needed file incomplete or missing."""
        for change, before in self._opened:
            if before < (size := self._size(name := change.path.name) or 0):
                action = f"began writing to {name}, which had only {before} of its {size} bytes"
                with audit(self._job.cluster):
                    raise _blame(change, req.ATOMIC_FILES, action)
        for change in self._lost:
            with audit(self._job.cluster):
                raise _blame(change, req.FILES_REMAIN, _removal(change))

    def check_nothing_removed(self) -> None:
        """Raise `AssertionError` if an intermediate file was removed during the reduce phase."""
        for change in self._removed:
            raise _blame(change, req.KEEPS_INTERMEDIATES, _removal(change))

    def check_nobody_left(self) -> None:
        """Raise `AssertionError` if a node left the unfinished job, unless it was allowed to give up."""
        for event, requirement, sentence in self._early_exits():
            involved = event.node, self._job.coordinator.id
            raise requirement.broken(sentence, involved=involved, moment=event.now)

    def broken_by_exits(self) -> Requirement | None:
        """Return the requirement that `check_nobody_left` would cite, if it would fail."""
        return next((requirement for _, requirement, _ in self._early_exits()), None)

    def _early_exits(self) -> Iterator[tuple[Event, Requirement, str]]:
        job = self._job
        paused = {event.node for event in job.cluster.trace.events if event.kind == "pause"}
        for event in self._exits:
            sentence = (
                f"{event.node} exited at {event.now / 1e6:.1f} s, before the job was complete"
            )
            if event.node == job.coordinator.id:
                yield event, req.STAYS, sentence
                continue
            silence = (event.now - self._last_contact(event.node)) / 1e6
            # A call that was open during a pause may time out when the worker resumes.
            if event.node in paused or silence >= req.EARLIEST_GIVE_UP - _GIVE_UP_MARGIN:
                continue
            if job.is_unreliable:
                sentence += f", after at most {silence:.1f} s without a reply"
            yield event, req.KEEPS_TRYING if job.is_unreliable else req.STAYS, sentence

    def _last_contact(self, worker: str) -> int:
        """Return when a worker last got a prompt reply, or else when it started, in microseconds."""
        start, *events = (e for e in self._job.cluster.trace.events if e.node == worker)
        last, sent = start.now, dict[int | None, int]()
        for event in events:
            if (message := event.message) is None:
                continue
            if event.kind == "send" and message.msg_id is not None:
                sent[message.msg_id] = event.now
            elif event.kind == "deliver" and message.in_reply_to in sent:
                is_prompt = event.now - sent[message.in_reply_to] < _PROMPT_REPLY * 1e6
                last = event.now if is_prompt else last
        return last


def audit_at_once(cluster: Cluster, violation: Violation) -> None:
    """Audit from a trace watcher, before an exception that the mistake provokes can end the run."""
    try:
        with audit(cluster):
            raise violation
    except Violation:
        cluster.engine.fail(violation)


def _removal(change: FileChange) -> str:
    verb = "deleted" if change.operation == "os.remove" else "renamed"
    return f"{verb} {change.path.name}, a file of a completed task"


def _blame(change: FileChange, requirement: Requirement, action: str) -> Violation:
    sentence = change.describe(action)
    return requirement.broken(sentence, at_fault=change.node, rejected=change.event)


def _first_repeat(calls: Iterable[Call]) -> tuple[Call, Call] | None:
    """Return the first repeated call as its original and its repetition, or None."""
    first: dict[tuple[str, str], Call] = {}
    for call in calls:
        if (earlier := first.setdefault((call.kind, call.name), call)) is not call:
            return earlier, call
    return None


def check_no_repeats(found: Iterable[Call], although: str) -> None:
    """Raise `AssertionError` if a call was repeated. `although` explains why that is wrong."""
    if twice := _first_repeat(found):
        earlier, later = twice
        raise req.RUNS_ONCE.broken(
            f"{earlier.task} ran on {earlier.node} at {earlier.begin:.1f} s "
            f"and again on {later.node} at {later.begin:.1f} s; expected it to run once, "
            f"because {although}",
            involved=(earlier.node, later.node),
            moment=round(later.begin * 1e6),
        )
