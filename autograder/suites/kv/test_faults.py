"""Tests with a slow or paused server, crashed clients and malformed requests."""

from __future__ import annotations

import asyncio
from typing import Any

from msgspec import Raw

from autograder.suites.kv import requirements as req
from autograder.suites.kv.harness.store import RECOVERY_LIMIT, Store, start, start_server
from autograder.suites.support.clerks.versioned_clerk import (
    OPERATION_TIMEOUT,
    Clerk,
    Result,
    random_updates,
)
from autograder.suites.support.explanations.provoked import invalid_requests
from autograder.suites.support.operations.stalls import end_after_stall
from autograder.suites.support.scenarios.pauses import pause_points
from autograder.testkit import Cluster, First, Message, enforces, points, rules, within
from labs.node import MalformedRequest, NotSupported, PreconditionFailed, RPCError

MALFORMED: tuple[dict[str, Any], ...] = (
    {"type": "get"},
    {"type": "get", "key": 7},
    {"type": "put", "key": "x", "value": "b"},
    {"type": "put", "key": "x", "value": None, "version": 1},
    {"type": "put", "key": "x", "value": "b", "version": "1"},
    {"type": "put", "key": "x", "value": "b", "version": 1.5},
    {"type": "put", "key": ["x"], "value": "b", "version": 1},
    {"type": "put", "key": "x", "value": Raw(b'"\xff\xfe"'), "version": 1},
    {"type": "put", "key": "x", "value": Raw(b"[" * 500 + b"]" * 500), "version": 1},
    {"type": "put", "key": "x", "value": "b", "version": Raw(b"1e999999")},
)


@points(2)
@enforces(3)
@enforces(section="What must always hold")
async def test_slow_server(cluster: Cluster) -> None:
    """Operations finish and are linearizable, even if each step of the server takes up to 0.3 s."""
    store = await start(cluster, clerks=4)
    cluster.slow(store.server, 0.3)
    end_after_stall(cluster, lambda: cluster.slow(store.server, 0), OPERATION_TIMEOUT)
    await asyncio.gather(*(random_updates(cluster, clerk, 6) for clerk in store.clerks))
    await store.verify()


@points(2)
@enforces(3, 4)
async def test_paused_server(cluster: Cluster) -> None:
    """Puts finish and are applied at most once, wherever the server or a client is paused for a while."""
    store = await start(cluster, clerks=4)
    await cluster.pause(store.server)
    puts = [asyncio.create_task(put_once(clerk)) for clerk in store.clerks]
    await asyncio.sleep(4)
    await cluster.resume(store.server)
    await within(RECOVERY_LIMIT, asyncio.gather(*puts), "all puts return after the server resumes")
    for clerk in store.clerks:
        await store.clerks[0].must_get(clerk.id, "a", 1)
    for node in (store.server, store.clerks[0].member):
        for point in pause_points(cluster, limit=4):
            key = f"{node.id} {point.number}"
            first = asyncio.create_task(_update(store.clerks[0], key))
            async with point.paused(node.id, during=first, within=RECOVERY_LIMIT):
                second = asyncio.create_task(_update(store.clerks[1], key))
                await asyncio.sleep(1)
            await asyncio.gather(first, second)
            store.check()


async def _update(clerk: Clerk, key: str) -> None:
    entry = await clerk.get(key)
    await clerk.put(key, clerk.id, entry.version if entry else 0)
    await clerk.get(key)


async def put_once(clerk: Clerk) -> None:
    """Create a key that only this clerk puts, and then race for a key that all clerks put."""
    await clerk.must_put(clerk.id, "a", 0, Result.APPLIED, Result.MAYBE)
    await clerk.must_put("all", clerk.id, 0, Result.APPLIED, Result.MAYBE, Result.REJECTED)


@points(2)
@enforces(section="What must always hold")
async def test_killed_clients(cluster: Cluster) -> None:
    """A put whose client crashes is applied at most once, and the other clients make progress."""
    store = await start(cluster, clerks=4, processes=4)
    await asyncio.gather(
        crash_during_put(cluster, store.clerks[0], arrives=False),
        crash_during_put(cluster, store.clerks[1], arrives=True),
        random_updates(cluster, store.clerks[2], 8, "xy"),
        random_updates(cluster, store.clerks[3], 8, "xy"),
    )
    await store.verify()


async def crash_during_put(cluster: Cluster, clerk: Clerk, arrives: bool) -> None:
    """Crash a client right after it sends a put, which is delivered only if `arrives` is true."""
    delays = rules.PASS if arrives else rules.LOST
    sent = First(1, lambda message: is_put_by(clerk, message), delays)
    cluster.count_rounds()  # a minimized run must keep the rounds that lead to the put
    with cluster.network.rule(sent, what=f"{clerk.id} crashes at its next put"):
        work = asyncio.create_task(random_updates(cluster, clerk, 3, "xy"))
        await within(RECOVERY_LIMIT, sent.reached.wait(), f"{clerk.id} sends a put")
        await cluster.crash(clerk.member)
    await asyncio.gather(work, return_exceptions=True)


def is_put_by(clerk: Clerk, message: Message) -> bool:
    """Return whether a message is a put from this clerk's process."""
    return message.type == "put" and message.src == clerk.member.id


@points(2)
@enforces(2)
async def test_nonsense(cluster: Cluster) -> None:
    """A malformed or unknown request, or a negative version, gets the right error and has no effect."""
    store = await start_server(cluster)
    [clerk] = store.clerks
    await clerk.must_put("x", "a", 0)
    for body in MALFORMED:
        await expect_error(cluster, store, body, MalformedRequest)
    await expect_error(cluster, store, {"type": "delete", "key": "x"}, NotSupported)
    negative_version = {"type": "put", "key": "x", "value": "b", "version": -1}
    await expect_error(cluster, store, negative_version, PreconditionFailed)
    await clerk.must_get("x", "a", 1)


async def expect_error(
    cluster: Cluster, store: Store, body: dict[str, Any], error: type[RPCError]
) -> None:
    """Send the server a request, which it must reject with `error`."""
    try:
        with invalid_requests(store.server):
            reply = await cluster.call(store.server, body)
    except RPCError as rejection:
        reply = f"{type(rejection).__name__} ({rejection.text})"
        if isinstance(rejection, error):
            return
    raise req.REJECTS_INVALID.broken(
        f"the server replied to {body} with {reply}; expected {error.__name__}"
    )
