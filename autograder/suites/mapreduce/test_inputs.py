"""Small jobs, repeated keys, and keys and values of any text."""

from __future__ import annotations

from autograder.suites.mapreduce.checks.output import check_sorted
from autograder.suites.mapreduce.harness.inputs import (
    expected_pairs_output,
    texts,
    to_json,
    tricky_pairs,
)
from autograder.suites.mapreduce.harness.job import new_job
from autograder.suites.mapreduce.harness.workers import APPS
from autograder.suites.mapreduce.scenarios import generated
from autograder.suites.mapreduce.scenarios.generated import Shape, run_generated_jobs
from autograder.testkit import Cluster, enforces, hardening, points

LONG_VALUE = "x" * 70_000
KEY_REPEATS = 10_000  # occurrences of one key in one input

_CONTENTS = {
    "similar keys in one reduce task": Shape(generated.lookalikes, 1),
    "a value of a million characters": Shape(generated.oversized, 1),
}
_REPEATED = {"inputs with several values per key": Shape(generated.plain(4, 40), 12)}


@hardening(3)
@enforces(1, 2)
async def test_any_text(cluster: Cluster) -> None:
    """The output is correct and sorted for keys and values of any content, length and frequency."""
    inputs = {f"pairs-{n}": tricky_pairs(cluster.random) for n in range(3)}
    inputs["pairs-0"] += [("long", LONG_VALUE), ("nothing", ""), *[("often", "")] * KEY_REPEATS]
    files = {name: to_json(pairs) for name, pairs in inputs.items()}
    job = new_job(cluster, files, n_reduce=12)
    job.use_logged_app(str(APPS / "pairs.py:Pairs"))
    job.pairs = list(inputs.values())
    await job.start(2)
    await job.finish(expected_pairs_output(pair for pairs in inputs.values() for pair in pairs))
    check_sorted(job.folder, job.n_reduce)
    await run_generated_jobs(
        cluster, _CONTENTS, check=lambda job: check_sorted(job.folder, job.n_reduce)
    )


@points(2)
@enforces(1, 2)
async def test_repeated_keys(cluster: Cluster) -> None:
    """`reduce` receives a list of all values for its key, even if one input emits that key many times."""
    await run_generated_jobs(cluster, _REPEATED)


@points(1)
@enforces(1, 2)
async def test_empty_inputs(cluster: Cluster) -> None:
    """A job with empty inputs produces empty output files."""
    job = new_job(cluster, dict.fromkeys("012", ""), n_reduce=2, folder="job")
    await job.start(1)
    await job.finish({})
    job.check_empty_outputs()


@points(1)
@enforces(1)
async def test_one_input(cluster: Cluster) -> None:
    """A job with one input and one reduce task completes, although there are more workers than tasks."""
    job = new_job(cluster, texts(cluster, 1), n_reduce=1)
    await job.start(2)
    await job.finish()


@points(1)
@enforces(1, 2)
@enforces(section="What must always hold")
async def test_more_reduces_than_keys(cluster: Cluster) -> None:
    """Every reduce task creates an output file, even if it has no keys."""
    job = new_job(cluster, {"one": "sea whale sea", "two": "whale"}, n_reduce=7)
    await job.start(2)
    await job.finish()
    job.check_empty_outputs()
