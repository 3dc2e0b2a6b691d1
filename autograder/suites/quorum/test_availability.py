"""Tests with replicas that are down or unreachable, and with an unreliable network."""

from __future__ import annotations

import asyncio
from bisect import bisect_left

from autograder.suites.quorum import requirements as req
from autograder.suites.quorum.harness.fakes import EMPTY, Entry
from autograder.suites.quorum.harness.store import (
    CANCEL_AFTER,
    FAST,
    MAX_REQUEST_RATE,
    MAX_RETRY_INTERVAL,
    STOP_LIMIT,
    THREE,
    Clerk,
    Pending,
    Sizes,
    Store,
    sizes,
    start,
    start_clerks,
)
from autograder.suites.quorum.scenarios.conditions import HISTORIES, Case, new_case
from autograder.suites.quorum.scenarios.workload import run_during
from autograder.suites.support.operations.rates import first_gap
from autograder.testkit import (
    GAPS,
    Cluster,
    cases,
    enforces,
    hardening,
    pairwise,
    points,
    rules,
    variants,
)

OUTAGE = 12.0  # seconds
PAUSE = 300.0  # further seconds of an outage, which pass while the client is paused
MANY_RETRIES = 1_030  # after which a timeout that doubles each time overflows a float
MISSED_PUTS = 130  # enough to reach a likely limit on a clerk's open calls
SLACK = 0.1  # seconds that a clerk may need in addition to a limit

# An operation, and the type of its requests that reach no quorum.
STALLS = {
    "a get's Query lacks a quorum": (("get", "x"), "query"),
    "a put's Query lacks a quorum": (("put", "x", "a"), "query"),
    "a put's Store lacks a quorum": (("put", "x", "b"), "store"),
    "a get's Store lacks a quorum": (("get", "x"), "store"),
}
ORDERS = {"it is canceled, and then a reply arrives": False, "it is canceled after a reply": True}


def begin_after_partial_put(store: Store, clerk: Clerk, arguments: tuple[str, ...]) -> Pending:
    """Start an operation on x, whose newest entry is on n1 alone, so that a get must write it back."""
    counter, _ = max(store.monitor.entries("x"), default=EMPTY).timestamp
    store.seed("x", {"n1": Entry((counter + 1, "writer-p"), "partial")})
    return clerk.begin(*arguments)


async def miss_many_puts(case: Case) -> None:
    """Run a stream of puts that one replica never receives."""
    with case.store.only(case.ids[:-1]):
        for number in range(MISSED_PUTS):
            await case.clerk.begin("put", case.key, f"v{number}").result(FAST)
        await asyncio.sleep(MAX_RETRY_INTERVAL)


@points(5)
@enforces(6)
@variants(size=sizes((3, 2, 2), (5, 3, 3)))
async def test_minority_down(cluster: Cluster, size: Sizes) -> None:
    """While any minority of the replicas is down, each operation returns within 0.2 seconds."""
    store = await start_clerks(cluster, size)
    histories = [(label or "a new key", history) for label, history in HISTORIES.items()]
    histories.append((f"a replica misses {MISSED_PUTS} puts", miss_many_puts))
    for history in cases(cluster, dict(histories[size != THREE :: 2])):  # half for each size
        await history(case := new_case(store, store.clerks))
        for number in cluster.rounds(size.n):
            down = (case.ids * 2)[number : number + size.n // 2]
            with cluster.network.isolate(*down):
                for operation in (("put", case.key, f"v{number}"), ("get", case.key)):
                    await case.clerk.begin(*operation).result(FAST)
    store.check()


@points(2)
@enforces(6)
async def test_replica_fails_between_phases(cluster: Cluster) -> None:
    """An operation returns promptly even if a replica that answered its `Query` misses its `Store`."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    with store.only(["n1", "n2"], "query"), store.only(["n2", "n3"], "store"):
        await clerk.begin("put", "x", "a").result(FAST)
        await clerk.begin("get", "x").result(FAST)
    store.check()


@points(3)
@enforces(4, 7)
async def test_retries_during_an_outage(cluster: Cluster) -> None:
    """Without a quorum, an operation never gives up, and it returns once a quorum is reachable."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    for arguments, type in cases(cluster, STALLS):
        with store.only(["n1"], type), store.only(["n1", "n2"], "query"):
            operation = begin_after_partial_put(store, clerk, arguments)
            although = f"only n1 could receive its {type.capitalize()}"
            await operation.must_wait(although, "a second replica", OUTAGE)
            await cluster.pause(clerk.member)
            await asyncio.sleep(PAUSE)
            await cluster.resume(clerk.member)
            await operation.must_wait(although, "a second replica", FAST)
        await operation.result(when="once all replicas are reachable")
    store.check()


@hardening(1)
@enforces(7)
async def test_pace_of_retries(cluster: Cluster) -> None:
    """Without a quorum, an operation retries at least every 2 s and at most 50 times per second."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    for arguments, type in cases(cluster, STALLS):
        await asyncio.sleep(STOP_LIMIT + SLACK)  # earlier operations have stopped sending
        begin, first_event = cluster.now, len(cluster.trace.events)
        with store.only(["n1"], type), store.only(["n1", "n2"], "query"):
            operation = begin_after_partial_put(store, clerk, arguments)
            although = f"only n1 could receive its {type.capitalize()}"
            for seconds in (1.0, OUTAGE - 1.0):  # a flood fails after one second
                await operation.must_wait(although, "a second replica", seconds)
                check_pace(store, begin, first_event, silent=["n2", "n3"])
        await operation.result(when="once all replicas are reachable")
    await outlast_many_retries(cluster)


async def outlast_many_retries(cluster: Cluster) -> None:
    """Check that a put neither gives up nor slows down. One replica keeps the messages few."""
    await asyncio.sleep(STOP_LIMIT + SLACK)  # earlier operations have stopped sending
    store = Store(cluster, Sizes(1, 1, 1))
    [clerk] = await store.add_clerks(1)
    cluster.allow(cluster.now + 2 * MANY_RETRIES * MAX_RETRY_INTERVAL)
    with store.only([], "store"):
        put, sent = clerk.begin("put", "y", "a"), 0
        while sent < MANY_RETRIES:
            begin, first_event = cluster.now, len(cluster.trace.events)
            await put.must_wait("no replica could receive its Store", "W = 1 replica", OUTAGE)
            check_pace(store, begin, first_event, silent=store.ids)
            sent += len([*store.requests(first_event)])
    await put.result(when="once its replica is reachable")


def check_pace(store: Store, begin: float, first_event: int, silent: list[str]) -> None:
    """Check the rate of requests since `begin`, and the intervals of those to the silent replicas."""
    for id in store.ids:
        times = [time for time, sent in store.requests(first_event) if sent.dest == id]
        peak = max((bisect_left(times, t + 1.0) - n for n, t in enumerate(times)), default=0)
        if peak > MAX_REQUEST_RATE + 1:
            raise req.RATE.broken(
                f"one operation sent {id} {peak} requests in one second; the limit is {MAX_REQUEST_RATE}",
                involved=[id],
            )
        pause, end = first_gap([begin, *times, store.cluster.now], MAX_RETRY_INTERVAL + SLACK)
        if id in silent and pause:
            raise req.RESENDS_OFTEN.broken(
                f"a waiting operation sent no request to {id} for {pause:.1f} s; "
                f"expected a retry at least every {MAX_RETRY_INTERVAL:g} s",
                moment=end,
                involved=[id],
            )


@hardening(2)
@enforces(5, 7)
async def test_finished_operations_stop_sending(cluster: Cluster) -> None:
    """A clerk stops retrying within 5 s after an operation has returned or has been canceled."""
    store = await start_clerks(cluster, clerks=0)
    impatient, clerk = await store.add_tasks(2)
    with store.only(["n1", "n2"]):
        await clerk.put("x", "a")
        await clerk.get("x")
        await check_silence(store, "returned")
        for (arguments, type), is_last, gap in cases(cluster, pairwise(STALLS, ORDERS, GAPS)):
            await cancel_at_a_reply(store, impatient, arguments, type, is_last, gap)
            await clerk.get("x")
        await check_silence(store, "ended")
    for arguments, type in cases(cluster, STALLS):
        with store.only(["n1"], type), store.only(["n1", "n2"], "query"):
            operation = begin_after_partial_put(store, impatient, arguments)
            await asyncio.sleep(CANCEL_AFTER)
            await operation.cancel()
            await check_silence(store, "was canceled")


async def cancel_at_a_reply(
    store: Store, clerk: Clerk, arguments: tuple[str, ...], type: str, is_last: bool, gap: int
) -> None:
    """Cancel an operation in the step in which the reply arrives that completes one of its quorums."""
    cluster = store.cluster
    with cluster.network.hold(lambda sent: (sent.src, sent.type) == ("n2", f"{type}_ok")) as reply:
        operation = begin_after_partial_put(store, clerk, arguments)
        await asyncio.sleep(FAST)
    async with cluster.one_step(clerk.member, gap):
        if is_last:
            reply.release()
        canceling = asyncio.create_task(operation.cancel())
        await asyncio.sleep(0.001)
        reply.release()
    await canceling


async def check_silence(store: Store, ending: str) -> None:
    """Check that no request is sent later than `STOP_LIMIT` from now."""
    end, first_event = store.cluster.now, len(store.cluster.trace.events)
    await asyncio.sleep(STOP_LIMIT + 2 * MAX_RETRY_INTERVAL)
    for time, message in store.requests(first_event):
        if time > end + STOP_LIMIT + SLACK:
            raise req.STOPS.broken(
                f"the clerk sent {message.dest} a {message.type.capitalize()} {time - end:.1f} s after "
                f"its last operation {ending}; expected no request after {STOP_LIMIT:g} s",
                involved=[message.src, message.dest],
                moment=round(time * 1e6),
            )


@points(4)
@enforces(3, 4, 5, 7)
@enforces(section="What must always hold")
async def test_unreliable_network(cluster: Cluster) -> None:
    """The store is linearizable although messages are lost, late and repeated, and links fail."""
    store = await start(cluster, Sizes(4, 2, 3), clerks=4)

    async def fail_links() -> None:
        while True:
            clerk = cluster.random.choice(store.clerks)
            with store.only(cluster.random.sample(store.ids, 3), sender=clerk):
                await asyncio.sleep(0.3)

    cluster.network.unreliable()
    cluster.network.rule(rules.duplicate(0.1))
    await run_during(store, fail_links(), seconds=20.0, times=12)
