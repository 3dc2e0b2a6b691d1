"""Sweeps, which repeat a small job and vary the moment of a fault.

They would take minutes in real time, so they run only in virtual time.
"""

from __future__ import annotations

import asyncio
import math
import sys
from collections.abc import AsyncIterator, Awaitable, Iterable
from contextlib import asynccontextmanager
from itertools import count

from autograder.base.wording import counted
from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.harness.faults import CHANGING, WRITING, AtFileOperation
from autograder.suites.mapreduce.harness.job import Job
from autograder.suites.mapreduce.harness.observations import exit_time
from autograder.suites.mapreduce.scenarios.recovery import (
    OVERDUE,
    finish,
    join,
    kill_newcomer,
    scenarios,
    start_small_job,
)
from autograder.suites.support.scenarios.pauses import PausePoint, pause_points
from autograder.suites.support.scenarios.scripts import log_step
from autograder.testkit import DIE, GO, Cluster, CrashDecision, First, Member, tear

_FIRST_LINE = "ant\t1\n"
TORN_AFTER_A_LINE = tear(len(_FIRST_LINE))  # such an output file looks complete
_SILENCE = 13.0  # seconds; a worker may give up only after fifteen


async def pause_worker(cluster: Cluster) -> None:
    """Pause a worker before each message to it and each file operation, until another finishes the job."""
    for nth in scenarios(cluster, range(1, 5)):
        job = await start_small_job(cluster, n_map=1, n_reduce=1)
        worker = await join(job)
        if await _happens_during(job, job.message_to(worker, nth)):
            await _pause_until_the_end(job, worker, f"it receives its message {nth}")
        await finish(job)
    for nth in scenarios(cluster, range(1, 5)):
        job = await start_small_job(cluster, n_map=1, n_reduce=1)
        worker = await join(job)
        cluster.on_file(point := AtFileOperation(worker, CHANGING, nth, GO))
        if await _happens_during(job, point.reached.wait()):
            await _pause_until_the_end(job, worker, point.operation)
        await finish(job)


async def _pause_until_the_end(job: Job, worker: Member, before: str) -> None:
    log_step(job.cluster, f"{worker.id} is paused before {before}")
    await job.cluster.pause(worker)
    await asyncio.sleep(OVERDUE)
    await join(job)
    await job.finish()
    log_step(job.cluster, f"{worker.id} resumes at {job.cluster.now:.1f} s")
    await job.cluster.resume(worker)


async def _happens_during(job: Job, moment: Awaitable[object]) -> bool:
    """Return whether a moment comes before the job's output is complete, or its time is up."""
    reached = asyncio.ensure_future(moment)
    done = asyncio.create_task(job.poll_until(lambda: not job.missing(), job.time_limit))
    await asyncio.wait([reached, done], return_when=asyncio.FIRST_COMPLETED)
    has_happened = reached.done()
    reached.cancel()
    done.cancel()
    return has_happened


async def pause_coordinator(cluster: Cluster) -> None:
    """Pause the coordinator at each message for longer than the task timeout."""
    for point in _points(cluster, 8):
        job = await start_small_job(cluster, n_map=1, n_reduce=1)
        job.is_unreliable = True
        async with _paused(job, point, job.coordinator.id):
            await asyncio.sleep(_SILENCE)
        await finish(job)


async def interrupt_file_operations(cluster: Cluster, fault: CrashDecision) -> None:
    """Kill a worker at each of its file operations, or pause it there if `fault` is `GO`."""
    for index in scenarios(cluster, range(4 if fault.size else 8)):
        await _interrupt_file_operation(cluster, index + 1, fault)


async def _interrupt_file_operation(cluster: Cluster, nth: int, fault: CrashDecision) -> None:
    job = await start_small_job(cluster, n_map=1, n_reduce=2)
    worker = await join(job)
    cluster.on_file(
        point := AtFileOperation(worker, WRITING if fault.size else CHANGING, nth, fault)
    )
    if await _happens_during(job, point.reached.wait()):
        verb = {GO: "paused before", DIE: "killed before"}.get(fault, "killed while writing, after")
        log_step(cluster, f"{worker.id} is {verb} {point.operation}")
        if not fault.kill:
            await cluster.pause(worker)
        await asyncio.sleep(OVERDUE)
        other = await join(job, first_reduce=0.3)
        await job.wait_until(
            lambda: bool(job.calls_on(other, "reduce")) or job.is_settled(), job.time_limit
        )
        if not fault.kill:
            log_step(cluster, f"{worker.id} resumes")
    await finish(job)


async def tear_each_write(cluster: Cluster) -> None:
    """Kill a worker after the first bytes of each file, and look for those bytes under a final name.

    Nobody takes over, so a program needs no task timeout.
    """
    for nth in scenarios(cluster, (1, 2, 3)):
        await _tear_write(cluster, nth)


async def _tear_write(cluster: Cluster, nth: int) -> None:
    job = await start_small_job(cluster, n_map=1, n_reduce=1)
    worker = await join(job)
    cluster.on_file(AtFileOperation(worker, WRITING, nth, TORN_AFTER_A_LINE))
    await job.poll_until(lambda: not (worker.running and job.missing()), job.time_limit)
    if not worker.running and exit_time(worker) == math.inf:
        log_step(cluster, f"{worker.id} is killed while it writes its file number {nth}")
        _check_no_partial_file(job, worker)
    await job.close()


def _check_no_partial_file(job: Job, worker: Member) -> None:
    # In any format, each of these files needs more bytes for the job's twelve words.
    for path in (job.folder / "mr-0-0", job.folder / "mr-out-0"):
        if path.exists() and (size := path.stat().st_size) <= len(_FIRST_LINE):
            raise req.ATOMIC_FILES.broken(
                f"{path.name} has only {counted(size, 'byte')} after {worker.id} was killed; "
                "expected the file to be complete, or not to exist",
                at_fault=worker.id,
                files=req.WORKER_FILES,
            )


async def lose_one_message(cluster: Cluster) -> None:
    """Lose each of the first messages of a job whose only worker nobody replaces."""
    for nth in scenarios(cluster, range(1, 5)):
        await _lose_message(cluster, nth)


async def _lose_message(cluster: Cluster, nth: int) -> None:
    job = await start_small_job(cluster, n_map=1, n_reduce=1)
    job.is_unreliable = True
    id, seen = job.next_worker_id(), count(1)
    loss = First(1, lambda message: id in (message.src, message.dest) and next(seen) == nth)
    what = f"message {nth} to or from {id} is lost"
    with cluster.network.rule(loss, what=what):
        worker = await join(job, f"; {what}")
        await job.poll_until(lambda: not (worker.running and job.missing()), job.time_limit)
    if loss.reached.is_set() and job.coordinator.running and not job.is_complete():
        req.RETRIES.check(
            worker.running,
            f"{id} left the unfinished job at {exit_time(worker):.1f} s, after a single lost message; "
            "expected it to try again",
            involved=(id, job.coordinator.id),
        )
    job.check_done(job.time_limit)
    await job.close()


async def isolate_at_messages(cluster: Cluster) -> None:
    """Isolate a worker until its replacement is killed, and let it finish the job."""
    points = 2, 3, 6, 7  # with the provided messages, each assignment and each report
    for nth in scenarios(cluster, points):
        await _isolate_at_message(cluster, nth)


async def _isolate_at_message(cluster: Cluster, nth: int) -> None:
    job = await start_small_job(cluster, n_map=1, n_reduce=1)
    job.is_unreliable = True
    worker, seen = job.next_worker_id(), count(1)
    losses = First(sys.maxsize, lambda m: worker in (m.src, m.dest) and next(seen) >= nth)
    what = f"the messages to and from {worker} are lost, beginning with message {nth}"
    with cluster.network.rule(losses, what=what):
        await join(job, f"; {what}")
        await asyncio.sleep(OVERDUE)
        await kill_newcomer(job)
    log_step(cluster, f"the network heals at {cluster.now:.1f} s")
    await finish(job)


def _points(cluster: Cluster, limit: int) -> Iterable[PausePoint]:
    return pause_points(cluster, limit) if cluster.engine.virtual else ()


@asynccontextmanager
async def _paused(job: Job, point: PausePoint, node: str) -> AsyncIterator[None]:
    """Start the job's first worker, and pause a node at a point for the duration of a block."""

    async def work() -> None:
        worker = await join(job)
        await job.wait_until(lambda: not worker.running, job.time_limit)

    working = asyncio.create_task(work())
    async with point.paused(node, during=working, within=job.time_limit):
        yield
    working.cancel()
