"""Patches that put a node's clocks, randomness and file operations under the cluster's control.

These are not a security boundary; `confinement` is. They make honest programs deterministic: every
clock shows the node's time, every random number derives from its seed, and directory listings are
sorted. Calls that cannot be made deterministic raise an error that suggests an alternative.

A node's own process applies them directly. The inline host applies the same ones through its own `patch`
function, which limits them to the time in which a node runs.
"""

from __future__ import annotations

import _thread
import asyncio
import builtins
import datetime
import functools
import glob
import inspect
import os
import random
import sys
import tempfile
import threading
import time
import uuid
import warnings
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from types import FrameType, FunctionType, ModuleType
from typing import Any, Protocol, cast

from labs.node.errors import UsageError
from labs.node.hosts import task_order
from labs.node.hosts.virtual_loop import (
    NO_PROCESSES,
    NO_SECOND_LOOP,
    NO_SOCKETS,
    NO_THREADS,
    forbidden,
)

EPOCH = 978_307_200  # virtual time.time() at the start: 2001-01-01 00:00 UTC
READS_PER_PAUSE = 1_000
FIRST_PAUSE = 1_000  # microseconds by which time first advances for a program that polls the clock
LONGEST_PAUSE = 100_000  # the limit of that step, which doubles while the program keeps polling
DISPATCHER = "call_in_node"  # the name of the function that the inline host puts around a patch

FORBIDDEN_EVENTS = {
    **dict.fromkeys(
        ("subprocess.Popen", "os.system", "os.fork", "os.forkpty", "os.posix_spawn", "os.exec"),
        NO_PROCESSES,
    ),
    **dict.fromkeys(("socket.connect", "socket.bind", "socket.getaddrinfo"), NO_SOCKETS),
}
THREAD_STARTERS = (
    (_thread, "start_new_thread"),
    (_thread, "start_joinable_thread"),
    (threading, "_start_new_thread"),
    (threading, "_start_joinable_thread"),
)
FILE_EVENTS = frozenset(
    {"os.rename", "os.remove", "os.mkdir", "os.rmdir", "os.link", "os.symlink", "os.truncate"}
)
WRITE_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND

Patch = Callable[[Any, str, Any], None]  # a function like `setattr`


class Entropy:
    """A node's sources of randomness, other than `Node.random`.

    Attributes:
        system: The stand-in for the operating system's source.
        shared: The generator behind the functions of the `random` module.
    """

    def __init__(self, seed: int) -> None:
        self._seed = seed ^ 1  # not the seed of `Node.random`

    @functools.cached_property
    def system(self) -> random.Random:
        return random.Random(self._seed)

    @functools.cached_property
    def shared(self) -> random.Random:
        return random.Random(f"shared {self._seed}")

    def state(self) -> object:
        """Return a value that changes whenever the node draws a random number."""
        return self.system.getstate(), self.shared.getstate()


class NodeProcess(Protocol):
    """The parts of a node's process that the patches use."""

    origin: int  # the monotonic clock when the cluster started, in microseconds
    jump: int  # the offset of the wall clock, in microseconds
    pid: int
    entropy: Entropy

    def report_unawaited(self, coroutine: object) -> None:
        """Log a coroutine that was never awaited."""

    def read_clock(self) -> int:
        """Return the node's time in microseconds. Each read advances it by one."""

    def sleep(self, seconds: float) -> None:
        """Block this node, but no others, for the given time."""

    def touch(self, event: str, path: str) -> None:
        """Wait for the cluster's permission to modify a file."""

    def advise(self, text: str) -> None:
        """Log a warning for the student, once per location."""

    def caller(self) -> str | None:
        """Return `file:line` of the student code that is running."""

    def line_of(self, frame: FrameType) -> str | None:
        """Return `file:line` of a frame if it is in student code."""


def proxy(current: Callable[[], object]) -> NodeProcess:
    """Return a stand-in for whichever process `current` returns, so that patches can precede it."""

    class Proxy:
        def __getattribute__(self, name: str) -> object:
            return getattr(current(), name)

    return cast(NodeProcess, Proxy())


def like_builtin(owner: object, value: object) -> object:
    """Return the form in which to store a patch on `owner`.

    A program may keep a built-in function in a class, as in `clock = time.time`. A plain function in
    its place would then receive `self`.
    """
    is_function = isinstance(owner, ModuleType) and isinstance(value, FunctionType)
    return staticmethod(cast(FunctionType, value)) if is_function else value


def install(process: NodeProcess, patch: Patch = setattr) -> None:
    """Patch randomness, process IDs, the order of files and tasks, and the warning about a lost `await`."""

    def report_unawaited(coroutine: object) -> None:
        process.report_unawaited(coroutine)

    patch_randomness(process, patch)
    patch(os, "getpid", lambda: process.pid)  # programs build names from it
    patch(os, "getppid", lambda: 1)
    patch(warnings, "_warn_unawaited_coroutine", report_unawaited)
    patch(asyncio, "wait", task_order.wait)
    patch(asyncio, "as_completed", task_order.as_completed)
    sort_listings(patch)


def patch_randomness(process: NodeProcess, patch: Patch = setattr) -> None:
    """Derive every source of randomness in the standard library from the node's `Entropy`."""
    seed = random.Random.seed

    def seed_from_entropy(self: random.Random, a: Any = None, version: int = 2) -> None:
        seed(self, process.entropy.system.getrandbits(64) if a is None else a, version)

    def urandom(size: int, flags: int = 0) -> bytes:
        return process.entropy.system.randbytes(size)

    def shared_method(name: str) -> Callable[..., Any]:
        def call(*args: Any, **options: Any) -> Any:
            return getattr(process.entropy.shared, name)(*args, **options)

        return call

    def temporary_names() -> object:  # the module's own sequence would outlive the node
        return vars(tempfile)["_RandomNameSequence"]()

    for name in random.__all__:
        if name.islower():
            patch(random, name, shared_method(name))
    for module, name, value in (
        (random.Random, "seed", seed_from_entropy),
        (os, "urandom", urandom),
        (os, "getrandom", urandom),
        (random, "_urandom", urandom),
        (tempfile, "_get_candidate_names", temporary_names),
        (uuid, "getnode", lambda: 0x001122334455),
        (uuid, "_generate_time_safe", None),
    ):
        if hasattr(module, name):
            patch(module, name, value)


class Listing:
    """A result of `os.scandir` with the given entries."""

    def __init__(self, entries: Iterator[Any]) -> None:
        self._entries = entries

    def __iter__(self) -> Iterator[Any]:
        return self

    def __next__(self) -> Any:
        return next(self._entries)

    def __enter__(self) -> Listing:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    def close(self) -> None:
        self._entries = iter(())


def sort_listings(patch: Patch = setattr) -> None:
    """Make directory listings sorted."""
    listdir, scandir = os.listdir, os.scandir

    def sorted_scandir(*args: Any, **options: Any) -> Listing:
        with scandir(*args, **options) as entries:
            return Listing(iter(sorted(entries, key=lambda entry: entry.name)))

    patch(os, "listdir", lambda *args, **options: sorted(listdir(*args, **options)))
    patch(os, "scandir", sorted_scandir)
    globber = getattr(glob, "_StringGlobber", None)  # Python 3.13 binds `scandir` at import
    if getattr(globber, "scandir", None) is scandir:
        patch(globber, "scandir", staticmethod(sorted_scandir))


def patch_clocks(process: NodeProcess, patch: Patch = setattr) -> None:
    """Make every clock show the node's time, and `time.sleep` block only this node."""

    def monotonic() -> float:
        return (process.read_clock() + process.origin) / 1e6

    def wall() -> float:
        return EPOCH + (process.read_clock() + process.jump) / 1e6

    def sleep(seconds: float) -> None:
        if seconds < 0:
            raise ValueError("sleep length must be non-negative")
        caller = sys._getframe(1)
        if caller.f_code.co_name == DISPATCHER and caller.f_back is not None:
            caller = caller.f_back
        place = process.line_of(caller)
        if place is not None:
            is_async = caller.f_code.co_flags & inspect.CO_COROUTINE
            remedy = f"Use await asyncio.sleep() {'instead' if is_async else 'in an async def'}"
            process.advise(f"{place}: time.sleep() blocks the whole node. {remedy}")
        process.sleep(seconds)

    for name in ("monotonic", "perf_counter", "process_time", "thread_time"):
        if hasattr(time, name):  # browsers lack one
            patch(time, name, monotonic)
            patch(time, f"{name}_ns", lambda: (process.read_clock() + process.origin) * 1000)
    patch(time, "time", wall)
    patch(time, "sleep", sleep)
    patch(time, "time_ns", lambda: EPOCH * 10**9 + (process.read_clock() + process.jump) * 1000)
    for module, name, value in wall_clock_patches(_current_time):
        patch(module, name, value)


def _current_time() -> float:
    return time.time()  # looked up at each call, so it is the patched function


def _with_time(function: Callable[..., Any], wall: Callable[[], float]) -> Callable[..., Any]:
    def with_default_time(seconds: float | None = None) -> Any:
        return function(wall() if seconds is None else seconds)

    return with_default_time


def wall_clock_patches(wall: Callable[[], float]) -> Iterator[tuple[Any, str, Any]]:
    """Yield `(module, name, replacement)` for everything that reads the current date."""
    for name in ("localtime", "gmtime", "ctime"):
        yield time, name, _with_time(getattr(time, name), wall)
    strftime = time.strftime
    yield time, "strftime", lambda form, *t: strftime(form, *(t or (time.localtime(),)))

    class Date(datetime.date):
        @classmethod
        def today(cls) -> Date:
            return cls.fromtimestamp(wall())

    class DateTime(datetime.datetime):
        @classmethod
        def now(cls, tz: datetime.tzinfo | None = None) -> DateTime:
            return cls.fromtimestamp(wall(), tz)

        @classmethod
        def utcnow(cls) -> DateTime:
            return cls.fromtimestamp(wall(), datetime.UTC).replace(tzinfo=None)

        @classmethod
        def today(cls) -> DateTime:
            return cls.now()

    yield from ((datetime, "date", Date), (datetime, "datetime", DateTime))


def install_audit_hook(
    process: NodeProcess,
    folder: str,
    virtual: bool,
    add_hook: Callable[[Callable[[str, tuple[Any, ...]], None]], None] = sys.addaudithook,
) -> Callable[[], AbstractContextManager[None]]:
    """Make file changes in `folder` wait for permission, and forbid processes and sockets.

    The latter are forbidden only in virtual time. `add_hook` receives the audit hook.

    Returns:
        A factory for a context in which file changes need no permission.
    """
    inside = ""  # the folder's real path, which most nodes never need
    busy = False

    def hook(event: str, args: tuple[Any, ...]) -> None:
        nonlocal busy, inside
        if event == "open":
            if isinstance(args[2], int) and not args[2] & WRITE_FLAGS:
                return
        elif event in FORBIDDEN_EVENTS and virtual:
            raise UsageError(FORBIDDEN_EVENTS[event], process.caller() or "")
        elif event not in FILE_EVENTS:
            return
        if busy:
            return
        busy = True
        try:
            inside = inside or os.path.realpath(folder) + os.sep
            # the second argument of `open` is the mode
            named = args[:1] if event == "open" else args[:2]
            path = next((p for p in map(_absolute, named) if p.startswith(inside)), None)
            if path is not None:
                process.touch(event, path[len(inside) :])
        finally:
            busy = False

    @contextmanager
    def unwatched() -> Iterator[None]:
        nonlocal busy
        busy = True
        try:
            yield
        finally:
            busy = False

    add_hook(hook)
    return unwatched


def _absolute(path: object) -> str:
    if not isinstance(path, str | bytes | os.PathLike):
        return ""
    return os.path.realpath(os.fsdecode(path))


def forbid_threads(patch: Patch = setattr) -> None:
    """Make every attempt to start a thread raise `UsageError`."""
    # Not every Python version raises an audit event for this.
    refuse = forbidden(NO_THREADS)
    for module, name in THREAD_STARTERS:
        if hasattr(module, name):
            patch(module, name, refuse)


def forbid_interactive_calls(patch: Patch = setattr) -> None:
    """Make `input` and `asyncio.run` raise `UsageError`."""
    no_input = "input() needs a terminal. A node receives input only as messages"
    patch(builtins, "input", forbidden(no_input))
    patch(asyncio, "run", forbidden(NO_SECOND_LOOP))
