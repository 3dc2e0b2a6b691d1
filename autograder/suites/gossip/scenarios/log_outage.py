"""The scenario of a long partition, for the logs on several nodes."""

from __future__ import annotations

import asyncio

from autograder.suites.gossip.checks.log_contract import LogContract
from autograder.suites.gossip.checks.log_polls import POLL_LAG_AFTER_FAULT
from autograder.suites.gossip.harness.calls import attempt
from autograder.suites.gossip.harness.outages import long_outage
from autograder.suites.gossip.scenarios.log import RECOVERY_TIME, check_accepts_sends
from autograder.suites.support.scenarios.scripts import log_step, script
from autograder.testkit import Run

_KEYS = [f"{number} outage" for number in range(6)]  # so that each node owns some


async def check_long_outage(run: Run) -> None:
    """Check that nodes accept sends after a long partition, and return those acknowledged during it."""
    cluster, isolated = run.cluster, run.nodes[0]
    with script(cluster):
        log_step(cluster, f"{isolated.id} receives sends during a long partition")
        async with long_outage(cluster, isolated):
            sends = ({"type": "send", "key": key, "msg": 1} for key in _KEYS)
            await asyncio.gather(*(attempt(cluster, isolated, body) for body in sends))
        await asyncio.sleep(RECOVERY_TIME)
        await check_accepts_sends(run)
        await asyncio.sleep(POLL_LAG_AFTER_FAULT - RECOVERY_TIME)
        await LogContract(cluster, POLL_LAG_AFTER_FAULT).check_state(overdue=True)
