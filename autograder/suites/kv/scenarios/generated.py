"""Generated scenarios: random requests for a server, and every overlap of two calls of a clerk."""

from __future__ import annotations

import asyncio
from contextlib import nullcontext
from itertools import product
from random import Random
from typing import Any

from autograder.suites.kv.harness.attempts import Attempt
from autograder.suites.kv.harness.store import Store
from autograder.suites.support.clerks.versioned_clerk import Result
from autograder.suites.support.operations.pending import operation_name
from autograder.suites.support.operations.requests import Request
from autograder.suites.support.scenarios import races
from autograder.suites.support.scenarios.walks import run_walks
from autograder.suites.support.stores.server_walk import Sent, ServerWalk
from autograder.suites.support.stores.store_models import Command
from autograder.testkit import GAPS
from labs.node import RPCError

# The first call's attempts. The second call begins during the last of them.
_SCRIPTS = (
    (Attempt.REPLY_LATE,),
    (Attempt.REQUEST_LOST,),
    (Attempt.REPLY_LOST,),
    (Attempt.REQUEST_LOST, Attempt.REPLY_LATE),
    (Attempt.REPLY_LOST, Attempt.REPLY_LATE),
)
# Before each pair of calls, x has version 1 and y is missing.
_FIRST_CALLS: tuple[Command, ...] = ("get", "x"), ("put", "x", "b", 1), ("put", "x", "b", 0)
_SECOND_CALLS: tuple[Command, ...] = (
    ("get", "x"),
    ("get", "y"),
    ("put", "x", "c", 1),
    ("put", "x", "c", 2),
    ("put", "y", "c", 0),
)
_DELIVERY_TIME = 0.001  # seconds


async def overlap_calls(store: Store) -> None:
    """Run pairs of calls on the first clerk, while the second clerk writes. Check no outcome."""
    cluster, (clerk, writer) = store.cluster, store.clerks
    pairs = [*product(_FIRST_CALLS, _SCRIPTS, _SECOND_CALLS)]
    for n in cluster.rounds(len(pairs)):
        first, script, second = pairs[n]
        cluster.allow(cluster.now + 4 * clerk.timeout)
        await writer.put(f"x{n}", "a", 0)
        with store.scripted(script) as attempts:
            task = asyncio.create_task(clerk.outcome_of(*_numbered(first, n)))
            task.add_done_callback(lambda _: attempts.reached.set())
            await attempts.reached.wait()
            await asyncio.sleep(_DELIVERY_TIME)
            if first[0] == "get":  # so that a reply in flight is stale
                await writer.put(f"x{n}", "new", 1)
            # After a lone lost request, the second call loses one too, so that both calls retry.
            both_retry = script == (Attempt.REQUEST_LOST,)
            with store.scripted(script) if both_retry else nullcontext():
                await asyncio.gather(task, clerk.outcome_of(*_numbered(second, n)))


def _numbered(command: Command, number: int) -> Command:
    name, key, *others = command
    return name, f"{key}{number}", *others


class _ServerWalk(ServerWalk):
    idle_times = 0.2, 2, 70, 4_000
    repeats = 1, 4, 20

    def __init__(self, store: Store, number: int, exact_errors: bool) -> None:
        super().__init__(store.cluster, number)
        self.exact_errors = exact_errors
        self._server, self._invariants = store.server, store.invariants
        self._clerks = {clerk.id: clerk.session for clerk in store.clerks}

    async def send(self, sent: Sent) -> Request:
        clerk, name = self._clerks[sent.client], operation_name(sent.client, *sent.command)
        return Request(name, self._invoke(sent), lambda: [clerk.last])

    async def _invoke(self, sent: Sent) -> Any:
        try:
            result = await self._clerks[sent.client].invoke(*sent.command)
        except RPCError:
            self._invariants.check()
            raise
        self._invariants.check()
        return result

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
