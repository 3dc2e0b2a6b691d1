"""The end of random faults that have stalled an operation.

Random faults can hit any number of attempts in a row, so no deadline is safe while they last. A test
that waits for operations therefore ends such faults well before its deadline. A correct program then
recovers, and a stuck one still fails.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from autograder.testkit import Cluster


def end_after_stall(cluster: Cluster, end: Callable[[], None], limit: float) -> asyncio.Task[None]:
    """Start a task that calls `end` once an operation has used half of its `limit` of seconds."""

    async def watch() -> None:
        waited = 0.0
        while waited < limit / 2:
            await asyncio.sleep(max(1.0, limit / 2 - waited))
            pending = (each.invoked / 1e6 for each in cluster.history if each.returned is None)
            waited = cluster.now - min(pending, default=cluster.now)
        end()

    return asyncio.create_task(watch())
