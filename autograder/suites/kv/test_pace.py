"""Tests of a clerk's throughput and of the number of requests per operation."""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Awaitable, Callable

from autograder.suites.kv import requirements as req
from autograder.suites.kv.harness import RECOVERY_LIMIT, RETRIED, STALE, start, start_clerks
from autograder.suites.kv.walks import PaceWalk, walk_clerks
from autograder.suites.support.clerk_contract import Breach
from autograder.suites.support.versioned_clerk import Clerk, Result
from autograder.testing import Cluster, enforces, points, rules, within

OPERATIONS = 100
_COUNTED = 40  # gets and puts whose requests are counted
MIN_RATE = 200  # operations per second for one clerk without losses; each takes about 0.7 ms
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
        await clerk.must_put("x", str(version), version)
        await clerk.must_get("x", str(version), version + 1)
    gets, puts = store.requests("get"), store.requests("put")
    req.ONE_REQUEST.check(
        max(gets, puts) <= _COUNTED,
        f"{_COUNTED} gets and {_COUNTED} puts together sent {gets} Get and {puts} Put requests",
    )


@points(1)
@enforces(3)
async def test_pace(cluster: Cluster) -> None:
    """When no messages are lost, a clerk completes at least 200 sequential operations per second."""
    store = await start(cluster)
    [clerk] = store.clerks
    begin = cluster.now
    for version in range(OPERATIONS):
        await clerk.must_put("x", str(version), version)
        await clerk.must_get("x", str(version), version + 1)
    taken = cluster.now - begin
    req.PACE.check(
        taken * MIN_RATE <= 2 * OPERATIONS,
        f"{2 * OPERATIONS} operations took {taken:.2f} s with no message lost; "
        f"the limit is {2 * OPERATIONS / MIN_RATE:g} s",
    )
    begin, limit = cluster.now, 0.0
    for done in range(3, MIN_RATE + 3, 3):  # a clerk that starts slowly has a second to catch up
        await _fail_three_ways(clerk, "x")
        taken, limit = cluster.now - begin, done / MIN_RATE + 0.01
        if done >= ENOUGH and taken <= limit:
            return
    raise req.PACE.broken(
        f"{done} rejected puts and gets of a missing key took {taken:.2f} s with no message lost; "
        f"the limit is {limit:g} s"
    )


async def _fail_three_ways(clerk: Clerk, existing: str) -> None:
    for key, version in ((existing, 0), ("missing", 1)):
        await clerk.must_put(key, "a", version, *STALE, Result.MISSING)
    await clerk.must_miss("missing")


@points(1)
@enforces(3)
async def test_pace_on_an_unreliable_network(cluster: Cluster) -> None:
    """A clerk does 3 operations in 2 s if every tenth message is lost, and regains its pace afterward."""
    store = await start(cluster, clerks=2)
    getter, putter = store.clerks
    await putter.must_put("x", "a", 0)
    with cluster.network.isolate(store.server.id):
        both = asyncio.gather(getter.must_get("x", "a", 1), putter.must_put("y", "0", 0, *RETRIED))
        await asyncio.sleep(OUTAGE)
    await within(RECOVERY_LIMIT, both, "both operations return after the partition heals")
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
        store.check()
        cluster.trace.diagnoses.clear()  # they assume that every clerk calls this server
        cluster.network.heal()
        await _walk_for_pace(cluster)


async def _walk_for_pace(cluster: Cluster) -> None:
    """Check that a clerk returns to its pace after faults. Other tests report one that never had it."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    begin = cluster.now
    await clerk.must_put("z", "a", 0)
    await clerk.must_get("z", "a", 1)
    await _fail_three_ways(clerk, "z")
    also = {Breach.SLOW} if (cluster.now - begin) * MIN_RATE <= 5 else set()
    before = store.requests("get", "put")
    with cluster.network.rule(rules.delay(EXTRA_DELAY, EXTRA_DELAY)):
        await clerk.must_put("z", "b", 1, *RETRIED)
        await clerk.must_get("z", "b", 2)
    if store.requests("get", "put") == before + 2:
        also.add(Breach.EXTRA_REQUEST)
    await walk_clerks(store, 4, also, walk=PaceWalk)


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
