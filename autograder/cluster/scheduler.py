"""The scheduler, which decides when each node runs and applies the effects of its steps.

In one step, a node receives its pending input, runs until it must wait, and sends back a `Report`.
A step that sleeps or uses a disk has several reports. They are applied one by one in virtual time, so
other nodes run between them, and a crash can come between any two.
"""

from __future__ import annotations

import signal
from collections.abc import Sequence
from functools import partial
from random import Random

from autograder.cluster.context import Context
from autograder.cluster.crash_points import GO, FileAccess, FileRule
from autograder.cluster.errors import NodeFault, Unsupported
from autograder.cluster.hosts.base import ExitStatus, NodeHandle
from autograder.cluster.member import Member, State
from autograder.cluster.trace import Event, Message, Reason
from labs.node.disk import DiskAnswer, DiskOperation, Perform
from labs.node.hosts import limits
from labs.node.hosts.control import (
    DIED,
    NO_GAP,
    TOLD,
    Ended,
    FileOperation,
    Note,
    Report,
    Resume,
    Sleep,
)
from labs.node.hosts.failed_tasks import MAX_FAILED
from labs.node.hosts.virtual_loop import NEVER_WAITS

MAX_GAP = 5  # turns of a node's event loop; `gather` and `wait_for` start a task within that many
_STEP_COST = 20  # the maximum duration of a step, in microseconds
_MAX_ENDED = 50  # tasks that are kept for each node
_LAST_LINES = 20  # lines of standard error to show when a program exits unexpectedly
_MAX_CLOCK_LEAD = 1_000  # microseconds; a node further ahead waits for the cluster to catch up
# Looking an enum member up in its class is slow, and these are compared at every step.
_IDLE, _BLOCKED, _DOWN = State.IDLE, State.BLOCKED, State.DOWN


class Scheduler:
    """The component that delivers input to nodes and handles their reports."""

    def __init__(self, cluster: Context, random: Random, gaps: Random | None = None) -> None:
        self._cluster = cluster
        self._engine = cluster.engine
        self._trace = cluster.trace
        self._cost, self._gap = random.random, (gaps or random).random
        self.file_rules: list[FileRule] = []
        self._canceled: list[int] = []  # the numbers of messages whose next delivery is skipped

    def deliver_at(self, when: int, message: Message) -> None:
        """Schedule the delivery of a message, at a time in microseconds."""
        self._engine.at(when, partial(self._deliver, message))

    def cancel_delivery(self, message: Message) -> None:
        """Skip the next scheduled delivery of a message."""
        self._canceled.append(message.number)

    def deliver_together(self, messages: Sequence[Message]) -> None:
        """Deliver messages now, in order. A node receives all of its messages in one step."""
        for message in messages:
            self._deliver(message, wake=False)
        for dest in dict.fromkeys(message.dest for message in messages):
            if member := self._cluster.members.get(dest):
                if member.gap is None and member.has_work:
                    member.gap = NO_GAP
                self.wake_soon(member)

    def _deliver(self, message: Message, wake: bool = True) -> None:
        if message.number in self._canceled:
            self._canceled.remove(message.number)
            return
        now = self._engine.now
        if endpoint := self._cluster.endpoints.get(message.dest):
            self._trace.add(now, "deliver", message.dest, message)
            endpoint(message)
            return
        member = self._cluster.members.get(message.dest)
        if member is None or member.state is _DOWN:
            reason = Reason.NO_SUCH_NODE if member is None else None
            why = reason.value if reason else "down"
            self._trace.record(Event(now, "drop", message.dest, message, why, reason=reason))
            return
        self._trace.add(now, "deliver", message.dest, message)
        member.inbox.append(message.line)
        member.call_is_last = False
        if wake:
            self.wake(member)

    def wake_soon(self, member: Member) -> None:
        """Schedule a wake-up for a node that has new input."""
        self._engine.at(self._engine.now, partial(self.wake, member))

    def wake(self, member: Member) -> None:
        """Run a step of a node if it has work and is neither blocked nor paused."""
        if member.state is not _IDLE or member.paused:
            return
        now = self._engine.now
        if member.clock > now + _MAX_CLOCK_LEAD:
            self._set_alarm(member, member.clock)
        elif member.has_work or (member.timer is not None and member.timer <= now):
            self._delay_step(member) if member.slowness else self._step(member)
        elif member.timer is not None:
            self._set_alarm(member, member.timer)

    def _set_alarm(self, member: Member, when: int) -> None:
        """Schedule a wake-up of a node at `when`, unless one is already set for then or earlier."""
        if member.alarm is None or when < member.alarm:
            member.alarm = when
            incarnation = member.starts
            self._engine.at(when, partial(self._alarm, member, incarnation, when))

    def _alarm(self, member: Member, incarnation: int, when: int) -> None:
        if member.starts == incarnation and member.alarm == when:
            member.alarm = None
            self.wake(member)

    def _step(self, member: Member) -> None:
        """Deliver a node's pending input and let it run until it is idle again."""
        inbox, member.inbox = member.inbox, []
        invocations, member.invocations = member.invocations, []
        # A step starts after the node's previous one and takes a short, random time.
        now = max(member.clock, self._engine.now) + 1 + int(self._cost() * _STEP_COST)
        if invocations:  # no operation may act before the time that the history gives it
            now = self._cluster.history.recorded_time(now)
        resume = Resume(now, inbox, None, False, invocations, member.jump)
        gap, member.gap, inputs = member.gap, None, len(inbox) + len(invocations)
        if inputs > 1 or (inputs and member.timer is not None and member.timer <= now):
            resume.gap = self._random_gap() if gap is None else gap
            resume.call_is_last = member.call_is_last
        if self._cluster.states is not None:
            self._cluster.states.begin_step(member, self._engine.now)
        self._resume(member, resume)

    def _random_gap(self) -> int:
        """Return `NO_GAP` for half of the steps, and otherwise a gap up to `MAX_GAP`."""
        return max(NO_GAP, int(self._gap() * 2 * (MAX_GAP + 1)) - (MAX_GAP + 1))

    def _delay_step(self, member: Member) -> None:
        """Postpone a slow node's step. Input that arrives meanwhile is delivered in the same step."""
        if member.step_delayed:
            return
        member.step_delayed = True
        incarnation = member.starts
        when = self._engine.now + int(self._cost() * member.slowness * 1e6)
        self._engine.at(when, lambda: self._run_delayed_step(member, incarnation))

    def _run_delayed_step(self, member: Member, incarnation: int) -> None:
        if member.starts != incarnation:
            return
        member.step_delayed = False
        if member.state is _IDLE and not member.paused:
            self._step(member)

    def _resume(self, member: Member, resume: Resume) -> None:
        if member.handle is not None:
            if self._engine.virtual:
                member.state, resume.disk_version = _BLOCKED, member.disk.version
            member.handle.resume(resume)

    def _unblock(self, member: Member, incarnation: int, answer: DiskAnswer | None = None) -> None:
        """Continue a node after its sleep or file operation."""
        if member.starts != incarnation or member.handle is None:
            return
        if member.paused:
            member.deferred = lambda: self._unblock(member, incarnation, answer)
            return
        member.clock = max(member.clock, self._engine.now)
        if member.backlog.reports:
            self._require_on_time(member)
            self._apply(member, incarnation, member.backlog.take())
        else:
            resume = Resume(member.clock, [], answer, True, [], member.jump, member.file_size)
            self._resume(member, resume)

    def _require_on_time(self, member: Member) -> None:
        """Reject a run in which a node has run ahead of a wait that a process would see end late."""
        waited = member.backlog.current
        if waited is None or isinstance(waited.waits, DiskOperation):
            return
        if member.clock > waited.continues_at:
            raise Unsupported(f"{member.id} was paused in a blocking call: use --host process")

    def disk_of(self, member: Member) -> Perform:
        """Return the function with which a node's host performs its disk operations."""
        return member.disk.perform_ahead if self._engine.virtual else member.disk.perform

    # ---- Reports ---------------------------------------------------------------------------------

    def handle_report(self, member: Member, incarnation: int, report: Report) -> None:
        """Apply a node's report, or its first earlier one. The others wait in the node's backlog."""
        if member.starts != incarnation or member.state is _DOWN:
            return
        if report.earlier and self._engine.virtual:
            member.backlog.add(report)
            report = member.backlog.take()
        self._apply(member, incarnation, report)

    def _apply(self, member: Member, incarnation: int, report: Report) -> None:
        """Send a report's messages, record its output and schedule the node's next step."""
        member.clock = max(member.clock, report.now)
        if report.notes or report.failed is not None or report.files is not None:
            self._record_diagnostics(member, report)
        if self._cluster.states is not None:
            self._cluster.states.add(member, report, self._engine.now)
        operations = iter(report.asked)
        for line in report.sent:
            try:
                self._cluster.network.send(member.clock, member.id, line, next(operations, None))
            except ValueError as error:
                raise NodeFault(member.id, str(error)) from None
            if member.starts != incarnation or member.state is _DOWN:
                return  # it crashed right after sending, so discard the rest of the step
        for response in report.responses:
            self._cluster.invocations.take(member, response)
        if report.notes:
            self._record_notes(member, report.notes)
        waits = report.waits
        if waits is None or isinstance(waits, int):
            member.state, member.timer = _IDLE, waits
            self._schedule_idle(member)
        else:
            self._block(member, report, waits)
        if not (member.up or member.handle is None or isinstance(waits, DiskOperation)):
            self._mark_up(member, member.handle)

    def _record_diagnostics(self, member: Member, report: Report) -> None:
        """Keep the parts of a report that only logs and failure messages use."""
        if self._cluster.transcript is not None:
            self._cluster.transcript.record(member.id, report.notes, member.clock)
        if report.failed is not None:
            member.failed_tasks[member.starts] = report.failed[:MAX_FAILED]
        if report.ended:
            member.ended_tasks = [*member.ended_tasks, *report.ended][-_MAX_ENDED:]
        if report.files is not None:
            member.files = report.files
            self._cluster.loaded_files.update(report.files)

    def _mark_up(self, member: Member, handle: NodeHandle) -> None:
        """Mark a node as up if it is ready. By now it has read its disk and is waiting."""
        if handle.ready:
            member.up = True
            self._cluster.notify()

    def _schedule_idle(self, member: Member) -> None:
        """Schedule the next step of an idle node, for its pending input or its timer."""
        if member.has_work:
            self._set_alarm(member, member.clock)
        elif member.timer is not None and self._engine.virtual:
            self._set_alarm(member, member.timer)

    def _block(
        self, member: Member, report: Report, waits: Sleep | FileOperation | DiskOperation | Ended
    ) -> None:
        """Handle a node that has exited, is sleeping, or is waiting for a file operation."""
        incarnation = member.starts
        if isinstance(waits, Ended):
            self._engine.at(member.clock, lambda: self._ended(member, incarnation, waits))
        elif isinstance(waits, Sleep) or self._survives_crash_point(member, waits):
            answer = None
            if self._engine.virtual:
                member.disk.confirm(member.backlog.disk_operations)
            elif isinstance(waits, DiskOperation):
                answer = member.disk.perform(waits)
            when = member.clock + report.continues_at - report.now  # a pause may have delayed it
            self._engine.at(when, partial(self._unblock, member, incarnation, answer))

    def _ended(self, member: Member, incarnation: int, waits: Ended) -> None:
        """Handle a node whose program has exited or whose process has died."""
        if member.starts != incarnation or not member.running:
            return
        if waits.code != DIED:
            self._cluster.terminate(member, "exit", f"code {waits.code}", waits.code)
            if self._cluster.must_stay_up or member.program.sessions is not None:
                stderr = "\n".join(member.printed("err")[-_LAST_LINES:])
                raise NodeFault(member.id, f"exited unexpectedly with code {waits.code}", stderr)
        elif member.file_size is not None:
            self._cluster.terminate(member, "crash", Reason.TORN_WRITE)
        else:
            self._cluster.terminate(member, "exit", "unexpectedly")
            assert member.exit_status is not None
            looped = member.exit_status.signal == signal.SIGXCPU
            raise NodeFault(member.id, _describe_death(member.exit_status), infinite_loop=looped)

    def _survives_crash_point(self, member: Member, waits: FileOperation | DiskOperation) -> bool:
        """Apply the file rules to an operation, and return False if they crash the node."""
        access = FileAccess.of(member.id, waits)
        kind = "disk" if isinstance(waits, DiskOperation) else "file"
        now = self._cluster.history.recorded_time(self._engine.now)  # not before its invocation
        self._trace.record(Event(now, kind, member.id, detail=access.description, access=access))
        for rule in self.file_rules:
            decision = rule(access)
            if decision.size is not None and member.handle is not None:
                member.file_size = decision.size
                member.handle.limit_file_size(decision.size)
            elif decision is not GO:
                self._cluster.terminate(member, "crash", access)
                return False
        return True

    def _record_notes(self, member: Member, notes: list[Note]) -> None:
        """Record a node's output and notifications. The first error that it reports ends the test."""
        member.notes += [note for note in notes if note.kind != TOLD]
        told = [note for note in notes if note.kind == TOLD]
        for note in told:
            self._trace.add(note.now, TOLD, member.id, detail=note.text)
        # otherwise, printing could wake the test and change the run
        if told or member.log_was_read:
            self._cluster.notify()
        for note in notes:
            if note.kind == "fault":
                stuck = NEVER_WAITS in note.text  # a node reports an exception as text
                self._engine.fail(
                    NodeFault(
                        member.id, note.text, note.traceback, chain=note.chain, is_stuck=stuck
                    )
                )


def _describe_death(fate: ExitStatus) -> str:
    """Describe why a node's process died."""
    if fate.signal == signal.SIGXFSZ:
        return f"wrote a file of over {limits.FILE_SIZE >> 20} MiB"
    if fate.signal == signal.SIGXCPU:
        return f"used over {limits.CPU} s of CPU time: it may be in an infinite loop"
    if fate.signal == signal.SIGSYS:  # see `sandbox/syscalls.py`
        return (
            "its process was killed by SIGKILL or a similar signal, which it sent to itself, or by "
            "SIGSYS for a 32-bit system call"
        )
    if fate.signal is not None:
        return f"its process was killed by {signal.Signals(fate.signal).name}"
    return f"its process ended with code {fate.code} outside the event loop (os._exit, or a crash)"
