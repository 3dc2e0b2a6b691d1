"""The thread host, which runs each node in a thread and connects the nodes over real TCP sockets.

It runs in real time. Messages between nodes bypass the cluster, which can neither drop nor record
them, but the test's own requests pass through it. There is no sandbox, so this host must never
grade other people's files.
"""

from __future__ import annotations

import asyncio
import io
import operator
import os
import sys
import threading
from collections.abc import Callable
from contextvars import Context
from functools import partial
from typing import Any, cast

from autograder.base.catalog import LABS
from autograder.cluster.engine import WallEngine
from autograder.cluster.errors import ClusterError
from autograder.cluster.hosts.base import ExitStatus, NodeHandle, ReportHandler
from labs.node import messages
from labs.node.disk import DiskAnswer, DiskOperation, Perform
from labs.node.hosts import load, node_logging
from labs.node.hosts.control import Ended, Note, Report, Response, Resume, Start, Waits
from labs.node.hosts.process import Process, build
from labs.node.hosts.tcp import Address, Connections, listen
from labs.node.node import Node

_JOIN_TIMEOUT = 2.0  # seconds for a node's thread to finish


class ThreadHost:
    """A host that runs nodes as threads. It takes over the working directory and standard streams."""

    name = "thread"
    virtual = False
    faults = False

    def __init__(self, engine: WallEngine) -> None:
        self.engine = engine
        self.addresses: dict[str, Address] = {}
        self.loading = threading.Lock()
        self._folder = os.getcwd()
        self._modules = load.unload_lab_modules(LABS)
        self._streams = sys.stdout, sys.stderr
        self._loggers: list[node_logging.Patch] = []  # the caller's, once a node has started
        sys.stdout = cast(Any, ThreadStream(sys.stdout, 0))
        sys.stderr = cast(Any, ThreadStream(sys.stderr, 1))

    def spawn(self, start: Start, absorb: ReportHandler, perform: Perform) -> ThreadHandle:
        """Create a node; see `Host.spawn`."""
        os.chdir(start.folder)
        if not self._loggers:  # the nodes share loggers, and `ThreadStream` separates their output
            loggers = node_logging.private_loggers(sys.stderr, start.log_level)
            self._loggers = node_logging.apply(loggers)
        return ThreadHandle(self, start, absorb, perform)

    def close(self) -> None:
        """Restore the loggers, the standard streams, the working directory and the modules."""
        node_logging.apply(self._loggers)
        sys.stdout, sys.stderr = self._streams
        os.chdir(self._folder)
        load.restore_lab_modules(self._modules)


_local = threading.local()


class ThreadStream(io.TextIOBase):
    """A replacement for standard output or error that writes to the current thread's node."""

    def __init__(self, outer: Any, number: int) -> None:
        self._outer = outer
        self._number = number

    def writable(self) -> bool:
        return True

    def write(self, text: str) -> int:
        streams = getattr(_local, "streams", None)
        target = self._outer if streams is None else streams[self._number]
        return int(target.write(text))

    def flush(self) -> None:
        streams = getattr(_local, "streams", None)
        (self._outer if streams is None else streams[self._number]).flush()


class ThreadProcess(Process):
    """The node's side of the control protocol, in a thread."""

    def __init__(
        self, start: Start, engine: WallEngine, absorb: ReportHandler, perform: Perform
    ) -> None:
        super().__init__(start)

        self.connections: Connections | None = None
        self.addresses: dict[str, Address] = {}
        self._engine = engine
        self._absorb = absorb
        self._perform_now = perform

    def now(self) -> int:
        return self._engine.now

    def transmit(self, line: bytes) -> None:
        """Send a message over TCP if it is for a node, and otherwise through the cluster."""
        if self.connections is not None and messages.decode_envelope(line).dest in self.addresses:
            self.connections.transmit(line)
        else:
            self.buffer_message(line)
            self.flush()

    def perform(self, operation: DiskOperation) -> DiskAnswer:
        return self._perform_now(operation)

    def add_note(self, note: Note) -> None:
        super().add_note(note)
        self.flush()

    def respond(self, response: Response) -> None:
        super().respond(response)
        self.flush()

    def flush(self, waits: Waits = None) -> None:
        """Send the node's buffered messages, responses and notes to the cluster's thread."""
        try:
            self._engine.loop.call_soon_threadsafe(self._hand_over, self.take_report(waits))
        except RuntimeError:
            pass  # the test is over, and its loop closed

    def _hand_over(self, report: Report) -> None:
        try:
            self._absorb(report)
        except ClusterError as error:
            self._engine.fail(error)


class ThreadHandle(NodeHandle):
    """The handle of a node that runs freely in its own thread."""

    def __init__(
        self, host: ThreadHost, start: Start, absorb: ReportHandler, perform: Perform
    ) -> None:
        self._host = host
        self._start = start
        self._process = ThreadProcess(start, host.engine, absorb, perform)
        self._loop = asyncio.new_event_loop()
        self._context = Context()  # shared by the node's main task and the test's inputs
        self._thread = threading.Thread(target=self._run, name=start.id, daemon=True)
        self._unpaused = threading.Event()
        self._unpaused.set()
        self._main: asyncio.Task[Any] | None = None
        self._node: Node | None = None  # None until it has been constructed

    def begin(self) -> None:
        self._listener = listen(("127.0.0.1", 0))
        self._host.addresses[self._start.id] = self._listener.getsockname()[:2]
        self._process.addresses = self._host.addresses
        self._thread.start()

    def _run(self) -> None:
        """Run the node to completion. This is the thread's entry point."""
        _local.streams = self._process.streams
        self._loop.set_exception_handler(lambda _, context: self._process.report_context(context))
        with self._listener, asyncio.Runner(loop_factory=lambda: self._loop) as runner:
            try:
                code = runner.run(self._run_node(), context=self._context)
            except SystemExit as end:
                code = self._process.leave(end)
            except asyncio.CancelledError:
                code = 1
            except Exception as problem:
                self._process.report(problem)
                code = 1
        for stream in self._process.streams:
            stream.finish()
        self._process.flush(Ended(code))

    async def _run_node(self) -> int:
        """Construct and run the node, and return its exit code."""
        self._main = asyncio.current_task()
        process = self._process
        with self._host.loading:
            node = self._node = build(process, self._start)
        process.connections = Connections(process.id, process.addresses, node._wiring.receive)
        await process.connections.listen(self._listener)
        process.flush()
        try:
            return await process.run(node)
        finally:
            for task in [*node._wiring.tasks]:
                task.cancel()
            await process.connections.close()

    def resume(self, resume: Resume) -> None:
        self._call(partial(self._deliver, resume))

    def _deliver(self, resume: Resume) -> None:
        """Deliver input in the node's thread. Output during construction can trigger this early."""
        if self._node is not None:
            self._process.deliver(self._node, resume, operator.call)

    def _call(self, function: Callable[[], object]) -> None:
        try:
            self._loop.call_soon_threadsafe(function, context=self._context)
        except RuntimeError:
            pass  # the node has ended, and its loop is closed

    def end(self) -> ExitStatus:
        """Cancel the node's tasks. A thread cannot be killed, so it runs on until its next await."""
        self._unpaused.set()
        self._call(self._cancel)
        self._thread.join(_JOIN_TIMEOUT)
        return ExitStatus(None, 9)

    def _cancel(self) -> None:
        if self._main is not None:
            self._main.cancel()

    def pause(self) -> None:
        self._unpaused.clear()
        self._call(self._unpaused.wait)

    def go_on(self) -> None:
        self._unpaused.set()
