"""Sweeps, which repeat a small job and vary the moment of a fault.

They would take minutes in real time, so they run only in virtual time.
"""

from __future__ import annotations

import asyncio
import sys
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager
from itertools import count

from autograder.suites.mapreduce.harness.faults import CHANGING, WRITING, AtFileOperation
from autograder.suites.mapreduce.harness.job import Job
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
from autograder.testkit import DIE, GO, Cluster, CrashDecision, First, tear

TORN_AFTER_A_LINE = tear(len("ant\t1\n"))  # such an output file looks complete
_SILENCE = 13.0  # seconds; a worker may give up only after fifteen


async def pause_worker(cluster: Cluster) -> None:
    """Pause a worker at each message, until another has finished the job."""
    for point in _points(cluster, 8):
        job = await start_small_job(cluster, n_map=1, n_reduce=1)
        async with _paused(job, point, job.next_worker_id()):
            await asyncio.sleep(OVERDUE)
            await join(job)
            await job.finish()
        await job.close()


async def pause_coordinator(cluster: Cluster) -> None:
    """Pause the coordinator at each message for longer than the task timeout."""
    for point in _points(cluster, 8):
        job = await start_small_job(cluster, n_map=1, n_reduce=1)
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
    reached = asyncio.create_task(point.reached.wait())
    done = asyncio.create_task(job.poll_until(lambda: not job.missing(), job.time_limit))
    await asyncio.wait([reached, done], return_when=asyncio.FIRST_COMPLETED)
    reached.cancel()
    done.cancel()
    if point.reached.is_set():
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


async def isolate_at_messages(cluster: Cluster) -> None:
    """Isolate a worker until its replacement is killed, and let it finish the job."""
    points = 2, 3, 6, 7  # with the provided messages, each assignment and each report
    for nth in scenarios(cluster, points):
        await _isolate_at_message(cluster, nth)


async def _isolate_at_message(cluster: Cluster, nth: int) -> None:
    job = await start_small_job(cluster, n_map=1, n_reduce=1)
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
