"""The ten-second task timeout: when a task is reassigned, and slow workers that finish late."""

from __future__ import annotations

import asyncio
import math
from itertools import count

from autograder.base.wording import join_names
from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.checks.invariants import check_no_repeats
from autograder.suites.mapreduce.harness.faults import RENAMING
from autograder.suites.mapreduce.harness.inputs import many_words, texts
from autograder.suites.mapreduce.harness.job import END_LIMIT, Job, new_job
from autograder.suites.mapreduce.harness.workers import (
    BEFORE_TIMEOUT,
    GIVE_UP_LIMIT,
    HANDOVER,
    LONG_TASK,
    REASSIGN_LIMIT,
    TAKEOVER_LIMIT,
    TASK_TIMEOUT,
)
from autograder.suites.mapreduce.scenarios import sweeps
from autograder.suites.mapreduce.scenarios.recovery import (
    MARGIN,
    OVERDUE,
    check_take_over,
    finish,
    join,
    kill,
    kill_newcomer,
    recover,
    scenarios,
    start_job,
    start_small_job,
)
from autograder.suites.support.marks import needs_crash_points
from autograder.testkit import GO, Cluster, First, Member, Message, enforces, hardening, points

SLOW_MAP = 127.0  # seconds
SLOW_REDUCE = END_LIMIT + 5  # seconds, so that a coordinator cannot wait for another attempt
BRIEF_OUTAGE = 5.0  # seconds; a worker may give up only after fifteen


@hardening(1)
@enforces(5, 7)
@needs_crash_points
async def test_tasks_that_take_longer(cluster: Cluster) -> None:
    """A task that takes minutes on every worker completes when the first worker reports it.

    Until then, the task keeps being reassigned on time, and no worker gives up after a brief outage.
    """
    await _reassign_until_first_report(cluster)
    await _lose_report_after_long_task(cluster)
    for _ in scenarios(cluster):
        await _accept_a_late_reduce(cluster)


async def _accept_a_late_reduce(cluster: Cluster) -> None:
    """Let the last report come from a slow worker, after its replacement has been killed."""
    job = await start_job(cluster, {"book": "whale"}, n_reduce=1)
    job.has_long_tasks = True
    await join(job, f"; its reduce takes {SLOW_REDUCE:g} s", reduce=SLOW_REDUCE)
    await job.begun("reduce")
    await asyncio.sleep(SLOW_REDUCE - HANDOVER)
    await kill_newcomer(job)
    await recover(job)
    await job.wait_for_all_exits()


async def _reassign_until_first_report(cluster: Cluster) -> None:
    """Run a job whose only map takes `SLOW_MAP` seconds, and add a worker for each reassignment.

    One worker stays idle throughout, and must not give up. It is cut off whenever the task is about to
    time out, so that the task goes to the new worker.
    """
    job = new_job(cluster, texts(cluster, 1), n_reduce=1, unreliable=True)
    job.has_long_tasks = True
    await job.start(2, map=SLOW_MAP)
    await job.begun("map")
    idle = job.idle()
    # The first worker reports at about SLOW_MAP. After this time, that may precede a reassignment.
    last_certain_reassignment = SLOW_MAP - REASSIGN_LIMIT
    while cluster.now < last_certain_reassignment:
        await asyncio.sleep(BEFORE_TIMEOUT)
        async with job.cut_off(idle):
            _check_is_offered_work(job, idle)
            worker = await job.add_worker(map=SLOW_MAP)
            if cluster.now < last_certain_reassignment:
                await job.begun_on(worker)  # fails the test if the task is not reassigned
            await job.wait_for_call(worker, "map", 1, within=SLOW_MAP - cluster.now)
    await job.finish(within=SLOW_MAP + 5)
    job.invariants.check_nobody_left()
    await cluster.crash(*job.workers)


async def _lose_report_after_long_task(cluster: Cluster) -> None:
    """Lose a worker's report after a map of a minute, and then cut off the coordinator briefly.

    The worker has then had no reply for longer than it may wait for its coordinator. It must not give
    up, because for most of that time it sent no request either.
    """
    job = new_job(cluster, texts(cluster, 1), n_reduce=1, folder="unheard", unreliable=True)
    job.has_long_tasks = True
    await job.start(0)
    request_numbers = count(1)

    def is_second_request(message: Message) -> bool:
        # The first request asks for the task, so the second one usually reports it.
        return message.dest == job.coordinator.id and next(request_numbers) == 2

    report = First(1, is_second_request)
    cluster.network.rule(report, what="the second request is lost")
    worker = await job.add_worker(map=GIVE_UP_LIMIT)
    if await job.poll_until(report.reached.is_set, within=SLOW_MAP):
        with cluster.network.isolate(job.coordinator.id):
            await asyncio.sleep(BRIEF_OUTAGE)
        req.KEEPS_TRYING.check(
            worker.running or not job.coordinator.running or job.is_complete(),
            f"{worker.id} left the unfinished job within {BRIEF_OUTAGE:g} s of a lost request; "
            "expected it to keep trying for 15 s",
            involved=(worker.id, job.coordinator.id),
        )
    await job.finish(within=SLOW_MAP)


def _check_is_offered_work(job: Job, idle: Member) -> None:
    """Raise `AssertionError` if it is too late to send the only running task to an idle worker.

    Only a `Wait` since that task began shows that the worker is no longer waiting for a lost reply.
    A message of a student's own protocol may be just a heartbeat.
    """
    call, now = job.runs()[-1], job.cluster.now
    if now < call.begin + REASSIGN_LIMIT + MARGIN / 2 or job.calls_on(idle):
        return
    received = [
        s.now for s in job.observations().steps if s.worker == idle.id and s.delivers("wait")
    ]
    is_unfinished = all(each.end == math.inf for each in job.runs())
    if idle.running and is_unfinished and received and received[-1] > call.begin:
        raise req.REASSIGNS_PROMPTLY.broken(
            f"{idle.id} was idle from {received[-1]:.1f} s to {now:.1f} s, "
            f"although {call.task} had been overdue since {call.begin + TASK_TIMEOUT:.1f} s",
            involved=(job.coordinator.id, idle.id),
        )


@points(6)
@enforces(5)
@needs_crash_points
async def test_task_is_reassigned_after_ten_seconds(cluster: Cluster) -> None:
    """An idle worker takes over the task of a crashed worker within 25 seconds, every time."""
    job = new_job(cluster, texts(cluster, 2))
    await job.start(3, map=0.5, reduce=0.1)
    for kind in ("map", "reduce"):
        lost = await job.begun(kind)
        await cluster.crash(job.worker(lost.node))
        await job.begun_again(lost, within=TAKEOVER_LIMIT + MARGIN)
    await job.finish()
    for _ in scenarios(cluster):
        await _lose_tasks_repeatedly(cluster, n_map=1, prompt=False)


@hardening(1)
@enforces(5)
@needs_crash_points
async def test_prompt_takeover(cluster: Cluster) -> None:
    """An idle worker takes over the task of a crashed worker within fifteen seconds, every time.

    The loss or the assignment of another task in the meantime does not postpone that.
    """
    await _lose_tasks_repeatedly(cluster, n_map=2, prompt=True)
    for _ in scenarios(cluster):
        await _assign_another_task_meanwhile(cluster)


async def _assign_another_task_meanwhile(cluster: Cluster) -> None:
    job = await start_small_job(cluster, n_map=2, n_reduce=1)
    first = await join(job, map=SLOW_MAP)
    await job.begun_on(first)
    await kill(job, first)
    lost_at = cluster.now
    await asyncio.sleep(BEFORE_TIMEOUT)
    busy = await join(job, map=SLOW_MAP)
    await job.begun_on(busy)
    idle = await join(job, map=SLOW_MAP)
    await check_take_over(job, idle, lost_at, prompt=True)
    await kill(job, busy, idle)
    await asyncio.sleep(OVERDUE)
    await finish(job)


async def _lose_tasks_repeatedly(cluster: Cluster, n_map: int, prompt: bool) -> None:
    job = await start_small_job(cluster, n_map, n_reduce=1)
    workers = [await join(job, map=SLOW_MAP) for _ in job.inputs]
    await job.begun("map", len(workers))
    for _ in range(2):
        await kill(job, *workers)
        lost_at = cluster.now
        await asyncio.sleep(BEFORE_TIMEOUT)
        workers = [await join(job, map=SLOW_MAP) for _ in job.inputs]
        for worker in workers:
            await check_take_over(job, worker, lost_at, prompt=prompt)
    await kill(job, *workers)
    await asyncio.sleep(OVERDUE)
    await finish(job)


@points(4)
@enforces(5, 7)
async def test_task_is_kept_for_ten_seconds(cluster: Cluster) -> None:
    """A task stays with its worker for ten seconds, and idle workers wait."""
    job = new_job(cluster, {"book": "whale"}, n_reduce=1)
    await job.start(2, map=LONG_TASK, reduce=LONG_TASK)
    await job.begun("reduce")
    await asyncio.sleep(LONG_TASK - 1)
    exited = [member.id for member in (job.coordinator, *job.workers) if not member.running]
    req.STAYS.check(
        not exited,
        f"{join_names(exited)} had exited by {cluster.now:.1f} s, while a reduce was running; "
        "expected every process to run until the job is done",
        involved=exited,
    )
    await job.finish()
    check_no_repeats(job.runs(), although=f"it took only {LONG_TASK:g} s")


@points(3)
@enforces(5)
async def test_second_worker_has_ten_seconds_too(cluster: Cluster) -> None:
    """A reassigned task stays with its new worker for ten seconds, even if two workers ask at once."""
    job = new_job(cluster, texts(cluster, 1))
    await job.start(1, map=LONG_TASK)
    await job.kill_before_reply(job.workers[0])
    await asyncio.sleep(10.5)
    async with cluster.one_step(job.coordinator):
        for _ in range(2):
            await job.add_worker(map=LONG_TASK)
        await asyncio.sleep(0.002)  # until both requests have arrived
    await job.finish()
    check_no_repeats(job.runs("map"), although=f"it took only {LONG_TASK:g} s")


@points(5)
@enforces(5)
@enforces(section="What must always hold")
@needs_crash_points
async def test_slow_worker_finishes_late(cluster: Cluster) -> None:
    """The output is correct even if a worker finishes a map task long after it was reassigned."""
    job = new_job(cluster, texts(cluster, 3))
    await job.start(1, third_map=TAKEOVER_LIMIT + 2 * MARGIN)
    slow = await job.begun("map", 3)
    await asyncio.sleep(TAKEOVER_LIMIT - HANDOVER)
    await job.add_worker(reduce=0.6)  # so that the late report arrives during the reduce phase
    await job.begun_again(slow, within=HANDOVER + MARGIN)
    await job.finish()


@points(3)
@enforces(2, 5, 7)
@needs_crash_points
async def test_paused_worker(cluster: Cluster) -> None:
    """A worker that was paused at any point does no harm when it resumes, even after the job's end."""
    job = new_job(cluster, texts(cluster, 2))
    await job.start(1, map=0.5)
    await job.begun("map", 2)
    await cluster.pause(job.workers[0])
    other = await job.add_replacement(reduce=0.5)
    await job.begun("reduce")
    await cluster.crash(other)
    await asyncio.sleep(max(0, 21 - cluster.now))
    await cluster.resume(job.workers[0])
    await job.add_replacement()  # the paused worker may have given up, or count as failed
    await job.finish()
    await sweeps.pause_worker(cluster)


@points(4)
@enforces(2, 3)
@needs_crash_points
async def test_output_is_never_torn(cluster: Cluster) -> None:
    """A file is complete from the moment it exists, even if two workers write it.

    No worker disturbs the unfinished files of another, which may be paused at any file operation.
    """
    job = new_job(cluster, texts(cluster, 2), n_reduce=2)
    job.watch.include_intermediates(2)
    async with job.watched():
        await job.start(1, reduce=0.1)
        slow = job.workers[0]
        await job.begun("reduce")
        await job.pause_at(slow, RENAMING)
        await job.add_replacement(reduce=0.1)
        await job.done()
        await cluster.resume(slow)
        await job.finish()
        await asyncio.sleep(1)
    await _finish_during_task_with_similar_name(cluster)
    await sweeps.interrupt_file_operations(cluster, GO)


async def _finish_during_task_with_similar_name(cluster: Cluster) -> None:
    """Let reduce task 1 finish during one of the tasks 10 to 19, whose file names begin like its own."""
    # There are enough keys that tasks 0 and 1 have some, without which their workers would not sleep.
    job = new_job(cluster, many_words(cluster, 200, files=1), n_reduce=20, folder="prefixes")
    await job.start(1, first_reduce=4)
    await job.begun("reduce")
    await job.add_worker(first_reduce=3.25)
    await job.begun("reduce", 2)
    await job.add_worker(reduce=0.025)
    await job.finish()
