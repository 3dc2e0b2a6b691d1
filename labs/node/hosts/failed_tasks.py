"""Tracking of exceptions in tasks that a program created with asyncio instead of `Node.spawn`.

asyncio reports such an exception only when the task is garbage collected, so a stored task fails
silently. The program may still retrieve the exception later, which is why it is never a fault here.
Tasks are referenced weakly and their exceptions are not marked as retrieved, so tracking changes
neither the schedule nor asyncio's own reports.
"""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from typing import Any, TypeVar, cast
from weakref import WeakKeyDictionary

from msgspec.structs import replace

from labs.node.hosts.control import FailedTask
from labs.node.hosts.error_reports import Roots
from labs.node.hosts.tracebacks import ROUTINE, describe_task, origin_of
from labs.node.hosts.virtual_loop import VirtualLoop

T = TypeVar("T")
MAX_FAILED = 10  # different exceptions in one report
_MAX_WATCHED = 50  # failed tasks that are checked after each step
_MAX_FORMATTED = 200  # formatting is slow, so later exceptions reuse the text of a similar one


class Task(asyncio.Task[Any]):
    """A task that notices when `cancel` discards its exception, which asyncio then never reports."""

    def cancel(self, msg: Any = None) -> bool:
        if _is_unretrieved(self):
            cast(WatchingLoop, self.get_loop()).failed.keep(self)
        return super().cancel(msg)


class WatchingLoop(VirtualLoop):
    """A node's event loop, which records the tasks from `create_task` that raise an exception."""

    failed: FailedTasks
    # On a real machine, `await sleep(10)` always takes more than 10 s, and programs rely on that.
    # This adds no delay, because the cluster begins a step at least a microsecond after its alarm.
    lateness = 1

    def create_task(self, coro: Coroutine[Any, Any, T], **options: Any) -> asyncio.Task[T]:
        task = Task(coro, loop=self, **options)
        task.add_done_callback(_record)
        return task

    def call_soon(self, callback: Any, *args: Any, context: Any = None) -> asyncio.Handle:
        if callback is _record:  # run it now, because scheduling it could add a turn to the step
            return cast(asyncio.Handle, callback(*args))
        handle = asyncio.Handle(callback, args, self, context)
        self._ready.append(handle)
        return handle


def _record(task: Any) -> None:
    if task._exception is not None:
        loop = task.get_loop()
        loop.failed.add(task, loop.now)


def _is_unretrieved(task: Any) -> bool:
    return bool(task._log_traceback)


class FailedTasks:
    """The tasks of one incarnation whose exceptions the program has not retrieved.

    Attributes:
        needs_check: Whether `changes` may have a result.
    """

    def __init__(self, roots: Roots) -> None:
        self._roots = roots
        self._bugs: WeakKeyDictionary[Any, int] = WeakKeyDictionary()  # to the time of the failure
        self._routine: WeakKeyDictionary[Any, int] = WeakKeyDictionary()
        self._discarded: dict[object, FailedTask] = {}
        self._described: dict[object, FailedTask] = {}
        self._formatted = 0
        self._reported: list[FailedTask] = []
        self._known: int | None = 0  # the size of `_bugs` at the last check; None after an addition
        self.needs_check = False

    def add(self, task: Any, now: int) -> None:
        """Record a task that has just raised an exception."""
        if isinstance(task._exception, ROUTINE):
            self._routine[task] = now
        elif len(self._bugs) < _MAX_WATCHED:
            self._bugs[task] = now
            self.needs_check, self._known = True, None

    def keep(self, task: Any) -> None:
        """Remember a failed task that is being canceled, unless its exception is routine."""
        if task in self._bugs and len(self._discarded) < MAX_FAILED:
            self._discarded.setdefault(_origin(task), self._describe(task, self._bugs[task]))

    def changes(self) -> list[FailedTask] | None:
        """Return the failures that are not routine, or None if they are the same as last time."""
        for task in [task for task in self._bugs if not _is_unretrieved(task)]:
            del self._bugs[task]
        self.needs_check = bool(self._bugs)
        if len(self._bugs) == self._known:
            return None
        self._known = len(self._bugs)
        current = self._distinct(self._bugs)
        if current == self._reported:
            return None
        self._reported = current
        return current

    def all(self) -> list[FailedTask]:
        """Return every failure, including unanswered calls and other routine ones."""
        return self._distinct(self._bugs, self._routine)

    def _distinct(self, *groups: WeakKeyDictionary[Any, int]) -> list[FailedTask]:
        """Describe the first failure of each origin."""
        found = dict(self._discarded)
        for group in groups:
            for task, now in list(group.items()):
                if len(found) < MAX_FAILED and _is_unretrieved(task) and _origin(task) not in found:
                    found[_origin(task)] = self._describe(task, now)
        return list(found.values())

    def _describe(self, task: Any, now: int) -> FailedTask:
        """Describe a failure. A task's first description stays, because its hint quotes variables."""
        known = self._described.get(key := _origin(task))
        if known is None or (known.now != now and self._formatted < _MAX_FORMATTED):
            self._formatted += 1
            known = self._described[key] = describe_task(task._exception, self._roots, now)
        return replace(known, now=now)


def _origin(task: Any) -> object:
    return origin_of(task._exception)
