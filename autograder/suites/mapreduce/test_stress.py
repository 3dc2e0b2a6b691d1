"""Many faults at once."""

from __future__ import annotations

import asyncio

from autograder.suites.mapreduce.harness.faults import RandomCrashes
from autograder.suites.mapreduce.harness.inputs import few_words
from autograder.suites.mapreduce.harness.job import new_job
from autograder.suites.support.marks import needs_crash_points
from autograder.testkit import Cluster, enforces, hardening, points, rules

MAX_EXTRA_DELAY = 10.0  # seconds, added to about a third of the calls
EXIT_GRACE = 120.0  # seconds; an exit that is merely late costs points only in `test_end.py`


@points(6)
@enforces(5, 7)
@needs_crash_points
async def test_workers_crash(cluster: Cluster) -> None:
    """The job completes and all nodes exit, although workers are slow and are killed at random."""
    job = new_job(cluster, few_words(cluster))
    await job.start(3, wild=MAX_EXTRA_DELAY, map=0.5)
    lost = await job.begun("map")
    await cluster.crash(job.worker(lost.node))  # random crashes alone can spare every task
    await job.kill_at_random(20, workers=3, wild=MAX_EXTRA_DELAY)
    await job.finish(within=job.time_limit + len(job.words()) * MAX_EXTRA_DELAY)
    await job.wait_until(lambda: not job.running(), EXIT_GRACE)
    await job.wait_for_all_exits(busy=2 * MAX_EXTRA_DELAY)


@hardening(3)
@enforces(3, 5, 6)
@needs_crash_points
async def test_everything_at_once(cluster: Cluster) -> None:
    """The job completes with atomic output, despite an unreliable network, crashes and pauses."""
    crashes = RandomCrashes(cluster.random, 0.1, certain=1)
    cluster.on_file(crashes)
    cluster.network.unreliable()
    cluster.network.rule(rules.duplicate(0.2, within=3))
    job = new_job(cluster, few_words(cluster), unreliable=True)
    async with job.watched():
        await job.start(2, wild=2)
        for _ in range(5):
            await asyncio.sleep(cluster.random.uniform(0.1, 2))
            async with job.stopped(cluster.random.choice(job.workers)):
                await asyncio.sleep(cluster.random.uniform(0.1, 2))
            await job.replenish(2, wild=2)
        crashes.probability = 0
        await job.replenish(2)
        await job.finish_under_random_faults(within=240)
