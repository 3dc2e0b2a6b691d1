"""Sweeps, which repeat a small job and vary the moment of a fault or the history of a task.

They would take minutes in real time, so they run only in virtual time.
"""

from __future__ import annotations

import asyncio
import sys
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager
from itertools import count

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.call_log import check_no_repeats
from autograder.suites.mapreduce.diagnosis.protocol import REPORTS
from autograder.suites.mapreduce.faults import CHANGING, WRITING, AtFileOperation, tear_outputs
from autograder.suites.mapreduce.inputs import many_words
from autograder.suites.mapreduce.job import Job
from autograder.suites.mapreduce.recovery import (
    ANIMALS,
    OVERDUE,
    PER_TASK,
    WAIT_LIMIT,
    duplicate,
    finish,
    join,
    kill,
    old_requests,
    recover,
    scenarios,
    start_job,
    start_small_job,
)
from autograder.suites.mapreduce.schedule import check_schedule
from autograder.suites.mapreduce.workers import BEFORE_TIMEOUT, HANDOVER
from autograder.suites.support.pauses import PausePoint, pause_points
from autograder.suites.support.scripts import log_step
from autograder.testing import DIE, GO, Cluster, CrashDecision, First, Member, tear

TORN_AFTER_A_LINE = tear(len("ant\t1\n"))  # such an output file looks complete
_SILENCE = 13.0  # seconds; a worker may give up only after fifteen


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
        await job.wait_for_worker_exits(since=cluster.now)
        await job.close()


async def pause_worker_at_messages(cluster: Cluster) -> None:
    """Pause a worker at each message, until its replacement has been killed during a reduce task."""
    for point in _points(cluster, 12):
        job = await start_small_job(cluster, n_map=2, n_reduce=2)
        async with _paused(job, point, job.next_worker_id()):
            await _replace_until_reducing(job)
            if (other := job.workers[-1]).running:
                await kill(job, other)
                await asyncio.sleep(OVERDUE)
        await finish(job)


async def pause_coordinator(cluster: Cluster) -> None:
    """Pause the coordinator at each message for longer than the task timeout."""
    for point in _points(cluster, 8):
        job = await start_small_job(cluster, n_map=1, n_reduce=1)
        async with _paused(job, point, job.coordinator.id):
            await asyncio.sleep(_SILENCE)
        await finish(job)


async def isolate_during_tasks(cluster: Cluster) -> None:
    """Isolate a worker in each phase until it gives up, and let another finish the job with its files."""
    for kind in scenarios(cluster, ("map", "reduce")):
        job = await start_small_job(cluster, n_map=2, n_reduce=2)
        worker = await join(job, **{f"{kind} #2": 1})
        call = await job.begun(kind, 2)
        log_step(cluster, f"{worker.id} is isolated during {call.task}, until it gives up")
        with cluster.network.isolate(worker.id):
            await job.wait_until(job.is_settled, WAIT_LIMIT + HANDOVER)
        req.WORKER_EXITS.check(
            not worker.running,
            f"{worker.id} was still running at {cluster.now:.1f} s, "
            f"although it had been isolated since {call.begin:.1f} s",
            at_fault=worker.id,
        )
        await finish(job)


async def duplicate_during_tasks(cluster: Cluster) -> None:
    """Duplicate a worker's reports during a later task, whose timeout must not change.

    Nor may it change because the task is the last of its phase, and all others were quick.
    """
    points = ("reduce", 1, 2, 2), ("map", 11, 11, 1), ("reduce", len(ANIMALS), 1, 11)
    for kind, nth, n_map, n_reduce in scenarios(cluster, points):
        job = await start_small_job(cluster, n_map, n_reduce)
        worker = await join(job, **{f"{kind} #{nth}": WAIT_LIMIT})
        limit = WAIT_LIMIT + 2 * PER_TASK * (n_map + n_reduce)
        await job.wait_for_call(worker, kind, nth, limit)
        await kill(job, worker)
        await asyncio.sleep(8)
        # In a student's own protocol, any message may request a task and so restart its timeout.
        is_provided = bool(job.evidence().steps)
        await duplicate(job, [m for m in old_requests(job) if m.type in REPORTS or not is_provided])
        await join(job)
        await recover(job, limit)
        await duplicate(job, old_requests(job))
        await job.close()
        if is_provided:
            check_schedule(job)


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
    done = asyncio.create_task(job.poll_until(lambda: not job.missing(), WAIT_LIMIT))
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
        await _kill_newcomer(job)
    log_step(cluster, f"the network heals at {cluster.now:.1f} s")
    await finish(job, within=2 * WAIT_LIMIT)


async def reassign_after_lost_replies(cluster: Cluster) -> None:
    """Check that assignments that never arrived do not shorten the next worker's ten seconds."""
    for _ in scenarios(cluster):
        job = await start_small_job(cluster, n_map=1, n_reduce=1)
        worker = await join(job, ", receives no messages for 3 s, and is killed")
        with cluster.network.cut([job.coordinator.id], [worker.id]):
            await asyncio.sleep(3)
            await cluster.crash(worker)
        await asyncio.sleep(OVERDUE - 3)
        for _ in range(2):
            await join(job, "; its map takes 4 s", map=4)
        await recover(job)
        check_no_repeats(job.runs("map"), although="it took only 4 s")
        await job.close()


async def rerun_after_later_tasks(cluster: Cluster) -> None:
    """Lose an early task of each phase, which then runs among the files of tasks with longer numbers."""
    for _ in scenarios(cluster):
        job = await start_job(cluster, many_words(cluster, 60, files=11), n_reduce=11)
        worker = await join(job, **{"map #1": 9, "reduce #1": 9})
        for kind in ("map", "reduce"):
            await job.wait_for_call(worker, kind, 1, WAIT_LIMIT)
            await _kill_newcomer(job)
        await finish(job, within=4 * WAIT_LIMIT)


async def race_with_backup(cluster: Cluster) -> None:
    """Let the second worker of a slow task win or be killed, and check that all nodes exit."""
    races = ("map", None), ("reduce", None), ("reduce", 0.5)
    for kind, seconds in scenarios(cluster, races):
        job = await start_job(cluster, {"book": "whale"}, n_reduce=1)
        await join(job, f"; its {kind} takes 16 s", **{kind: 16})
        await job.begun(kind)
        await asyncio.sleep(15)
        if seconds is None:
            await _kill_newcomer(job)
        else:
            await join(job, f"; its {kind} takes {seconds:g} s", **{kind: seconds})
        await recover(job)
        await job.wait_for_all_exits(busy=OVERDUE)
        await job.close()


async def lose_tasks_repeatedly(cluster: Cluster) -> None:
    """Kill the workers of both tasks of a phase, and check that each task is reassigned on time."""
    # A gap is the time between the two assignments of one attempt, in seconds.
    for kind, gaps in scenarios(cluster, (("map", (0, 0, 7, 7)), ("reduce", (0, 0)))):
        job = await start_small_job(cluster, n_map=2, n_reduce=2)
        for attempt, gap in enumerate(gaps, start=1):
            for delay in (0, gap):
                await asyncio.sleep(delay)
                worker = await join(job, f"; its first {kind} takes 9 s", **{f"{kind} #1": 9})
                await job.wait_for_call(worker, kind, 1, WAIT_LIMIT)
            if attempt < len(gaps):
                await kill(job, *job.busy_workers())
                await asyncio.sleep(BEFORE_TIMEOUT - gap)
        await finish(job, within=2 * WAIT_LIMIT)
        check_schedule(job)


async def reassign_after_late_report(cluster: Cluster) -> None:
    """Check that a long task, which no other worker took over, does not extend the next timeout."""
    for _ in scenarios(cluster):
        job = await start_small_job(cluster, n_map=2, n_reduce=1)
        worker = await join(job, "; each map takes 20 s", map=20)
        await job.wait_for_call(worker, "map", 2, WAIT_LIMIT)
        await kill(job, worker)
        await asyncio.sleep(OVERDUE)
        await finish(job)
        check_schedule(job)


async def reassign_after_history(cluster: Cluster) -> None:
    """Check that a worker takes over tasks on time after a series of slow or overdue tasks."""
    speeds, n_map = (9, 12), 6
    for seconds in scenarios(cluster, speeds):
        job = await start_small_job(cluster, n_map, n_reduce=2)
        note = f"; each map and its first reduce take {seconds:g} s"
        worker = await join(job, note, **{"map": seconds, "reduce #1": seconds})
        for nth in range(1, n_map):
            await _overtake(job, worker, "map", nth, seconds)
        await _kill_newcomer(job)
        await _overtake(job, worker, "reduce", 1, seconds)
        await _kill_newcomer(job)
        await finish(job, within=n_map * WAIT_LIMIT)
        check_schedule(job)


async def _overtake(job: Job, worker: Member, kind: str, nth: int, seconds: float) -> None:
    """Wait until a worker's nth call is almost over. If it is overdue, lose a second attempt at it."""
    await job.wait_for_call(worker, kind, nth, WAIT_LIMIT)
    await asyncio.sleep(seconds - 0.3)
    if seconds > OVERDUE:
        await _kill_newcomer(job)


async def _kill_newcomer(job: Job) -> None:
    """Start a worker, and kill it in its first call if it receives a task."""
    worker = await join(job, **{"map #1": 1, "reduce #1": 1})
    if await job.wait_for_call(worker, None, 1, HANDOVER):
        await kill(job, worker)


def _points(cluster: Cluster, limit: int) -> Iterable[PausePoint]:
    return pause_points(cluster, limit) if cluster.engine.virtual else ()


@asynccontextmanager
async def _paused(job: Job, point: PausePoint, node: str) -> AsyncIterator[None]:
    """Start the job's first worker, and pause a node at a point for the duration of a block."""

    async def work() -> None:
        worker = await join(job)
        await job.wait_until(lambda: not worker.running, WAIT_LIMIT)

    working = asyncio.create_task(work())
    async with point.paused(node, during=working, within=WAIT_LIMIT):
        yield
    working.cancel()


async def _replace_until_reducing(job: Job) -> None:
    await asyncio.sleep(OVERDUE)
    other = await join(job, **{"reduce #1": 0.3})
    await job.wait_until(
        lambda: bool(job.calls_on(other, "reduce")) or job.is_settled(), WAIT_LIMIT
    )
