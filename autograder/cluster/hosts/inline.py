"""The inline host, which steps each node's event loop in the caller's own process.

It is meant for notebooks, browsers and debuggers. It has no sandbox, so it must never grade other
people's files. A node cannot block here, so it runs ahead of each wait in a step, and the scheduler
applies the step's reports at their times. That gives the same run as on the process host. Nodes share
the interpreter, but each has its own copy of the lab modules, so they share no global variables.
"""

from __future__ import annotations

import asyncio
import os
import random
import sys
import time
import uuid
import warnings
from collections.abc import Callable
from contextlib import suppress
from contextvars import Context
from functools import partial
from itertools import islice
from threading import get_ident
from types import ModuleType
from typing import Any, ClassVar, TypeVar

import msgspec

from autograder.base.attached_debugger import running_debugger
from autograder.base.catalog import LABS
from autograder.base.shell import WINDOWS
from autograder.cluster.errors import NodeFault, Unsupported
from autograder.cluster.hosts import posix_files
from autograder.cluster.hosts.base import ExitStatus, NodeHandle, RanAhead, ReportHandler
from autograder.cluster.hosts.loop_guard import LoopGuard
from labs.node.disk import DiskAnswer, DiskOperation, Perform
from labs.node.hosts import code_cache, load, node_logging, portable
from labs.node.hosts.control import (
    Ended,
    FileOperation,
    Invocation,
    Report,
    Resume,
    Sleep,
    Start,
    Tasks,
    Waits,
    encode,
)
from labs.node.hosts.process import build
from labs.node.hosts.shared_interpreter import DebuggerQuit, InterpreterPatches, in_debugger
from labs.node.hosts.virtual_loop import VirtualLoop, running
from labs.node.hosts.virtual_process import Stepped
from labs.node.messages import ENCODE_ERRORS, clear_class_caches
from labs.node.node import Node

ResultT = TypeVar("ResultT")
_REAL_ID, _REAL_SLEEP = id, time.sleep
_FIRST_ID, _ID_STEP = 0x7F0000000000, 48  # simulated object addresses
MAX_RUN_AHEAD = 200_000  # waits in one step, after which the step counts as endless
_READS_PER_WAIT = 10  # clock reads that count as one wait toward that limit
_MAX_INSPECTED = 2_000  # sleeps in one step at which the tasks are recorded for a failure report
_OUTPUT = ("out", "err", "advice")  # the notes that are kept from a step with an infinite loop
_START, _INVOCATIONS = msgspec.json.Decoder(Start), msgspec.json.Decoder(list[Invocation])


class InlineHost:
    """A host that runs nodes in this process, which it patches until `close`."""

    name = "inline"
    virtual = True
    faults = True
    loop_guard: ClassVar[LoopGuard | None] = None  # only a browser has one

    def __init__(self, seed: int, folder: str) -> None:
        self._thread = get_ident()
        self._running: InlineProcess | None = None
        self._installed: InlineProcess | None = None
        self._abandoned: list[tuple[InlineProcess, set[asyncio.Task[Any]]]] = []
        state, outer_folder = random.getstate(), os.getcwd()
        random.seed(seed)  # for the test's own code
        os.chdir(os.path.realpath(folder))
        current = self._current_node if running_debugger() is None else self._node_unless_debugger
        self._patches = patches = InterpreterPatches(current, folder)
        for module, name, replacement in posix_files.replacements() if WINDOWS else ():
            patches.replace_in_nodes(module, name, replacement)
        patches.replace(load.SourceOnlyLoader, "compiled", {})
        patches.on_undo(code_cache.cache_in_process())
        modules = load.unload_lab_modules(LABS)
        patches.on_undo(lambda: random.setstate(state))
        patches.on_undo(lambda: os.chdir(outer_folder))
        patches.on_undo(clear_class_caches)
        patches.on_undo(lambda: load.restore_lab_modules(modules))

    def spawn(self, start: Start, absorb: ReportHandler, perform: Perform) -> NodeHandle:
        """Create a node; see `Host.spawn`."""
        return InlineHandle(self, InlineProcess(start, perform), start, absorb)

    def share(self, process: InlineProcess, start: Start) -> None:
        """Let all nodes use this node's copy of the provided modules, such as message definitions."""
        for name in load.shareable_modules(process.modules, start.given, start.own):
            del process.modules[name]

    def abandon(self, process: InlineProcess) -> None:
        """Keep a killed node's tasks until `close`.

        The garbage collector would run their `finally` blocks at an arbitrary time, perhaps in another
        node's step or another test.
        """
        process.disconnect_disk()
        tasks = asyncio.all_tasks(process.loop)
        self._abandoned.append((process, tasks))
        for task in tasks:  # `all_tasks` visits the tasks of every loop
            asyncio._unregister_task(task)

    def close(self) -> None:
        """Finalize the abandoned tasks without any effect, and undo every change to the process."""
        try:
            self._finalize_abandoned()
        finally:
            self._patches.undo()

    def _finalize_abandoned(self) -> None:
        while self._abandoned:
            process, tasks = self._abandoned.pop()
            for task in tasks:
                with suppress(Exception, SystemExit, asyncio.CancelledError):
                    self.run_as(process, partial(self._finalize, task))
        if self.loop_guard is not None:
            self.loop_guard.reset()

    def _finalize(self, task: asyncio.Task[Any]) -> None:
        if self.loop_guard is not None:
            self.loop_guard.forbid_loops()  # a loop with a bare `except` would survive `close`
        # Otherwise asyncio reports each task when it is collected, which is slow and goes nowhere.
        task._log_destroy_pending = False  # type: ignore[attr-defined]
        task.get_coro().close()

    def run_as(self, process: InlineProcess, code: Callable[[], ResultT]) -> ResultT:
        """Call `code` with a node's event loop, clocks, modules and loggers, and capture its output."""
        outer, depth = self._running, sys.get_coroutine_origin_tracking_depth()
        replaced = [(target, name, getattr(target, name)) for target, name, _ in process.globals]
        self._install_modules(process)
        known = len(sys.modules)
        if self.loop_guard is not None:
            self.loop_guard.reset()
        try:
            try:
                self._switch_to(process, process.globals, depth=1)  # to locate a forgotten `await`
                with running(process.loop):
                    return code()
            finally:
                if new := max(0, len(sys.modules) - known):  # the node's imports come last
                    process.modules |= load.lab_modules(islice(reversed(sys.modules), new))
                if outer is not None:
                    self._install_modules(outer)
                self._switch_to(outer, replaced, depth)
        except KeyboardInterrupt:  # it may have cut the `finally` short, and a notebook lives on
            self._switch_to(outer, replaced, depth)
            raise

    def _switch_to(
        self, process: InlineProcess | None, settings: list[node_logging.Patch], depth: int
    ) -> None:
        """Set the running node, the interpreter's settings and the depth of coroutines' origins."""
        self._running = process
        for target, name, value in settings:
            setattr(target, name, value)
        sys.set_coroutine_origin_tracking_depth(depth)

    def _install_modules(self, process: InlineProcess) -> None:
        """Put a node's modules into `sys.modules`. They stay there after its step."""
        if self._installed is not process:
            load.swap_modules(self._installed.modules if self._installed else (), process.modules)
            self._installed = process

    def _current_node(self) -> InlineProcess | None:
        """Return the node that is running in this thread, if any."""
        return self._running if get_ident() == self._thread else None

    def _node_unless_debugger(self) -> InlineProcess | None:
        """Return the running node, or None while a debugger runs on its stack, which is slow to check.

        An editor's debugger finds variables by their real `id`, and must not advance the node's clock.
        """
        node = self._current_node()
        return None if node is None or in_debugger() else node


class _Endless(SystemExit):
    """A step has run ahead of too many waits. asyncio passes this exception on at once."""


class InlineProcess(Stepped):
    """A stand-in for a node's process, with its own clock, output streams and lab modules.

    It implements the node's side of the control protocol inside the test's process.
    """

    def __init__(self, start: Start, perform: Perform) -> None:
        super().__init__(start)
        self._perform_now = perform
        self._shares = start.shares
        self._waits = self._inspected = 0  # in the current step
        self.endless: Report | None = None  # the reports of a step that exceeded `MAX_RUN_AHEAD`
        self.globals: list[node_logging.Patch] = [  # the settings that a process has to itself
            (sys, "stdout", self.streams[0]),
            (sys, "stderr", self.streams[1]),
            (uuid, "_last_timestamp", None),
            (warnings, "filters", [("default", None, Warning, None, 0)]),
            (warnings, "_showwarnmsg_impl", self._show_warning),
            *node_logging.private_loggers(self.streams[1], start.log_level),
            *node_logging.clock_patches(lambda: self.now() + self.jump),
            *portable.patches(start, self.roots),
        ]
        self.modules: dict[str, ModuleType] = {}  # its private copies of the lab modules
        self._ids: dict[int, int] = {}

    def id_of(self, thing: object) -> int:
        """Return this node's replacement for `id(thing)`, numbering objects in order of first use.

        Different nodes get the same values, as they can in separate address spaces.
        """
        return self._ids.setdefault(_REAL_ID(thing), _FIRST_ID + _ID_STEP * len(self._ids))

    def disconnect_disk(self) -> None:
        """Ignore all further disk operations."""
        self._perform_now = lambda operation: DiskAnswer()

    def unapplied_reports(self) -> list[Report]:
        """Return the current step's reports that the next one will not include in `earlier`."""
        return []

    def _show_warning(self, shown: warnings.WarningMessage) -> None:
        place = shown.category, shown.filename, shown.lineno, shown.line
        self.streams[1].write(warnings.formatwarning(shown.message, *place))

    def schedule_input(self, node: Node, resume: Resume) -> None:
        self._waits = self._inspected = 0
        super().schedule_input(node, resume)

    def sleep(self, seconds: float) -> None:
        """Run ahead of a sleep, unless it is a debugger that sleeps."""
        _REAL_SLEEP(seconds) if in_debugger() else super().sleep(seconds)

    def touch(self, event: str, path: str) -> None:
        """Report a change to a file, if the directory is shared."""
        if self._shares:
            super().touch(event, path)

    def wait(self, waits: Waits) -> Resume:
        """Run ahead of a sleep or an operation, because an inline node cannot block."""
        assert isinstance(waits, Sleep | FileOperation | DiskOperation)
        if self.endless is not None:
            raise _Endless
        self._waits += 1 + self._reads // _READS_PER_WAIT
        answer = self._perform_now(waits) if isinstance(waits, DiskOperation) else None
        is_last = self._waits > MAX_RUN_AHEAD
        if isinstance(waits, Sleep) and (is_last or self._inspected < _MAX_INSPECTED):
            self._inspected += 1
            waits = RanAhead(waits.until, self.tasks())
        if is_last:
            self.endless = self.take_report(waits)
            raise _Endless
        self.run_ahead(waits)
        return Resume(self.loop.now, [], answer)


def _as_received(value: ResultT, decoder: msgspec.json.Decoder[ResultT]) -> ResultT:
    """Return the copy of the test's values that a process would decode, with lists for tuples.

    Values that JSON cannot carry are passed on unchanged, since only an inline test can have them.
    """
    try:
        return decoder.decode(encode(value))
    except ENCODE_ERRORS:
        return value


class InlineHandle(NodeHandle):
    """The handle of a node that is stepped by a function call."""

    def __init__(
        self, host: InlineHost, process: InlineProcess, start: Start, absorb: ReportHandler
    ) -> None:
        self._host = host
        self._process = process
        self._start = start
        self._absorb = absorb
        self._loop: VirtualLoop = process.loop
        self._main: Any = None
        self._context = Context()  # the context variables outside of the node's tasks

    def begin(self) -> None:
        code = self._host.run_as(self._process, lambda: self._context.run(self._build))
        self._check_for_infinite_loop()
        self._host.share(self._process, self._start)
        if code is None:
            self._step()
        else:
            self._report(Ended(code))

    def _build(self) -> int | None:
        """Create the node. Return an exit code if that fails."""
        try:
            self._node = build(self._process, _as_received(self._start, _START))
        except (KeyboardInterrupt, DebuggerQuit):
            raise
        except BaseException as problem:
            return self._process.exit_code(problem)
        self._main = self._loop.create_task(self._process.run(self._node))
        return None

    def resume(self, resume: Resume) -> None:
        if self._process.endless is not None:
            raise Unsupported(f"{self._start.id} blocks without end: use --host process")
        if resume.invocations:
            resume.invocations = _as_received(resume.invocations, _INVOCATIONS)
        self._context.run(self._process.schedule_input, self._node, resume)
        self._step()

    def _step(self) -> None:
        waits = self._host.run_as(self._process, self._run_until_idle)
        self._check_for_infinite_loop()
        self._report(waits)

    def _check_for_infinite_loop(self) -> None:
        """Raise `NodeFault` if there is a loop guard, and the step had to be stopped."""
        guard, endless = self._host.loop_guard, self._process.endless
        if guard is None:
            return
        if endless is not None:  # a loop around `time.sleep`, which may be the suite's own
            guard.blame_latest_loop(MAX_RUN_AHEAD // 2)
        if not (guard.message or self._loop.is_stuck):
            return
        report = endless or self._process.take_report(None)
        reports = [*self._process.unapplied_reports(), report]
        notes = [note for each in reports for part in (*each.earlier, each) for note in part.notes]
        self._absorb(Report(report.now, None, [], [note for note in notes if note.kind in _OUTPUT]))
        located = [note for note in notes if note.kind == "fault" and note.traceback]
        if located and not guard.message:  # the loop does await, so the event loop has reported it
            text, traceback, chain = located[0].text, located[0].traceback, located[0].chain
        else:
            guard.blame_latest_loop()
            text, traceback, chain = guard.message, guard.traceback, guard.chain
        raise NodeFault(self._start.id, text, traceback, chain=chain, infinite_loop=True)

    def _run_until_idle(self) -> Waits:
        try:
            self._loop.step()
            return Ended(self._main.result()) if self._main.done() else self._loop.next_timer()
        except (KeyboardInterrupt, DebuggerQuit):
            raise
        except BaseException as problem:
            return Ended(self._process.exit_code(problem))

    def _report(self, waits: Waits) -> None:
        self._absorb(self._process.endless or self._process.take_report(waits))

    def tasks(self, deadline: float) -> Tasks | None:
        """Describe the node's tasks; see `Inspectable`."""
        return self._host.run_as(self._process, self._process.tasks)

    def end(self) -> ExitStatus:
        """Simulate a kill by dropping every task without running it again."""
        self._loop.close()
        if self._process.recorder is not None:
            self._process.recorder.close()
        self._host.abandon(self._process)
        return ExitStatus(None, 9)
