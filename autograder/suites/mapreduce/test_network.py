"""A network that loses, duplicates, delays and reorders messages."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from random import Random

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.checks.invariants import check_no_repeats
from autograder.suites.mapreduce.harness.inputs import many_words, texts
from autograder.suites.mapreduce.harness.job import new_job
from autograder.suites.mapreduce.harness.workers import (
    BEFORE_TIMEOUT,
    GIVE_UP_LIMIT,
    REASSIGN_LIMIT,
)
from autograder.suites.mapreduce.scenarios import sweeps
from autograder.suites.mapreduce.scenarios.recovery import (
    OVERDUE,
    check_take_over,
    finish,
    join,
    kill,
    scenarios,
    start_small_job,
)
from autograder.suites.support.marks import needs_crash_points
from autograder.suites.support.scenarios.scripts import log_step
from autograder.testkit import Cluster, First, Message, enforces, hardening, is_request, rules

OUTAGE = 7.0  # seconds; a worker may give up only after fifteen
MANY_INPUTS = 110  # about one message is lost per input
LOSSY_PERIOD = 15.0  # seconds without a new call of `map`, after which those losses pause
PER_TASK = GIVE_UP_LIMIT + REASSIGN_LIMIT  # seconds from the last loss to that call
JOB_LIMIT = 16 * REASSIGN_LIMIT  # seconds, if each task of the largest job is lost once


class SpacedLosses:
    """A rule that drops many messages, but never the three after a loss, so that a retry succeeds."""

    def __init__(self) -> None:
        self._safe = 0

    def __call__(self, message: Message, random: Random) -> Sequence[float]:
        if self._safe:
            self._safe -= 1
        elif random.random() < 1 / 2:
            self._safe = 3
            return rules.LOST
        return rules.PASS


@hardening(3)
@enforces(5, 6)
async def test_unreliable_network(cluster: Cluster) -> None:
    """The job completes although a tenth of all messages are lost and the others are delayed.

    A worker tries again after a lost message, and a lost assignment does not shorten a later timeout.
    """
    cluster.network.rule(First(2, is_request))  # random losses alone can spare a worker
    cluster.network.unreliable()
    job = new_job(cluster, texts(cluster, 8), n_reduce=8, unreliable=True)
    await job.start(2, map=0.5)
    await job.finish_under_random_faults(within=JOB_LIMIT)
    cluster.network.heal()
    await sweeps.lose_one_message(cluster)
    for _ in scenarios(cluster):
        await _reassign_after_lost_replies(cluster)


async def _reassign_after_lost_replies(cluster: Cluster) -> None:
    job = await start_small_job(cluster, n_map=1, n_reduce=1)
    worker = await join(job, ", receives no messages for 3 s, and is killed")
    with cluster.network.cut([job.coordinator.id], [worker.id]):
        await asyncio.sleep(3)
        await cluster.crash(worker)
    await asyncio.sleep(OVERDUE - 3)
    for _ in range(2):
        await join(job, "; its map takes 4 s", map=4)
    await finish(job)
    check_no_repeats(job.runs("map"), although="it took only 4 s")


@hardening(1)
@enforces(6)
async def test_many_losses(cluster: Cluster) -> None:
    """A single worker completes the job although messages are lost frequently."""
    losses, lossy_until = SpacedLosses(), cluster.now + LOSSY_PERIOD
    cluster.network.rule(
        lambda message, random: (
            losses(message, random) if cluster.now < lossy_until else rules.PASS
        ),
        what="some messages are lost, but never the next three",
    )
    job = new_job(
        cluster, dict.fromkeys(map(str, range(MANY_INPUTS)), "sea"), n_reduce=1, unreliable=True
    )
    cluster.allow(MANY_INPUTS * (LOSSY_PERIOD + PER_TASK))
    await job.start(1)
    [worker] = job.workers
    for nth in range(1, MANY_INPUTS + 1):
        has_begun = await job.wait_for_call(worker, "map", nth, LOSSY_PERIOD + PER_TASK)
        if not (has_begun or job.is_complete()):
            raise job.progress_requirement().broken(
                f"after {nth - 1} of {MANY_INPUTS} map calls, {worker.id} began no other call "
                f"in {PER_TASK:g} s without a lost message",
                involved=(job.coordinator.id, worker.id),
            )
        lossy_until = cluster.now + LOSSY_PERIOD
    await job.finish()


@hardening(1)
@enforces(2, 5, 6, 7)
async def test_long_silence(cluster: Cluster) -> None:
    """The job completes although a node is cut off, or the coordinator is paused for 13 s at any point.

    A worker that was cut off finishes the job if its replacement is killed.
    """
    job = new_job(cluster, texts(cluster, 4), unreliable=True)
    with cluster.network.isolate("coordinator"):
        await job.start(1, map=0.5)
        await asyncio.sleep(OUTAGE)
    await job.begun("map", 2)
    with cluster.network.isolate("coordinator"):
        await asyncio.sleep(OUTAGE)
    await job.finish()
    await sweeps.pause_coordinator(cluster)
    await sweeps.isolate_at_messages(cluster)


@hardening(2)
@enforces(5, 6)
@enforces(section="What must always hold")
@needs_crash_points
async def test_duplicated_messages(cluster: Cluster) -> None:
    """The job completes although every message is duplicated.

    A duplicate of an old report does not change the timeout of its worker's next task.
    """
    twice = cluster.network.rule(
        lambda message, random: (0.0, random.uniform(0.1, 0.3)),
        what="every message is duplicated 100 to 300 ms later",
    )
    job = new_job(cluster, many_words(cluster, 60, files=4), n_reduce=10, unreliable=True)
    await job.start(3, map=1, reduce=0.1)
    await job.finish(within=JOB_LIMIT)
    twice.remove()
    for _ in scenarios(cluster):
        await _duplicate_an_old_report(cluster)


async def _duplicate_an_old_report(cluster: Cluster) -> None:
    job = await start_small_job(cluster, n_map=1, n_reduce=1)
    worker = await join(job, reduce=1)
    lost = await job.begun("reduce")
    await kill(job, worker)
    await asyncio.sleep(8)
    # A student's own protocol has no steps. Its reports may request a task and so restart the timeout.
    if reports := [step.message for step in job.observations().steps if step.sends("map_done")]:
        log_step(cluster, f"at {cluster.now:.1f} s, the network duplicates {worker.id}'s MapDone")
        cluster.deliver_at(cluster.engine.now, reports[0])
        other = await join(job)
        await check_take_over(job, other, lost.begin, prompt=True)
        again = job.calls_on(other)[0]
        req.RUNS_ONCE.check(
            again.kind == "map" or again.begin > lost.begin + BEFORE_TIMEOUT,
            f"{worker.id} began reduce task 0 at {lost.begin:.1f} s, "
            f"and {other.id} began it only {again.begin - lost.begin:.1f} s later",
            involved=(worker.id, other.id),
        )
    await finish(job)


@hardening(2)
@enforces(6)
async def test_late_replies(cluster: Cluster) -> None:
    """The job completes although most replies are delayed and reordered."""
    cluster.network.rule(rules.delay(0, 0.1))
    cluster.network.long_reordering()
    job = new_job(cluster, texts(cluster), unreliable=True)
    await job.start(2, map=0.5)
    await job.finish_under_random_faults(within=JOB_LIMIT)
