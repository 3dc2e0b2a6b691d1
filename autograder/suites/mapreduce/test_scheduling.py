"""Task scheduling: parallelism, the order of the phases, and workers that join late."""

from __future__ import annotations

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.checks.invariants import check_no_repeats
from autograder.suites.mapreduce.explanations.data import wrong_name
from autograder.suites.mapreduce.harness.call_log import first_end, max_concurrency
from autograder.suites.mapreduce.harness.inputs import many_words, texts
from autograder.suites.mapreduce.harness.job import new_job
from autograder.suites.mapreduce.harness.workers import LONG_TASK
from autograder.testkit import Cluster, enforces, points

# Every idle worker receives a task while a long one is running.
_LONG_FIRST_TASKS = {"first_map": LONG_TASK, "first_reduce": LONG_TASK}


@points(4)
@enforces(4)
async def test_maps_run_in_parallel(cluster: Cluster) -> None:
    """Nine workers run nine map tasks in parallel."""
    job = new_job(cluster, texts(cluster, 9), n_reduce=2)
    await job.start(9, map=LONG_TASK)
    await job.finish()
    at_once = max_concurrency(job.runs("map"))
    job.progress_requirement(req.PARALLEL).check(
        at_once == 9,
        f"at most {at_once} of 9 workers ran a map task at the same time; expected 9",
    )


@points(4)
@enforces(4)
async def test_reduces_run_in_parallel(cluster: Cluster) -> None:
    """Three workers run three reduce tasks in parallel."""
    job = new_job(cluster, many_words(cluster, 120), n_reduce=3)
    await job.start(3, first_reduce=LONG_TASK)
    await job.finish()
    at_once = max_concurrency(job.runs("reduce"))
    job.progress_requirement(req.PARALLEL).check(
        at_once == 3,
        f"at most {at_once} of 3 workers were in the app's reduce at the same time; expected 3",
    )


@points(4)
@enforces(5)
async def test_each_task_runs_once(cluster: Cluster) -> None:
    """No task runs twice if nothing fails and no task takes ten seconds, however long the job takes."""
    job = new_job(cluster, texts(cluster, 4))
    # The worker of map 0 is idle when the last map finishes, and another worker receives reduce 0.
    await job.start(
        3, **{"map": 5, "map book-0.txt": LONG_TASK, "map book-3.txt": 6.5, "reduce": 0.1}
    )
    await job.finish()
    check_no_repeats(job.runs(), although="nothing failed and no task took ten seconds")
    calls = len(job.runs("map"))
    req.MAPS_EVERY_INPUT.check(
        calls == 4,
        f"the app's map was called {calls} times; expected one call for each of 4 inputs",
    )


@points(4)
@enforces(4)
@enforces(section="What must always hold")
async def test_reduces_wait_for_all_maps(cluster: Cluster) -> None:
    """No reduce task starts until all map tasks have completed, even if one of them completes twice."""
    job = new_job(cluster, texts(cluster, 4))
    await job.start_overlapping("map")
    await job.finish()
    last = max((first_end(job.runs("map"), name), name) for name in job.files)
    first = job.runs("reduce")[0]
    if last[1] not in {call.name for call in job.runs("map")}:  # so the order is unknown
        for call in job.runs("map"):
            sentence = wrong_name(call.node, call.name, job.inputs)
            req.MAP_ARGUMENTS.check(call.name in job.inputs, sentence, involved=(call.node,))
        raise req.MAPS_EVERY_INPUT.broken(f"map never received the file name {last[1]!a}")
    req.MAPS_FIRST.check(
        first.begin > last[0],
        f"{first.task} started on {first.node} at {first.begin:.1f} s, before the map of {last[1]} "
        "had finished; expected all map tasks to complete first",
        involved=(job.coordinator.id, first.node),
        moment=round(first.begin * 1e6),
    )


@points(2)
@enforces(4)
async def test_late_worker_gets_work(cluster: Cluster) -> None:
    """A worker that joins during a phase receives one of that phase's remaining tasks."""
    job = new_job(cluster, many_words(cluster, 60, files=4), n_reduce=4)
    await job.start(1, **_LONG_FIRST_TASKS)
    for kind in ("map", "reduce"):
        await job.begun(kind)
        worker = await job.add_worker(**_LONG_FIRST_TASKS)
        run = await job.begun_on(worker, req.PARALLEL)
        req.PARALLEL.check(
            run.kind == kind,
            f"{worker.id} joined during the {kind} phase, and first ran {run.task}; expected a {kind} task",
            involved=(job.coordinator.id, worker.id),
        )
    await job.finish()
