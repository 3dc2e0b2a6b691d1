"""The clients of the `lock` lab, which enter and leave one critical section for each lock."""

from __future__ import annotations

import asyncio
from typing import Any, NamedTuple

from autograder.base.catalog import SUITES
from autograder.base.wording import short
from autograder.checkers import Lock
from autograder.suites.lock import requirements as req
from autograder.suites.lock.checks import MutualExclusion
from autograder.suites.lock.explanations import find_cause
from autograder.suites.lock.harness.clients import CANCELED, CLERK, Client
from autograder.suites.lock.harness.contenders import HOLD_TIME, Contenders
from autograder.suites.lock.requirements import PROGRESS_LIMIT, REPLIES
from autograder.suites.support.explanations.causes import explain_failures
from autograder.suites.support.stores.fake_store import FakeStore, HandledRequest, ReplyMode
from autograder.testkit import Cluster, assert_linearizable, verify_at_end, within

APPS = SUITES / "lock" / "apps"
LOCKS = f"{APPS / 'locks.py'}:Locks"
_RESENDING_CLERK = f"{SUITES}/support/apps/store_clerk.py:ResendingClerk"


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

    requirements = req

    def __init__(self, cluster: Cluster, clients: list[Client]) -> None:
        super().__init__(cluster, clients)
        self.waits: list[Wait] = []
        self._exclusion = MutualExclusion(cluster)
        self._waiting: dict[Client, str] = {}
        verify_at_end(cluster, lambda: self._try_last_lock(self.enter))

    def holder(self, name: str) -> Client | None:
        """Return the client in the critical section."""
        return self._exclusion.holder(name)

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
        self._exclusion.enter(client, name)

    async def leave(self, client: Client, name: str) -> None:
        """Leave the critical section and release its lock."""
        self._exclusion.leave(name)
        await self.must_release(client, name)

    async def release(self, client: Client, name: str) -> None:
        """Leave the critical section if the client is in it, and call `release` without a deadline."""
        if self.holder(name) is client:
            self._exclusion.leave(name)
        await client.invoke("release", name, str | None)

    async def visit(self, client: Client, name: str, seconds: float = HOLD_TIME) -> None:
        """Enter a critical section, stay for `seconds` and leave it."""
        await self.enter(client, name)
        await asyncio.sleep(seconds)
        await self.leave(client, name)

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
        what = f"{client.id} acquires the lock {short(name)}, which no client holds"
        with req.ACQUIRES.checking():
            await within(self.timeout, entering, what)

    def describe_waiters(self) -> str:
        """Return the clause for a timeout message, which lists the waiting clients and holders."""
        waiting = ", ".join(
            f"{client.id} for {short(name)}" for client, name in self._waiting.items()
        )
        inside = ", ".join(
            f"{occupant.client.id} holds {short(name)}"
            for name, occupant in self._exclusion.occupants.items()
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
    explain_failures(cluster, store, find_cause)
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
