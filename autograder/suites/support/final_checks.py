"""The end of every run: heal the network, wait, and verify the final state.

A harness calls `verify_at_end` when it starts its nodes, so that no test can forget a safety rule.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from contextlib import nullcontext
from typing import TypeVar

from autograder.cluster.runner.audits import audit
from autograder.suites.support.scripts import log_step
from autograder.testing import Cluster

ItemT = TypeVar("ItemT")


def verify_at_end(
    cluster: Cluster, verify: Callable[[], Awaitable[None]], *, is_audit: bool = True
) -> None:
    """Call `verify` on a healed cluster, after the test has returned.

    `verify` must accept any state that a test leaves behind, such as a crashed node or a pending
    operation. It must not need code that students write only in a later step of the lab.

    It runs in an `audit`. Pass `is_audit=False` if it decides whether the scenario itself succeeded.
    """

    async def heal_and_verify() -> None:
        cluster.trace.script.clear()
        log_step(cluster, "the test ends its faults, and checks the final state")
        await heal(cluster)
        with audit(cluster) if is_audit else nullcontext():
            await verify()

    cluster.trace.final_checks.append(heal_and_verify)


def spread(items: Iterable[ItemT], limit: int = 6) -> list[ItemT]:
    """Return at most `limit` distinct items to verify, evenly spaced from the first to the last."""
    distinct = [*dict.fromkeys(items)]
    if len(distinct) <= limit:
        return distinct
    return [distinct[n * (len(distinct) - 1) // (limit - 1)] for n in range(limit)]


async def heal(cluster: Cluster) -> None:
    """End all network faults, pauses and slowdowns. A crashed node stays down."""
    cluster.network.heal()
    cluster.network.stop_holding()
    for member in cluster.members.values():
        if member.slowness:
            cluster.slow(member, 0)
        await cluster.resume(member)
