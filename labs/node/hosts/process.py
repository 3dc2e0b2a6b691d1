"""The base class for a node that runs under a cluster, in either virtual or real time."""

from __future__ import annotations

import os
import random
from collections.abc import Callable
from types import FrameType
from typing import Any

import msgspec

from labs.node import declared_errors
from labs.node.disk import Disk, DiskAnswer, DiskOperation
from labs.node.errors import RPCError
from labs.node.hosts import control, limits, load
from labs.node.hosts.control import (
    FailedTask,
    FileOperation,
    Frame,
    Note,
    Report,
    Response,
    Resume,
    Start,
)
from labs.node.hosts.determinism import Entropy
from labs.node.hosts.error_reports import (
    Roots,
    describe_dropped_task,
    describe_unawaited,
    error_location,
    is_cancellation,
    program_traceback,
    summarize,
)
from labs.node.hosts.output import LineStream
from labs.node.hosts.sessions import Sessions, create_sessions, current_invocation
from labs.node.hosts.state_recorder import StateRecorder
from labs.node.hosts.tracebacks import (
    describe_chain,
    describe_frames,
    describe_stack,
    describe_task,
    origin_of,
)
from labs.node.node import Node, create

MAX_WARNINGS = 50  # per incarnation


class Process:
    """A node's host under a cluster, which buffers its output and forwards its file operations."""

    def __init__(self, start: Start) -> None:
        self.id, self.peers = start.id, start.peers
        self.random = random.Random(start.seed)
        self.pid, self.entropy = start.pid, Entropy(start.seed)
        self.last_msg_id = (start.life - 1) * control.CALLS_PER_INCARNATION
        self.disk = Disk(self.perform, os.path.join(start.folder, "disks", start.id))
        self.roots = Roots(start.root, start.given)
        self.sent: list[msgspec.Raw] = []
        self.notes: list[Note] = []
        self.responses: list[Response] = []
        self.asked: list[int | None] = []
        self.sessions: Sessions | None = None
        self.recorder: StateRecorder | None = None
        self.origin = round(start.origin * 1e6)  # the monotonic clock's start, in microseconds
        self.jump = 0  # the offset of the wall clock, in microseconds
        self._advised: set[str] = set()
        self._ended: list[FailedTask] = []  # see `Report.ended`
        self._origins: set[object] = set()  # of the tasks that were ever in `_ended`
        self._frames: dict[object, tuple[Frame, ...]] = {}  # see `frames_of`
        self.streams = LineStream(self, "out", start.output), LineStream(self, "err", start.output)

    def now(self) -> int:
        """Return the node's time in microseconds."""
        raise NotImplementedError

    def wait(self, waits: control.Waits) -> Resume:
        """Send a report and block until the cluster resumes the process."""
        raise NotImplementedError

    def transmit(self, line: bytes) -> None:
        """Send one message."""
        raise NotImplementedError

    def buffer_message(self, line: bytes) -> None:
        """Buffer a message for the next report."""
        self.sent.append(msgspec.Raw(line))
        self.asked.append(current_invocation.get())
        if self.recorder is not None:
            self.recorder.state.senders.append(self.recorder.causes.current)

    def perform(self, operation: DiskOperation) -> DiskAnswer:
        """Ask the cluster to execute an operation on this node's disk."""
        return self.wait(operation).answer or DiskAnswer()

    def touch(self, event: str, path: str) -> None:
        """Wait for the cluster's permission to modify a shared file."""
        resume = self.wait(FileOperation(event, path))
        if resume.file_size is not None:
            limits.limit_file_size(resume.file_size)

    def respond(self, response: Response) -> None:
        """Buffer an invocation's result for the next report."""
        self.responses.append(response)
        if self.recorder is not None:
            self.recorder.state.responders.append(self.recorder.causes.current)

    def frames_of(self, error: RPCError) -> tuple[Frame, ...]:
        """Return the frames of an operation's error. Such errors are common, so this has a cache."""
        if (origin := origin_of(error)) not in self._frames and len(self._frames) < MAX_WARNINGS:
            self._frames[origin] = describe_frames(error, self.roots)
        return self._frames.get(origin, ())

    def take_report(self, waits: control.Waits) -> Report:
        """Build a report from the buffered output and clear the buffers."""
        report = Report(self.now(), waits, self.sent, self.notes, self.responses, self.asked)
        self.sent, self.notes, self.responses, self.asked = [], [], [], []
        if self._ended:
            report.ended, self._ended = self._ended, []
        return report

    def deliver(self, node: Node, resume: Resume, call: Callable[..., object]) -> None:
        """Pass the messages in `resume` to the node, and the test's method calls to its sessions.

        Each delivery is made as `call(function, item)`, so the caller decides when it runs.
        """
        self.jump = resume.jump
        receive, recorder = node._wiring.receive, self.recorder
        for position, message in enumerate(resume.messages):
            call(recorder.causes.receiver(receive, position) if recorder else receive, message)
        if self.sessions is not None:
            for invocation in resume.invocations:
                call(self.sessions.invoke, invocation)

    def note(self, kind: str, text: str, traceback: str = "") -> None:
        """Log a line of output, a warning or a fault."""
        self.add_note(Note(self.now(), kind, text, traceback))

    def add_note(self, note: Note) -> None:
        """Buffer a finished log entry. A host in real time sends it at once."""
        self.notes.append(note)
        if self.recorder is not None and note.kind == control.TOLD:
            self.recorder.state.tellers.append(self.recorder.causes.current)

    def report(self, problem: BaseException) -> None:
        """Log an exception: `RPCError` and `SystemExit` as warnings, and any other as a fault."""
        if is_cancellation(problem):
            return
        text, traceback = summarize(problem, self.roots), program_traceback(problem, self.roots)
        if isinstance(problem, RPCError | SystemExit):
            self.advise(text, traceback)
        else:
            chain = describe_chain(problem, self.roots)
            self.add_note(Note(self.now(), "fault", text, traceback, chain))
        if isinstance(problem, RPCError) and traceback:  # it has escaped from the program's code
            self._record_end(problem)

    def _record_end(self, problem: RPCError) -> None:
        if (origin := origin_of(problem)) not in self._origins and len(
            self._origins
        ) < MAX_WARNINGS:
            self._origins.add(origin)
            self._ended.append(describe_task(problem, self.roots, self.now()))

    def report_context(self, context: dict[str, Any]) -> None:
        """Log an error passed to the event loop's exception handler."""
        if problem := context.get("exception"):
            self.report(problem)
        elif task := context.get("task"):
            self.note("fault", describe_dropped_task(task.get_coro(), self.roots))
        else:
            self.note("fault", str(context.get("message")))

    def report_unawaited(self, coroutine: Any) -> None:
        """Log a coroutine that was never awaited."""
        text = describe_unawaited(coroutine, self.roots)
        callers = [each for each in coroutine.cr_origin or () if self.roots.own(each[0])]
        self.add_note(Note(self.now(), "fault", text, "", describe_stack(callers[:1], self.roots)))

    def advise(self, text: str, traceback: str = "") -> None:
        """Log a warning, unless it is a duplicate or `MAX_WARNINGS` has been reached."""
        if text not in self._advised and len(self._advised) < MAX_WARNINGS:
            self._advised.add(text)
            self.note("advice", text, traceback)

    def caller(self) -> str | None:
        """Return `file:line` of the student code that is running."""
        return self.roots.caller()

    def error_prefix(self, problem: BaseException) -> str:
        """Return `file:line: ` of the student code that raised an exception, or "" if none did."""
        return f"{place}: " if (place := error_location(problem, self.roots)) else ""

    def line_of(self, frame: FrameType) -> str | None:
        """Return `file:line` of a frame if it is in student code."""
        return self.roots.line_of(frame)

    async def run(self, node: Node) -> int:
        """Run the node's `main` and return the exit code."""
        try:
            await node.main()
        except Exception as problem:
            self.report(problem)
            return 1
        return 0

    def exit_code(self, problem: BaseException) -> int:
        """Log the exception that has ended the program, and return the exit code."""
        if isinstance(problem, SystemExit):
            return self.leave(problem)
        self.report(problem)
        return 1

    def leave(self, end: SystemExit) -> int:
        """Log a call to `sys.exit` as a warning and return its exit code."""
        self.report(end)
        return end.code if isinstance(end.code, int) else int(end.code is not None)


def build(process: Process, start: Start) -> Node:
    """Load the student's class and create the node."""
    declared_errors.enter_node()
    load.prepare([start.root], start.given, start.own)
    if process.recorder is not None:
        process.recorder.begin_step()
    if start.sessions is not None:
        node = create(Node, process, {})
        process.sessions = Sessions(node, process, create_sessions(node, start.sessions))
    else:
        node = _create_server(process, start)
        process.sessions = Sessions(node, process, [node])
    if process.recorder is not None:
        process.recorder.attach(dict(zip(start.recorded, process.sessions.objects, strict=False)))
    return node


def _create_server(process: Process, start: Start) -> Node:
    cls = load.load_node(start.program)
    options = load.make_options(start.options)
    try:
        return create(cls, process, options)
    except TypeError:
        load.check_options(cls, options)
        raise
