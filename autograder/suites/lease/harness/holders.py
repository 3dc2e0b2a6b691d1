"""The clients of the `lease` lab, with a record of each lease's holder and of every acquisition."""

from __future__ import annotations

import asyncio
from bisect import bisect_left
from typing import Literal

from autograder.base.catalog import SUITES
from autograder.suites.lease import requirements as req
from autograder.suites.lease.checks import Grant, check_duration, check_token, was_overtaken
from autograder.suites.lease.explanations import find_cause
from autograder.suites.lease.harness.resource import Resource
from autograder.suites.lock.harness.clients import CLERK, Client, last_acquire
from autograder.suites.lock.harness.contenders import HOLD_TIME, Contenders
from autograder.suites.lock.requirements import PROGRESS_LIMIT, REPLIES
from autograder.suites.support.explanations.causes import explain_failures
from autograder.suites.support.stores.fake_store import FakeStore, all_late
from autograder.testkit import Cluster, verify_at_end, within

LEASES = f"{SUITES}/lease/apps/leases.py:Leases"
SECONDS = 10.0  # the default duration of a lease
EXPIRY_LIMIT = SECONDS + PROGRESS_LIMIT  # seconds to acquire the lease of a stopped holder
STORE_LATENCY = 0.1  # seconds per reply from a moderately slow store


class Holders(Contenders):
    """A group of clients that use leases, with a record of every acquisition."""

    requirements = req

    def __init__(
        self, cluster: Cluster, store: FakeStore, clients: list[Client], seconds: float = SECONDS
    ) -> None:
        super().__init__(cluster, clients)
        self.seconds = seconds
        self.store = store
        self._latency = 0.0
        self._grants: dict[str, list[Grant]] = {}
        self._held: dict[str, Grant] = {}  # grants that have not been released
        self._canceled: dict[tuple[Client, str], float] = {}  # the first such call since a grant
        verify_at_end(cluster, lambda: self._try_last_lock(self.acquire))

    def holder(self, name: str) -> Client | None:
        """Return the client with the latest grant, unless it has called `release`."""
        return self._held[name].client if name in self._held else None

    def set_latency(self, seconds: float) -> None:
        """Delay every reply of the store by `seconds`, and extend the deadlines to match."""
        self.store.policy = all_late(seconds)
        self._latency = seconds

    def allow_for(self, latency: float) -> None:
        """Extend the deadlines as rule 2 requires, for a store whose replies take up to `latency`."""
        self._latency = latency
        self.timeout = self.extend(PROGRESS_LIMIT)

    async def set_duration(self, seconds: float) -> None:
        """Change the duration of the leases. The test must use new names from now on."""
        self.seconds = seconds
        for client in self.clients:
            if client.member.running:
                await client.invoke("set_duration", str(seconds))

    def extend(self, limit: float) -> float:
        """Return the time limit `limit` plus `REPLIES` reply delays, to allow for a slow store."""
        return limit + REPLIES * self._latency

    # ---- client actions --------------------------------------------------------------------------

    async def acquire(self, client: Client, name: str) -> int:
        """Acquire the lease, check that it was available and the token is new, and return the token."""
        called = self.cluster.now
        return self._grant(client, name, await client.invoke("acquire", name, int), called)

    async def acquire_unless_canceled(self, client: Client, name: str) -> int | None:
        """Acquire the lease like `acquire`, but return None if the test cancels the call."""
        called = self.cluster.now
        token = await client.invoke("acquire", name, int | Literal["canceled"])
        if isinstance(token, int):
            return self._grant(client, name, token, called)
        self._canceled.setdefault((client, name), called)
        return None

    def _grant(self, client: Client, name: str, token: int, called: float) -> int:
        """Check and record an acquisition, and return its token."""
        operation = last_acquire(self.cluster, client, name)
        # An acquire may return the lease that a canceled one has obtained.
        began = self._canceled.pop((client, name), called)
        puts = self._put_times(client, began)
        since, last_put = (puts[0], puts[-1]) if puts else (began, None)
        grant = Grant(client, token, called, since, last_put, self.cluster.now, operation)
        earlier, holder = self._grants.setdefault(name, []), self._held.get(name)
        check_token(grant, earlier, until=called)
        if holder is None:
            self._held[name] = grant
        elif not was_overtaken(grant, holder, self.seconds):
            check_duration(grant, holder, name, self.seconds)
            self._held[name] = grant
        # This comes last, because a lease that was cut short explains a wrong token during it.
        check_token(grant, earlier, until=since + self.seconds)
        earlier.append(grant)
        return token

    async def release(self, client: Client, name: str, limit: float = PROGRESS_LIMIT) -> None:
        """Call `release`, which must return within `limit` seconds."""
        with req.RELEASE_RETURNS.checking(at_fault=client.id):
            await within(
                self.extend(limit),
                self.release_eventually(client, name),
                f"{client.id}'s release of the lease {name!r} returns",
            )

    async def release_eventually(self, client: Client, name: str) -> None:
        """Call `release` without a deadline."""
        if self.holder(name) is client:
            del self._held[name]
        await client.invoke("release", name)

    async def use(self, client: Client, name: str) -> bool:
        """Send the client's latest token to the resource, and return whether it was accepted."""
        accepted: bool = await client.invoke("use", name, bool)
        return accepted

    async def must_use(self, client: Client, name: str) -> None:
        """Send the holder's token to the resource, which must accept it."""
        req.HIGHER_TOKEN.check(
            await self.use(client, name),
            f"the resource rejected the token of {client.id}, which holds the lease {name!r}; "
            "expected the holder's token to be the highest",
        )

    async def visit(self, client: Client, name: str, seconds: float = HOLD_TIME) -> None:
        """Acquire the lease, hold it for `seconds`, use the resource and release the lease."""
        await self.acquire(client, name)
        await asyncio.sleep(seconds)
        await self.must_use(client, name)
        await self.release(client, name)

    # ---- assertions ------------------------------------------------------------------------------

    def describe_waiters(self) -> str:
        """Return the clause for the failure message if the clients do not finish in time."""
        return "all clients acquire the lease and finish"

    async def must_acquire(self, client: Client, name: str, limit: float = PROGRESS_LIMIT) -> int:
        """Acquire the lease, which must succeed within `limit` seconds, and return its token."""
        state = "should be free" if limit == PROGRESS_LIMIT else f"expires after {self.seconds:g} s"
        what = f"{client.id} acquires the lease {name!r}, which {state}"
        with req.ACQUIRES.checking():
            return await within(self.extend(limit), self.acquire(client, name), what)

    async def must_wait(self, client: Client, name: str, until: float) -> asyncio.Task[int]:
        """Start an `acquire`, check that it still waits at the time `until`, and return its task."""
        acquiring = asyncio.create_task(self.acquire(client, name))
        await self.still_waits(acquiring, client, until)
        return acquiring

    async def still_waits(self, acquiring: asyncio.Task[int], client: Client, until: float) -> None:
        """Check that a pending `acquire` still waits at the time `until`."""
        await asyncio.sleep(until - self.cluster.now)
        if acquiring.done():
            token = acquiring.result()
            raise req.STILL_WAITS.broken(
                f"{client.id} acquired the lease with token {token} before {until:.3f} s; "
                "expected it to wait",
                involved=[client.id],
            )

    async def must_get(
        self, acquiring: asyncio.Task[int], client: Client, limit: float = PROGRESS_LIMIT
    ) -> int:
        """Wait for a pending `acquire`, which must succeed within `limit` seconds, and return its token."""
        what = f"the waiting client {client.id} acquires the {self.seconds:g} s lease"
        with req.ACQUIRES.checking():
            return await within(self.extend(limit), acquiring, what)

    def _put_times(self, client: Client, since: float) -> list[float]:
        """Return the times of the applied puts from the client's process. Each may start a lease."""
        requests = self.store.requests
        recent = requests[bisect_left(requests, since, key=lambda request: request.now) :]
        return [each.now for each in recent if each.client == client.member.id and each.applied]


async def start(
    cluster: Cluster,
    store: FakeStore,
    clients: int,
    processes: int = 2,
    seconds: float = SECONDS,
    latency: float = 0.0,
) -> Holders:
    """Start clients that use the student's leases, each lasting `seconds`, on a fake store."""
    options = {
        "store": store.id,
        "clerk": CLERK,
        "resource": Resource(cluster).id,
        "seconds": seconds,
    }
    explain_failures(cluster, store.id, find_cause)
    sessions = await cluster.clients(clients, LEASES, processes, **options)
    for session in sessions:
        cluster.set_label(session, "client")
    handles = [Client(session, "lease", req.HANDLES_ERRORS) for session in sessions]
    holders = Holders(cluster, store, handles, seconds)
    if latency:
        holders.set_latency(latency)
    return holders
