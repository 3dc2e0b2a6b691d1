"""Tests of a clerk's throughput and of the number of requests per operation."""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Awaitable, Callable
from functools import partial

from autograder.suites.kv import requirements as req
from autograder.suites.kv.harness.store import RETRIED, STALE, finish, start
from autograder.suites.support.clerks.versioned_clerk import Clerk, Result
from autograder.testkit import Cluster, Requirement, enforces, hardening, points, rules

_COUNTED = 40  # gets and puts whose requests are counted
MIN_RATE = 50  # operations per second for one clerk without losses; each takes about 0.7 ms
FAST_RATE = 200  # the same, for a hardened clerk after an outage
EXTRA_DELAY = 0.0044  # seconds added to each message, so that a round trip takes just under 10 ms
OUTAGE = 10.0  # seconds
SECONDS = 20.0
MIN_LOSSY_RATE = 1.5  # operations per second for one clerk if every tenth message is lost
ENOUGH = 30  # operations after which a measurement ends early


@points(1)
@enforces(3)
async def test_one_request_is_enough(cluster: Cluster) -> None:
    """When no messages are lost, each get and each put takes one request, even if replies take 9 ms."""
    store = await start(cluster)
    [clerk] = store.clerks
    for version in range(_COUNTED):
        if version == _COUNTED - 10:  # by now, an adaptive timeout is short
            cluster.network.rule(rules.delay(EXTRA_DELAY, EXTRA_DELAY))
        await clerk.must_put("x", str(version), version, *RETRIED)
        await clerk.must_get("x", str(version), version + 1)
    gets, puts = store.requests("get"), store.requests("put")
    req.ONE_REQUEST.check(
        max(gets, puts) <= _COUNTED,
        f"{_COUNTED} gets and {_COUNTED} puts together sent {gets} Get and {puts} Put requests",
    )


@points(1)
@enforces(3)
async def test_pace(cluster: Cluster) -> None:
    """When no messages are lost, a clerk completes at least 50 sequential operations per second."""
    store = await start(cluster)
    [clerk] = store.clerks
    await _check_pace(cluster, "puts and gets", partial(_put_and_get, clerk))
    await _check_pace(cluster, "rejected puts and gets", partial(_fail_three_ways, clerk))


async def _check_pace(
    cluster: Cluster,
    what: str,
    step: Callable[[int], Awaitable[None]],
    rate: int = MIN_RATE,
    requirement: Requirement = req.PACE,
) -> None:
    """Repeat a step until its operations are on schedule, for which a slow starter has a second."""
    begin, before = cluster.now, len(cluster.history)
    for n in range(rate):
        await step(n)
        done, taken = len(cluster.history) - before, cluster.now - begin
        if done >= ENOUGH and taken <= done / rate + 0.01:
            return
        requirement.check(
            done < rate,
            f"{done} {what} took {taken:.2f} s with no message lost; the limit is 1 s",
        )


async def _put_and_get(clerk: Clerk, version: int) -> None:
    await clerk.must_put(clerk.id, str(version), version)
    await clerk.must_get(clerk.id, str(version), version + 1)


async def _fail_three_ways(clerk: Clerk, n: int) -> None:
    for key, version in ((clerk.id, 0), ("missing", 1)):
        await clerk.must_put(key, str(n), version, *STALE, Result.MISSING)
    await clerk.must_miss("missing")


@hardening(1)
@enforces(3)
async def test_pace_on_an_unreliable_network(cluster: Cluster) -> None:
    """After an outage, a clerk does 3 operations in 2 s at 10% loss, and 200 per second without loss."""
    store = await start(cluster, clerks=2)
    getter, putter = store.clerks
    await putter.must_put("x", "a", 0)
    with cluster.network.isolate(store.server.id):
        both = asyncio.gather(getter.must_get("x", "a", 1), putter.must_put("y", "0", 0, *RETRIED))
        await asyncio.sleep(OUTAGE)
    await finish(both, "both operations return after the partition heals")
    for clerk in store.clerks:
        rule = lose_every_tenth()
        cluster.network.rule(rule, among={clerk.address}, what="every tenth message is lost")
    gets, puts = await asyncio.gather(
        count_operations(cluster, lambda _: getter.must_get("x", "a", 1)),
        count_operations(
            cluster, lambda n: putter.must_put("y", f"{n}", n, Result.APPLIED, Result.MAYBE)
        ),
    )
    req.LOSSY_PACE.check(
        min(gets, puts) >= SECONDS * MIN_LOSSY_RATE,
        f"one clerk completed {gets} gets in {SECONDS:g} s, and the other clerk {puts} puts; "
        f"expected at least {SECONDS * MIN_LOSSY_RATE:g} each",
    )
    if cluster.engine.virtual:
        cluster.network.heal()
        for clerk in store.clerks:
            step = partial(_put_and_get, clerk)
            await _check_pace(cluster, "later puts and gets", step, FAST_RATE, req.FAST_PACE)


async def count_operations(cluster: Cluster, operation: Callable[[int], Awaitable[object]]) -> int:
    """Repeat an operation for `SECONDS`, but at most `ENOUGH` times, and return the count."""
    done, end = 0, cluster.now + SECONDS
    while cluster.now < end and done < ENOUGH:
        done += 1
        await operation(done)
    return done


def lose_every_tenth() -> rules.Rule:
    """Return a rule that drops every tenth message and delays the others."""
    numbers = itertools.count(1)
    return rules.chain(
        lambda message, random: rules.PASS if next(numbers) % 10 else rules.LOST,
        rules.delay(0, rules.SHORT_DELAY),
    )
