"""The lines of the program that each task runs, as collected by the state recorder's trace function."""

from __future__ import annotations

import asyncio
import inspect
import linecache
from types import CodeType, FrameType

from labs.node.hosts.control import CodePath, SourceLine
from labs.node.hosts.error_reports import Roots
from labs.node.hosts.sessions import current_invocation
from labs.node.hosts.state_values import encodable, real_id
from labs.node.hosts.virtual_loop import VirtualLoop

MAX_PATHS = 20  # in one step
MAX_PATH_LINES = 200
MAX_SOURCE_CHARS = 120
_NEVER = 1 << 60  # microseconds; a later time would not fit a report

_Key = tuple[int, int]  # the ID of a function's code, and a line's number


def is_function(code: CodeType) -> bool:
    """Return whether code is a `def`. A comprehension or a lambda is part of the line around it."""
    return bool(code.co_flags & inspect.CO_NEWLOCALS) and not code.co_name.startswith("<")


class Visits:
    """The lines that a task has run, and the timers that they have set."""

    def __init__(self) -> None:
        self.lines: dict[_Key, CodeType] = {}
        self.timers: dict[_Key, tuple[int, int]] = {}
        self.reported = 0  # the number of lines in the last report
        self.is_over = False  # whether its step has ended


class CodePaths:
    """The paths of a node's tasks since it was last idle."""

    def __init__(self, loop: VirtualLoop, roots: Roots) -> None:
        self._loop, self._roots = loop, roots
        self._tasks: dict[tuple[int, int | None], Visits] = {}
        self._lines: dict[_Key, SourceLine] = {}  # the recorder keeps the code alive

    def enter(self, code: CodeType, line: int) -> Visits:
        """Return the record to extend for code that begins or resumes at a line."""
        task = self._current() if is_function(code) else Visits()
        if line and line != code.co_firstlineno:  # a coroutine resumes without a line event
            task.lines[real_id(code), line] = code
        return task

    def _current(self) -> Visits:
        key = real_id(asyncio.current_task(self._loop)), current_invocation.get()
        return self._tasks.get(key) or self._tasks.setdefault(key, Visits())

    def add_timer(self, frame: FrameType, due: int) -> None:
        """Record that the current line of a frame has set a timer."""
        self._current().timers[real_id(frame.f_code), frame.f_lineno] = (
            self._loop.now,
            max(0, min(due, _NEVER)),
        )

    def take(self, is_idle: bool) -> list[CodePath]:
        """Return the paths that have grown since the last call."""
        paths = []
        for (_, invocation), task in [*self._tasks.items()][-MAX_PATHS:]:
            if len(task.lines) > task.reported or task.timers:
                latest = [*task.lines.items()][-MAX_PATH_LINES:]
                lines = {key: self._line(key, code) for key, code in latest}
                timers = [(lines[key], *span) for key, span in task.timers.items() if key in lines]
                paths.append(CodePath(invocation, [*lines.values()], timers))
                task.reported, task.timers = len(task.lines), {}
        if is_idle:  # otherwise a task has blocked, and will extend the same record
            while self._tasks:
                self._tasks.popitem()[1].is_over = True
        return paths

    def _line(self, key: _Key, code: CodeType) -> SourceLine:
        if key not in self._lines:
            file, number = code.co_filename, key[1]
            first, text = (linecache.getline(file, n) for n in (code.co_firstlineno, number))
            text = text.removeprefix(first.removesuffix(first.lstrip()))[:MAX_SOURCE_CHARS]
            name = encodable(self._roots.shorten(file))
            self._lines[key] = SourceLine(name, number, code.co_name, encodable(text.rstrip()))
        return self._lines[key]
