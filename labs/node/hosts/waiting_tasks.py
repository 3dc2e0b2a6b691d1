"""The lines of a program at which its tasks are waiting, for the report of a timeout."""

from __future__ import annotations

import asyncio
import gc
import inspect
import linecache
import sys
from collections import Counter
from collections.abc import Iterator
from types import FrameType
from typing import Any

from labs.node.hosts.control import WaitingTasks
from labs.node.hosts.error_reports import Roots

MAX_STACKS = 100  # different stacks in one report
MAX_FRAMES = 4  # innermost frames of a stack
_MAX_SOURCE_CHARS = 120

Stack = tuple[tuple[str, int, str], ...]  # file, line and function, innermost first


def waiting_tasks(loop: asyncio.AbstractEventLoop, roots: Roots) -> list[WaitingTasks]:
    """Count a loop's unfinished tasks by stack, omitting tasks outside the program's code."""
    counts = Counter(_stack(task, roots) for task in asyncio.all_tasks(loop))
    del counts[()]
    return [
        WaitingTasks(
            count,
            [f"{roots.place(file, line)} in {function}" for file, line, function in stack],
            _source(*stack[0][:2]),
        )
        for stack, count in sorted(counts.items())[:MAX_STACKS]
    ]


def _stack(task: asyncio.Task[Any], roots: Roots) -> Stack:
    coroutine = task.get_coro()
    if getattr(coroutine, "cr_running", False):  # blocked in `time.sleep` or a file operation
        frames = list(_running_frames())
    else:
        frames = list(suspended_frames(coroutine))[::-1]
    own = [frame for frame in frames if roots.own(frame.f_code.co_filename)][:MAX_FRAMES]
    return tuple(
        (frame.f_code.co_filename, frame.f_lineno or 0, frame.f_code.co_name) for frame in own
    )


def _running_frames() -> Iterator[FrameType]:
    """Yield the frames of the current call stack, innermost first."""
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        yield frame
        frame = frame.f_back


def suspended_frames(awaited: Any) -> Iterator[FrameType]:
    """Yield the frames of a chain of awaits, outermost first. `Task.get_stack` has only the first."""
    while awaited is not None:
        if inspect.iscoroutine(awaited):
            frame, awaited = awaited.cr_frame, awaited.cr_await
        elif inspect.isasyncgen(awaited):
            frame, awaited = awaited.ag_frame, awaited.ag_await
        elif inspect.isgenerator(awaited):
            frame, awaited = awaited.gi_frame, awaited.gi_yieldfrom
        else:  # `async for` and `__await__` use wrappers that have no attribute for their target
            targets = gc.get_referents(awaited)
            frame, awaited = None, next(filter(_is_suspendable, targets), None)
        if frame is not None:
            yield frame


def _is_suspendable(thing: object) -> bool:
    return inspect.iscoroutine(thing) or inspect.isasyncgen(thing)


def _source(file: str, line: int) -> str:
    linecache.checkcache(file)  # a notebook's process outlives edits to the file
    return linecache.getline(file, line).strip()[:_MAX_SOURCE_CHARS]
