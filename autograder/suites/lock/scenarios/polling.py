"""Helpers for the tests of `lock` and `lease` in which a client polls for a long time."""

from __future__ import annotations

import asyncio

from autograder.suites.lock.scenarios.schedule import Schedule
from autograder.suites.lock.scenarios.sweeps import lose_races
from autograder.suites.support.scenarios.scripts import script
from autograder.testkit import Cluster, Member, Requirement


async def skip_polling(cluster: Cluster, seconds: float, *processes: Member) -> None:
    """Pause processes for `seconds`, which is much cheaper to simulate than their polling."""
    for process in processes:
        await cluster.pause(process)
    await asyncio.sleep(seconds)
    for process in processes:
        await cluster.resume(process)


async def check_rate_after_races(schedule: Schedule, most: int, requirement: Requirement) -> None:
    """Check that a client that has lost many races sends at most `most` requests per second."""
    with script(schedule.cluster):
        await lose_races(schedule)
        await _check_rate(schedule, most, requirement)
        await schedule.finish()


async def check_rate_after_maybe(schedule: Schedule, most: int, requirement: Requirement) -> None:
    """Check the rate of a client whose rejected put raised `Maybe`, and leave it waiting.

    Its call bypasses the harness, because other tests check the outcome.
    """
    loser, rival, _ = schedule.clients
    with script(schedule.cluster):
        schedule.log(f"{loser.id} calls acquire")
        call = schedule.cluster.sessions[0].invoke("acquire", schedule.name)
        asyncio.gather(call, return_exceptions=True)
        await schedule.until(lambda: schedule.held(loser), schedule.limit)
        await schedule.deliver(loser, 2)
        async with schedule.healed(rival):
            await schedule.call(rival, "acquire")
        await schedule.deliver(loser, 2)
        await _check_rate(schedule, most, requirement)
        schedule.close()


async def _check_rate(schedule: Schedule, most: int, requirement: Requirement) -> None:
    waiter = schedule.clients[0]
    schedule.log(f"{waiter.id} polls a store that replies promptly")
    async with schedule.healed(*schedule.clients):
        with requirement.checking(at_fault=waiter.id):
            await schedule.store.check_request_rate(most, 1.25, waiter.member.id)
