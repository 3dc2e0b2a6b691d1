"""The scenarios of this lab for `autograder explore`."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from random import Random

from autograder.suites.quorum.checks.monitor import TIMESTAMPS, WRITE_BACK
from autograder.suites.quorum.harness.store import RECOVERY_LIMIT, Clerk, Store, start
from autograder.testkit import Cluster, Message, no_faults, rules, scenario

_MAX_FAULTS = 8
_SLOW = 0.008  # seconds; long enough for a get to see the put and for the next get to miss it


@scenario("drop", "delay", "duplicate", "crash", faults=1, max_faults=_MAX_FAULTS)
async def put_and_gets(cluster: Cluster) -> None:
    """One clerk's put is slow to reach two of three replicas, while another gets and puts the key.

    The history must be linearizable.
    """
    store = await start(cluster, clerks=2)
    writer, reader = store.clerks
    writer.timeout = reader.timeout = RECOVERY_LIMIT * (_MAX_FAULTS + 1)

    async def read_then_write() -> None:
        for _ in range(3):
            await reader.get("x")
        await reader.put("x", "b")

    _slow_stores(store, writer, except_to="n1")
    await asyncio.gather(writer.put("x", "a"), read_then_write())
    with no_faults(cluster):
        await writer.get("x")
    store.check()


@scenario("drop", "delay", "duplicate", "crash", faults=1, max_faults=_MAX_FAULTS)
async def concurrent_puts(cluster: Cluster) -> None:
    """Two puts choose the same counter and reach different replicas first, while a third clerk gets.

    The history must be linearizable, and each operation must have its quorums when it returns.
    """
    store = await start(cluster, clerks=0)
    one, two, reader = await store.add_clerks(3, processes=3)
    one.timeout = two.timeout = reader.timeout = RECOVERY_LIMIT * (_MAX_FAULTS + 1)

    async def read() -> None:
        await asyncio.sleep(_SLOW / 2)  # each put has reached one replica
        await reader.get("x")

    _slow_stores(store, one, except_to="n1")
    _slow_stores(store, two, except_to="n2")
    await asyncio.gather(one.put("x", "a"), two.put("x", "b"), read())
    with no_faults(cluster):
        for quorum in (["n1", "n3"], ["n2", "n3"]):
            with store.only(quorum, "query"):
                await reader.get("x")
    store.check(WRITE_BACK, TIMESTAMPS)


def _slow_stores(store: Store, writer: Clerk, except_to: str) -> None:
    def rule(message: Message, random: Random) -> Sequence[float]:
        is_put = message.src == writer.member.id and message.type == "store"
        return (_SLOW,) if is_put and message.dest != except_to else rules.PASS

    others = " and ".join(id for id in store.ids if id != except_to)
    store.cluster.network.rule(rule, what=f"{writer.id}'s stores to {others} are slow")
