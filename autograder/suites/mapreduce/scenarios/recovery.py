"""The steps that sweeps and short scenarios share, from the start of a job to its recovery."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from autograder.base.wording import counted
from autograder.cluster.runner.final_checks import heal
from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.harness.job import Job, new_job
from autograder.suites.mapreduce.harness.workers import HANDOVER, REASSIGN_LIMIT, TAKEOVER_LIMIT
from autograder.suites.support.scenarios.scripts import log_step, script
from autograder.testkit import Cluster, Member

ANIMALS = ("ant", "bee", "cat", "cod", "dog", "eel", "elk", "fox", "hen", "owl", "ram", "yak")
# Times in seconds.
OVERDUE = 10.5  # a replacement that joined earlier would only poll
MARGIN = 1.0  # between an assignment and its first call
_JOB_TIME = 3600.0  # more than all of a job's waits together


async def start_job(cluster: Cluster, files: Mapping[str, str], n_reduce: int) -> Job:
    """Start a word count in a new directory, without any workers."""
    cluster.allow(cluster.now + _JOB_TIME)
    job = new_job(cluster, files, n_reduce, folder=f"job{len(cluster.members)}")
    job.is_numbered = True  # so that a failure reads the same if a minimized run skips earlier jobs
    await job.start(0)
    size = f"{counted(len(files), 'map task')} and {counted(n_reduce, 'reduce task')}"
    log_step(cluster, f"{job.coordinator.id} starts a job with {size}")
    return job


async def start_small_job(cluster: Cluster, n_map: int, n_reduce: int) -> Job:
    """Start a word count of `ANIMALS`, without any workers."""
    files = {f"book-{n}.txt": " ".join(ANIMALS[n:]) for n in range(n_map)}
    return await start_job(cluster, files, n_reduce)


def scenarios(cluster: Cluster, values: Sequence[Any] = (None,)) -> Iterator[Any]:
    """Yield each value with a script of its own, except in real time, where that would take minutes."""
    for index in cluster.rounds(len(values) if cluster.engine.virtual else 0):
        with script(cluster):
            yield values[index]


async def kill(job: Job, *workers: Member) -> None:
    """Kill workers that are still running, and add those steps to the script."""
    for worker in (each for each in workers if each.running):
        during = "".join(f", during {c.task}" for c in job.calls_on(worker) if c.end == math.inf)
        log_step(job.cluster, f"{worker.id} is killed at {job.cluster.now:.1f} s{during}")
        await job.cluster.crash(worker)


async def join(job: Job, note: str = "", /, **naps: float) -> Member:
    """Start a worker, and add that step to the script."""
    log_step(job.cluster, f"{job.next_worker_id()} joins{note}")
    return await job.add_worker(**naps)


async def kill_newcomer(job: Job) -> None:
    """Start a worker, and kill it in its first call if it receives a task."""
    worker = await join(job, first_map=1, first_reduce=1)
    if await job.wait_for_call(worker, None, 1, HANDOVER):
        await kill(job, worker)


async def check_take_over(job: Job, worker: Member, lost_at: float, *, prompt: bool) -> None:
    """Wait for a new worker to begin a task that was lost at `lost_at`.

    The deadline is that of rule 5 or, with `prompt`, that of its hardening clause.
    """
    limit = REASSIGN_LIMIT if prompt else TAKEOVER_LIMIT
    # A worker that joins just before the deadline still gets the whole handover.
    deadline = max(lost_at + limit, job.joined_at[worker.id] + HANDOVER)
    left = deadline + MARGIN - job.cluster.now
    (req.REASSIGNS_PROMPTLY if prompt else req.REASSIGNS).check(
        await job.wait_for_call(worker, None, 1, left),
        f"{worker.id} was still idle at {job.cluster.now:.1f} s; expected it to begin a task, "
        f"because a task was lost at {lost_at:.1f} s",
        involved=(job.coordinator.id, worker.id),
    )


async def recover(job: Job) -> None:
    """End all faults, and wait for the output. Add a worker if all were killed or have given up."""
    await heal(job.cluster)
    for _ in range(2):  # the second round's worker is never hit by a fault
        job.invariants.check_nobody_left()
        if job.coordinator.running and not job.active_workers() and not job.is_complete():
            await join(job)
        await job.poll_until(lambda: not (job.active_workers() and job.missing()), job.time_limit)
        if job.active_workers():
            break
    job.invariants.check_nobody_left()
    job.check_done(job.time_limit)


async def finish(job: Job) -> None:
    """Recover a job, and check its files."""
    await recover(job)
    await job.close()
