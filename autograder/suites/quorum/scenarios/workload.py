"""Random gets and puts on every clerk, while a test injects faults."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from typing import Any

from autograder.suites.quorum import requirements as req
from autograder.suites.quorum.checks.monitor import TIMESTAMPS, WRITE_BACK
from autograder.suites.quorum.harness.store import RECOVERY_LIMIT, Clerk, Store
from autograder.testkit import Cluster, within

_KEYS = "xy"


async def random_operations(cluster: Cluster, clerk: Clerk, times: int) -> None:
    """Run gets and puts of random keys. The puts of the last key have only two different values."""
    random = cluster.random
    plan = [(random.choice(_KEYS), random.random() < 0.4) for _ in range(times)]
    for number in cluster.rounds(times):
        key, is_put = plan[number]
        value = "ab"[number % 2] if key == _KEYS[-1] else f"{clerk.id}.{number}"
        await (clerk.put(key, value) if is_put else clerk.get(key))


async def run_during(
    store: Store, faults: Coroutine[Any, Any, None], seconds: float, times: int
) -> None:
    """Run random operations on every clerk while the coroutine `faults` runs, and check the history.

    The faults end after `seconds` at the latest, so that no operation can time out by bad luck.
    """
    cluster = store.cluster
    for clerk in store.clerks:
        clerk.timeout = seconds + RECOVERY_LIMIT
    work = asyncio.gather(*(random_operations(cluster, clerk, times) for clerk in store.clerks))
    nemesis = asyncio.create_task(faults)
    await asyncio.wait([work], timeout=seconds)
    nemesis.cancel()
    await asyncio.wait([nemesis])
    if not nemesis.cancelled():
        nemesis.result()
    cluster.network.heal()
    await cluster.restart(*(replica for replica in store.replicas if not replica.running))
    with req.RESENDS.checking():
        await within(times * store.clerks[0].timeout, work, "all operations return")
    await check_final_values(store)


async def check_final_values(store: Store) -> None:
    """Get the keys of `random_operations`, and check the whole history."""
    for key in _KEYS:
        await store.clerks[0].get(key)
    store.check(WRITE_BACK, TIMESTAMPS)
