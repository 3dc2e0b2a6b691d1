"""Workers that are killed at every stage of a task."""

from __future__ import annotations

import asyncio

from autograder.suites.mapreduce.harness.faults import CHANGING, RENAMING, WRITING, tear_outputs
from autograder.suites.mapreduce.harness.inputs import expected_pairs_output, texts, to_json
from autograder.suites.mapreduce.harness.job import Job, new_job
from autograder.suites.mapreduce.harness.workers import LONG_TASK, make_app
from autograder.suites.mapreduce.scenarios import sweeps
from autograder.suites.mapreduce.scenarios.generated import Shape, large, run_generated_jobs
from autograder.suites.mapreduce.scenarios.recovery import (
    OVERDUE,
    finish,
    join,
    kill_newcomer,
    recover,
    scenarios,
    start_small_job,
)
from autograder.suites.support.marks import needs_crash_points
from autograder.suites.support.scenarios.scripts import log_step
from autograder.testkit import DIE, Cluster, cases, enforces, hardening, points, tear

_RESTART_POINTS = {
    "killed at its second file operation": (CHANGING, 2),
    "killed at its fourth file operation": (CHANGING, 4),
    "killed before its first rename": (RENAMING, 1),
    "killed before its second rename": (RENAMING, 2),
}


@points(3)
@enforces(3)
@enforces(section="What must always hold")
@needs_crash_points
async def test_files_appear_atomically(cluster: Cluster) -> None:
    """A file gets its final name only once it is complete, even if its worker is killed while writing."""
    job = new_job(cluster, texts(cluster, 2), n_reduce=2)
    await job.start(1)
    await job.finish()
    await job.close()
    await sweeps.tear_each_write(cluster)
    job.invariants.check_files()


@points(3)
@enforces(5)
@needs_crash_points
async def test_killed_before_writing(cluster: Cluster) -> None:
    """A task completes even if its worker is killed before receiving it, while reading or computing."""
    job = new_job(cluster, texts(cluster, 3))
    await job.start(1)
    await job.kill_before_reply(job.workers[0])
    await job.kill(await job.add_worker(map=0.2), WRITING)
    await job.add_replacement(map=0.2)
    await job.begun("map", 3)
    await cluster.crash(job.workers[-1])
    await job.add_replacement(reduce=0.2)
    await job.begun("reduce", 2)
    await cluster.crash(job.workers[-1])
    await job.add_replacement()
    await job.finish()


@points(4)
@enforces(3)
@enforces(section="What must always hold")
@needs_crash_points
async def test_killed_while_writing(cluster: Cluster) -> None:
    """A killed worker's partial file is never treated as complete."""
    job = new_job(cluster, texts(cluster, 2), n_reduce=2, folder="shared")
    await _kill_during_writes(cluster, job)


@hardening(2)
@enforces(1, 3)
@needs_crash_points
async def test_leftover_files(cluster: Cluster) -> None:
    """A killed worker's partial file has no `mr-` name, and does no harm even if its task is large.

    Files appear atomically even if `folder` is a file system of its own.
    """
    job = new_job(cluster, texts(cluster, 2), n_reduce=2, folder="shared")
    job.is_mounted = True
    await _kill_during_writes(cluster, job)
    job.check_temporary_names()
    if cluster.engine.virtual:
        shape = Shape(large, 1, faults=_interrupt_each_phase)
        await run_generated_jobs(cluster, {"an input with 12,000 pairs": shape})


async def _kill_during_writes(cluster: Cluster, job: Job) -> None:
    size, nth = cluster.random.randint(1, 8), cluster.random.randint(1, 2)
    job.watch.include_intermediates(len(job.inputs))
    async with job.watched():
        await job.start(1, map=0.2)
        await job.kill(job.workers[0], WRITING, nth, tear(size))
        worker = await job.add_replacement(reduce=0.2)
        await job.begun("reduce")
        await job.kill(worker, WRITING, leave=tear(size))
        worker = await job.add_replacement(reduce=0.2)
        cluster.on_file(tear_outputs(worker, size))
        await job.poll_until(lambda: not (worker.running and job.missing()), job.time_limit)
        if worker.exit_status and worker.exit_status.code is None:  # it was killed
            await job.add_replacement()
        job.invariants.check_files()
        await job.finish()


@points(3)
@enforces(3)
@needs_crash_points
async def test_killed_while_writing_late(cluster: Cluster) -> None:
    """A worker that is killed while rewriting a completed task's files does not corrupt them."""
    job = new_job(cluster, texts(cluster, 3))
    await job.start(1, map=0.2)
    late = job.workers[0]
    await job.begun("map", 3)
    await cluster.pause(late)
    await job.add_replacement(reduce=0.3)
    await job.begun("reduce")
    job.watch.include_intermediates(len(job.inputs))
    async with job.watched():
        job.watch.inspect()
        await cluster.resume(late)
        await job.kill(late, WRITING, nth=2, leave=tear(cluster.random.randint(1, 8)))
    await job.finish()


@points(4)
@enforces(1, 2, 3, 5)
@enforces(section="What must always hold")
@needs_crash_points
async def test_killed_before_renaming(cluster: Cluster) -> None:
    """A task is re-executed if its worker is killed before all of its files are in place.

    The worker may be killed at any file operation or during a write.
    """
    job = new_job(cluster, texts(cluster, 2), n_reduce=2)
    await job.start(1, map=0.2)
    await job.kill(job.workers[0], RENAMING, nth=2)
    await job.add_replacement()
    await job.finish()
    for fault in (DIE, sweeps.TORN_AFTER_A_LINE):
        await sweeps.interrupt_file_operations(cluster, fault)
    for _ in scenarios(cluster):
        await _rerun_after_later_tasks(cluster)


async def _rerun_after_later_tasks(cluster: Cluster) -> None:
    """Lose map task 1, which then runs among the files of task 10, whose names begin like its own."""
    job = await start_small_job(cluster, n_map=11, n_reduce=1)
    await join(job, first_map=LONG_TASK)
    await job.begun("map")
    await kill_newcomer(job)
    await finish(job)


async def _interrupt_each_phase(job: Job) -> None:
    """Interrupt large tasks just before they commit, when their workers may have spilled to files."""
    log_step(job.cluster, f"{job.workers[0].id} is killed before its first rename")
    await job.kill(job.workers[0], RENAMING)
    await asyncio.sleep(OVERDUE)
    if job.missing():
        await job.kill(await join(job, ", and is killed before its second rename"), RENAMING, 2)
        await asyncio.sleep(OVERDUE)
    await recover(job)


@points(3)
@enforces(3, 5)
@needs_crash_points
async def test_killed_before_reporting(cluster: Cluster) -> None:
    """A task is re-executed if its worker is killed after writing the files but before reporting."""
    job = new_job(cluster, texts(cluster, 2), n_reduce=2)
    async with job.watched():
        await job.start(1, map=0.2)
        await job.kill_before_reporting(job.workers[0], "map")
        worker = await job.add_replacement()
        await job.kill_before_reporting(worker, "reduce")
        await job.add_replacement()
        await job.finish()


@points(1)
@enforces(5)
@needs_crash_points
async def test_killed_while_idle(cluster: Cluster) -> None:
    """The job completes even if an idle worker is killed."""
    job = new_job(cluster, texts(cluster, 1))
    await job.start(2, map=3)
    await asyncio.sleep(1)
    await cluster.crash(job.idle())
    await job.finish()


@hardening(1)
@enforces(1, 3, 5)
@needs_crash_points
async def test_restarted_worker(cluster: Cluster) -> None:
    """A worker that restarts under the same node ID is not misled by its own unfinished files."""
    pairs = [(f"k{n}", cluster.random.randbytes(100).hex()) for n in range(1500)]
    app = make_app("pairs.py:Pairs")
    for at, nth in cases(cluster, _RESTART_POINTS):
        folder = f"job{len(cluster.members)}"
        job = new_job(cluster, {"pairs": to_json(pairs)}, 1, app, folder=folder)
        job.pairs = [pairs]
        await job.start(1)
        await job.kill(job.workers[0], at, nth)
        await asyncio.sleep(10)
        await cluster.restart(job.workers[0])
        await job.finish(expected_pairs_output(pairs))
        await job.close()
