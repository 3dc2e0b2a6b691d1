"""Shutdown: no process exits before the job is complete, and all exit afterward."""

from __future__ import annotations

import asyncio

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.harness.inputs import many_words, texts
from autograder.suites.mapreduce.harness.job import END_LIMIT, Job, new_job
from autograder.suites.mapreduce.harness.workers import HANDOVER, TAKEOVER_LIMIT
from autograder.suites.mapreduce.scenarios.recovery import (
    join,
    kill,
    kill_newcomer,
    recover,
    scenarios,
    start_job,
)
from autograder.suites.support.marks import needs_crash_points
from autograder.testkit import Cluster, enforces, hardening, points

JOIN_INTERVAL = 4.0  # seconds between workers that join a completed job
_SLOW_REDUCE = TAKEOVER_LIMIT + HANDOVER  # seconds, so that another worker receives the task


@points(5)
@enforces(7)
@enforces(section="What must always hold")
async def test_nobody_exits_early(cluster: Cluster) -> None:
    """No node exits before the output is complete, even if a task is slow or completes twice."""
    job = new_job(cluster, texts(cluster, 3))
    slow = cluster.random.choice(job.words())
    await job.start(3, **{"map": 0.2, "map book-1.txt": 4, f"reduce {slow}": 5})
    await check_complete_at_first_exit(cluster, job)
    for _ in scenarios(cluster):
        # One reduce task is reported twice, while the worker of another is dead.
        job = new_job(cluster, many_words(cluster, 60), folder="abandoned")
        await job.start_overlapping("reduce")
        await kill(job, job.workers[1])
        await job.finish()
        await job.close()
    job = new_job(cluster, many_words(cluster, 60), folder="overlapping")
    await job.start_overlapping("reduce")
    await check_complete_at_first_exit(cluster, job)


async def check_complete_at_first_exit(cluster: Cluster, job: Job) -> None:
    """Wait for the coordinator or one of three workers to exit, and check the output at that moment."""
    try:
        await cluster.until(
            lambda: len(job.running()) < 4,
            job.time_limit + END_LIMIT,
            f"{job.coordinator.id} or a worker exits",
        )
    except AssertionError as timeout:
        requirement = req.COORDINATOR_EXITS if job.is_complete() else job.progress_requirement()
        raise requirement.broken(str(timeout)) from None
    first = next(m for m in (job.coordinator, *job.workers) if not m.running)
    if not job.is_complete():
        raise req.STAYS.broken(
            f"{first.id} exited at {cluster.now:.1f} s, before {job.missing()[0]} existed; "
            "expected every process to run until the job is done",
            involved=(first.id, job.coordinator.id),
        )
    job.check()
    await job.finish()


@points(3)
@enforces(7)
async def test_everybody_ends(cluster: Cluster) -> None:
    """The coordinator exits within 30 s of completion, and all workers exit too."""
    job = new_job(cluster, texts(cluster))
    await job.start(3)
    await job.finish()
    await job.wait_for_all_exits()


@points(4)
@enforces(7)
@needs_crash_points
async def test_everybody_ends_when_some_were_absent(cluster: Cluster) -> None:
    """Crashed, paused or busy workers do not block shutdown, and the survivors exit once they resume."""
    job = new_job(cluster, texts(cluster, 3))
    await job.start(3, map=25)
    crashed, paused, _ = job.workers
    await job.begun("map", 3)
    await cluster.crash(crashed)
    await cluster.pause(paused)
    await job.add_replacement()
    await job.done()
    await job.wait_for_coordinator_exit()
    await cluster.resume(paused)
    await job.wait_for_worker_exits(since=max(cluster.now, 26))
    for _ in scenarios(cluster):
        # A slow worker writes the last file, after its replacement has been killed.
        job = await start_job(cluster, {"book": "whale"}, n_reduce=1)
        await join(job, f"; its first reduce takes {_SLOW_REDUCE:g} s", first_reduce=_SLOW_REDUCE)
        await job.begun("reduce")
        await asyncio.sleep(_SLOW_REDUCE - HANDOVER)
        await kill_newcomer(job)
        await recover(job)
        await join(job)  # a coordinator may ignore a worker that has timed out
        await job.wait_for_all_exits()


@hardening(1)
@enforces(6, 7)
async def test_everybody_ends_when_messages_are_lost(cluster: Cluster) -> None:
    """All nodes exit, although a worker has crashed and the coordinator's last messages are lost.

    Workers that keep joining the completed job do not keep its coordinator running.
    """
    job = new_job(cluster, texts(cluster, 2), unreliable=True)
    await job.start(3, map=0.5)
    await asyncio.sleep(0.3)
    await cluster.crash(job.idle())  # the coordinator may wait for this worker
    losses = cluster.network.rule(job.lose_final_messages(2.0))
    await job.done()
    await job.add_worker()  # the coordinator has never seen this one
    await job.wait_for_all_exits()
    losses.remove()
    for _ in scenarios(cluster):
        job = await start_job(cluster, {"book": "whale"}, n_reduce=1)
        await join(job)
        await job.done()
        while job.coordinator.running and cluster.now < job.done_at + END_LIMIT:
            await join(job)
            await asyncio.sleep(JOIN_INTERVAL)
        await job.wait_for_all_exits()


@hardening(2)
@enforces(7)
async def test_worker_gives_up_without_coordinator(cluster: Cluster) -> None:
    """A worker, idle or busy, exits after failing to reach its coordinator for 15 to 60 s."""
    job = new_job(cluster, texts(cluster, 1), unreliable=True)
    await job.start(2, map=5)
    await asyncio.sleep(2)
    await cluster.crash(job.coordinator)
    await job.add_worker()
    await job.wait_for_worker_exits(since=cluster.now)
    job.invariants.check_nobody_left()
