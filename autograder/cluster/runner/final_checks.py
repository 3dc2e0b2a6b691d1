"""The end of every run: heal the network, wait, and verify the final state.

A harness calls `verify_at_end` when it starts its nodes, so that no test can forget a safety rule.
"""

from __future__ import annotations

import sys
from collections.abc import Awaitable, Callable, Iterable
from contextlib import nullcontext
from functools import partial
from typing import TypeVar

from autograder.cluster.cluster import Cluster
from autograder.cluster.runner.audits import audit

ItemT = TypeVar("ItemT")


def verify_at_end(
    cluster: Cluster, verify: Callable[[], Awaitable[None]], *, is_audit: bool = True
) -> None:
    """Call `verify` on a healed cluster, after the test has returned.

    `verify` must accept any state that a test leaves behind, such as a crashed node or a pending
    operation. It must not need code that students write only in a later step of the lab.

    Final checks run only if the test's module or one of its packages sets `FINAL_CHECKS = True`, because
    other code may use a harness in ways that they do not expect. The innermost setting decides. It is
    true for the built-in suites and for an instructor's own lab.

    Args:
        cluster: The test's cluster.
        verify: A coroutine function that raises `AssertionError` if the final state is wrong.
        is_audit: In a built-in suite, whether a failure costs points only in the tests of its rule.
    """

    async def heal_and_verify() -> None:
        cluster.trace.script[:] = ["the test ends its faults, and checks the final state"]
        await heal(cluster)
        with audit(cluster) if is_audit else nullcontext():
            await verify()

    cluster.trace.final_checks.append(heal_and_verify)


def wants_final_checks(test: Callable[..., object]) -> bool:
    """Return the value of the marker `FINAL_CHECKS` that applies to a test."""
    name = str((test.func if isinstance(test, partial) else test).__module__)
    while name and not hasattr(sys.modules.get(name), "FINAL_CHECKS"):
        name = name.rpartition(".")[0]
    return bool(name and sys.modules[name].FINAL_CHECKS)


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
