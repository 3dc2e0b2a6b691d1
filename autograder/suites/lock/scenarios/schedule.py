"""Calls on a lock or a lease that advance one message at a time.

A schedule never interprets keys or values. While it holds messages, it sets no deadline, and the lab's
harness checks only safety. A polling client then waits for its reply, so time passes at no cost.
"""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from random import Random

from autograder.cluster.runner.audits import audit
from autograder.suites.lock import requirements as req
from autograder.suites.lock.harness.clients import Client
from autograder.suites.lock.harness.contenders import Contenders
from autograder.suites.lock.harness.critical_sections import CriticalSections
from autograder.suites.lock.requirements import PROGRESS_LIMIT, REPLIES
from autograder.suites.support.operations.traffic import HOP, Traffic
from autograder.suites.support.scenarios.scripts import log_step
from autograder.suites.support.stores.fake_store import (
    FakeStore,
    HandledRequest,
    ReplyMode,
    no_faults,
)
from autograder.testkit import Message

ALL = 40  # messages; enough for a call that does not have to wait
_SLEEP = 0.6  # seconds that a schedule waits for a sleeping call's next request
_WARM_UP = 5  # requests after which a call has noticed that the store is fast again
_MAX_BACKLOG = 30  # messages
_DAY = 86_400.0  # seconds


class Schedule(ABC):
    """One scenario on an unused name. It needs three clients, with the second in its own process.

    Attributes:
        pending: The method that each busy client is running.
        holders: The clients whose `acquire` has returned, and that have not called `release` since.
        canceled: The clients whose latest call was canceled.
        abandoned: Whether any call was canceled, which may leave the lock taken.
        limit: The seconds in which a client must acquire a free lock.
    """

    kind: str
    expiry = 0.0  # seconds for which a client that holds nothing may still block the others

    def __init__(self, group: Contenders, store: FakeStore, maybe: bool = False) -> None:
        self.cluster, self.store, self.clients = group.cluster, store, group.clients[:3]
        self.requirements = group.requirements
        self.name = f"{self.kind} {len(self.cluster.history)}"
        self.pending: dict[Client, str] = {}
        self.holders: list[Client] = []
        self.canceled: set[Client] = set()
        self.abandoned = False
        self.limit = PROGRESS_LIMIT * (2 if maybe else 1)
        self.network = self.cluster.network.hold(lambda message: not self._is_prompt(message))
        self._maybe, self._began = maybe, self.cluster.now
        self._healthy: set[str] = set()  # the processes without faults
        self._requests = Counter[str]()  # by process
        self._traffic = Traffic(self.cluster)
        store.policy = self._reply_mode
        self.cluster.allow(self.cluster.now + _DAY)

    @abstractmethod
    async def acquire(self, client: Client) -> bool:
        """Call `acquire` with the lab's safety checks, and return False if it ends by cancellation."""

    @abstractmethod
    async def release(self, client: Client) -> None:
        """Call `release` without a deadline."""

    @abstractmethod
    async def outwait(self, client: Client) -> None:
        """Let a client try to acquire the lock for a long time, while the others are stalled."""

    async def use_before(self, random: Random) -> None:
        """Give the lock a random past, after which the first two clients can acquire it."""
        if client := random.choice((None, *self.clients[:2])):
            await self.complete(client, "acquire", "release")

    def log(self, step: str) -> None:
        """Add a step to the script that a failure lists."""
        log_step(self.cluster, step)

    # ---- calls -----------------------------------------------------------------------------------

    async def call(self, client: Client, method: str, messages: int = ALL) -> None:
        """Start a call if that is legal, and deliver some of the client's messages."""
        if client not in self.pending and not (client in self.holders and method == "acquire"):
            self.log(f"{client.id} calls {method}")
            self.pending[client] = method
            self.canceled.discard(client)
            self.holders = [each for each in self.holders if each is not client]
            self._task = asyncio.create_task(self._run(client, method))
            await asyncio.sleep(HOP)
        await self.deliver(client, messages)

    async def _run(self, client: Client, method: str) -> None:
        try:
            if method == "release":
                await self.release(client)
            elif await self.acquire(client):
                self.log(f"{client.id} acquires the {self.kind}")
                self.holders.append(client)
        except Exception as error:
            self.cluster.engine.fail(error)
        del self.pending[client]
        self.cluster.notify()

    async def cancel(self, client: Client) -> None:
        """Cancel the pending call, but only once, so that its cleanup is never interrupted."""
        if client in self.pending and client not in self.canceled:
            self.log(f"{client.id} cancels its {self.pending[client]}")
            self.canceled.add(client)
            self.abandoned = True
            await client.invoke("cancel", self.name)
            await asyncio.sleep(HOP)

    # ---- messages and time -----------------------------------------------------------------------

    def held(self, client: Client) -> list[Message]:
        """Return the client's held requests and replies, oldest first."""

        def is_own(message: Message) -> bool:
            index, history = self._traffic.operation_of(message), self.cluster.history
            if index is None or not 0 <= index < len(history):
                return client.member.id in (message.src, message.dest)
            return history[index].client == client.id

        return [*filter(is_own, self.network.messages)]

    async def deliver(self, client: Client, messages: int = ALL) -> None:
        """Deliver a client's messages until it seems to wait for the lock.

        The newest goes first, so a call overtakes its own earlier attempts and any background task.
        """
        sleeps = 0
        for number in range(messages):
            if not self.held(client):
                sleeps += number > 0
                if client not in self.pending or sleeps > (0 if self.holders else 1):
                    return
                await self.until(lambda: client not in self.pending or self.held(client), _SLEEP)
            if not (held := self.held(client)):
                return
            await self.deliver_message(held[-1])
        for message in self.held(client)[-1:]:
            direction = "from" if message.in_reply_to is None else "reply to"
            self.log(f"the {message.type.removesuffix('_ok')} {direction} {client.id} is delayed")

    async def deliver_message(self, message: Message) -> None:
        """Deliver a held message, and let its recipient react."""
        self.network.release(message)
        await asyncio.sleep(HOP)

    async def wait(self, seconds: float) -> None:
        """Let time pass without delivering a message, but stop early if retries pile up."""
        self.log(f"no message arrives for up to {seconds:g} s")
        await self.until(lambda: len(self.network.messages) > _MAX_BACKLOG, seconds)

    async def until(self, condition: Callable[[], object], seconds: float) -> None:
        """Wait for a condition, but at most for `seconds`."""
        with suppress(AssertionError):
            await self.cluster.until(lambda: bool(condition()), seconds)

    @asynccontextmanager
    async def healed(self, *clients: Client) -> AsyncIterator[None]:
        """Suspend the delays and the `Maybe`s of these clients' processes during a block."""
        self._healthy = {client.member.id for client in clients}
        for message in [*filter(self._is_prompt, self.network.messages)]:
            await self.deliver_message(message)
        yield
        self._healthy = set()

    def _is_prompt(self, message: Message) -> bool:
        return message.src in self._healthy or message.dest in self._healthy

    def _reply_mode(self, asked: HandledRequest) -> ReplyMode:
        self._requests[asked.client] += 1
        self.cluster.notify()
        return ReplyMode(self._maybe and asked.client not in self._healthy)

    # ---- checks ----------------------------------------------------------------------------------

    async def complete(self, client: Client, *methods: str) -> None:
        """Run calls without faults. They must return, so no other running client may hold the lock."""
        async with self.healed(client):
            for method in methods:
                await self.call(client, method, 0)
                await self._must_return(client)

    async def finish(self) -> None:
        """Check that a holder still excludes the others, and then that all of them get their turn."""
        self.log("the delayed messages arrive")
        for client in self.clients:
            await self.deliver(client)
        for client in self.clients:
            await self.call(client, "acquire")
        if self.abandoned and self.expiry:
            await self.wait(self.expiry)
        self.log("all messages arrive promptly from now on")
        async with self.healed(*self.clients):
            for client in self.clients:
                if self.abandoned and not self.expiry and self.pending.get(client) == "acquire":
                    await self.cancel(client)  # the lock may stay unavailable
            while self.pending or self.holders:
                if self.holders:
                    await self.call(self.holders[0], "release", 0)
                else:
                    await self._must_return(*self.pending)
        self.close()

    def close(self) -> None:
        """End the faults for good."""
        self.network.stop()
        self.network.release()
        self.store.policy = no_faults
        self.cluster.trace.watchers.remove(self._traffic.count)

    async def _must_return(self, *clients: Client) -> None:
        """Check that one of these clients' calls returns, once they have recovered from the delays."""

        def has_returned() -> bool:
            return any(client not in self.pending for client in clients)

        def has_recovered() -> bool:
            return all((self._requests - before)[each.member.id] >= _WARM_UP for each in clients)

        before, delay = self._requests.copy(), self.cluster.now - self._began
        grace = min(REPLIES * delay, delay + self.limit)
        await self.until(lambda: has_returned() or has_recovered(), grace)
        lock, limit = f"the {self.kind} {self.name!r}", self.limit + self.expiry
        for client in clients:
            if self.pending.get(client) == "release":
                call, requirement = "release", self.requirements.RELEASE_RETURNS
            elif client in self.canceled:
                call, requirement = "canceled acquire", self.requirements.CANCEL_ENDS
            else:
                continue
            with requirement.checking(at_fault=client.id):
                what = f"{client.id}'s {call} of {lock} returns"
                await self.cluster.until(has_returned, limit, what)
        what = f"a waiting client acquires {lock}, which no running client holds"
        with self.requirements.ACQUIRES.checking():
            await self.cluster.until(has_returned, limit, what)


class LockSchedule(Schedule):
    """A schedule whose calls `CriticalSections` checks."""

    kind = "lock"

    def __init__(self, sections: CriticalSections, store: FakeStore, maybe: bool = False) -> None:
        super().__init__(sections, store, maybe)
        self._sections = sections
        self._entered: dict[Client, int] = {}  # the number of the store's requests by then
        self._interrupted: set[Client] = set()  # the holders with a canceled release

    async def acquire(self, client: Client) -> bool:
        """Enter the critical section."""
        await self._sections.enter(client, self.name)
        if entered := self._sections.holder(self.name) is client:
            self._entered[client] = len(self.store.requests)
            self._interrupted.discard(client)
        return entered

    async def release(self, client: Client) -> None:
        """Leave the critical section, and check that a holder's release has changed the store."""
        acquisitions = len(self._sections.waits)
        await self._sections.release(client, self.name)
        if client in self.canceled:
            self._interrupted.add(client)
            return
        if (since := self._entered.pop(client, None)) is None:
            return
        if any(request.applied for request in self.store.requests[since:]):
            return
        await asyncio.sleep(HOP)  # it may have passed the lock on within its process
        if len(self._sections.waits) == acquisitions:
            frees = req.REPEATED_RELEASE_FREES if client in self._interrupted else req.RELEASE_FREES
            with audit(self.cluster):
                raise frees.broken(
                    f"{client.id}'s release of the lock {self.name!r} returned, but the store has "
                    f"applied no put since {client.id} acquired it; expected the lock to be free",
                    [self.cluster.history.last(client.id, "release")],
                    at_fault=client.id,
                )

    async def outwait(self, client: Client) -> None:
        """Try twice, minutes apart. A paused or canceled call may block the lock."""
        await self.call(client, "acquire")
        await self.wait(130)
        await self.call(client, "acquire")
