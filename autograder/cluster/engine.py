"""The event queue of a cluster, in virtual time or in real time.

Virtual time jumps to the next event, whereas real time waits for it.
"""

from __future__ import annotations

import asyncio
import heapq
from collections.abc import Callable, Coroutine
from random import Random
from typing import Any, Protocol, TypeVar

from autograder.cluster.errors import ClusterError, HarnessFault, SessionLost, Unfinished
from labs.node.errors import RPCError
from labs.node.hosts.virtual_loop import SECOND, VirtualLoop, running

ResultT = TypeVar("ResultT")
Action = Callable[[], None]
_SHUTDOWN_TIMEOUT = 2.0  # real seconds for leftover tasks to finish after cancellation
_CANCEL_ATTEMPTS = 3  # a task that awaits in a `finally` block must be canceled again


class Engine(Protocol):
    """The clock of a cluster and the order of its events."""

    virtual: bool
    origin: float  # the machine's monotonic clock at the start; 0 in virtual time
    events: int  # the number of events processed

    @property
    def now(self) -> int:
        """The number of microseconds since the cluster started."""

    def at(self, when: int, action: Action) -> None:
        """Schedule an action for time `when`, or as soon as possible if that time has passed."""

    def run(self, test: Coroutine[Any, Any, ResultT]) -> ResultT:
        """Process events until a test's coroutine finishes, and return its result."""

    def allow(self, seconds: float) -> None:
        """Raise the limit on virtual time to `seconds`. The limit is never lowered."""

    def fail(self, error: Exception) -> None:
        """End the run with `error`, unless it has already failed."""


class VirtualEngine:
    """A discrete-event simulator. The seed determines the order of simultaneous events.

    Attributes:
        before_jump: An observer, which receives each event's time before the clock moves there.
    """

    virtual = True
    origin = 0.0

    def __init__(self, random: Random, time_limit: float, event_limit: int) -> None:
        self.now = 0
        self.events = 0
        self.before_jump: Callable[[int], None] | None = None
        self._random = random.random
        self._heap: list[tuple[int, float, int, Action]] = []
        self._added = 0
        self._time_limit = int(time_limit * SECOND)
        self._event_limit = event_limit
        self._failure: BaseException | None = None
        self._loop = VirtualLoop(self._report)

    def at(self, when: int, action: Action) -> None:
        self._added += 1
        when = when if when > self.now else self.now
        heapq.heappush(self._heap, (when, self._random(), self._added, action))

    def run(self, test: Coroutine[Any, Any, ResultT]) -> ResultT:
        task = self._loop.create_task(test)
        try:
            self._run_until_done(task)
            return task.result()
        except BaseException:
            self._cancel(task)
            raise

    def _run_until_done(self, task: asyncio.Task[Any]) -> None:
        """Process events until the test finishes, or raise the error that ends it early."""
        with running(self._loop):
            self._loop.step()
            while not task.done() and self._failure is None:
                try:
                    self._advance()
                except ClusterError as error:
                    self.fail(error)
                self._loop.step()
        if self._failure is not None:
            raise self._failure

    def _advance(self) -> None:
        """Advance to the next queued event or the test's next timer, whichever is earlier."""
        when, heap, action = self._loop.next_timer(), self._heap, None
        if heap and (when is None or heap[0][0] <= when):
            when, _, _, action = heapq.heappop(heap)
        elif when is None:
            raise Unfinished(
                "deadlock: the test is still waiting, but no message or timer is pending"
            )
        self.events += 1
        if when > self._time_limit:
            raise Unfinished(
                f"the run did not end within {self._time_limit / SECOND:g} s of virtual time"
            )
        if self.events > self._event_limit:
            raise Unfinished(f"the run did not end within {self._event_limit} events")
        if self.before_jump is not None:
            self.before_jump(when)
        self.now = self._loop.now = when
        if action is not None:
            action()

    def fail(self, error: Exception) -> None:
        self._failure = self._failure or error

    def allow(self, seconds: float) -> None:
        self._time_limit = max(self._time_limit, int(seconds * SECOND))

    def _report(self, context: dict[str, Any]) -> None:
        """Fail the run on an exception that the test never retrieved, such as one in a background task.

        A failed check therefore ends the run wherever it was raised. An unretrieved `RPCError` or
        `SessionLost` is ignored: it is only the outcome of an operation, which the test did not
        check.
        """
        problem = context.get("exception")
        if "future" in context and isinstance(problem, RPCError | SessionLost):
            return
        self._failure = self._failure or problem or HarnessFault(str(context.get("message")))

    def _cancel(self, task: asyncio.Task[Any]) -> None:
        """Cancel the test's tasks and run their `finally` blocks, without advancing time."""
        for _ in range(_CANCEL_ATTEMPTS):
            for pending in asyncio.all_tasks(self._loop):
                pending.cancel()
            self._loop.run_ready()
        if task.done() and not task.cancelled():
            task.exception()


class WallEngine:
    """A real-time engine on the standard event loop. Its runs are not reproducible."""

    virtual = False

    def __init__(self, time_limit: float) -> None:
        self.events = 0
        self.loop = asyncio.new_event_loop()
        self.origin = self.loop.time()
        self._time_limit = time_limit
        self._failure: Exception | None = None
        self._task: asyncio.Task[Any] | None = None
        self._heap: list[tuple[int, int, Action]] = []
        self._added = 0
        self._timer: asyncio.TimerHandle | None = None
        self._due = 0  # when `_timer` fires

    @property
    def now(self) -> int:
        return int((self.loop.time() - self.origin) * SECOND)

    def at(self, when: int, action: Action) -> None:
        self._added += 1
        heapq.heappush(self._heap, (when, self._added, action))
        if self._timer is None or when < self._due:
            self._set_timer(when)

    def _set_timer(self, when: int) -> None:
        """Set a single timer for the next event, which is cheaper than one loop timer per event."""
        if self._timer is not None:
            self._timer.cancel()
        self._due = when
        self._timer = self.loop.call_at(self.origin + when / SECOND, self._advance)

    def _advance(self) -> None:
        """Run every action that is due."""
        heap, now = self._heap, self.now
        self._due = 0  # keeps `at` from setting a timer while the actions run
        try:
            while heap and heap[0][0] <= now:
                self._do(heapq.heappop(heap)[2])
        finally:
            self._timer = None
            if heap:
                self._set_timer(heap[0][0])

    def _do(self, action: Action) -> None:
        self.events += 1
        try:
            action()
        except (ClusterError, OSError, MemoryError) as error:
            self.fail(error)

    def run(self, test: Coroutine[Any, Any, ResultT]) -> ResultT:
        try:
            # A runner turns Ctrl-C into a cancellation, so that no task is stopped halfway.
            return asyncio.Runner(loop_factory=lambda: self.loop).run(self._run(test))
        finally:
            unfinished = asyncio.all_tasks(self.loop)
            for task in unfinished:
                task.cancel()
            if unfinished:
                self.loop.run_until_complete(asyncio.wait(unfinished, timeout=_SHUTDOWN_TIMEOUT))
            for task in unfinished:
                if task.done() and not task.cancelled():
                    task.exception()  # marks the exception as retrieved
            self.loop.close()

    def allow(self, seconds: float) -> None:
        """Do nothing, because a test cannot extend the limit on real time."""

    async def _run(self, test: Coroutine[Any, Any, ResultT]) -> ResultT:
        self._task = asyncio.ensure_future(test)
        try:
            return await asyncio.wait_for(self._task, self._time_limit)
        except asyncio.CancelledError:
            if (current := asyncio.current_task()) and current.cancelling():  # by Ctrl-C
                raise
            raise self._failure or HarnessFault("the test was canceled") from None
        except TimeoutError:
            if self._task.cancelled():
                raise Unfinished(f"the run did not end within {self._time_limit:g} s") from None
            raise

    def fail(self, error: Exception) -> None:
        self._failure = self._failure or error
        if self._task is not None:
            self._task.cancel()
