"""The test harness of the `lock` lab, which tracks critical sections and checks mutual exclusion.

A *visit* is one pass through a critical section: a client acquires the lock, holds it and releases it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from typing import Any, NamedTuple

from autograder.base.catalog import SUITES
from autograder.base.error_codes import error_name
from autograder.checkers import Lock, Operation
from autograder.checkers.history import short
from autograder.suites.lock import requirements as req
from autograder.suites.lock.explanations import CANCELED, Causes, describe
from autograder.suites.lock.requirements import PROGRESS_LIMIT as PROGRESS_LIMIT
from autograder.suites.lock.requirements import REPLIES
from autograder.suites.support.explanations.causes import cites, evidence_of, explain_failures
from autograder.suites.support.operations.traffic import Traffic
from autograder.suites.support.operations.wire import Mistake, Wire
from autograder.suites.support.stores.fake_store import SPIN, FakeStore, HandledRequest, ReplyMode
from autograder.testkit import (
    Cluster,
    Member,
    Requirement,
    Session,
    assert_linearizable,
    verify_at_end,
    within,
)
from labs.node import KeyDoesNotExist, PreconditionFailed, RPCError

APPS = SUITES / "lock" / "apps"
LOCKS = f"{APPS / 'locks.py'}:Locks"
CLERK = f"{SUITES}/support/apps/store_clerk.py:StoreClerk"
_RESENDING_CLERK = f"{SUITES}/support/apps/store_clerk.py:ResendingClerk"
FINISH_LIMIT = 30.0  # seconds for the last visits, after which the lock must keep changing hands
HOLD_TIME = 0.01  # seconds that a visit lasts, and the longest pause before the next one
_DEFINITE_ERRORS = KeyDoesNotExist.code, PreconditionFailed.code
_TICK = 1e-6  # seconds; the resolution of the clock
_GLANCE = 0.05  # seconds for which a final check tries a lock, and between checks for a livelock
# Names that a program may confuse if it normalizes, escapes, truncates or hashes them.
NAMES = (
    *("b", "", " ", "a ", " a", "A", "aa", "ab", "ba", "lock", "a\n", '"a"', "a/", "/a", "./a"),
    *(f"a{sign}b" for sign in (*"/:._-|, \\", "//", "  ", "%2F")),
    *("\xe1", "a\u0301", "\u9501", "\u9375", "00", "plumless", "buckeroo"),
    *(f"{'long' * 100}{middle}{'long' * 100}" for middle in "ab"),
    *map(str, range(70)),
)


class Client:
    """A handle for a client in a client process. `kind` is "lock" or "lease", for failure messages."""

    def __init__(
        self, session: Session, kind: str = "lock", handles_errors: Requirement | None = None
    ) -> None:
        self.id = session.id
        self.member: Member = session.member
        self.session = session
        self._kind = kind
        self._handles_errors = handles_errors or req.HANDLES_ERRORS
        self._no_definite_error = handles_errors or req.NO_DEFINITE_ERROR

    async def invoke(self, operation: str, name: str, type: Any = None) -> Any:
        """Run an operation on the named lock, and raise `Violation` if it raises an `RPCError`."""
        try:
            return await self.session.invoke(operation, name, type=type)
        except RPCError as error:
            method = "acquire or release" if operation.endswith("_in_vain") else operation
            raised = error_name(error.code)
            broken, expected = self._handles_errors, "to handle the clerk's exceptions"
            if error.code in _DEFINITE_ERRORS:
                broken, expected = self._no_definite_error, "to raise no exception"
            raise broken.broken(
                f"{self.id}'s {method} of the {self._kind} {short(name)} raised {raised} ({error}); "
                f"expected the {self._kind} {expected}",
                [self.session.last],
                at_fault=self.id,
            ) from None

    async def give_up(self, operation: str, name: str, ends: Requirement, limit: float) -> None:
        """Run an operation that cancels its acquire, and must return within `limit` seconds."""
        with ends.checking(at_fault=self.id):
            await within(
                limit, self.invoke(operation, name), f"{self.id}'s canceled acquire returns"
            )


class Contenders:
    """The base class for a group of clients that compete for locks or leases."""

    def __init__(self, cluster: Cluster, clients: list[Client]) -> None:
        self.cluster = cluster
        self.clients = clients
        self.timeout = PROGRESS_LIMIT

    async def visit(self, client: Client, name: str, seconds: float = HOLD_TIME) -> None:
        """Acquire the lock, hold it for `seconds` and release it."""
        raise NotImplementedError

    def holder(self, name: str) -> Client | None:
        """Return the client that acquired the lock last, unless it has called `release`."""
        raise NotImplementedError

    def client(self, id: str) -> Client:
        """Return the client with this ID."""
        return next(client for client in self.clients if client.id == id)

    def describe_waiters(self) -> str:
        """Return the clause for the failure message if the clients do not finish in time."""
        raise NotImplementedError

    async def visits(self, client: Client, name: str, seconds: float) -> int:
        """Acquire and release the lock repeatedly for `seconds`, and count the rounds finished in time."""
        end, times, loop = self.cluster.now + seconds, 0, self.cluster.loop()
        while self.cluster.now < end:
            if loop.next():
                await self.visit(client, name)
                times += self.cluster.now <= end
            await asyncio.sleep(self.cluster.random.uniform(0, HOLD_TIME))
        return times

    async def all_visit(self, name: str, seconds: float, end: float | None = None) -> int:
        """Let all clients acquire and release the lock repeatedly for `seconds`, and count the rounds.

        If `end` is given, all clients must finish their last round within that many more seconds.
        """
        visits = (self.visits(client, name, seconds) for client in self.clients)
        limit = seconds + (FINISH_LIMIT if end is None else end)
        return sum(await self.must_finish(name, visits, limit, extends=end is None))

    async def must_finish(
        self, name: str, visits: Iterable[Awaitable[Any]], limit: float = 0, extends: bool = True
    ) -> list[Any]:
        """Run visits to one lock together, which must end within `limit` seconds.

        With `extends`, they may take longer, as long as a call begins or ends every `timeout` seconds.
        """
        finished, began = asyncio.gather(*visits), self.cluster.now
        traffic = Traffic(self.cluster)
        watchdog = asyncio.create_task(self._detect_livelock(name, traffic))
        try:
            left = max(limit, self.timeout) if extends else limit
            while left > _TICK and not finished.done():
                await asyncio.wait([finished], timeout=left)
                last = max((o.returned or o.invoked for o in self.cluster.history), default=0) / 1e6
                left = last + self.timeout - self.cluster.now if extends else 0
            return await asyncio.wait_for(finished, 0)
        except TimeoutError:
            raise AssertionError(
                f"timed out after {self.cluster.now - began:g} s; expected: {self.describe_waiters()}"
            ) from None
        finally:
            finished.cancel()
            watchdog.cancel()
            self.cluster.trace.watchers.remove(traffic.count)

    async def _detect_livelock(self, name: str, traffic: Traffic) -> None:
        """End the run early if the store keeps replying to every client, but the lock stays unused."""
        history = self.cluster.history

        async def progress(calls: int) -> None:
            while len(history) == calls and not self.holder(name):
                before = traffic.replies.copy()
                await asyncio.sleep(0.25)
                for index, replies in (traffic.replies - before).items():
                    if index is not None and replies > SPIN and len(history) == calls:
                        raise req.FINISHES.broken(
                            f"{describe(history[index])} received {replies} replies in 0.25 s, in "
                            "which no client made progress; expected one to acquire the free lock",
                            [history[index]],
                        )

        while True:
            calls = len(history)
            traffic.replies.clear()
            await asyncio.sleep(_GLANCE)
            while len(history) == calls:
                pending = [n for n, each in enumerate(history) if each.returned is None]
                if pending and all(traffic.replies[n] >= REPLIES for n in pending):
                    try:
                        await within(PROGRESS_LIMIT, progress(calls), self.describe_waiters)
                    except AssertionError as error:
                        self.cluster.engine.fail(error)
                await asyncio.sleep(_GLANCE)

    async def _try_last_lock(self, acquire: Callable[[Client, str], Awaitable[object]]) -> None:
        """Let an idle client try the lock that was used last, so that the last calls are checked too."""
        ids = {client.id for client in self.clients}
        if not (calls := [o for o in self.cluster.history if o.client in ids]):
            return
        last = {o.client: o for o in calls if o.args == calls[-1].args}
        busy = {id for id, o in last.items() if o.name != "release" or o.returned is None}
        if idle := [each for each in self.clients if each.member.running and each.id not in busy]:
            with suppress(TimeoutError):
                await asyncio.wait_for(acquire(idle[-1], calls[-1].args[0]), _GLANCE)


class Occupant(NamedTuple):
    """The client in a critical section, and the time in seconds at which it entered."""

    client: Client
    since: float


class Wait(NamedTuple):
    """The time in seconds that a client waited for a lock."""

    seconds: float
    client: str


class CriticalSections(Contenders):
    """One critical section for each lock name. The test fails if two clients are in the same one.

    Attributes:
        clients: One `Client` for each client.
        timeout: The seconds that a client may take to acquire a free lock or to release one.
        waits: The waiting time of every completed `acquire`.
    """

    def __init__(self, cluster: Cluster, clients: list[Client]) -> None:
        super().__init__(cluster, clients)
        self.waits: list[Wait] = []
        self._inside: dict[str, Occupant] = {}
        self._waiting: dict[Client, str] = {}
        verify_at_end(cluster, lambda: self._try_last_lock(self.enter))

    def holder(self, name: str) -> Client | None:
        """Return the client in the critical section."""
        return self._inside[name].client if name in self._inside else None

    def allow_for(self, latency: float = 0.0, maybes: bool = False) -> None:
        """Set `timeout` to rule 2's limit, for a store with this latency and perhaps with `Maybe`s."""
        self.timeout = PROGRESS_LIMIT * (2 if maybes else 1) + REPLIES * latency

    # ---- client actions --------------------------------------------------------------------------

    async def enter(self, client: Client, name: str) -> None:
        """Acquire the lock and enter its critical section."""
        began = self.cluster.now
        self._waiting[client] = name
        result = await client.invoke("acquire", name, str | None)
        self._waiting.pop(client, None)
        if result == CANCELED:
            return
        self.waits.append(Wait(self.cluster.now - began, client.id))
        if occupant := self._inside.get(name):
            self._report_two_holders(client, name, occupant)
        self._inside[name] = Occupant(client, self.cluster.now)

    async def leave(self, client: Client, name: str) -> None:
        """Leave the critical section and release its lock."""
        del self._inside[name]
        await self.must_release(client, name)

    async def release(self, client: Client, name: str) -> None:
        """Leave the critical section if the client is in it, and call `release` without a deadline."""
        if self.holder(name) is client:
            del self._inside[name]
        await client.invoke("release", name, str | None)

    async def visit(self, client: Client, name: str, seconds: float = HOLD_TIME) -> None:
        """Enter a critical section, stay for `seconds` and leave it."""
        await self.enter(client, name)
        await asyncio.sleep(seconds)
        await self.leave(client, name)

    def _report_two_holders(self, client: Client, name: str, occupant: Occupant) -> None:
        other = occupant.client
        raise req.ONE_HOLDER.broken(
            f"{client.id} acquired the lock {short(name)} at {self.cluster.now:.4f} s, although {other.id} "
            f"has held it since {occupant.since:.4f} s and has not called release",
            [last_acquire(self.cluster, holder, name) for holder in (other, client)],
        )

    # ---- assertions ------------------------------------------------------------------------------

    async def must_enter(self, client: Client, name: str) -> None:
        """Acquire a free lock, which must succeed within `timeout`."""
        await self.must_get(client, name, asyncio.create_task(self.enter(client, name)))

    async def must_release(self, client: Client, name: str) -> None:
        """Call `release`, whether or not the client holds the lock. It must return within `timeout`."""
        release = client.invoke("release", name)
        with req.RELEASE_RETURNS.checking(involved=[client.id]):
            await within(
                self.timeout, release, f"{client.id}'s release of the lock {short(name)} returns"
            )

    async def must_wait(self, client: Client, name: str, seconds: float) -> asyncio.Task[None]:
        """Start an `acquire`, check that it still waits after `seconds`, and return its task."""
        entering = asyncio.create_task(self.enter(client, name))
        await self.still_waits(client, name, entering, seconds)
        return entering

    async def still_waits(
        self, client: Client, name: str, entering: asyncio.Task[None], seconds: float
    ) -> None:
        """Check that a pending `acquire` still waits after `seconds`."""
        await asyncio.sleep(seconds)
        if entering.done():
            entering.result()
            raise req.ONE_HOLDER.broken(
                f"{client.id} acquired the lock {short(name)} before it was released; expected it to wait"
            )

    async def must_get(self, client: Client, name: str, entering: asyncio.Task[None]) -> None:
        """Wait for a pending `acquire` of a lock that is now free, which must succeed within `timeout`."""
        await within(
            self.timeout,
            entering,
            f"{client.id} acquires the lock {short(name)}, which no client holds",
        )

    def describe_waiters(self) -> str:
        """Return the clause for a timeout message, which lists the waiting clients and holders."""
        waiting = ", ".join(
            f"{client.id} for {short(name)}" for client, name in self._waiting.items()
        )
        inside = ", ".join(
            f"{occupant.client.id} holds {short(name)}" for name, occupant in self._inside.items()
        )
        return (
            f"all clients acquire the lock and finish. Still waiting: {waiting or 'nobody'}; "
            f"{inside or 'no lock is held'}"
        )

    def longest_wait(self) -> str:
        """Describe the longest time that a client has waited for a lock."""
        wait = max(self.waits, default=Wait(0.0, "nobody"))
        return f"the longest wait for a lock was {wait.seconds:.2f} s, by {wait.client}"

    def check(self) -> None:
        """Check that the acquires and releases are linearizable, with one holder of each lock at a time."""
        with req.ONE_HOLDER.checking():
            assert_linearizable(self.cluster.history, Lock)


def last_acquire(cluster: Cluster, client: Client, name: str) -> Operation:
    """Return a client's most recent `acquire` of the named lock."""
    return cluster.history.last(client.id, "acquire", (name,))


def _find_mistake(wire: Wire, error: Exception) -> Mistake | None:
    """Return the mistake behind a failure. A wait for a busy lock does not break rule 2."""
    causes = Causes(wire, req)
    if cites(error, req.PACE):
        # Each acquire sleeps for 0.25 s after its put, so the lock changes hands too rarely.
        return Mistake(req.PACE, causes.slowest_turn())
    if cites(error, req.FINISHES):
        # c1's acquire polls without a pause, and no client takes the free lock.
        return causes.blame(req.FINISHES, "", evidence_of(error)[0], sure=False)
    mistake = causes.find(error)
    if mistake is None or mistake.requirement is not req.ACQUIRES:
        return mistake
    since = wire.cluster.engine.now - PROGRESS_LIMIT * 1e6
    acquires = [each for each in wire.cluster.history if each.name == "acquire"]
    middle = since + PROGRESS_LIMIT * 1e6 / 2  # a busy lock was acquired in both halves
    busy = {each.args for each in acquires if each.returned and since < each.returned <= middle}
    busy &= {each.args for each in acquires if each.returned and each.returned > middle}
    overdue = {each.args for each in acquires if each.returned is None and each.invoked <= since}
    if not busy or overdue - busy:
        return mistake
    # c3 waits past the deadline while c1 and c2 keep passing the lock to each other.
    turn = causes.slowest_turn() or mistake.proof
    return Mistake(req.FINISHES, f"The lock was still changing hands. {turn}".strip())


async def start(
    cluster: Cluster, store: FakeStore, clients: int = 1, processes: int = 2
) -> CriticalSections:
    """Start clients that use the student's locks on a fake store."""
    return await start_on_store(cluster, store.id, CLERK, clients, processes, share=True)


async def start_on_store(
    cluster: Cluster, store: str, clerk: str, clients: int, processes: int = 2, share: bool = False
) -> CriticalSections:
    """Start clients that use the student's locks on the node `store`, through the clerk class `clerk`.

    If `share` is true, all clients in a process use the same clerk.
    """
    options: dict[str, Any] = {"store": store, "clerk": clerk, "share": share}
    explain_failures(cluster, store, _find_mistake)
    sessions = await cluster.clients(clients, LOCKS, processes, **options)
    for session in sessions:
        cluster.set_label(session, "client")
    return CriticalSections(cluster, [Client(session) for session in sessions])


async def start_resending(cluster: Cluster, clients: int) -> tuple[FakeStore, CriticalSections]:
    """Start clients that survive lost messages, and a store that answers a repeated put with `Maybe`."""

    def maybe_if_repeated(asked: HandledRequest) -> ReplyMode:
        earlier = ((each.client, each.request) for each in store.requests[:-1])
        return ReplyMode(maybe=bool(asked.error) and (asked.client, asked.request) in earlier)

    store = FakeStore(cluster, maybe_if_repeated)
    store.ends_maybes = True
    return store, await start_on_store(cluster, store.id, _RESENDING_CLERK, clients, clients)
