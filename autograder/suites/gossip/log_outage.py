"""The scenario of a long partition, for the logs on several nodes."""

from __future__ import annotations

import asyncio

from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.log_polls import diagnose_missing, poll_all
from autograder.suites.gossip.log_scenarios import RECOVERY_TIME, check_accepts_sends
from autograder.suites.gossip.outages import long_outage
from autograder.testing import Run

_KEYS = [f"{number} outage" for number in range(6)]  # so that each node owns some
_POLL_LAG = 10.0  # seconds after a fault until polls must return every message


async def check_long_outage(run: Run) -> None:
    """Check that nodes accept sends after a long partition, and return those acknowledged during it."""
    cluster, [isolated, other, *_] = run.cluster, run.nodes
    async with long_outage(cluster, isolated):
        sends = (cluster.call(isolated, {"type": "send", "key": key, "msg": 1}) for key in _KEYS)
        outcomes = await asyncio.gather(*sends, return_exceptions=True)
    await asyncio.sleep(RECOVERY_TIME)
    await check_accepts_sends(run)
    acknowledged = [key for key, end in zip(_KEYS, outcomes, strict=True) if isinstance(end, dict)]
    if acknowledged:
        await asyncio.sleep(_POLL_LAG - RECOVERY_TIME)
    for key in acknowledged:
        polled = await poll_all(cluster, other, key)
        if polled != [1]:
            requirement = (
                req.OWN_OFFSET if polled else await diagnose_missing(cluster, other, key, 1)
            )
            raise requirement.broken(
                f"polls of {other.id} returned {polled} for the key {key!r} ten seconds after a long "
                f"partition; expected [1], which {isolated.id} had acknowledged during the partition",
                involved=[other.id, isolated.id],
            )
