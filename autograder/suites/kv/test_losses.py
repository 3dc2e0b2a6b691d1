"""Tests that drop specific requests and replies, and check the clerk's retries and outcomes."""

from __future__ import annotations

import asyncio

from autograder.suites.kv.checks.calls import CORE_LIMITS, TIGHT_LIMITS
from autograder.suites.kv.harness.store import OUTAGE, RETRIED, finish, start_clerks
from autograder.suites.support.clerks.versioned_clerk import Result
from autograder.suites.support.marks import needs_virtual_time
from autograder.testkit import Cluster, First, enforces, hardening, is_reply, is_request, points

_LOSSES = 1, 2, 12  # in a row
_PATIENCE = (max(_LOSSES) + 1) * CORE_LIMITS.interval  # seconds for an operation with those losses
MANY = 200
VERY_MANY = 1_100  # enough retries to exceed the recursion limit or overflow a doubling timeout
_WARM_UP = 30  # operations after which an adaptive timeout is short


@points(3)
@enforces(3, 4)
async def test_lost_request(cluster: Cluster) -> None:
    """A put eventually succeeds, without `Maybe`, however many of its requests are lost."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    clerk.timeout = _PATIENCE
    for version, losses in enumerate(_LOSSES):
        with cluster.network.rule(First(losses, is_request)):
            await clerk.must_put("x", f"after {losses}", version)
        await clerk.must_get("x", f"after {losses}", version + 1)


@points(6)
@enforces(4)
async def test_lost_reply(cluster: Cluster) -> None:
    """If one or more replies to a put are lost, the put is applied once and the clerk raises `Maybe`."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    clerk.timeout = _PATIENCE
    for version, losses in enumerate(_LOSSES):
        with cluster.network.rule(First(losses, is_reply)):
            await clerk.must_put("x", f"after {losses}", version, Result.MAYBE)
        await clerk.must_get("x", f"after {losses}", version + 1)


@points(3)
@enforces(4)
async def test_lost_request_and_reply(cluster: Cluster) -> None:
    """A put that loses its first request and the reply to its retry raises `Maybe` and is applied once."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    cluster.network.rule(First(1, is_request))
    cluster.network.rule(First(1, is_reply))
    await clerk.must_put("x", "a", 0, Result.MAYBE)
    await clerk.must_get("x", "a", 1)


@points(3)
@enforces(3, 4)
async def test_lost_get(cluster: Cluster) -> None:
    """A get whose requests or replies are lost still returns the value or raises `KeyDoesNotExist`."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    for version, fits in enumerate((is_request, is_reply) * 2):
        with cluster.network.rule(First(3, fits)):
            await clerk.must_miss("y")
        await clerk.must_put("x", str(version), version)
        with cluster.network.rule(First(2, fits)):
            await clerk.must_get("x", str(version), version + 1)


@hardening(4)
@enforces(3, 4)
@needs_virtual_time
async def test_two_hundred_losses(cluster: Cluster) -> None:
    """A clerk retries neither too late nor too often, and reports the usual outcome after 1,100 losses."""
    cluster.allow(2 * (VERY_MANY + MANY) * TIGHT_LIMITS.interval)
    store = await start_clerks(cluster, clerks=2)
    getter, putter = store.clerks
    getter.timeout = putter.timeout = (VERY_MANY + 1) * TIGHT_LIMITS.interval
    with cluster.network.rule(First(1, is_request)):
        usual = await putter.must_put("y", "a", 0, *RETRIED)
    with cluster.network.rule(First(VERY_MANY, is_request)):
        await putter.must_put("x", "a", 0, Result.APPLIED, usual)
    with cluster.network.rule(First(MANY, is_reply)):
        await putter.must_put("x", "b", 1, Result.MAYBE)
    with cluster.network.rule(First(VERY_MANY, is_request)):
        await getter.must_get("x", "b", 2)
    store.audit_clerks()
    store.audit_retries(TIGHT_LIMITS)


@points(2)
@enforces(3)
async def test_silent_server_is_not_hammered(cluster: Cluster) -> None:
    """While the server is unreachable, a clerk keeps retrying and sends at most 200 requests per second."""
    store = await start_clerks(cluster, clerks=2)
    getter, putter = store.clerks
    await putter.must_put("x", "a", 0)
    for version in range(_WARM_UP):
        await getter.must_get("x", "a", 1)
        await putter.must_put("z", "a", version)
    with cluster.network.isolate(getter.address):
        await putter.must_put("x", "b", 1)
    cut = cluster.network.isolate(store.endpoint.id)
    get = asyncio.create_task(getter.must_get("x", "b", 2))
    put = asyncio.create_task(putter.must_put("y", "a", 0, *RETRIED))
    await store.check_rate_during_outage("get", "put")
    for type, task in (("get", get), ("put", put)):
        if task.done():
            task.result()  # its own failure explains the silence
        store.check_retry_interval(type, OUTAGE)
    cut.remove()
    both = asyncio.gather(get, put)
    await finish(both, "both operations return after the partition heals")
