"""Calls on the objects of a lock or a lease, which advance one message at a time.

The driver never interprets keys or values, and assumes no order of requests. While it holds messages,
it sets no deadline, and the lab's harness checks only safety. `verify` then checks progress on a
healthy network.
"""

from __future__ import annotations

import asyncio
from abc import abstractmethod
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass

from autograder.suites.support.fake_store import FakeStore, HandledRequest, ReplyMode
from autograder.suites.support.traffic import HOP, Stepper
from autograder.suites.support.walks import Walk
from autograder.testing import Cluster, First, Member, Message, Requirement, Session, within

CANCELED = "canceled"  # the applications' result for a call that the test has canceled
PROGRESS_LIMIT = 5.0  # seconds to acquire a free lock or to release a held one
REPLIES = 30  # replies of a slow store by which a deadline is extended
ALL = 40  # messages; enough for a call that does not have to wait
_SLEEP = 0.6  # seconds that the driver waits for a sleeping call's next request
_WARM_UP = 5  # requests after which a call has noticed that the store is fast again
_MAX_BACKLOG = 60  # messages
_LONGEST_TIMEOUT = 700.0  # seconds that the driver waits for a call to retry
_DAY = 86_400.0  # seconds


@contextmanager
def late_put(cluster: Cluster, process: str, seconds: float) -> Iterator[None]:
    """Delay the first put that a process sends during a block."""
    late = First(1, lambda message: (message.src, message.type) == (process, "put"), (seconds,))
    with cluster.network.rule(late, what=f"a put of {process} is delayed by {seconds:g} s"):
        yield


async def skip_polling(cluster: Cluster, seconds: float, *processes: Member) -> None:
    """Pause processes for `seconds`, which is much cheaper to simulate than their polling."""
    for process in processes:
        await cluster.pause(process)
    await asyncio.sleep(seconds)
    for process in processes:
        await cluster.resume(process)


@dataclass(eq=False)
class Handle:
    """One client's `Lock` or `Lease` object.

    Attributes:
        pending: The method that is running, or "".
        operation: The history index of the latest call.
        canceled: Whether the test has canceled that call.
        holds: Whether `acquire` has returned, and `release` has not been called since.
    """

    session: Session
    name: str
    label: str
    pending: str = ""
    operation: int = -1
    canceled: bool = False
    holds: bool = False


class LockDriver(Walk):
    """One scenario on new lock names. It needs three clients, with the second in its own process.

    Attributes:
        maybe: Whether the store currently reports `Maybe` wherever it can.
        abandoned: The names with a canceled call.
        writes: The number of applied puts.
    """

    kind: str
    release_returns: Requirement
    cancel_ends: Requirement

    def __init__(self, cluster: Cluster, store: FakeStore, stepper: Stepper) -> None:
        super().__init__(cluster)
        self.stepper = stepper
        self.handles: list[Handle] = []
        self.maybe = False
        self.abandoned: set[str] = set()
        self.writes = 0
        self.began = cluster.now
        self._callers: dict[int | None, Handle] = {}
        self._delayed: set[int] = set()  # the messages that the script has mentioned
        self._stepped: int | None = None
        self._last_writer: int | None = None
        store.policy, stepper.stepping = self._reply_mode, True
        store.ends_maybes = False  # `heal` ends them
        cluster.allow(cluster.now + _DAY)

    @abstractmethod
    async def perform(self, handle: Handle, method: str) -> bool:
        """Call a method with the lab's safety checks, and return False if it ended by cancellation."""

    @abstractmethod
    def acquire_limit(self, name: str) -> float | None:
        """Return the seconds in which a waiter must succeed a released holder, or None for no limit."""

    def add_name(self, suffix: str = "") -> list[Handle]:
        """Return a handle for each client on an unused name."""
        name = f"{self.kind} {len(self.cluster.history)}{suffix}"
        note = f" (on a second {self.kind})" if suffix else ""
        self.handles += (Handle(each, name, each.id + note) for each in self.cluster.sessions[:3])
        return self.handles[-3:]

    def on(self, name: str) -> list[Handle]:
        """Return the handles on a name."""
        return [handle for handle in self.handles if handle.name == name]

    # ---- calls -----------------------------------------------------------------------------------

    def begin(self, handle: Handle, method: str) -> asyncio.Task[None]:
        """Start a call on an idle object."""
        spare = f" without holding the {self.kind}" * (method == "release" and not handle.holds)
        self.log(f"{handle.label} calls {method}{spare}")
        handle.pending, handle.holds, handle.canceled = method, False, False
        return asyncio.create_task(self._run(handle, method))

    async def _run(self, handle: Handle, method: str) -> None:
        handle.operation = len(self.cluster.history)
        self._callers[handle.operation] = handle
        try:
            handle.holds = await self.perform(handle, method) and method == "acquire"
        except Exception as error:
            self.cluster.engine.fail(error)
        if handle.holds:
            self.log(f"{handle.label} acquires the {self.kind}")
        handle.pending = ""
        self.stepper.changed.set()

    async def call(self, handle: Handle, method: str, messages: int = ALL) -> None:
        """Start a call if that is legal, and deliver some messages of the object's current call."""
        if handle.holds and method == "acquire":
            return
        if handle.holds:
            await self.challenge(handle)
        if not handle.pending:
            self.begin(handle, method)
            await asyncio.sleep(HOP)
        await self.advance(handle.operation, messages)

    async def visit(self, handle: Handle) -> bool:
        """Try to acquire and release the lock, and return whether both calls have returned."""
        await self.call(handle, "acquire")
        if not handle.holds:
            return False
        await self.call(handle, "release")
        return not handle.pending

    async def cancel(self, handle: Handle) -> None:
        """Cancel the pending call, but only once, so that its cleanup is never interrupted."""
        if handle.pending and not handle.canceled:
            self.log(f"{handle.label} cancels its {handle.pending}")
            handle.canceled = True
            self.abandoned.add(handle.name)
            await handle.session.invoke("cancel", handle.name)
            await asyncio.sleep(HOP)

    async def challenge(self, holder: Handle) -> None:
        """Let the other clients try a held lock, unless its acquire was the last to change the store."""
        if self._last_writer != holder.operation:
            for handle in self.on(holder.name):
                await self.call(handle, "acquire")

    # ---- messages and time -----------------------------------------------------------------------

    async def advance(self, operation: int | None, messages: int = ALL) -> None:
        """Deliver an operation's next messages, but stop once it seems to wait for the lock."""
        handle, held, sleeps = self._callers[operation], self.stepper.held, 0

        def has_ended() -> bool:
            return handle.operation != operation or not handle.pending

        for number in range(messages):
            if operation not in held():
                sleeps += number > 0
                if sleeps > (0 if any(each.holds for each in self.on(handle.name)) else 1):
                    return
                await self.stepper.until(lambda: has_ended() or operation in held(), _SLEEP)
            if not (message := held().get(operation)):
                return
            if message.number in self._delayed:
                self.log(f"{self._describe(message)} arrives")
            self._stepped = None if has_ended() else operation
            await self.stepper.deliver(message)
            self._stepped = None
        if (message := held().get(operation)) and message.number not in self._delayed:
            self._delayed.add(message.number)
            self.log(f"{self._describe(message)} is delayed")

    async def overtake_message(self, handle: Handle, messages: int) -> bool:
        """Delay a call's next message behind some later ones, and return whether the call sent any.

        If `messages` is 0, all retries are delayed too, until the call may have run out of attempts.
        """
        stepper = self.stepper
        await stepper.until(lambda: not handle.pending or self._next(handle), _SLEEP)
        if not (handle.pending and (late := self._next(handle))):
            return False
        stepper.straggler, began = late, self.cluster.now
        if retries := await stepper.until(lambda: self._next(handle), _LONGEST_TIMEOUT):
            self.log(f"{handle.label} sends another request after {self.cluster.now - began:.1f} s")
            await self.advance(handle.operation, messages)
            if not messages:
                await self.pass_time(_LONGEST_TIMEOUT)
        stepper.straggler = None
        self.log(f"{self._describe(late)} arrives {self.cluster.now - began:.1f} s late")
        await stepper.deliver(late)
        return retries

    def _next(self, handle: Handle) -> Message | None:
        return self.stepper.held().get(handle.operation)

    def leftovers(self) -> list[int | None]:
        """Return the operations that have a held message, apart from acquires that are still wanted."""
        waiting = {h.operation for h in self.handles if h.pending == "acquire" and not h.canceled}
        held = self.stepper.held()
        return [each for each in self._callers if each in held and each not in waiting]

    async def finish_leftovers(self) -> None:
        """Deliver the messages of releases, canceled calls and background tasks."""
        for operation in self.leftovers():
            await self.advance(operation)

    async def pass_time(self, seconds: float) -> None:
        """Let time pass without delivering a message, but stop early if retries pile up."""
        self.log(f"no message arrives for up to {seconds:g} s")
        await self.stepper.until(lambda: self.stepper.backlog > _MAX_BACKLOG, seconds)

    async def heal(self) -> None:
        """End the delays and the `Maybe`s, as every check of progress or of a rate requires."""
        self.maybe = False
        await self.stepper.flow()

    @asynccontextmanager
    async def healed(self) -> AsyncIterator[None]:
        """Suspend all faults during a block."""
        maybe = self.maybe
        await self.heal()
        yield
        self.maybe, self.stepper.stepping = maybe, True

    def _describe(self, message: Message) -> str:
        label = self._callers[self.stepper.operation_of(message)].label
        if message.in_reply_to is None:
            return f"the {message.type} from {label}"
        return f"the {message.type.removesuffix('_ok')} reply to {label}"

    def _reply_mode(self, asked: HandledRequest) -> ReplyMode:
        if asked.applied:
            self.writes += 1
            self._last_writer = self._stepped
        return ReplyMode(self.maybe)

    # ---- the end of a scenario -------------------------------------------------------------------

    async def verify(self) -> None:
        """Check that each holder still excludes the others, and then that all waiters get their turn."""
        await self.finish_leftovers()
        for operation, message in self.stepper.held().items():
            if message.number in self._delayed:
                await self.advance(operation)
        for handle in self.handles:
            if handle.holds:
                await self.challenge(handle)
        await self.before_healing()
        self.log("all messages arrive promptly from now on")
        await self.heal()
        for name in dict.fromkeys(handle.name for handle in self.handles):
            await self._drain(name)

    async def before_healing(self) -> None:
        """Take the lab's last steps with held messages."""

    async def _drain(self, name: str) -> None:
        handles = self.on(name)
        await self._release_all(handles)
        for _ in handles:
            await self.must_progress(handles, self.acquire_limit(name))
            await self._release_all(handles)
        if (limit := self.acquire_limit(name)) and not any(h.pending or h.holds for h in handles):
            # Only a later client shows whether the last release has freed the lock.
            self.begin(min(handles, key=lambda handle: handle.operation), "acquire")
            await self.must_progress(handles, limit)
        for handle in handles:
            handle.canceled = False  # `asyncio.wait_for` can swallow a cancellation
            await self.cancel(handle)
            await self._must_return(handle, self.cancel_ends, "canceled acquire")
        await self._release_all(handles)

    async def _release_all(self, handles: list[Handle]) -> None:
        for handle in handles:
            if handle.holds:
                self.begin(handle, "release")
            if handle.pending == "release":
                await self._must_return(handle, self.release_returns, "release")

    async def must_acquire(self, handle: Handle) -> None:
        """Acquire an unused lock without faults."""
        async with self.healed():
            self.begin(handle, "acquire")
            await self.must_progress([handle], PROGRESS_LIMIT)

    async def must_progress(self, handles: list[Handle], limit: float | None) -> None:
        """Check that one of these clients acquires the lock, if any waits and the handout sets a limit."""
        name = handles[0].name
        waiters = [each for each in handles if each.pending == "acquire" and not each.canceled]
        if waiters and limit:
            what = (
                f"a waiting client acquires the {self.kind} {name!r}, which no running client holds"
            )
            await self._expect(lambda: any(each.holds for each in handles), waiters, limit, what)

    async def _must_return(self, handle: Handle, requirement: Requirement, call: str) -> None:
        what = f"{handle.session.id}'s {call} of the {self.kind} {handle.name!r} returns"
        with requirement.checking(at_fault=handle.session.id):
            await self._expect(lambda: not handle.pending, [handle], PROGRESS_LIMIT, what)

    async def _expect(
        self, condition: Callable[[], bool], callers: list[Handle], limit: float, what: str
    ) -> None:
        """Wait for a condition. A call may have adapted to the delays, so it first gets time to recover."""
        if condition():
            return
        await asyncio.sleep(HOP)
        sent = self.stepper.requests
        targets = {each.operation: sent[each.operation] + _WARM_UP for each in callers}
        await self.stepper.until(
            lambda: condition() or all(sent[each] >= n for each, n in targets.items()),
            min(REPLIES * (self.cluster.now - self.began), self.cluster.now - self.began + limit),
        )
        await within(limit, self.stepper.until(condition), what)
