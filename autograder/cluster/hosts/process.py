"""The process host, which runs each node in a sandboxed OS process forked from a zygote."""

from __future__ import annotations

import os
import signal
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import TypeVar

from msgspec.structs import replace

from autograder.cluster.engine import WallEngine
from autograder.cluster.errors import MachineFault, NodeFault
from autograder.cluster.hosts.base import ExitStatus, NodeHandle, ReportHandler
from autograder.cluster.hosts.forked import (
    POLL_INTERVAL,
    ForkedProcess,
    blocks_signal,
    require_confined,
)
from autograder.cluster.hosts.machine import Trouble, kernel_shortage, thread_shortage
from autograder.cluster.hosts.quotas import RunQuota
from autograder.cluster.hosts.real_time import RealTimeHandle
from autograder.cluster.hosts.watchdog import Watchdog
from autograder.cluster.hosts.zygote import Zygotes
from labs.node.disk import DiskAnswer, DiskOperation, Perform
from labs.node.hosts import code_cache, control, determinism, limits, load
from labs.node.hosts.control import DIED, ChannelClosed, Ended, Report, Resume, Start
from labs.node.hosts.error_reports import Roots, describe_stuck
from labs.node.hosts.tracebacks import describe_dump
from labs.node.messages import DECODE_ERRORS

_CLOCK_SLACK = 2 * determinism.READS_PER_PAUSE  # microseconds by which a step may advance its clock
_FETCH_POLLS = 8  # how long a stuck node may take to send its output, in `POLL_INTERVAL`s
_MAX_RUN_AHEAD = 1_000  # disk operations of one step that are performed before time advances
_DID_NOT_WAIT = "broke the control protocol: it did not wait for its disk"
_CODE_LIMIT = 1 << 22  # bytes of a code cache; nodes compile a larger program themselves

CodeCaches = dict[tuple[str, ...], bytes]  # for one submission, by the programs that a node loads
ResultT = TypeVar("ResultT")


class ProcessHost:
    """A host that forks nodes. They run one step at a time in virtual time, and otherwise freely."""

    name = "process"
    virtual = True
    faults = True

    def __init__(
        self,
        zygotes: Zygotes,
        processor: int = -1,
        wall: WallEngine | None = None,
        code: CodeCaches | None = None,
    ) -> None:
        self._code = {} if code is None else code
        self._zygotes = zygotes
        self._processor = processor
        self._wall = wall
        self._spawned = 0
        self._quota = RunQuota()
        self.trouble = Trouble()

    def spawn(
        self, start: Start, absorb: ReportHandler, perform: Perform
    ) -> SteppedHandle | RealTimeHandle:
        """Create a node; see `Host.spawn`."""
        if start.shares:
            self._zygotes.grant_access(start.folder)
            self._quota.watch(start.folder)
        if self._wall is None:
            start = replace(start, code=self._code_for(start))
        forked = self._fork(self._spawned, start.id)
        self._spawned += 1
        self._quota.add_process(forked.pid)
        if self._wall is not None:
            return RealTimeHandle(start, forked, absorb, self._quota, self._wall)
        return SteppedHandle(start, forked, absorb, self._quota, perform)

    def _fork(self, number: int, name: str) -> ForkedProcess:
        is_confined = self._zygotes.is_confined()
        zygote = self._zygotes.of(number)
        return ForkedProcess(zygote, self._processor, name, self.trouble, is_confined)

    def _code_for(self, start: Start) -> bytes:
        """Return the compiled code of a node's programs. A sandboxed process compiles them once."""
        loaded = start.sessions or start
        programs = (loaded.program, *load.programs_in(loaded.options))
        if programs in self._code:
            return self._code[programs]
        frame = _precompile_frame(start, programs)
        body = SteppedHandle(frame, self._fork(0, frame.id), lambda _: None, RunQuota())
        try:
            code = body.precompile()
        finally:
            body.end()
        if self.trouble.interruption and not self.trouble.may_be_own:
            raise MachineFault(self.trouble.interruption)
        if not (self.trouble.interruption or self.trouble.shortage):
            self._code[programs] = code
        return code

    def look_for_shortage(self) -> None:
        """Add to `trouble` what the machine lacks. Call it after a failure, before the nodes are ended."""
        trouble = self.trouble
        trouble.shortage = (
            trouble.shortage
            or self._quota.shortage()
            or self._zygotes.lowered_limit()
            or kernel_shortage()
            or ("" if self._wall is None else thread_shortage())
        )
        trouble.risk = self._quota.risk()

    def close(self) -> None:
        """Do nothing, because the host holds no resources besides its nodes."""


def _precompile_frame(start: Start, programs: tuple[str, ...]) -> Start:
    """Build the `Start` frame that tells a process to compile `programs` instead of running a node.

    The frame reveals nothing about the test, such as its seed or the node's options.
    """
    return Start(
        id="the compiler",
        peers=(),
        program="",
        options={},
        root=start.root,
        given=start.given,
        own=start.own,
        folder="/nonexistent",
        shares=False,
        seed=0,
        pid=1,
        life=1,
        now=0,
        origin=0.0,
        virtual=True,
        precompile=programs,
    )


class SteppedHandle(NodeHandle):
    """The handle of a process in virtual time, which answers each `resume` with one report."""

    def __init__(
        self,
        start: Start,
        forked: ForkedProcess,
        absorb: ReportHandler,
        intake: RunQuota,
        perform: Perform = lambda operation: DiskAnswer(failed=True),
    ) -> None:
        self._perform = perform
        self._earlier: list[Report] = []  # the reports of the current step so far
        self._answer: Resume | None = None  # for a disk operation, if it has not been sent yet
        self._start = start
        self._forked = forked
        self.pid: int = forked.pid
        self._channel = forked.channel
        self._absorb = absorb
        self._quota = intake
        self._size_limited = False
        forked.set_timeout(POLL_INTERVAL)

    def begin(self) -> None:
        self._confine()
        self._run_step(self._start.now, control.UNPREDICTABLE)

    def precompile(self) -> bytes:
        """Return the compiled code that the process sends, or `b""` if it fails in any way.

        The bytes come from student code, so this process must never unmarshal them.
        """
        self._confine()
        try:
            code = self._receive()
        except (ChannelClosed, NodeFault) as error:
            self._forked.has_hung_up = isinstance(error, ChannelClosed)
            return b""
        return code if code.startswith(code_cache.MAGIC) and len(code) <= _CODE_LIMIT else b""

    def _confine(self) -> None:
        self._send(control.encode(self._start))
        require_confined(self._start.id, self._forked, self._receive)

    def resume(self, resume: Resume) -> None:
        if self._answer is not None:
            self._answer.disk_version = resume.disk_version
            resume, self._answer = self._answer, None
        self._send(control.encode(resume))
        self._run_step(resume.now, resume.disk_version)

    def _run_step(self, now: int, disk_version: int) -> None:
        """Handle the reports of the step that starts at `now`, answering its disk operations at once."""
        earlier = self._earlier = []
        while True:
            report = self._receive_report(now)
            if len(report.earlier) > control.MAX_PREDICTED:
                raise NodeFault(self._start.id, _DID_NOT_WAIT)
            for predicted in report.earlier:
                self._check_prediction(predicted, now)
                now = predicted.continues_at
            self._check_clock(report, now)
            earlier += report.earlier
            if not isinstance(report.waits, DiskOperation):
                break
            now, answer = report.continues_at, self._perform(report.waits)
            resume = Resume(now, [], answer, True, disk_version=disk_version)
            if len(earlier) >= _MAX_RUN_AHEAD:  # let time pass, because the step may never end
                self._answer = resume
                break
            earlier.append(report)
            self._send(control.encode(resume))
        report.earlier = earlier
        self._absorb(report)

    def _receive_report(self, now: int) -> Report:
        try:
            report = self._quota.decode(self._start.id, self._receive())
        except ChannelClosed:
            self._forked.has_hung_up = True
            report = Report(now, Ended(DIED), [], [])
        if self._size_limited and blocks_signal(self.pid, signal.SIGXFSZ):
            raise NodeFault(
                self._start.id, "blocks SIGXFSZ, which the test needs to simulate a torn write"
            )
        return report

    def _check_prediction(self, report: Report, now: int) -> None:
        """Perform a disk operation that the node has run ahead of, and check that it succeeds."""
        self._check_clock(report, now)
        waits = report.waits
        if isinstance(waits, DiskOperation) and waits.verb not in ("read", "names"):
            answer = self._perform(waits)
            if not (answer.missing or answer.full or answer.locked or answer.failed):
                return
        raise NodeFault(self._start.id, _DID_NOT_WAIT)

    def _check_clock(self, report: Report, now: int) -> None:
        # A node that dies on receiving its input, for example because of its size, has not seen
        # the new time.
        least = 0 if isinstance(report.waits, Ended) else now
        if not least <= report.now <= now + _CLOCK_SLACK:
            raise NodeFault(self._start.id, "moved its own clock, which only the cluster may do")

    def _send(self, frame: bytes) -> None:
        data, sent = control.frame(frame), 0
        try:
            while sent < len(data):
                unsent = memoryview(data)[sent:] if sent else data
                try:
                    sent += self._channel.push(unsent)
                except TimeoutError:
                    sent += self._watched(partial(self._channel.push, unsent))
        except ChannelClosed:
            pass  # the node may have reported why it exited, so read on

    def _receive(self) -> bytes:
        """Return the next frame, or raise `NodeFault` if it is overdue or too large."""
        try:
            try:
                return self._channel.receive()
            except TimeoutError:
                return self._watched(self._channel.receive)
        except ValueError as error:
            raise NodeFault(self._start.id, f"sent {error}") from None

    def _watched(self, exchange: Callable[[], ResultT]) -> ResultT:
        """Call `exchange`, a send to or receive from the node, and retry it whenever it times out.

        Raises `NodeFault` once the `Watchdog` finds that the node, not the machine, causes the delay.
        """
        watch = Watchdog(self._forked.pid)
        while True:
            try:
                return exchange()
            except TimeoutError:
                self._quota.check_storage(self._start.id)
                problem = watch.problem()
                if problem:
                    if watch.was_stopped:
                        self._forked.note_signal(signal.SIGSTOP)
                    start, stack = self._start, self._forked.dump_stack()
                    if start.output > limits.OUTPUT:
                        self._fetch_output()
                    roots = Roots(start.root, start.given)
                    raise NodeFault(
                        start.id,
                        *describe_stuck(problem, stack, roots),
                        chain=describe_dump(stack, roots),
                        infinite_loop=watch.exceeded_cpu_limit,
                        is_stuck=True,
                    ) from None

    def _fetch_output(self) -> None:
        """Record the lines that a stuck node has printed in its current step, if it responds."""
        os.kill(self.pid, signal.SIGUSR2)
        with suppress(ChannelClosed, NodeFault, ValueError):
            for _ in range(_FETCH_POLLS):
                with suppress(TimeoutError):
                    report = self._quota.decode(self._start.id, self._channel.receive())
                    notes = [
                        note
                        for each in (*self._earlier, *report.earlier, report)
                        for note in each.notes
                    ]
                    printed = [note for note in notes if note.kind in ("out", "err", "advice")]
                    self._absorb(Report(report.now, None, [], printed))
                    return

    def tasks(self, deadline: float) -> control.Tasks | None:
        """Ask the node to describe its tasks; see `Inspectable`."""
        answer = self._forked.query(control.encode(Resume(0, [], inspect=True)), deadline)
        try:
            return control.decode_tasks(answer)
        except DECODE_ERRORS:
            return None

    def note_death(self) -> None:
        self._forked.has_hung_up = True

    def end(self) -> ExitStatus:
        return self._forked.end()

    def limit_file_size(self, size: int) -> None:
        self._size_limited = True
        self._forked.limit_file_size(size)
