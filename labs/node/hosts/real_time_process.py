"""A node that runs in real time, but whose messages still pass through the cluster."""

from __future__ import annotations

import asyncio
import operator
import selectors
import signal
from collections.abc import Callable
from types import FrameType

from labs.node.hosts import control
from labs.node.hosts.control import Channel, Note, Response, Resume, Start
from labs.node.hosts.process import Process
from labs.node.node import Node

_STALL_SECONDS = 0.25  # a longer turn of the event loop causes a warning

StallCallback = Callable[[FrameType | None], None]


class WallProcess(Process):
    """A host that runs its node on the standard event loop."""

    def __init__(self, channel: Channel, start: Start) -> None:
        super().__init__(start)
        self.channel = channel
        self.loop = _make_loop(self._warn_of_stall)
        self.loop.set_exception_handler(lambda loop, context: self.report_context(context))
        self._late: list[Resume] = []
        self._node: Node

    def now(self) -> int:
        return int(self.loop.time() * 1e6) - self.origin

    def transmit(self, line: bytes) -> None:
        """Send a message immediately."""
        self.buffer_message(line)
        self.flush()

    def add_note(self, note: Note) -> None:
        super().add_note(note)
        self.flush()

    def respond(self, response: Response) -> None:
        super().respond(response)
        self.flush()

    def flush(self, waits: control.Waits = None) -> None:
        """Send the buffered output to the cluster."""
        self.channel.send(control.encode(self.take_report(waits)))

    def wait(self, waits: control.Waits) -> Resume:
        self.flush(waits)
        while not (resume := control.decode_resume(self.channel.receive())).answers:
            self._late.append(resume)
        if self._late or self.channel.has_frame():
            self.loop.call_soon(self._deliver_late)
        return resume

    def _warn_of_stall(self, frame: FrameType | None) -> None:
        """Warn that the program is blocking the event loop, unless it is inside the node library."""
        if frame is not None and (place := self.roots.line_in(frame, stop_at_library=True)):
            self.advise(
                f"{place}: this line blocks the whole node for over {_STALL_SECONDS:g} s. "
                "Await slow operations in an async def"
            )

    def _deliver_late(self) -> None:
        """Deliver the input that arrived while the process was blocked on an answer from the cluster."""
        late, self._late = self._late, []
        for resume in late:
            self._receive(resume)
        while self.channel.has_frame():
            self._read_frame()

    def _read(self) -> None:
        self._read_frame()
        self._deliver_late()

    def _read_frame(self) -> None:
        self._receive(control.decode_resume(self.channel.receive()))

    def _receive(self, resume: Resume) -> None:
        self.deliver(self._node, resume, operator.call)

    def read_clock(self) -> int:
        return self.now()

    def sleep(self, seconds: float) -> None:
        """Do nothing. This is never called, because `time.sleep` is not patched in real time."""

    def serve(self, node: Node) -> int:
        """Run the node until its `main` returns, and return the exit code."""
        self._node = node
        self.flush()
        self.loop.add_reader(self.channel.incoming, self._read)
        return self.loop.run_until_complete(self.run(node))


def _make_loop(on_stall: StallCallback) -> asyncio.AbstractEventLoop:
    """Create an event loop that calls `on_stall` with the current frame when a turn takes too long."""
    signal.signal(signal.SIGALRM, lambda number, frame: on_stall(frame))
    return asyncio.SelectorEventLoop(AlarmedSelector())


class AlarmedSelector(selectors.DefaultSelector):
    """A selector that detects a blocked event loop: SIGALRM fires if it goes too long between polls."""

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        signal.setitimer(signal.ITIMER_REAL, 0)
        try:
            return super().select(timeout)
        finally:
            signal.setitimer(signal.ITIMER_REAL, _STALL_SECONDS)
