"""Clients that compete for locks or leases, and the deadlines that both labs share.

A *visit* is one pass through a critical section: a client acquires the lock, holds it and releases it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from functools import partial
from typing import Any

from autograder.suites.lock.checks import detect_livelock
from autograder.suites.lock.harness.clients import Client
from autograder.suites.lock.requirements import FINISHES, PROGRESS_LIMIT, SharedRequirements
from autograder.suites.support.operations.traffic import Traffic
from autograder.testkit import Cluster

FINISH_LIMIT = 30.0  # seconds for the last visits, after which the lock must keep changing hands
HOLD_TIME = 0.01  # seconds that a visit lasts, and the longest pause before the next one
_TICK = 1e-6  # seconds; the resolution of the clock
_GLANCE = 0.05  # seconds for which a final check tries a lock


class Contenders:
    """The base class for a group of clients that compete for locks or leases."""

    requirements: SharedRequirements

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
        acquires, holder = self.requirements.ACQUIRES, partial(self.holder, name)
        watchdog = asyncio.create_task(
            detect_livelock(self.cluster, traffic, holder, self.describe_waiters, acquires)
        )
        try:
            left = max(limit, self.timeout) if extends else limit
            while left > _TICK and not finished.done():
                await asyncio.wait([finished], timeout=left)
                left = self._time_until_stall() if extends else 0
            return await asyncio.wait_for(finished, 0)
        except TimeoutError:
            # A client may lose every race, so only a lock that no client takes breaks a rule.
            broken = FINISHES if self._time_until_stall() > _TICK else acquires
            raise broken.broken(
                f"timed out after {self.cluster.now - began:g} s; expected: {self.describe_waiters()}"
            ) from None
        finally:
            finished.cancel()
            watchdog.cancel()
            self.cluster.trace.watchers.remove(traffic.count)

    def _time_until_stall(self) -> float:
        """Return the seconds until no call has begun or ended for `timeout` seconds."""
        last = max((o.returned or o.invoked for o in self.cluster.history), default=0) / 1e6
        return last + self.timeout - self.cluster.now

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
