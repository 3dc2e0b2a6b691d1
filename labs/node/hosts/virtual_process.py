"""A node in virtual time, which runs one step at a time when the cluster resumes it."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any

from labs.node.disk import DiskAnswer, DiskOperation
from labs.node.errors import UsageError
from labs.node.hosts import control, determinism
from labs.node.hosts.control import (
    Channel,
    Report,
    Resume,
    Sleep,
    Start,
    Tasks,
)
from labs.node.hosts.disk_forecast import SUCCESS, DiskForecast
from labs.node.hosts.failed_tasks import FailedTasks, WatchingLoop
from labs.node.hosts.load import module_name
from labs.node.hosts.process import Process
from labs.node.hosts.state_recorder import StateRecorder
from labs.node.hosts.virtual_loop import microseconds, running
from labs.node.hosts.waiting_tasks import waiting_tasks
from labs.node.node import Node

_MAX_PREDICTED_BYTES = 1 << 18  # of writes and messages, so that running ahead needs little memory


class Stepped(Process):
    """A host in virtual time. Each time it is resumed, the node runs until it is idle."""

    def __init__(self, start: Start) -> None:
        super().__init__(start)
        self.loop = WatchingLoop(self.report_context)
        self._failed = self.loop.failed = FailedTasks(self.roots)
        self.loop.now, self.loop.origin = start.now, self.origin
        self._reads = 0  # clock reads since the process last waited
        self._pauses = 0  # consecutive pauses forced by polling the clock
        self._sent_bytes = 0  # since the last report
        self._earlier: list[Report] = []
        self._own = start.own
        self._files: list[str] | None = None  # as last reported
        self._module_count = 0  # when `_files` was computed
        if start.recorded:
            self.recorder = StateRecorder(
                start.id, self.loop, self.roots, start.traced, start.recorded_from
            )

    def now(self) -> int:
        return self.loop.now

    def transmit(self, line: bytes) -> None:
        """Buffer a message for the next report."""
        self._sent_bytes += len(line)
        if self._sent_bytes > control.FRAME_LIMIT:
            raise UsageError(
                f"the node sends over {control.FRAME_LIMIT >> 20} MiB without a pause. "
                "Wait for replies before sending more"
            )
        self.buffer_message(line)

    def take_report(self, waits: control.Waits) -> Report:
        self._reads = self._sent_bytes = 0
        for stream in self.streams:
            if stream.pieces:  # the node may be killed before it completes the line
                stream.finish()
        report = super().take_report(waits)
        # A node that blocks in the middle of a step may be about to retrieve an exception.
        if self._failed.needs_check and (waits is None or isinstance(waits, int | control.Ended)):
            report.failed = self._failed.changes()
        if self.recorder is not None:
            report.state = self.recorder.take(
                waits is None or isinstance(waits, int | control.Ended)
            )
        if len(sys.modules) != self._module_count:
            report.files = self._changed_files()
        if self._earlier:
            report.earlier, self._earlier = self._earlier, []
        return report

    def _changed_files(self) -> list[str] | None:
        self._module_count, before = len(sys.modules), self._files
        self._files = [file for file in self._own if module_name(file) in sys.modules]
        return None if self._files == before else self._files

    def run_ahead(self, waits: Sleep | control.FileOperation | DiskOperation) -> None:
        """Keep a report for later, and continue as if the wait were already over."""
        report = self.take_report(waits)
        self._earlier, report.earlier = report.earlier or [], []
        self._earlier.append(report)
        self.loop.now = report.continues_at

    def schedule_input(self, node: Node, resume: Resume) -> None:
        """Begin a step: make the event loop deliver its input, with the gap that the cluster chose."""
        self.loop.now, self._pauses = resume.now, 0
        if self.recorder is not None:
            self.recorder.begin_step()
        if resume.gap == control.NO_GAP:
            self.deliver(node, resume, self.loop.call_soon)
            return
        deliveries: list[tuple[Any, ...]] = []
        self.deliver(node, resume, lambda *delivery: deliveries.append(delivery))
        last = deliveries.pop(-1 if resume.call_is_last else len(resume.messages) - 1)
        for delivery in deliveries:
            self.loop.call_soon(*delivery)
        self.loop.call_later(0, self._after_turns, resume.gap, *last)  # after the due timers

    def _after_turns(self, turns: int, deliver: Callable[[Any], object], item: object) -> None:
        if turns:
            self.loop.call_soon(self._after_turns, turns - 1, deliver, item)
        else:
            deliver(item)

    def tasks(self) -> Tasks:
        """Describe the node's failed and waiting tasks, without running any of them."""
        return Tasks(self._failed.all(), waiting_tasks(self.loop, self.roots))

    def read_clock(self) -> int:
        """Advance the node's clock by a microsecond and return it.

        After many reads in a row, the node is made to sleep, so that a busy-wait lets other nodes run.
        """
        self._reads += 1
        if self._reads > determinism.READS_PER_PAUSE:
            self.wait(
                Sleep(
                    self.loop.now
                    + min(determinism.FIRST_PAUSE << self._pauses, determinism.LONGEST_PAUSE)
                )
            )
            self._pauses += 1
        self.loop.now += 1
        return self.loop.now

    def sleep(self, seconds: float) -> None:
        """Block this node for virtual seconds. Incoming messages wait until it resumes."""
        self.wait(Sleep(self.loop.now + microseconds(seconds) + self.loop.lateness))


class VirtualProcess(Stepped):
    """A `Stepped` host in its own process, which the cluster resumes over a channel."""

    def __init__(self, channel: Channel, start: Start) -> None:
        super().__init__(start)
        self.channel = channel
        self._forecast = DiskForecast()
        self._predicted_bytes = 0  # since the last frame

    def wait(self, waits: control.Waits) -> Resume:
        self.channel.send(control.encode(self.take_report(waits)))
        while (resume := control.decode_resume(self.channel.receive())).inspect:
            self.channel.send(control.encode(self.tasks()))
        self.loop.now, self._predicted_bytes = resume.now, 0
        self._forecast.check_version(resume.disk_version)
        return resume

    def perform(self, operation: DiskOperation) -> DiskAnswer:
        """Run ahead of a disk operation whose answer is certain, or else ask the cluster."""
        self._predicted_bytes += len(operation.data) + self._sent_bytes
        is_small = self._predicted_bytes < _MAX_PREDICTED_BYTES
        if (
            is_small
            and len(self._earlier) < control.MAX_PREDICTED
            and self._forecast.will_succeed(operation)
        ):
            self.run_ahead(operation)
            answer = SUCCESS
        else:
            answer = super().perform(operation)
        self._forecast.learn(operation, answer)
        return answer

    def serve(self, node: Node) -> int:
        """Run the node until its `main` returns, and return the exit code."""
        loop = self.loop
        main = loop.create_task(self.run(node))
        with running(loop):
            loop.step()
            while not main.done():
                self.schedule_input(node, self.wait(loop.next_timer()))
                loop.step()
        return main.result()
