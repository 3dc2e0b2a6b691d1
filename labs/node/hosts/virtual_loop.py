"""An asyncio event loop in virtual time. It never blocks: its owner advances the clock and steps it."""

from __future__ import annotations

import asyncio
import heapq
import math
from collections import deque
from collections.abc import Callable, Coroutine
from contextvars import Context
from itertools import count
from typing import Any, NoReturn, TypeVar

from labs.node.errors import UsageError

T = TypeVar("T")
SECOND = 1_000_000  # in microseconds, the unit of every virtual time
TURNS_PER_STEP = 1_000
NO_SOCKETS = "a node cannot open sockets. Use the node's call() or send() instead"
NO_PROCESSES = "a node cannot start processes. Do the work in the node itself"
NO_THREADS = "a node cannot start threads. Use the node's spawn() instead"
NO_SECOND_LOOP = (
    "the event loop is already running. Use the node's spawn(), or await in an async def"
)
NEVER_WAITS = (
    "this loop never waits, so time cannot advance. Add await asyncio.sleep(0.01), "
    "or wait for an asyncio.Event"
)
MAX_BUSY_STEPS = 500  # consecutive steps without becoming idle before a program fails
MIN_CANCELED_TO_PURGE = 100  # fewer canceled timers do not justify rebuilding the heap
FOREVER = 1e12  # seconds from which a delay counts as infinite; a later time would not fit a frame
POLL = 1_000  # microseconds between the steps of a program that never becomes idle


def microseconds(seconds: float) -> int:
    """Convert seconds to microseconds, rounding up so that no timer fires early."""
    return math.ceil(seconds * SECOND - 1e-3)


def _timer_microseconds(seconds: float) -> float:
    """Convert a timer's delay or time to microseconds, or to infinity if the timer never fires."""
    return math.inf if seconds >= FOREVER else microseconds(max(seconds, 0))


AnyLoop: Any = asyncio.AbstractEventLoop  # or mypy would require every abstract method


class VirtualLoop(AnyLoop):  # type: ignore[misc]
    """An event loop that runs the callbacks that are due at `now`, which its owner sets.

    Callbacks that are due in the same microsecond run in the order in which they were scheduled, and
    the loop never calls the operating system. A run is therefore identical on every Python version.
    """

    lateness = 0  # the microseconds by which a timer's time must have passed before it fires

    def __init__(self, on_error: Callable[[dict[str, Any]], None]) -> None:
        self.now = 0
        self.origin = 0  # the monotonic clock when the cluster started
        self._on_error = on_error
        self._ready: deque[asyncio.Handle] = deque()
        self._timers: list[tuple[float, int, asyncio.TimerHandle]] = []
        self._order = count()
        self._cancelled = 0  # timers canceled since the last purge
        self._closed = False
        self._busy_steps = 0

    def run_ready(self) -> None:
        """Run the callbacks that are due (one `step`), with this loop set as asyncio's running loop."""
        with running(self):
            self.step()

    def step(self) -> None:
        """Run until no callback is ready and no timer is due, but for at most `TURNS_PER_STEP` turns.

        The caller must have made this the running loop. This is the hottest function in a run.
        """
        ready, turns = self._ready, 0
        handle: asyncio.Handle | None
        while True:
            timers = self._timers
            while timers and timers[0][0] <= self.now:
                ready.append(heapq.heappop(timers)[2])
            if not ready:
                self._busy_steps = 0
                return None
            if turns == TURNS_PER_STEP:
                return self._count_busy_step()
            turns += 1
            for _ in range(len(ready)):
                handle = ready.popleft()
                if not handle._cancelled:
                    handle._run()
            handle = None  # otherwise a failed task's traceback would keep the task alive

    @property
    def is_stuck(self) -> bool:
        """Whether the program has failed because it never becomes idle."""
        return self._busy_steps > MAX_BUSY_STEPS

    def _count_busy_step(self) -> None:
        """Raise `UsageError` if the program never becomes idle, since time would barely advance."""
        self._busy_steps += 1
        if self.is_stuck:
            problem = UsageError(NEVER_WAITS)
            task = getattr(getattr(self._ready[0], "_callback"), "__self__", None)  # noqa: B009
            if isinstance(task, asyncio.Task):
                task.get_coro().throw(problem)  # so that the traceback shows the loop
            raise problem

    def next_timer(self) -> int | None:
        """Return the next time to run, in microseconds, or None if only a message can wake the loop."""
        timers = self._timers
        while timers and timers[0][2]._cancelled:
            heapq.heappop(timers)
        if self._ready:
            return self.now + POLL
        if not timers or timers[0][0] == math.inf:
            return None
        return int(timers[0][0]) - self.lateness

    def time(self) -> float:
        """Return the node's monotonic clock: the seconds since its simulated machine booted."""
        return (self.now + self.origin) / SECOND

    def call_soon(
        self, callback: Callable[..., object], *args: Any, context: Context | None = None
    ) -> asyncio.Handle:
        handle = asyncio.Handle(callback, args, self, context)
        self._ready.append(handle)
        return handle

    def call_soon_threadsafe(
        self, callback: Callable[..., object], *args: Any, context: Context | None = None
    ) -> asyncio.Handle:
        return self.call_soon(callback, *args, context=context)

    def call_later(
        self,
        delay: float,
        callback: Callable[..., object],
        *args: Any,
        context: Context | None = None,
    ) -> asyncio.TimerHandle:
        return self._schedule(self.now + _timer_microseconds(delay), callback, args, context)

    def call_at(
        self,
        when: float,
        callback: Callable[..., object],
        *args: Any,
        context: Context | None = None,
    ) -> asyncio.TimerHandle:
        return self._schedule(
            max(self.now, _timer_microseconds(when) - self.origin), callback, args, context
        )

    def _schedule(
        self,
        when: float,
        callback: Callable[..., object],
        args: tuple[Any, ...],
        context: Context | None,
    ) -> asyncio.TimerHandle:
        handle = asyncio.TimerHandle((when + self.origin) / SECOND, callback, args, self, context)
        due = when + self.lateness if when > self.now else when
        heapq.heappush(self._timers, (due, next(self._order), handle))
        return handle

    def skip_ahead(self, micros: int) -> None:
        """Advance this loop's monotonic clock, so that its timers are due that much sooner."""
        self.origin += micros
        self._timers = [(due - micros, order, handle) for due, order, handle in self._timers]

    def _timer_handle_cancelled(self, handle: asyncio.TimerHandle) -> None:
        """Count a canceled timer, and purge all canceled ones once they may be most of the heap.

        Until then, `next_timer` discards those that reach the top of the heap.
        """
        self._cancelled += 1
        if self._cancelled > max(MIN_CANCELED_TO_PURGE, len(self._timers) // 2):
            self._timers = [entry for entry in self._timers if not entry[2].cancelled()]
            heapq.heapify(self._timers)
            self._cancelled = 0

    def create_future(self) -> asyncio.Future[Any]:
        return asyncio.Future(loop=self)

    def create_task(self, coro: Coroutine[Any, Any, T], **options: Any) -> asyncio.Task[T]:
        return asyncio.Task(coro, loop=self, **options)

    def get_task_factory(self) -> None:
        return None

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        self._on_error(context)

    # asyncio calls this in every turn. `bool()` returns False without creating a Python frame.
    get_debug = staticmethod(bool)

    def is_running(self) -> bool:
        return asyncio._get_running_loop() is self

    def is_closed(self) -> bool:
        return self._closed

    def close(self) -> None:
        self._closed = True
        self._ready.clear()
        self._timers.clear()

    async def shutdown_asyncgens(self) -> None:
        """Do nothing, because the whole loop or process is discarded."""

    def run_in_executor(
        self, executor: object, function: Callable[..., T], *args: Any
    ) -> asyncio.Future[T]:
        """Run a blocking function on the loop itself in a later turn, because there are no threads.

        Tasks that are ready run before it, as they might with a real thread. None runs concurrently.
        """
        future: asyncio.Future[T] = self.create_future()
        self.call_soon(run_into_future, future, function, args)
        return future


def run_into_future(
    future: asyncio.Future[T], function: Callable[..., T], args: tuple[Any, ...]
) -> None:
    """Call a function and store its result or exception in `future`, unless that was canceled."""
    if future.cancelled():
        return
    try:
        future.set_result(function(*args))
    except Exception as problem:
        future.set_exception(problem)


class running:  # noqa: N801 - used like a function
    """A context that makes `loop` the running loop, suspending the current task of any outer loop.

    The outer task must be left explicitly: since Python 3.14, the current task is per thread and not
    per loop. Every inline step enters this, and a class is faster than `contextmanager`.
    """

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop

    def __enter__(self) -> None:
        outer = self._outer = asyncio._get_running_loop()
        task = self._task = None if outer is None else asyncio.current_task(outer)
        if outer is not None and task is not None:
            asyncio._leave_task(outer, task)
        asyncio._set_running_loop(self._loop)

    def __exit__(self, *error: object) -> None:
        asyncio._set_running_loop(self._outer)
        if self._outer is not None and self._task is not None:
            asyncio._enter_task(self._outer, self._task)


def forbidden(text: str) -> Callable[..., NoReturn]:
    """Return a function that raises `UsageError` with this message."""

    def refuse(*args: object, **options: object) -> NoReturn:
        raise UsageError(text)

    return refuse


FORBIDDEN_METHODS = {
    NO_SOCKETS: """create_connection create_server create_datagram_endpoint create_unix_connection
        create_unix_server getaddrinfo getnameinfo sock_connect sock_accept sock_recv sock_sendall
        add_reader add_writer""",
    NO_PROCESSES: "subprocess_exec subprocess_shell connect_read_pipe connect_write_pipe",
    NO_SECOND_LOOP: "run_until_complete run_forever",
    "a node cannot handle signals. It exits when main() returns": "add_signal_handler",
}
for _text, _names in FORBIDDEN_METHODS.items():
    for _name in _names.split():
        setattr(VirtualLoop, _name, forbidden(_text))
