"""Sweeps in which a task passes between workers, after different histories and with different endings."""

from __future__ import annotations

import asyncio
import sys
from itertools import count

from autograder.suites.mapreduce.call_log import Call, check_no_repeats
from autograder.suites.mapreduce.inputs import many_words
from autograder.suites.mapreduce.job import Job
from autograder.suites.mapreduce.recovery import (
    HANDOVER,
    OVERDUE,
    join,
    recover,
    start_job,
    start_small_job,
    virtual_rounds,
)
from autograder.suites.mapreduce.schedule import check_schedule
from autograder.suites.support.scripts import log_step, script
from autograder.testing import Cluster, First, Member

_LIMIT = 60.0  # seconds for a worker to reach a point


async def isolate_at_messages(cluster: Cluster) -> None:
    """Isolate a worker until its replacement is killed, and let it finish the job."""
    points = 2, 3, 6, 7  # with the provided messages, each assignment and each report
    for index in virtual_rounds(cluster, len(points)):
        with script(cluster):
            await _isolate_at_message(cluster, points[index])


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
    await recover(job, within=2 * _LIMIT)
    await job.close()


async def reassign_after_lost_replies(cluster: Cluster) -> None:
    """Check that assignments that never arrived do not shorten the next worker's ten seconds."""
    for _ in virtual_rounds(cluster, 1):
        with script(cluster):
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
    for _ in virtual_rounds(cluster, 1):
        with script(cluster):
            job = await start_job(cluster, many_words(cluster, 60, files=11), n_reduce=11)
            worker = await join(job, **{"map #1": 9, "reduce #1": 9})
            for kind in ("map", "reduce"):
                await _wait_for_call(job, worker, kind, 1)
                await _kill_newcomer(job)
            await recover(job, within=4 * _LIMIT)
            await job.close()


async def race_with_backup(cluster: Cluster) -> None:
    """Let the second worker of a slow task win or be killed, and check that all nodes exit."""
    races = ("map", None), ("reduce", None), ("reduce", 0.5)
    for index in virtual_rounds(cluster, len(races)):
        kind, seconds = races[index]
        with script(cluster):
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


async def reassign_after_history(cluster: Cluster) -> None:
    """Check that a worker takes over tasks on time after a series of slow or overdue tasks."""
    speeds, n_map = (9, 12), 6
    for index in virtual_rounds(cluster, len(speeds)):
        seconds = speeds[index]
        with script(cluster):
            job = await start_small_job(cluster, n_map, n_reduce=2)
            note = f"; each map and its first reduce take {seconds:g} s"
            worker = await join(job, note, **{"map": seconds, "reduce #1": seconds})
            for nth in range(1, n_map):
                await _overtake(job, worker, "map", nth, seconds)
            await _kill_newcomer(job)
            await _overtake(job, worker, "reduce", 1, seconds)
            await _kill_newcomer(job)
            await recover(job, within=n_map * _LIMIT)
            await job.close()
            check_schedule(job)


async def _overtake(job: Job, worker: Member, kind: str, nth: int, seconds: float) -> None:
    """Wait until a worker's nth call is almost over. If it is overdue, lose a second attempt at it."""
    await _wait_for_call(job, worker, kind, nth)
    await asyncio.sleep(seconds - 0.3)
    if seconds > OVERDUE:
        await _kill_newcomer(job)


async def _wait_for_call(job: Job, worker: Member, kind: str, nth: int) -> None:
    await job.wait_until(lambda: sum(c.node == worker.id for c in job.runs(kind)) >= nth, _LIMIT)


async def _kill_newcomer(job: Job) -> None:
    """Start a worker, and kill it in its first call if it receives a task."""
    worker = await join(job, **{"map #1": 1, "reduce #1": 1})

    def calls() -> list[Call]:
        return [call for call in job.runs() if call.node == worker.id]

    await job.wait_until(lambda: bool(calls()), HANDOVER)
    for call in calls()[:1]:
        log_step(job.cluster, f"{worker.id} is killed at {call.begin:.1f} s, during {call.task}")
        await job.cluster.crash(worker)
