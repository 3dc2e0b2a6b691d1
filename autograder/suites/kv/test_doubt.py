"""Tests of `Maybe`, which a clerk may raise only for a put that it has retried."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from itertools import product
from random import Random
from typing import Any

from autograder.checkers import MAYBE
from autograder.suites.kv import requirements as req
from autograder.suites.kv.attempts import Attempt, ScriptedAttempts, expected_outcome
from autograder.suites.kv.harness import (
    CALLER,
    CLERK,
    RECOVERY_LIMIT,
    RETRIED,
    STALE,
    Store,
    start_clerks,
)
from autograder.suites.kv.walks import (
    CONTRACT,
    WITH_REFUSALS,
    BusyWalk,
    CancelingWalk,
    ConcurrentWalk,
    walk_clerks,
)
from autograder.suites.support.clerk_contract import Breach
from autograder.suites.support.clerk_walk import CANCELABLE
from autograder.suites.support.fake_store import FakeStore
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.versioned_clerk import MAX_RETRY_INTERVAL, Clerk, Result
from autograder.testing import (
    Cluster,
    First,
    Message,
    enforces,
    is_reply,
    is_request,
    optional,
    points,
    rules,
    within,
)
from labs.node import RPCError

SMALL_DELAY = 0.002  # seconds within which a message arrives
LATE = 1.2  # seconds; longer than the first timeout that the handout recommends
_SLOW_RETRIES = 600.0  # seconds for ten attempts, even if the backoff has no limit
FAILED_ATTEMPTS = (Attempt.UNAVAILABLE, Attempt.REQUEST_LOST, Attempt.REPLY_LOST)


@points(3)
@enforces(4)
async def test_lost_refusal(cluster: Cluster) -> None:
    """A put whose rejection is lost raises `Maybe`, because the clerk can't tell whether it was applied."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    await clerk.must_put("x", "a", 0)
    for version in (0, 2):
        with cluster.network.rule(First(1, is_reply)):
            await clerk.must_put("x", "b", version, Result.MAYBE)
        await clerk.must_get("x", "a", 1)


@points(3)
@enforces(4)
async def test_overtaken_put(cluster: Cluster) -> None:
    """A put raises `Maybe` if its first request is lost or delayed and another put is applied first."""
    store = await start_clerks(cluster, clerks=2)
    one, two = store.clerks
    await two.must_put("x", "old", 0)
    lost = First(1, is_request)
    cluster.network.rule(lost)
    put = asyncio.create_task(one.must_put("x", "mine", 1, Result.MAYBE))
    await within(RECOVERY_LIMIT, lost.reached.wait(), f"{one.id} sends a request")
    await two.must_put("x", "theirs", 1)
    await put
    await one.must_get("x", "theirs", 2)
    late = OvertakenByRetry()  # a clerk whose first timeout is longer than `LATE` receives PutOk
    with cluster.network.rule(late, what=late.what):
        put = asyncio.create_task(one.must_put("y", "mine", 0, Result.MAYBE, Result.APPLIED))
        await within(
            LATE + RECOVERY_LIMIT,
            late.rejected.wait(),
            f"the server replies to {one.id}'s first put",
        )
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
async def test_doubt_ends_with_its_put(cluster: Cluster) -> None:
    """Each call of a clerk has its own outcome, even if another one is equal, concurrent or retried."""
    store = await start_clerks(cluster, clerks=2, processes=1)
    for _ in cluster.rounds(1):  # which a minimized run may skip
        await _check_later_and_equal_puts(cluster, store.clerks[0])
    also = Breach.MAYBE_WITHOUT_RETRY, Breach.WRONG_REJECTION
    await walk_clerks(store, 24, also, walk=ConcurrentWalk)


async def _check_later_and_equal_puts(cluster: Cluster, clerk: Clerk) -> None:
    with cluster.network.rule(First(2, is_reply)):
        await clerk.must_put("x", "a", 0, Result.MAYBE)
    await clerk.must_put("x", "b", 0, Result.REJECTED)
    for version in (2, -1):
        await clerk.must_put("x", "b", version, Result.REJECTED)
        await clerk.must_put("y", "b", version, Result.MISSING)
    twins = await asyncio.gather(clerk.put("w", "same", 0), clerk.put("w", "same", 0))
    if {*twins} != {Result.APPLIED, Result.REJECTED}:
        raise req.DOCUMENTED_OUTCOME.broken(
            f"{clerk.id}: of two equal puts at the same time, "
            f"one {twins[0].value} and one {twins[1].value}; "
            "expected one to succeed and the other to raise PreconditionFailed",
            [clerk.session.last],
        )


@points(3)
@enforces(4)
async def test_clerks_of_one_node_are_apart(cluster: Cluster) -> None:
    """One clerk's timeouts don't affect the outcomes of other clerks on the same node."""
    store = await start_clerks(cluster, clerks=3, processes=1)
    one, two, three = store.clerks
    await three.must_put("y", "a", 0)
    three.tolerates_maybe = await three.must_put("y", "b", 0, *STALE) is Result.MAYBE
    cluster.network.rule(First(4, is_put_of_x), what="the next 4 puts of x are lost")
    puts = [asyncio.create_task(clerk.put("x", clerk.id, 0)) for clerk in (one, two)]
    for n in range(30):
        if all(put.done() for put in puts):
            break
        await three.must_put("y", "b", 0, Result.REJECTED)
        await three.must_get("y", "a", 1)
        await asyncio.sleep(0.02 * 1.1**n)
    results = sorted(result.value for result in await asyncio.gather(*puts))
    expected = sorted(result.value for result in (Result.APPLIED, Result.MAYBE))
    req.DOCUMENTED_OUTCOME.check(
        results == expected
        or ({*results} == {Result.MAYBE.value} and store.requests("put_ok") == 2),
        f"of two puts with the same version, one {' and one '.join(results)}; "
        "expected one to succeed and the other to raise Maybe",
    )


@points(2)
@enforces(3)
async def test_clerks_of_different_servers(cluster: Cluster) -> None:
    """A clerk calls its own server, even if the process has another clerk for a different server."""
    store = await start_clerks(cluster, program=CALLER)
    [caller] = store.clerks
    await caller.must_put("x", "a", 0)
    await caller.must_get("x", "a", 1)


@points(2)
@enforces(3, 4)
async def test_busy_server(cluster: Cluster) -> None:
    """After `Unavailable`, a clerk raises an accurate error or retries, neither too late nor too often."""
    server = FakeStore(cluster)
    store = await start_clerks(cluster, server=server)
    [clerk] = store.clerks
    also = await _breaches_to_report(cluster, store) if cluster.engine.virtual else set()
    await clerk.must_put("x", "a", 0)
    scripts = [(Attempt.UNAVAILABLE,), *product(FAILED_ATTEMPTS, repeat=2)]
    for n in cluster.rounds(len(scripts)):
        script = scripts[n]
        clerk.timeout = len(script) * MAX_RETRY_INTERVAL + 1
        await check_attempts(
            cluster, clerk, ScriptedAttempts(server, script), "put", f"{n}", "a", 0
        )
        await check_attempts(cluster, clerk, ScriptedAttempts(server, script), "get", "x")
    await walk_clerks(store, 10, also, WITH_REFUSALS, BusyWalk)


async def _breaches_to_report(cluster: Cluster, store: Store) -> set[Breach]:
    """Omit the breaches that occur even without `Unavailable`, because other tests report them."""
    [clerk] = store.clerks
    also = {Breach.HIGH_RATE, Breach.LONG_PAUSE, Breach.MAYBE_AFTER_SUCCESS}
    clerk.timeout = _SLOW_RETRIES
    with cluster.network.rule(First(9, is_request)):
        if await clerk.must_put("y", "a", 0, *RETRIED) is Result.MAYBE:
            also.remove(Breach.MAYBE_AFTER_SUCCESS)
    with cluster.network.rule(First(9, is_request)):
        await clerk.must_get("y", "a", 1)
    if max(map(store.longest_pause, ("get", "put"))) > MAX_RETRY_INTERVAL + 0.1:
        also.remove(Breach.LONG_PAUSE)
    return also


@optional
@enforces(3, 4)
@needs_virtual_time
async def test_canceled_calls(cluster: Cluster) -> None:
    """If the application cancels a call, the clerk's later operations still have accurate outcomes."""
    server = FakeStore(cluster)
    [session] = await cluster.clients(1, CANCELABLE, clerk=CLERK, server=server.id)
    store = Store(cluster, server, [Clerk(cluster, session)])
    await walk_clerks(store, 10, contract=replace(CONTRACT, cancels=True), walk=CancelingWalk)


async def check_attempts(
    cluster: Cluster, clerk: Clerk, rule: ScriptedAttempts, name: str, *args: Any
) -> None:
    """Run an operation whose attempts follow `rule`, and check the outcome that the clerk reports."""
    reply = None if name == "put" else ["a", 1]
    with cluster.network.rule(rule, what=rule.what):
        outcome = await clerk.outcome_of(name, *args)
    if expected := expected_outcome(rule.so_far, outcome, reply):
        attempts = ", then one that ".join(attempt.value for attempt in rule.so_far)
        when = f"after an attempt that {attempts}" if attempts else "without sending a request"
        raise req.DOCUMENTED_OUTCOME.broken(
            f"{clerk.id}: {when}, its {name} {describe_outcome(outcome)}; expected {expected}",
            [clerk.session.last],
        )


def describe_outcome(outcome: Any) -> str:
    """Describe an operation's result or error, for example as "raised Maybe"."""
    if not isinstance(outcome, RPCError):
        return "returned normally" if outcome is None else f"returned {outcome}"
    if outcome.code == MAYBE:
        return "raised Maybe"
    return f"raised {type(outcome).__name__} ({outcome})"


def is_put_of_x(message: Message) -> bool:
    """Return whether a message is a put of the key "x"."""
    return message.type == "put" and b'"key":"x"' in bytes(message.line)
