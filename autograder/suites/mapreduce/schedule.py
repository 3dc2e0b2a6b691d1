"""A model of rules 4 and 5, which needs only the calls of `map` and `reduce` in a completed job.

It applies if the network is healthy, no node is paused, and workers are killed only during calls.
Otherwise, a task could be assigned long before its first call, or to a worker that never begins it.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import pairwise

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.call_log import Call
from autograder.suites.mapreduce.job import Job
from autograder.suites.mapreduce.output import read_output
from autograder.suites.mapreduce.workers import HANDOVER
from autograder.testing import Member

# Times in seconds.
_TIMEOUT = 10.0
_MARGIN = 1.0  # between an assignment and its first call


def check_schedule(job: Job) -> None:
    """Raise `AssertionError` if a task was reassigned early, or withheld from an idle worker."""
    tasks, idle = _calls_by_task(job), list(_idle_periods(job))
    # As in the paper, a coordinator may suspend the reduce phase to repeat a dead worker's map tasks.
    repeats_maps = ("reduce", "map") in pairwise(call.kind for call in job.runs())
    for task, calls in tasks.items():
        starts = list({call.node: call for call in reversed(calls)}.values())
        for one, other in pairwise(sorted(starts, key=lambda call: call.begin)):
            req.RUNS_ONCE.check(
                other.begin > one.begin + _TIMEOUT - _MARGIN,
                f"{one.node} began {task} at {one.begin:.1f} s, "
                f"and {other.node} began it only {other.begin - one.begin:.1f} s later",
                involved=(one.node, other.node),
            )
        if calls[0].kind == "reduce" and repeats_maps:
            continue
        for since, until in _available_periods(calls, job.runs(calls[0].kind)[0].begin):
            is_new = until == calls[0].begin
            for worker, begin, end in idle:
                first, last = max(since, begin), min(until, end)
                (req.PARALLEL if is_new else req.REASSIGNS).check(
                    last - first < HANDOVER + _MARGIN,
                    f"{worker} was idle from {first:.1f} s to {last:.1f} s, although {task} "
                    + ("had not begun" if is_new else f"had been overdue since {since:.1f} s"),
                    involved=(job.coordinator.id, worker),
                )


def check_is_offered_work(job: Job, idle: Member) -> None:
    """Raise `AssertionError` if it is too late to send the only running task to an idle worker.

    Only a `Wait` since that task began shows that the worker is no longer waiting for a lost reply.
    A message of a student's own protocol may be just a heartbeat.
    """
    call, now = job.runs()[-1], job.cluster.now
    if now < call.begin + _TIMEOUT + HANDOVER + _MARGIN / 2 or job.calls_on(idle):
        return
    received = [s.now for s in job.evidence().steps if s.worker == idle.id and s.delivers("wait")]
    is_unfinished = all(each.end == math.inf for each in job.runs())
    if idle.running and is_unfinished and received and received[-1] > call.begin:
        raise req.REASSIGNS.broken(
            f"{idle.id} was idle from {received[-1]:.1f} s to {now:.1f} s, "
            f"although {call.task} had been overdue since {call.begin + _TIMEOUT:.1f} s",
            involved=(job.coordinator.id, idle.id),
        )


def _calls_by_task(job: Job) -> dict[str, list[Call]]:
    names = {("map", name): f"map task {x}" for x, name in enumerate(job.inputs)}
    for y in range(job.n_reduce):
        if (path := job.folder / f"mr-out-{y}").exists():
            names |= {("reduce", line.key): f"reduce task {y}" for line in read_output(path)}
    tasks: dict[str, list[Call]] = {}
    for call in job.runs():
        tasks.setdefault(names.get((call.kind, call.name), call.task), []).append(call)
    return tasks


def _available_periods(calls: list[Call], opened: float) -> Iterator[tuple[float, float]]:
    """Yield the periods in which a task was new or overdue. Its phase began at the time `opened`."""
    names = {call.name for call in calls}
    finished = max(min(call.end for call in calls if call.name == name) for name in names)
    first = {call.node: call.name for call in reversed(calls)}
    starts = [call.begin for call in calls if call.name == first[call.node]]
    yield opened, starts[0]
    for begin, following in pairwise([*starts, math.inf]):
        yield begin + _TIMEOUT, min(following, finished)


def _idle_periods(job: Job) -> Iterator[tuple[str, float, float]]:
    """Yield each worker's periods without a call or a file operation."""
    run = job.evidence()
    events = [e for e in run.events if e.kind in ("start", "file", "crash", "exit")]
    for worker in job.workers:
        work = [(e.now / 1e6, e.now / 1e6) for e in events if e.node == worker.id]
        work += [(call.begin, call.end) for call in run.calls if call.node == worker.id]
        free = min(work)[0]
        for begin, end in sorted(work):
            if begin > free + HANDOVER:
                yield worker.id, free, begin
            free = max(free, end)
