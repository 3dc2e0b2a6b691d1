"""Sweeps, which repeat a small job and interrupt a node at each message or file operation in turn.

They would take minutes in real time, so they run only in virtual time.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.faults import CHANGING, WRITING, AtFileOperation, tear_outputs
from autograder.suites.mapreduce.job import Job
from autograder.suites.mapreduce.recovery import (
    ANIMALS,
    HANDOVER,
    OVERDUE,
    duplicate,
    join,
    old_reports,
    old_requests,
    recover,
    start_small_job,
    virtual_rounds,
)
from autograder.suites.mapreduce.schedule import check_schedule
from autograder.suites.support.pauses import PausePoint, pause_points
from autograder.suites.support.scripts import log_step, script
from autograder.testing import DIE, GO, Cluster, CrashDecision, tear

TORN_AFTER_A_LINE = tear(len("ant\t1\n"))  # such an output file looks complete
# Times in seconds.
_SILENCE = 13.0  # a worker may give up only after fifteen
_LIMIT = 60.0  # for a node to reach a point


async def pause_worker_until_the_end(cluster: Cluster) -> None:
    """Pause a worker at each message, until another has finished the job and its coordinator has exited."""
    for point in _points(cluster, 12):
        job = await start_small_job(cluster, n_map=1, n_reduce=2)
        async with _paused(job, point, job.next_worker_id()):
            await asyncio.sleep(OVERDUE)
            await join(job)
            await job.done()
            job.done_at = cluster.now + HANDOVER  # the paused worker may hold the last report
            await job.wait_for_coordinator_exit()
            cluster.on_file(tear_outputs(job.workers[0], 1))
        await job.wait_for_worker_exits(since=cluster.now + HANDOVER)
        await job.close()


async def pause_worker_at_messages(cluster: Cluster) -> None:
    """Pause a worker at each message, until its replacement has been killed during a reduce task."""
    for point in _points(cluster, 12):
        job = await start_small_job(cluster, n_map=2, n_reduce=2)
        async with _paused(job, point, job.next_worker_id()):
            await _replace_until_reducing(job)
            if (other := job.workers[-1]).running:
                log_step(cluster, f"{other.id} is killed")
                await cluster.crash(other)
                await asyncio.sleep(OVERDUE)
        await recover(job)
        await job.close()


async def pause_coordinator(cluster: Cluster) -> None:
    """Pause the coordinator at each message for longer than the task timeout."""
    for point in _points(cluster, 8):
        job = await start_small_job(cluster, n_map=1, n_reduce=1)
        async with _paused(job, point, job.coordinator.id):
            await asyncio.sleep(_SILENCE)
        await recover(job)
        await job.close()


async def isolate_during_tasks(cluster: Cluster) -> None:
    """Isolate a worker in each phase until it gives up, and let another finish the job with its files."""
    for index in virtual_rounds(cluster, 2):
        kind = ("map", "reduce")[index]
        with script(cluster):
            job = await start_small_job(cluster, n_map=2, n_reduce=2)
            worker = await join(job, **{f"{kind} #2": 1})
            call = await job.begun(kind, 2)
            log_step(cluster, f"{worker.id} is isolated during {call.task}, until it gives up")
            with cluster.network.isolate(worker.id):
                await job.wait_until(job.is_settled, _LIMIT + HANDOVER)
            req.WORKER_EXITS.check(
                not worker.running,
                f"{worker.id} was still running at {cluster.now:.1f} s, "
                f"although it had been isolated since {call.begin:.1f} s",
                at_fault=worker.id,
            )
            await recover(job)
            await job.close()


async def kill_all_reducers(cluster: Cluster) -> None:
    """Make several reduce tasks overdue at once, and check that they run in parallel again."""
    for _ in virtual_rounds(cluster, 1):
        with script(cluster):
            job = await start_small_job(cluster, n_map=1, n_reduce=2)
            for _ in range(2):
                await join(job, **{"reduce #1": _LIMIT})
            await job.begun("reduce", 2)
            log_step(cluster, f"both workers are killed at {cluster.now:.1f} s")
            await cluster.crash(*job.workers)
            await asyncio.sleep(OVERDUE)
            for _ in range(2):
                await join(job, "; its first reduce takes 9 s", **{"reduce #1": 9})
            await recover(job)
            await job.close()
            check_schedule(job)


async def duplicate_during_tasks(cluster: Cluster) -> None:
    """Duplicate a worker's reports during each later task, whose timeout must not change."""
    calls = ("map", 2), ("reduce", 1), ("reduce", len(ANIMALS))
    for index in virtual_rounds(cluster, len(calls)):
        kind, nth = calls[index]
        with script(cluster):
            job = await start_small_job(cluster, n_map=2, n_reduce=2)
            worker = await join(job, **{f"{kind} #{nth}": _LIMIT})
            call = await job.begun(kind, nth)
            log_step(cluster, f"{worker.id} is killed at {cluster.now:.1f} s, during {call.task}")
            await cluster.crash(worker)
            await asyncio.sleep(8)
            await duplicate(job, old_reports(job))
            await join(job)
            await recover(job)
            await duplicate(job, old_requests(job))
            await job.close()
            check_schedule(job)


async def interrupt_file_operations(cluster: Cluster, fault: CrashDecision) -> None:
    """Kill a worker at each of its file operations, or pause it there if `fault` is `GO`."""
    for index in virtual_rounds(cluster, 4 if fault.size else 8):
        with script(cluster):
            await _interrupt_file_operation(cluster, index + 1, fault)


async def _interrupt_file_operation(cluster: Cluster, nth: int, fault: CrashDecision) -> None:
    job = await start_small_job(cluster, n_map=1, n_reduce=2)
    worker = await join(job)
    cluster.on_file(
        point := AtFileOperation(worker, WRITING if fault.size else CHANGING, nth, fault)
    )
    reached = asyncio.create_task(point.reached.wait())
    done = asyncio.create_task(job.poll_until(lambda: not job.missing(), _LIMIT))
    await asyncio.wait([reached, done], return_when=asyncio.FIRST_COMPLETED)
    reached.cancel()
    done.cancel()
    if point.reached.is_set():
        verb = {GO: "paused before", DIE: "killed before"}.get(fault, "killed while writing, after")
        log_step(cluster, f"{worker.id} is {verb} {point.operation}")
        if not fault.kill:
            await cluster.pause(worker)
        await _replace_until_reducing(job)
        if not fault.kill:
            log_step(cluster, f"{worker.id} resumes")
    await recover(job)
    await job.close()


def _points(cluster: Cluster, limit: int) -> Iterable[PausePoint]:
    return pause_points(cluster, limit) if cluster.engine.virtual else ()


@asynccontextmanager
async def _paused(job: Job, point: PausePoint, node: str) -> AsyncIterator[None]:
    """Start the job's first worker, and pause a node at a point for the duration of a block."""

    async def work() -> None:
        worker = await join(job)
        await job.wait_until(lambda: not worker.running, _LIMIT)

    working = asyncio.create_task(work())
    async with point.paused(node, during=working, within=_LIMIT):
        yield
    working.cancel()


async def _replace_until_reducing(job: Job) -> None:
    await asyncio.sleep(OVERDUE)
    other = await join(job, **{"reduce #1": 0.3})

    def is_reducing() -> bool:
        return any(call.node == other.id for call in job.runs("reduce"))

    await job.wait_until(lambda: is_reducing() or job.is_settled(), _LIMIT)
