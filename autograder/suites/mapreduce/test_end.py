"""Shutdown: no process exits before the job is complete, and all exit afterward."""

from __future__ import annotations

import asyncio

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce import sweeps
from autograder.suites.mapreduce.inputs import many_words, texts
from autograder.suites.mapreduce.invariants import check_exit_is_obeyed
from autograder.suites.mapreduce.job import END_LIMIT, Job
from autograder.suites.mapreduce.recovery import join, kill, scenarios, start_job
from autograder.suites.mapreduce.walks import ShutdownWalk
from autograder.suites.support.final_checks import heal
from autograder.suites.support.marks import needs_crash_points
from autograder.suites.support.scripts import log_step
from autograder.suites.support.walks import run_walks
from autograder.testing import Cluster, enforces, points

JOIN_INTERVAL = 4.0  # seconds between workers that join a completed job
_LONG_TIME = 310.0  # seconds
_STRAGGLERS = 7


@points(5)
@enforces(7)
@enforces(section="What must always hold")
async def test_nobody_exits_early(cluster: Cluster) -> None:
    """Neither the coordinator nor a worker exits before the output is complete."""
    job = Job(cluster, texts(cluster, 3), lenient=True)
    slow = cluster.random.choice(job.words())
    await job.start(3, **{"map": 0.2, "map book-1.txt": 4, f"reduce {slow}": 5})
    await check_complete_at_first_exit(cluster, job)
    job = Job(cluster, many_words(cluster, 60), folder="overlapping", lenient=True)
    await job.start_overlapping("reduce")
    await check_complete_at_first_exit(cluster, job)
    job = Job(cluster, {"book": "whale"}, n_reduce=1, folder="crowded", lenient=True)
    await job.start(9, map=0.2, reduce=0.3)
    await job.done()
    job.invariants.check_nobody_left()


async def check_complete_at_first_exit(cluster: Cluster, job: Job) -> None:
    """Wait for the coordinator or one of three workers to exit, and check the output at that moment."""
    try:
        await cluster.until(
            lambda: len(job.running()) < 4, 120, f"{job.coordinator.id} or a worker exits"
        )
    except AssertionError as timeout:
        raise (req.COORDINATOR_EXITS if job.is_complete() else req.PROGRESSES).broken(
            str(timeout)
        ) from None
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
    """The coordinator exits within 30 s of completion, even if new workers join. All workers exit too."""
    job = Job(cluster, texts(cluster), lenient=True)
    await job.start(2)
    await job.done()
    while job.coordinator.running and cluster.now < job.done_at + END_LIMIT:
        await job.add_worker()
        await asyncio.sleep(JOIN_INTERVAL)
    await job.wait_for_all_exits()
    for _ in scenarios(cluster):
        # A notified worker must exit even while its coordinator waits for another worker.
        job = await start_job(cluster, {"book": "whale"}, n_reduce=1)
        worker = await join(job, "; its reduce takes 1 s", reduce=1)
        await job.begun("reduce")
        idle = await join(job)
        await asyncio.sleep(0.3)
        await kill(job, idle)
        await job.done()
        await job.wait_until(job.is_settled, END_LIMIT)
        check_exit_is_obeyed(job.evidence(), worker)


@points(2)
@enforces(7)
@needs_crash_points
async def test_everybody_ends_when_some_were_absent(cluster: Cluster) -> None:
    """Crashed, paused or busy workers do not block shutdown, and the survivors exit once they resume."""
    job = Job(cluster, texts(cluster, 3), lenient=True)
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
    await sweeps.pause_worker_until_the_end(cluster)
    await sweeps.race_with_backup(cluster)
    for _ in scenarios(cluster):
        await _outlast_stragglers(cluster)


async def _outlast_stragglers(cluster: Cluster) -> None:
    """Check that the first report ends a job whose last task runs for minutes on many workers."""
    job = await start_job(cluster, {"book": "whale"}, n_reduce=1)
    log_step(cluster, f"no worker runs for {_LONG_TIME:g} s")
    await asyncio.sleep(_LONG_TIME)
    note = f"; its reduce takes {_LONG_TIME:g} s"
    await join(job, note, reduce=_LONG_TIME)
    await job.begun("reduce")
    idle = await join(job, note, reduce=_LONG_TIME)
    for number in range(2, _STRAGGLERS + 1):
        await asyncio.sleep(1.5)
        log_step(cluster, f"{idle.id} is isolated from {cluster.now:.1f} s until the next attempt")
        with cluster.network.isolate(idle.id):
            await asyncio.sleep(8.5)
            await join(job, note, reduce=_LONG_TIME)
            await job.begun("reduce", number)
    await kill(job, idle)
    await job.wait_until(lambda: job.workers[0] not in job.busy_workers(), _LONG_TIME)
    await job.done()
    job.invariants.check_nobody_left()
    await job.wait_for_coordinator_exit()
    await cluster.crash(*job.workers)


@points(1)
@enforces(6, 7)
async def test_everybody_ends_when_messages_are_lost(cluster: Cluster) -> None:
    """All processes exit even if messages are lost during the job, or for 2 s after the last output."""
    job = Job(cluster, texts(cluster, 2), lenient=True)
    await job.start(3, map=0.5)
    await asyncio.sleep(0.3)
    await cluster.crash(job.idle())  # the coordinator may wait for this worker
    cluster.network.rule(job.lose_final_messages(2.0))
    await job.done()
    await job.add_worker()  # the coordinator has never seen this one
    await job.wait_for_all_exits()
    if cluster.engine.virtual:
        await heal(cluster)
        await run_walks(cluster, lambda _: ShutdownWalk(cluster), walks=2, steps=16)


@points(2)
@enforces(7)
async def test_worker_gives_up_without_coordinator(cluster: Cluster) -> None:
    """A worker, idle or busy, exits after failing to reach its coordinator for 15 to 60 s."""
    job = Job(cluster, texts(cluster, 1), lenient=True)
    await job.start(2, map=5)
    await asyncio.sleep(2)
    await cluster.crash(job.coordinator)
    await job.add_worker()
    await job.wait_for_worker_exits(since=cluster.now)
    job.invariants.check_nobody_left()
    await sweeps.isolate_during_tasks(cluster)
