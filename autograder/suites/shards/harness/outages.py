"""A long outage that costs few steps, because the waiting node is paused between its attempts."""

from __future__ import annotations

from autograder.suites.support.groups.scripted_group import skip_time
from autograder.suites.support.operations.requests import Request
from autograder.testkit import Cluster, Member

_PAUSES = 220  # each ends a timeout or a sleep, so they allow over a hundred attempts
_ROUND_TRIP = 0.002  # seconds
_PAUSE_TIME = 20  # seconds


async def outlast(cluster: Cluster, member: Member, operation: Request) -> None:
    """Wait until a blocked operation gives up, or is past any likely deadline or limit on attempts."""
    cluster.allow(cluster.now + 4 * _PAUSES * _PAUSE_TIME)
    for _ in range(_PAUSES if cluster.engine.virtual else 1):
        if await operation.ends_within(_ROUND_TRIP):
            return
        await skip_time(cluster, _PAUSE_TIME, member)


async def await_backoff(cluster: Cluster, member: Member, operation: Request) -> None:
    """Wait until a node that has doubled its sleeps during `outlast` is awake."""
    for _ in range(3):
        if not await operation.ends_within(3):
            await skip_time(cluster, _PAUSES * _PAUSE_TIME / 2, member)
