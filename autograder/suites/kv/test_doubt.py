"""Tests of `Maybe`, which a clerk may raise only for a put that it has retried."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from itertools import product
from random import Random

from autograder.suites.kv import requirements as req
from autograder.suites.kv.checks.calls import TIGHT_LIMITS
from autograder.suites.kv.harness.attempts import Attempt
from autograder.suites.kv.harness.store import (
    CLERK,
    RECOVERY_LIMIT,
    RETRIED,
    STALE,
    Store,
    finish,
    start_clerks,
)
from autograder.suites.kv.scenarios.generated import overlap_calls
from autograder.suites.support.clerks.cancellation import CANCELABLE, call_and_cancel
from autograder.suites.support.clerks.versioned_clerk import Clerk, Result
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.stores.fake_store import FakeStore
from autograder.testkit import (
    Cluster,
    First,
    Message,
    enforces,
    hardening,
    is_reply,
    is_request,
    points,
    rules,
)

SMALL_DELAY = 0.002  # seconds within which a message arrives
LATE = 1.2  # seconds; longer than the first timeout that the handout recommends
_LONG_REFUSAL = (Attempt.UNAVAILABLE,) * 55  # more attempts than a clerk may make in a second
FAILED_ATTEMPTS = (Attempt.UNAVAILABLE, Attempt.REQUEST_LOST, Attempt.REPLY_LOST)


@points(5)
@enforces(4)
async def test_lost_refusal(cluster: Cluster) -> None:
    """A put whose rejection is lost raises `Maybe`, because the clerk can't tell whether it was applied.

    A put whose rejection arrives does not.
    """
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    await clerk.must_put("x", "a", 0)
    await store.check_plain_rejection(clerk, "x")
    for version in (0, 2):
        with cluster.network.rule(First(1, is_reply)):
            await clerk.must_put("x", "b", version, Result.MAYBE)
        await clerk.must_get("x", "a", 1)


@points(5)
@enforces(4)
async def test_overtaken_put(cluster: Cluster) -> None:
    """A put raises `Maybe` if its first request is lost or delayed and another put is applied first.

    Without such a fault, it raises `PreconditionFailed`.
    """
    store = await start_clerks(cluster, clerks=2)
    one, two = store.clerks
    await two.must_put("x", "old", 0)
    await store.check_plain_rejection(one, "x")
    for version, theirs in enumerate(("mine", "theirs"), 1):  # an equal value proves nothing
        lost = First(1, is_request)
        cluster.network.rule(lost)
        put = asyncio.create_task(one.must_put("x", "mine", version, Result.MAYBE))
        await finish(lost.reached.wait(), f"{one.id} sends a request")
        await two.must_put("x", theirs, version)
        await put
        await one.must_get("x", theirs, version + 1)
    late = OvertakenByRetry()  # a clerk whose first timeout is longer than `LATE` receives PutOk
    with cluster.network.rule(late, what=late.what):
        put = asyncio.create_task(one.must_put("y", "mine", 0, Result.MAYBE, Result.APPLIED))
        what = f"the server replies to {one.id}'s first put"
        await finish(late.rejected.wait(), what, LATE + RECOVERY_LIMIT)
        await asyncio.sleep(SMALL_DELAY)
    await put


class OvertakenByRetry:
    """A network rule that delays a put's first attempt until a retry has been applied.

    The first attempt's rejection is the only reply that is delivered. `rejected` is set when it is sent.
    """

    what = "the first request is delayed, and only its reply is delivered"

    def __init__(self) -> None:
        self.rejected = asyncio.Event()
        self._first: int | None = None

    def __call__(self, message: Message, random: Random) -> Sequence[float]:
        if message.in_reply_to is not None:
            if message.in_reply_to != self._first:
                return rules.LOST
            self.rejected.set()
        elif self._first is None:
            self._first = message.msg_id
            return (LATE,)
        return rules.PASS


@points(2)
@enforces(2, 4)
async def test_missing_key_at_a_retry(cluster: Cluster) -> None:
    """A retried put of a missing key raises `KeyDoesNotExist` or `Maybe`, and doesn't create the key."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    for fits in (is_request, is_reply):
        with cluster.network.rule(First(2, fits)):
            await clerk.must_put("x", "a", 1, Result.MISSING, Result.MAYBE)
        await clerk.must_miss("x")
    await clerk.must_put("x", "a", 0)


@points(3)
@enforces(2, 3, 4)
@enforces(section="What must always hold")
async def test_doubt_ends_with_its_put(cluster: Cluster) -> None:
    """Each call of a clerk has its own outcome, even if an earlier one was equal or was retried."""
    store = await start_clerks(cluster, clerks=2)
    clerk = store.clerks[0]
    with cluster.network.rule(First(2, is_reply)):
        await clerk.must_put("x", "a", 0, Result.MAYBE)
    await clerk.must_put("x", "a", 0, Result.REJECTED)
    await clerk.must_put("x", "b", 2, Result.REJECTED)
    await clerk.must_put("y", "b", 2, Result.MISSING)
    await store.clerks[1].must_put("x", "c", 1)
    await clerk.must_put("x", "b", 2)
    store.audit_clerks(req.NO_MAYBE_WITHOUT_RETRY, req.RIGHT_REJECTION)


@points(3)
@enforces(4)
async def test_clerks_of_one_node_are_apart(cluster: Cluster) -> None:
    """One clerk's timeouts don't affect the outcomes of other clerks on the same node."""
    store = await start_clerks(cluster, clerks=3, processes=1)
    one, two, three = store.clerks
    await three.must_put("y", "a", 0)
    usual = await store.check_plain_rejection(three, "y")
    cluster.network.rule(First(4, is_put_of_x), what="the next 4 puts of x are lost")
    puts = [asyncio.create_task(clerk.put("x", clerk.id, 0)) for clerk in (one, two)]
    for n in range(30):
        if all(put.done() for put in puts):
            break
        await three.must_put("y", "b", 0, Result.REJECTED, usual)
        await three.must_get("y", "a", 1)
        await asyncio.sleep(0.02 * 1.1**n)
    await asyncio.gather(*puts)
    store.audit_clerks()


@hardening(2)
@enforces(3, 4)
@enforces(section="What must always hold")
async def test_shared_clerk(cluster: Cluster) -> None:
    """If several tasks use one clerk concurrently, each call has its own outcome."""
    store = await start_clerks(cluster, clerks=2)
    await overlap_calls(store)
    store.audit_clerks(req.NO_MAYBE_WITHOUT_RETRY, req.RIGHT_REJECTION)
    await _check_get_during_a_retry(store)
    await _check_equal_puts(store.clerks[0])


async def _check_get_during_a_retry(store: Store) -> None:
    """Begin a get after a put has returned, while the reply to an earlier get is still in flight."""
    network, (clerk, writer) = store.cluster.network, store.clerks
    await writer.must_put("z", "old", 0)
    late = First(1, lambda message: message.type == "get_ok", delays=(0.3,))
    network.rule(late, what="the next get_ok is delayed by 0.3 s")
    with network.rule(First(2, is_request)):  # so that a clerk with backoff waits that long
        earlier = asyncio.create_task(clerk.get("z"))
        await finish(late.reached.wait(), "the server replies to a get", 3 * RECOVERY_LIMIT)
    await writer.must_put("z", "new", 1, *RETRIED)
    with network.rule(First(1, is_request)):
        await clerk.must_get("z", "new", 2)
    await earlier


async def _check_equal_puts(clerk: Clerk) -> None:
    twins = await asyncio.gather(clerk.put("w", "same", 0), clerk.put("w", "same", 0))
    if {*twins} != {Result.APPLIED, Result.REJECTED}:
        broken = req.ONE_WINNER if {*twins} == {Result.APPLIED} else req.RIGHT_ERROR
        raise broken.broken(
            f"{clerk.id}: of two equal puts at the same time, "
            f"one {twins[0].value} and one {twins[1].value}; "
            "expected one to succeed and the other to raise PreconditionFailed",
            [clerk.session.last],
        )


@hardening(2)
@enforces(1, 3, 4)
async def test_busy_server(cluster: Cluster) -> None:
    """After `Unavailable`, a clerk raises an accurate error or retries, neither too late nor too often."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    await clerk.must_put("x", "a", 0)
    scripts = [(Attempt.UNAVAILABLE,), *product(FAILED_ATTEMPTS, repeat=2)]
    if cluster.engine.virtual:
        scripts += _LONG_REFUSAL, (Attempt.REPLY_LOST, *_LONG_REFUSAL)
    for n in cluster.rounds(len(scripts)):
        clerk.timeout = len(scripts[n]) * TIGHT_LIMITS.interval + 1
        cluster.allow(cluster.now + 3 * clerk.timeout)
        with store.scripted(scripts[n]):
            await clerk.outcome_of("put", f"{n}", "a", 0)
        with store.scripted(scripts[n]):
            await clerk.outcome_of("get", "x")
    store.audit_clerks()
    store.audit_retries(TIGHT_LIMITS)


@hardening(1)
@enforces(3, 4)
@needs_virtual_time
async def test_canceled_calls(cluster: Cluster) -> None:
    """If the application cancels a call, the clerk's later operations still have accurate outcomes."""
    server = FakeStore(cluster)
    [session] = await cluster.clients(1, CANCELABLE, clerk=CLERK, server=server.id)
    [clerk] = Store(cluster, server, [Clerk(cluster, session)]).clerks
    for version in range(0, 10, 2):
        with cluster.network.cut({server.id}, {clerk.address}):
            await call_and_cancel(cluster, session, "put", "x", "canceled", version)
            await call_and_cancel(cluster, session, "get", "x")
        await clerk.must_put("x", "stale", version, *STALE)
        await clerk.must_put("x", "next", version + 1)
        await clerk.must_get("x", "next", version + 2)


def is_put_of_x(message: Message) -> bool:
    """Return whether a message is a put of the key "x"."""
    return message.type == "put" and b'"key":"x"' in bytes(message.line)
