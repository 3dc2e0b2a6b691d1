"""The shared walks of a clerk and a server, adapted to the rules of the `kv` handout."""

from __future__ import annotations

import asyncio
from collections.abc import Collection
from dataclasses import replace
from random import Random

from autograder.suites.kv import requirements as req
from autograder.suites.kv.harness import Store
from autograder.suites.support import races
from autograder.suites.support.clerk_contract import Breach, ClerkContract
from autograder.suites.support.clerk_walk import LOST_REPLY, ClerkWalk, run_clerk_walks
from autograder.suites.support.pending import operation_name
from autograder.suites.support.requests import UNAVAILABLE, Request
from autograder.suites.support.scripted_store import Fate
from autograder.suites.support.server_walk import Sent, ServerWalk
from autograder.suites.support.versioned_clerk import Result
from autograder.suites.support.walks import action, run_walks
from autograder.testing import GAPS

CONTRACT = ClerkContract(
    {
        Breach.OVERDUE: req.FINISHES,
        Breach.GAVE_UP: req.KEEPS_RETRYING,
        Breach.WRONG_ERROR: req.RIGHT_ERROR,
        Breach.WRONG_READ: req.FRESH_READ,
        Breach.WRONG_OUTCOME: req.REPORTS_REPLY,
        Breach.CHANGED_REQUEST: req.SAME_REQUEST,
        Breach.OTHER_REQUEST: req.OWN_REQUEST,
        Breach.MISSING_MAYBE: req.MAYBE_AFTER_RETRY,
        Breach.FALSE_REFUSAL: req.OPEN_AFTER_UNAVAILABLE,
    },
    refusal=None,
    overlaps=True,
    min_pace=200,
)
WITH_REFUSALS = replace(CONTRACT, refusal=UNAVAILABLE, may_raise_refusal=True)
_HARMLESS = {
    Breach.WRONG_REJECTION: req.RIGHT_REJECTION,
    Breach.MAYBE_AFTER_SUCCESS: req.NO_MAYBE_AFTER_SUCCESS,
    Breach.MAYBE_WITHOUT_RETRY: req.NO_MAYBE_WITHOUT_RETRY,
    Breach.LONG_PAUSE: req.RETRY_INTERVAL,
    Breach.HIGH_RATE: req.REQUEST_RATE,
    Breach.EXTRA_REQUEST: req.ONE_REQUEST,
    Breach.SLOW: req.PACE,
}


async def walk_clerks(
    store: Store,
    walks: int,
    also: Collection[Breach] = (),
    contract: ClerkContract = CONTRACT,
    walk: type[ClerkWalk] = ClerkWalk,
) -> None:
    """End a test with walks of its clerks, which tolerate any harmless breach that is not in `also`.

    In real time, the walks would take hours, so only the test's scripted part runs.
    """
    cluster = store.cluster
    if not cluster.engine.virtual:
        return
    store.check()
    # The walks check and explain their own operations.
    cluster.trace.final_checks.clear()
    cluster.trace.diagnoses.clear()
    requirements = {**contract.requirements, **{breach: _HARMLESS[breach] for breach in also}}
    contract = replace(contract, requirements=requirements)
    clerks = cluster.sessions[-len(store.clerks) :]
    await run_clerk_walks(cluster, contract, clerks, [store.endpoint.id], walks, walk=walk)


class ConcurrentWalk(ClerkWalk):
    """A walk in which calls often overlap, and other clients often write."""

    @action(3, always=True)
    async def overlap(self, random: Random) -> None:
        await super().overlap(random)

    @action(3, always=True)
    async def interleave(self, random: Random) -> None:
        await super().interleave(random)

    @action(2, always=True)
    async def write_elsewhere(self, random: Random) -> None:
        await super().write_elsewhere(random)


class CancelingWalk(ClerkWalk):
    """A walk in which calls are often canceled."""

    @action(4, always=True)
    async def cancel(self, random: Random) -> None:
        await super().cancel(random)


class CrowdedWalk(ClerkWalk):
    """Walks of which the first ends with a large backlog of calls, and the second with a large put."""

    async def verify(self) -> None:
        if self.number == 1:
            await self.run_crowd(Random(0), size=130, losses=3)
        elif self.number == 2:
            await self.store.finish(self.begin(("put", "large", "-" * 2**20, 0), [LOST_REPLY]))
        await super().verify()


class BusyWalk(ClerkWalk):
    """A walk in which most calls are refused at least once."""

    @action(0.2)
    async def outage(self, random: Random) -> None:
        """Refuse many attempts, between other faults."""
        fates = [self._fault(random), *self._refusals() * 12, self._fault(random)]
        await self.store.finish(self.begin(self._draw(random), fates))

    def _faults(self, random: Random) -> list[Fate]:
        fates = [self._fault(random) for _ in range(random.randint(0, 2))]
        fates += self._refusals(random.choice((0, 0, 0, 0.05, 0.3))) * random.randint(1, 2)
        return random.sample(fates, len(fates))

    async def verify(self) -> None:
        """End the first walks with a long refusal of a put or a get, after 0, 1 or 8 losses."""
        if self.number <= 6:
            losses, refusals = ((0, 55), (1, 55), (8, 40))[(self.number - 1) // 2]
            command = ("put", self.keys[0], "a", 0) if self.number % 2 else ("get", self.keys[0])
            fates = [LOST_REPLY] * losses + self._refusals() * refusals
            await self.store.finish(self.begin(command, fates))
        await super().verify()


class _ServerWalk(ServerWalk):
    idle_times = 0.2, 2, 70, 4_000

    def __init__(self, store: Store, number: int, exact_errors: bool) -> None:
        super().__init__(store.cluster, number)
        self.exact_errors = exact_errors
        self._server = store.server
        self._clerks = {clerk.id: clerk.session for clerk in store.clerks}

    async def send(self, sent: Sent) -> Request:
        clerk, name = self._clerks[sent.client], operation_name(sent.client, *sent.command)
        return Request(name, clerk.invoke(*sent.command), lambda: [clerk.last])

    async def send_together(self, batch: list[Sent], random: Random) -> list[Request]:
        gap = random.choice([*GAPS.values()])
        return await races.race(self.cluster, self._server, gap, *map(self.send, batch))

    async def pass_time(self, seconds: float) -> None:
        if self.cluster.engine.virtual:
            self.cluster.allow(self.cluster.now + 2 * max(self.idle_times))
            await self.cluster.pause(self._server)  # so that a periodic timer costs one step
            await asyncio.sleep(seconds)
            await self.cluster.resume(self._server)

    async def verify(self) -> None:
        if self.number % 2 == 0:
            self.log(f"{max(self.idle_times):g} s pass")
            await self.pass_time(max(self.idle_times))
        await super().verify()


async def walk_server(store: Store, walks: int) -> None:
    """Run walks of the server. If it confuses even the simplest rejections, other tests report that."""
    results = [await store.clerks[0].put("k", "a", version) for version in (1, 0, 0)]
    is_exact = results == [Result.MISSING, Result.APPLIED, Result.REJECTED]
    await run_walks(store.cluster, lambda n: _ServerWalk(store, n, is_exact), walks, steps=14)
