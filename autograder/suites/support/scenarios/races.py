"""Races between a node's tasks: operations whose requests reach the node in a single step."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Awaitable, Iterator
from contextlib import contextmanager
from typing import Any

from autograder.testkit import Cluster, Member

_DELIVERY_TIME = 0.001  # seconds; longer than any message takes on a healthy link


async def race(cluster: Cluster, node: Member, gap: int, *operations: Awaitable[Any]) -> list[Any]:
    """Run operations so that `node` receives their requests in one step, and return their results.

    The requests arrive in the given order, and the last one `gap` turns of the node's event loop after
    the others; see `Cluster.one_step`.
    """
    tasks = []
    with closing_unstarted(*operations):
        async with cluster.one_step(node, gap):
            for operation in operations:
                tasks.append(asyncio.ensure_future(operation))
                await asyncio.sleep(_DELIVERY_TIME)
    return await asyncio.gather(*tasks)


@contextmanager
def closing_unstarted(*operations: Awaitable[Any]) -> Iterator[None]:
    """Close the coroutines that have not started if the block fails, or Python would warn about them."""
    try:
        yield
    except BaseException:
        for each in operations:
            if (
                inspect.iscoroutine(each)
                and inspect.getcoroutinestate(each) == inspect.CORO_CREATED
            ):
                each.close()
        raise
