"""Tests on a network that loses, delays, reorders and duplicates messages, or has one-way links."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from random import Random

from autograder.suites.kv import requirements as req
from autograder.suites.kv.harness.store import (
    RETRIED,
    STALE,
    finish,
    start,
    start_clerks,
    start_server,
)
from autograder.suites.support.clerks.versioned_clerk import (
    OPERATION_TIMEOUT,
    Result,
    random_updates,
)
from autograder.suites.support.operations.stalls import end_after_stall
from autograder.testkit import (
    Cluster,
    First,
    Message,
    enforces,
    is_reply,
    points,
    rules,
)

ROUNDS = 75
LATENCIES = (0.5, 0.2, 0.04)  # one-way delays in seconds
DELAYED = 6  # messages of each operation; later ones are fast, so a fixed timeout works too


@points(5)
@enforces(4)
@enforces(section="What must always hold")
async def test_unreliable_network(cluster: Cluster) -> None:
    """On an unreliable network, a lone client's put is applied exactly once, even if it raises `Maybe`."""
    store = await start(cluster)
    [clerk] = store.clerks
    end_after_stall(cluster, cluster.network.unreliable().remove, OPERATION_TIMEOUT)
    for version, n in enumerate(cluster.rounds(ROUNDS)):
        await clerk.must_put("x", str(n), version, *RETRIED)
        await clerk.must_get("x", str(n), version + 1)
    with cluster.network.rule(First(1, is_reply)):  # the loop may have lost no put's reply
        await clerk.must_put("y", "a", 0, *RETRIED)
    await clerk.must_get("y", "a", 1)


@points(5)
@enforces(section="What must always hold")
async def test_unreliable_network_and_many_clients(cluster: Cluster) -> None:
    """On an unreliable network, the operations of many clients are linearizable."""
    store = await start(cluster, clerks=5)
    end_after_stall(cluster, cluster.network.unreliable().remove, OPERATION_TIMEOUT)
    await asyncio.gather(*(random_updates(cluster, clerk, 20) for clerk in store.clerks))
    await store.verify()


@points(4)
@enforces(section="What must always hold")
async def test_late_replies(cluster: Cluster) -> None:
    """The operations of many clients are linearizable, even if most replies are delayed by up to 2.4 s."""
    store = await start(cluster, clerks=4)
    end_after_stall(cluster, cluster.network.long_reordering().remove, OPERATION_TIMEOUT)
    await asyncio.gather(*(random_updates(cluster, clerk, 8) for clerk in store.clerks))
    await store.verify()


@points(2)
@enforces(section="What must always hold")
async def test_reply_to_an_earlier_call(cluster: Cluster) -> None:
    """A late reply is not used for a later call."""
    store = await start(cluster)
    [clerk] = store.clerks
    await clerk.must_put("x", "old", 0)
    late = First(1, lambda message: message.type == "get_ok", delays=(10.0,))
    cluster.network.rule(late, what="the next get_ok is delayed by 10 s")
    await clerk.must_get("x", "old", 1)
    await clerk.must_put("x", "new", 1)
    await asyncio.sleep(9.9 - cluster.now)
    with cluster.network.rule(rules.delay(0.0, 0.04), what="messages take up to 40 ms"):
        for _ in range(20):
            if cluster.now < 10.1:
                await clerk.must_get("x", "new", 2)


@points(2)
@enforces(1, 2)
async def test_duplicates(cluster: Cluster) -> None:
    """Duplicate gets and replies have no effect: every put with the current version is applied."""
    store = await start_server(cluster, clerks=2)
    cluster.network.rule(duplicate_gets_and_replies, what="gets and replies are duplicated")
    for version in range(20):
        writer, reader = cluster.random.sample(store.clerks, 2)
        await writer.must_put("x", str(version), version)
        await writer.must_put("x", "refused", version, Result.REJECTED)
        await reader.must_get("x", str(version), version + 1)


@points(1)
@enforces(4)
async def test_far_server(cluster: Cluster) -> None:
    """A slow reply alone does not make a put raise Maybe, if it was sent once and rejected."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    await clerk.must_put("x", "a", 0)
    await store.check_plain_rejection(clerk, "x")
    for seconds in LATENCIES:
        slow = First(DELAYED, lambda message: True, delays=(seconds,))
        with cluster.network.rule(slow, what=f"the next {DELAYED} messages take {seconds:g} s"):
            await clerk.must_put("x", "refused", 0, *STALE)
    store.audit_clerks(req.NO_MAYBE_WITHOUT_RETRY)
    await clerk.must_get("x", "a", 1)


@points(3)
@enforces(3, 4)
async def test_server_hears_and_is_not_heard(cluster: Cluster) -> None:
    """A put is applied once and raises `Maybe` if all replies to its clerk are lost for three seconds."""
    store = await start(cluster, clerks=2)
    one, two = store.clerks
    cut = cluster.network.cut({store.server.id}, {one.member.id})
    put = asyncio.create_task(one.must_put("x", "a", 0, Result.MAYBE))
    await asyncio.sleep(1)
    await two.must_get("x", "a", 1)
    await two.must_put("x", "b", 1)
    await asyncio.sleep(2)
    cut.remove()
    await finish(put, f"{one.id}'s put returns after replies reach it again")
    await one.must_get("x", "b", 2)


@points(2)
@enforces(3, 4)
async def test_server_is_heard_and_does_not_hear(cluster: Cluster) -> None:
    """A put whose requests are lost for three seconds is then applied, if no other put came first."""
    store = await start(cluster, clerks=2)
    one, two = store.clerks
    cut = cluster.network.cut({one.member.id}, {store.server.id})
    put = asyncio.create_task(one.must_put("x", "a", 0, *RETRIED))
    await asyncio.sleep(3)
    await two.must_miss("x")
    cut.remove()
    await finish(put, f"{one.id}'s put returns after the link to the server heals")
    await two.must_get("x", "a", 1)


def duplicate_gets_and_replies(message: Message, random: Random) -> Sequence[float]:
    """Deliver gets and replies twice. The network of this lab never duplicates a put."""
    if is_reply(message) or message.type == "get":
        return 0.0, random.uniform(0.0, 0.02)
    return rules.PASS
