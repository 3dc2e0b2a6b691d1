"""The steps that sweeps and walks share, from the start of a job to its recovery and shutdown."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from autograder.checkers.labels import counted
from autograder.suites.mapreduce.diagnosis.protocol import describe, fields_of
from autograder.suites.mapreduce.job import END_LIMIT, GIVE_UP_LIMIT, Job
from autograder.suites.mapreduce.workers import REASSIGN_LIMIT
from autograder.suites.support.final_checks import heal
from autograder.suites.support.scripts import log_step, script
from autograder.testing import Cluster, Member, Message

ANIMALS = ("ant", "bee", "cat", "cod", "dog", "eel", "elk", "fox", "hen", "owl", "ram", "yak")
# Times in seconds.
OVERDUE = 10.5  # a replacement that joined earlier would only poll
PER_TASK = REASSIGN_LIMIT  # for a task to reach a worker
WAIT_LIMIT = 60.0  # for a node to reach a point
_JOB_TIME = 3600.0  # more than all of a job's waits together
_EXIT_GRACE = 4 * END_LIMIT  # an exit that is merely late costs points only in `test_end.py`


async def start_job(cluster: Cluster, files: Mapping[str, str], n_reduce: int) -> Job:
    """Start a word count in a new directory, without any workers."""
    cluster.allow(cluster.now + _JOB_TIME)
    job = Job(cluster, files, n_reduce, folder=f"job{len(cluster.members)}", lenient=True)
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


def old_requests(job: Job) -> list[Message]:
    """Return the distinct messages of a job so far, except for replies."""
    sent = (e.message for e in job.evidence().events if e.kind == "send" and e.message)
    return list(
        {(m.src, m.type, str(fields_of(m))): m for m in sent if m.in_reply_to is None}.values()
    )


async def duplicate(job: Job, messages: list[Message]) -> None:
    """Deliver messages again, and add that step to the script."""
    if names := ", ".join(f"{describe(m)} from {m.src}" for m in messages):
        log_step(job.cluster, f"at {job.cluster.now:.1f} s, the network duplicates {names}")
    for message in messages:
        job.cluster.deliver_at(job.cluster.engine.now, message)
    await asyncio.sleep(0.01)


async def recover(job: Job, within: float = 60.0) -> None:
    """End all faults, and wait for the output. Add a worker if all were killed or have given up."""
    await heal(job.cluster)
    for _ in range(2):  # the second round's worker is never hit by a fault
        job.invariants.check_nobody_left()
        if job.coordinator.running and not job.active_workers() and not job.is_complete():
            await join(job)
        await job.poll_until(lambda: not (job.active_workers() and job.missing()), within)
        if job.active_workers():
            break
    job.invariants.check_nobody_left()
    job.check_done(within)


async def finish(job: Job, within: float = 60.0) -> None:
    """Recover a job, and check its files."""
    await recover(job, within)
    await job.close()


async def shut_down(job: Job, busy: float) -> None:
    """Wait until all nodes of a recovered job have exited. Workers may be busy for `busy` seconds."""
    await job.wait_until(job.is_settled, busy + _EXIT_GRACE + GIVE_UP_LIMIT)
    if job.is_idling():
        return  # `test_end.py` checks the deadline of a coordinator that does not notify its workers
    await job.wait_until(lambda: not job.coordinator.running, END_LIMIT)
    if job.coordinator.running and not job.active_workers():
        await join(job)  # the last output file may never have been reported
        await job.wait_until(lambda: not job.running(), _EXIT_GRACE + GIVE_UP_LIMIT)
    await job.wait_for_all_exits()
