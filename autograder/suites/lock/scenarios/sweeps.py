"""The generated scenarios of `lock` and `lease`, which interrupt a call at each of its messages."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial
from itertools import product

from autograder.cluster import seeds
from autograder.suites.lock.requirements import PROGRESS_LIMIT, REPLIES
from autograder.suites.lock.scenarios.schedule import ALL, Schedule
from autograder.suites.support.scenarios.scripts import script
from autograder.testkit import Cluster, within

NewSchedule = Callable[[], Schedule]
_POINTS = 10  # the most messages of one call that a sweep tries
_LOST_RACES = 25
_LONG_PAUSE = 25.0  # seconds; more than twice the usual duration of a lease
_LONGEST_TIMEOUT = 700.0  # seconds within which a call that has a timeout runs out of attempts


async def sweep(
    cluster: Cluster,
    new: NewSchedule,
    method: str,
    interrupt: Callable[[Schedule], Awaitable[None]],
    rival_after: int | None = None,
) -> None:
    """Stop the first client's call at each of its messages in turn. Do nothing in real time.

    Args:
        cluster: The cluster.
        new: The factory of each round's schedule.
        method: "acquire" or "release".
        interrupt: The rest of the scenario, which must end the schedule.
        rival_after: If set, the second client calls `acquire` after this many messages of the call,
            and the sweep starts there.
    """
    for point in cluster.rounds(_POINTS if cluster.engine.virtual else 0):
        with script(cluster):
            schedule = new()
            client, rival, _ = schedule.clients
            if method == "release":
                await schedule.complete(client, "acquire")
            else:
                await schedule.use_before(seeds.stream(cluster.seed, "past", point))
            if rival_after is not None:
                await schedule.call(client, method, rival_after)
                await schedule.call(rival, "acquire")
            await schedule.call(client, method, point)
            only_polls = point and rival in schedule.holders and not schedule.held(client)
            is_last = only_polls or client not in schedule.pending
            await interrupt(schedule)
        if is_last:
            return


async def sweep_pauses(cluster: Cluster, new: NewSchedule) -> None:
    """Pause a client at each message of `acquire` and of `release`, while a rival uses the lock."""
    for method, rival_leaves in product(("acquire", "release"), (False, True)):
        await sweep(cluster, new, method, partial(_pause, rival_leaves))


async def _pause(rival_leaves: bool, schedule: Schedule) -> None:
    client, rival, _ = schedule.clients
    schedule.log(f"{client.id} is paused")
    await schedule.cluster.pause(client.member)
    await schedule.wait(_LONG_PAUSE)
    await schedule.outwait(rival)
    if rival_leaves and rival in schedule.holders:
        await schedule.call(rival, "release")
    schedule.log(f"{client.id} resumes")
    await schedule.cluster.resume(client.member)
    await schedule.finish()


async def sweep_timeouts(cluster: Cluster, new: NewSchedule) -> None:
    """Delay each message of a call for minutes. If the call retries, let the retry overtake it."""
    retries = False

    async def delay(overtakers: int, schedule: Schedule) -> None:
        nonlocal retries
        client = schedule.clients[0]
        await schedule.wait(_LONGEST_TIMEOUT)
        if len(held := schedule.held(client)) > 1:
            retries = True
            await schedule.deliver(client, overtakers)
            if held[0] in schedule.network.messages:
                schedule.log(f"the oldest delayed message of {client.id} arrives")
                await schedule.deliver_message(held[0])
        await schedule.finish()

    for overtakers, method in product((2, 0, 1, 3, ALL), ("acquire", "release")):
        if retries or overtakers == 2:
            await sweep(cluster, new, method, partial(delay, overtakers))


async def sweep_cancellations(cluster: Cluster, new: NewSchedule) -> None:
    """Cancel an acquire at each message, alone or behind a rival, and then use its object again."""
    for method, rival_after in product(("release", "acquire"), (None, 0)):
        await sweep(cluster, new, "acquire", partial(_cancel, method, 0), rival_after)
    await sweep(cluster, new, "acquire", partial(_cancel, "acquire", 2))
    await sweep(cluster, new, "acquire", _cancel_after_handover, rival_after=0)
    await sweep_canceled_races(cluster, new)


async def sweep_canceled_races(cluster: Cluster, new: NewSchedule) -> None:
    """Cancel an acquire at each message after a rival has overtaken its put."""
    for method in ("release", "acquire"):
        await sweep(cluster, new, "acquire", partial(_cancel, method, 0), rival_after=2)


async def _cancel(method: str, head_start: int, schedule: Schedule) -> None:
    """Cancel the acquire, give a background cleanup a head start of some messages, and call `method`."""
    client, rival, _ = schedule.clients
    await schedule.cancel(client)
    if client in schedule.pending:  # its cleanup may have a timeout
        await schedule.wait(PROGRESS_LIMIT + 1)
    await schedule.deliver(client, ALL if client in schedule.pending else head_start)
    await schedule.call(client, method)
    if not schedule.holders:
        await schedule.call(rival, "acquire")
    await schedule.call(client, method)
    await schedule.wait(schedule.expiry / 5 or _LONG_PAUSE)  # a cleanup may start late
    await schedule.finish()


async def _cancel_after_handover(schedule: Schedule) -> None:
    _, rival, third = schedule.clients
    for holder in (third, rival):
        if holder in schedule.holders:
            await schedule.call(holder, "release")
    await schedule.call(third, "acquire")
    await _cancel("release", 0, schedule)


async def lose_races(schedule: Schedule) -> None:
    """Let a rival take a turn just before each put of an acquire arrives, and keep the last turn."""
    cluster, (loser, rival, _) = schedule.cluster, schedule.clients
    held, delay = schedule.network.messages, 0.0

    async def reach_put() -> None:
        while loser in schedule.pending and [each.type for each in held] != ["put"]:
            if held:
                await schedule.deliver_message(held[0])
            await schedule.until(lambda: held or loser not in schedule.pending, PROGRESS_LIMIT)

    await schedule.call(loser, "acquire", 0)
    what = f"{loser.id} tries to acquire the free {schedule.kind} {schedule.name!r}"
    for remaining in reversed(range(_LOST_RACES)):
        with schedule.requirements.ACQUIRES.checking():
            await within(schedule.limit + REPLIES * delay, reach_put(), what)
        began, steps = cluster.now, len(cluster.trace.script)
        await schedule.call(rival, "acquire")
        if remaining and rival in schedule.holders:
            await schedule.call(rival, "release")
        if schedule.holders or rival in schedule.pending or not held:
            return
        delay = cluster.now - began
        del cluster.trace.script[steps:]
        schedule.log(f"{rival.id} acquires and releases just before {loser.id}'s put arrives")
        await schedule.deliver_message(held[0])
