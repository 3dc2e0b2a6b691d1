"""Speculative execution, which lets inline nodes share files as if they could block.

A node finishes its step at once, but has no effect yet. Each file operation and each wait gets a
predicted answer, and is appended to the node's *journal*. The handle then works through the journal in
virtual time: it executes the operations up to the next wait, and gives the scheduler that wait's report,
as a process would. A crash discards the rest of the journal. No exception is raised in a killed node, so
there is none for it to catch.

A prediction is wrong if the node was paused, or if another node has changed a file meanwhile. A Python
stack cannot be rewound, so the handle starts the program again, and replays its input and the true
answers up to that point. This relies on the program being deterministic, which the replay checks.
"""

from __future__ import annotations

import gc
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from copy import copy
from functools import partial
from itertools import takewhile
from threading import get_ident
from typing import Any, NamedTuple

from msgspec.structs import replace

from autograder.cluster.errors import NodeFault, Unsupported
from autograder.cluster.hosts.base import ExitStatus, NodeHandle, RanAhead, ReportHandler
from autograder.cluster.hosts.inline import InlineHandle, InlineHost, InlineProcess
from autograder.cluster.hosts.shared_directory import (
    DirectoryForecast,
    OpenFiles,
    SharedDirectory,
    TornWrite,
)
from labs.node.disk import DiskAnswer, DiskOperation, Perform
from labs.node.hosts.control import (
    DIED,
    Ended,
    FileOperation,
    Report,
    Resume,
    Sleep,
    Start,
    Tasks,
    Waits,
)
from labs.node.hosts.inline_file_patches import FilePatches
from labs.node.hosts.inline_files import NodeFiles, default_buffer_size
from labs.node.messages import clear_class_caches
from labs.node.node import Node

_FIRST_ID = 0x7E0000000000  # a simulated address
_WITHOUT_EFFECT = {"read": b"", "open_size": 0}  # the answers for a file whose node is not running


class SpeculativeHost(InlineHost):
    """The inline host, with speculation for nodes that share files. Other runs pay nothing for it."""

    def __init__(self, seed: int, folder: str) -> None:
        super().__init__(seed, folder)
        self._open_files: list[OpenFiles] = []  # of each node that shares files
        self._in_host = False  # whether the host's own code is running on a node's stack

    def spawn(self, start: Start, absorb: ReportHandler, perform: Perform) -> NodeHandle:
        """Create a node; see `Host.spawn`."""
        if not start.shares:
            return super().spawn(start, absorb, perform)
        if not self._open_files:
            self._begin_sharing(start)
        salt = len(self._open_files) % 2  # as with the two zygotes
        directory = SharedDirectory(self._open_files)
        return SpeculativeHandle(self, start, absorb, perform, directory, salt)

    def _begin_sharing(self, start: Start) -> None:
        """Patch the file functions, and postpone garbage collection until the end of the run.

        A finalizer may change files, so it must not run at an arbitrary time, or after the patches are
        undone. Meanwhile the run's objects stay in the youngest generation, which is cheap to collect.
        """
        gc.collect(0)  # the caller's garbage, whose finalizers need the real functions
        self._garbage_owner = _Execution(self, start, [], {}, 0)  # its journal is never executed
        FilePatches(self._patches, self._file_user)
        if gc.isenabled():
            self._patches.on_undo(gc.enable)
            gc.disable()
        self._gc_stats = gc.get_stats()

    def _finalize_abandoned(self) -> None:
        if not self._open_files:
            super()._finalize_abandoned()
            return
        # A process would run no finalizer, so their errors are not reported.
        self._patches.replace(sys, "unraisablehook", lambda _: None)
        self.run_as(self._garbage_owner, super()._finalize_abandoned)
        self.run_as(self._garbage_owner, self._collect_garbage)

    def _collect_garbage(self) -> None:
        if self.loop_guard is not None:
            self.loop_guard.forbid_loops()
        clear_class_caches()
        gc.collect(0 if gc.get_stats() == self._gc_stats else 2)
        if self.loop_guard is not None:
            self.loop_guard.reset()

    def _file_user(self) -> _Execution | None:
        """Return the execution to which a call of a file function belongs, if any."""
        if self._in_host or get_ident() != self._thread:
            return None
        if self._patches.is_collecting:
            return self._garbage_owner
        return self._running if isinstance(self._running, _Execution) else None

    @contextmanager
    def real_files(self) -> Iterator[None]:
        """Use the real file functions, although a node is running."""
        outer, self._in_host = self._in_host, True
        try:
            yield
        finally:
            self._in_host = outer

    def is_current(self, execution: _Execution) -> bool:
        """Return whether an execution's program is running, and not the garbage collector."""
        return self._file_user() is execution


class _Entry(NamedTuple):
    """A request in a journal, with the answer that the node received.

    The verb is "report", "disk", "unsupported" or a method of `SharedDirectory`. The answer to a report
    is the time at which the node continues, or None at the end of a step.
    """

    verb: str
    args: tuple[Any, ...]
    answer: Any


class _Execution(InlineProcess):
    """One execution of a node's program, which replays a journal and then extends it."""

    def __init__(
        self,
        host: SpeculativeHost,
        start: Start,
        journal: list[_Entry],
        files: OpenFiles,
        salt: int,
    ) -> None:
        super().__init__(start, lambda operation: self._record("disk", (operation,), DiskAnswer))
        self._host, self._open_files = host, files
        self._forecast = DirectoryForecast(files)
        self._position = 0  # in the journal
        self._identified: dict[int, tuple[int, object]] = {}
        self.journal = journal
        self.has_diverged = False
        self.files = NodeFiles(self, start.folder, default_buffer_size(start.folder))
        self.hash_salt = salt
        self.temporary_directory: str | None = None

    def _record(self, verb: str, args: tuple[Any, ...], predict: Callable[[], Any]) -> Any:
        if self._position < len(self.journal):
            old = self.journal[self._position]
            is_same = old.verb == verb and (
                old.args[0].sent == args[0].sent if verb == "report" else old.args == args
            )
            if not is_same:
                self.has_diverged = True
                del self.journal[self._position :]
        if self._position == len(self.journal):
            self.journal.append(_Entry(verb, args, predict()))
        self._position += 1
        return self.journal[self._position - 1].answer

    def request(self, verb: str, *args: Any) -> Any:
        """See `FileHost`."""
        if not self._host.is_current(self):  # a file object is being finalized
            return _WITHOUT_EFFECT.get(verb)
        return self._record(verb, args, partial(self._predict, verb, args))

    def repeatable_id(self, thing: object) -> int:
        """See `SharingNode`. The object is kept alive, because a reuse of its address would not repeat."""
        new = _FIRST_ID + 16 * len(self._identified), thing
        return self._identified.setdefault(self.id_of(thing), new)[0]

    def _predict(self, verb: str, args: tuple[Any, ...]) -> Any:
        with self._host.real_files():
            return None if verb == "unsupported" else self._forecast.answer(verb, args)

    def audit(self, event: str, *args: Any) -> None:
        """See `FileHost`."""
        if self.loop.is_running() and self._host.is_current(self):
            with self._host.real_files():
                sys.audit(event, *args)

    def schedule_input(self, node: Node, resume: Resume) -> None:
        self._forecast = DirectoryForecast(self._open_files)
        super().schedule_input(node, resume)

    def wait(self, waits: Waits) -> Resume:
        with self._host.real_files():
            return super().wait(waits)

    def run_ahead(self, waits: Sleep | FileOperation | DiskOperation) -> None:
        if isinstance(waits, DiskOperation):  # a process runs ahead of its disk too
            super().run_ahead(waits)
        else:
            report = self.take_report(waits)
            self.loop.now = self._record("report", (report,), lambda: report.continues_at) or 0

    def end_step(self, report: Report) -> None:
        """Record a step's last report."""
        self._record("report", (report,), lambda: None)

    def unapplied_reports(self) -> list[Report]:
        reports = [entry for entry in self.journal if entry.verb == "report"]
        in_step = takewhile(lambda entry: entry.answer is not None, reversed(reports))
        return [entry.args[0] for entry in in_step][::-1]


class SpeculativeHandle(NodeHandle):
    """The handle of a node that shares files. To the scheduler, it behaves like that of a process."""

    def __init__(
        self,
        host: SpeculativeHost,
        start: Start,
        absorb: ReportHandler,
        perform: Perform,
        directory: SharedDirectory,
        salt: int,
    ) -> None:
        self._host, self._start, self._salt = host, start, salt
        self._absorb, self._perform, self._directory = absorb, perform, directory
        self._inputs: list[Resume] = []  # of each step after the first
        self._confirmed = 0  # the number of the journal's entries whose answers are true
        self._waits: Waits = None

    def begin(self) -> None:
        self._execute([])
        self._advance(self._start.now)

    def resume(self, resume: Resume) -> None:
        if self._execution.journal[self._confirmed].answer is None:  # the step is over
            self._confirmed += 1
            self._inputs.append(resume)
            self._run(partial(self._handle.resume, copy(resume)))
        else:
            self._confirm(resume.now)
        self._advance(resume.now)

    def _execute(self, journal: list[_Entry]) -> None:
        """Start the program, and run it to the end of the current step."""
        execution = _Execution(self._host, self._start, journal, self._directory.files, self._salt)
        self._execution = execution
        self._handle = InlineHandle(self._host, execution, self._start, execution.end_step)
        self._run(self._handle.begin)
        for resume in self._inputs:
            self._run(partial(self._handle.resume, copy(resume)))

    def _run(self, step: Callable[[], None]) -> None:
        try:
            step()
        except NodeFault:  # an infinite loop, whose last report has the step's output
            self._absorb(self._execution.journal[-1].args[0])
            raise
        if self._execution.has_diverged:
            raise Unsupported(
                f"{self._start.id} acted differently when its steps were repeated, perhaps because it "
                "depends on an object's address or the order of a set of objects: use --host process"
            )

    def _advance(self, now: int) -> None:
        """Execute the journal's operations up to its next report, and pass that to the scheduler."""
        try:
            while (entry := self._execution.journal[self._confirmed]).verb != "report":
                self._confirm(self._true_answer(entry))
            [report] = entry.args
        except TornWrite:
            report = Report(now, Ended(DIED), [], [])
        self._waits = report.waits
        self._absorb(report)

    def _true_answer(self, entry: _Entry) -> Any:
        if entry.verb == "unsupported":
            raise Unsupported(
                f"{self._start.id} uses {entry.args[0]} on a shared file: use --host process"
            )
        if entry.verb == "disk":  # only a process uses `room`
            return replace(self._perform(*entry.args), room=DiskAnswer().room)
        return self._directory.answer(entry.verb, entry.args)

    def _confirm(self, answer: Any) -> None:
        """Settle the next entry. If its prediction was wrong, run the program again with this answer."""
        journal, index = self._execution.journal, self._confirmed
        self._confirmed += 1
        if answer != journal[index].answer:
            self._end_execution()
            self._execute([*journal[:index], journal[index]._replace(answer=answer)])

    def limit_file_size(self, size: int) -> None:
        self._directory.size_limit = size

    def tasks(self, deadline: float) -> Tasks | None:
        """Describe the node's tasks; see `Inspectable`."""
        waits = self._waits
        return waits.tasks if isinstance(waits, RanAhead) else self._handle.tasks(deadline)

    def end(self) -> ExitStatus:
        self._directory.files.clear()
        return self._end_execution()

    def _end_execution(self) -> ExitStatus:
        # Dropping the timers can run finalizers, whose requests must go to the abandoned journal.
        return self._host.run_as(self._execution, self._handle.end)
