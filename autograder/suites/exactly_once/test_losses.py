"""Tests with lost requests and lost replies."""

from __future__ import annotations

import asyncio
import math

from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.harness.fakes import OPERATION_TIMEOUT
from autograder.suites.exactly_once.harness.store import start, start_clerks
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.operations.rates import first_gap, send_times
from autograder.suites.support.operations.stalls import end_after_stall
from autograder.testkit import Cluster, enforces, hardening, points

# exceeds the recursion limit, and the number of times that a float can be doubled
VERY_MANY = 1_100
# seconds: the delay that a lost message may cause, plus the successful attempt
LOSS_LIMIT = 5.0 + 0.5


@points(2)
@enforces(2, 4)
async def test_lost_request(cluster: Cluster) -> None:
    """A clerk whose request is lost retries within five seconds."""
    store = await start_clerks(cluster)
    (clerk,) = store.clerks
    for n in range(3):
        store.lose_requests(1)
        await clerk.put("k", f"{n}", LOSS_LIMIT)
        store.lose_requests(1)
        await clerk.must_append("k", "!", f"{n}", LOSS_LIMIT)
        store.lose_requests(1)
        await clerk.must_get("k", f"{n}!", LOSS_LIMIT)


@points(5)
@enforces(2, 4)
async def test_lost_answer_to_a_put(cluster: Cluster) -> None:
    """A put whose replies were lost is not applied again after another clerk's put."""
    store = await start_clerks(cluster, 2)
    one, other = store.clerks
    with store.cut_replies(one):
        put = asyncio.ensure_future(one.put("k", "ours"))
        await store.wait_for_value(other, "k", "ours")
        await other.put("k", "other")
    await put
    await other.must_get("k", "other")


@points(6)
@enforces(2, 4)
@enforces(section="What must always hold")
async def test_lost_answer_to_an_append(cluster: Cluster) -> None:
    """An append whose replies were lost is applied once and still returns the old value."""
    store = await start_clerks(cluster, 2)
    one, other = store.clerks
    await one.put("k", "a")
    with store.cut_replies(one):
        append = asyncio.ensure_future(one.must_append("k", "b", old="a"))
        await store.wait_for_value(other, "k", "ab")
        await other.must_append("k", "c", old="ab")
    await append
    await other.must_get("k", "abc")


@hardening(3)
@enforces(4)
@needs_virtual_time
async def test_two_hundred_losses(cluster: Cluster) -> None:
    """A clerk keeps retrying at least every five seconds, even after hundreds of losses in a row."""
    store = await start_clerks(cluster, 2)
    one, other = store.clerks
    cluster.allow(3 * VERY_MANY * LOSS_LIMIT)
    store.lose_requests(VERY_MANY)
    store.lose_replies(100)
    await one.must_append("k", "a", old="", seconds=(VERY_MANY + 100) * LOSS_LIMIT)
    store.lose_requests(VERY_MANY // 4)
    await one.put("j", "a", VERY_MANY * LOSS_LIMIT)
    await one.must_get("k", "a")
    await other.put("k", "b")
    store.lose_requests(VERY_MANY)
    await one.must_get("k", "b", VERY_MANY * LOSS_LIMIT)
    store.lose_requests(1)
    await one.must_get("k", "b", LOSS_LIMIT)
    types = "append", "put", "get"  # together, because a write may also send a get
    times = sorted(time for type in types for time in send_times(cluster, type))
    pause, end = first_gap(times, math.nextafter(LOSS_LIMIT, 0))  # the limit itself is too long
    req.SHORT_RETRY_INTERVAL.check(
        not pause,
        f"a clerk waited {pause:.1f} s between two requests; the limit is 5 s",
        moment=end,
    )


@points(3)
@enforces(2, 4)
async def test_one_way_cuts(cluster: Cluster) -> None:
    """No operation is applied twice when links drop only the replies or only the requests."""
    store = await start_clerks(cluster, 3)

    async def cut() -> None:
        for n in range(12):
            with (store.cut_replies, store.cut_requests)[n % 2](*store.clerks):
                await asyncio.sleep(cluster.random.uniform(0.1, 1))
            await asyncio.sleep(cluster.random.uniform(0, 0.005))

    await asyncio.gather(store.append_concurrently(15, "k"), cut())


@points(4)
@enforces(2, 5)
async def test_unreliable_network(cluster: Cluster) -> None:
    """Each operation of five clerks is applied once, even if a tenth of all messages are lost."""
    end_after_stall(cluster, cluster.network.unreliable().remove, OPERATION_TIMEOUT)
    store = await start(cluster, 5)
    await store.append_concurrently(12, reads=True)


@points(4)
@enforces(2, 5)
async def test_unreliable_network_one_key(cluster: Cluster) -> None:
    """When five clerks append to one key, each string appears in it once, in its clerk's order."""
    end_after_stall(cluster, cluster.network.unreliable().remove, OPERATION_TIMEOUT)
    store = await start(cluster, 5)
    await store.append_concurrently(20, "k")
