"""Inputs with unusual contents, names, counts and sizes."""

from __future__ import annotations

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.checks.output import check_sorted
from autograder.suites.mapreduce.harness.inputs import (
    expected_pairs_output,
    expected_records_output,
    record_lines,
    texts,
    to_json,
    tricky_pairs,
)
from autograder.suites.mapreduce.harness.job import Job
from autograder.suites.mapreduce.harness.workers import APPS, HANDOVER, make_app
from autograder.suites.mapreduce.scenarios import generated
from autograder.suites.mapreduce.scenarios.generated import Shape, run_generated_jobs
from autograder.suites.support.marks import needs_processes
from autograder.testkit import Cluster, enforces, optional, points

MANY_INPUTS = 300
PER_TASK = 2 * HANDOVER  # seconds for each task: a worker may rest before and after it
LONG_VALUE = "x" * 70_000
KEY_REPEATS = 10_000  # occurrences of one key in one input
MEMORY_LIMIT = 40 << 20  # bytes by which a worker's memory may grow

_CONTENTS = {
    "similar keys in one reduce task": Shape(generated.lookalikes, 1),
    "a value of a million characters": Shape(generated.oversized, 1),
}
_EMITTED = {
    "an input with several values per key": Shape(generated.plain(1, 40), 1),
    "an input with 12,000 pairs": Shape(generated.large, 1),
}
_REPEATED = {"`files` lists an input three times": Shape(generated.repeated, 2)}
_NAMES = {"unusual names": Shape(generated.oddly_named, 2, folder="my [mr-job] v1.")}


@points(3)
@enforces(1, 2)
async def test_any_text(cluster: Cluster) -> None:
    """The output is correct and sorted for keys and values of any content, length and frequency."""
    inputs = {f"pairs-{n}": tricky_pairs(cluster.random) for n in range(3)}
    inputs["pairs-0"] += [("long", LONG_VALUE), ("nothing", ""), *[("often", "")] * KEY_REPEATS]
    files = {name: to_json(pairs) for name, pairs in inputs.items()}
    job = Job(cluster, files, n_reduce=12, lenient=True)
    job.use_logged_app(str(APPS / "pairs.py:Pairs"), sort=True)
    job.pairs = list(inputs.values())
    await job.start(2)
    await job.finish(
        expected_pairs_output(sorted(pair for pairs in inputs.values() for pair in pairs))
    )
    check_sorted(job.folder, job.n_reduce)
    await run_generated_jobs(
        cluster, _CONTENTS, check=lambda job: check_sorted(job.folder, job.n_reduce)
    )


@points(1)
@enforces(1)
async def test_values_stand_in_the_order_of_the_inputs(cluster: Cluster) -> None:
    """`reduce` receives a list of all values for its key, in the order of the inputs."""
    inputs = [[("key", str(cluster.random.random()))] * 2 for _ in range(12)]
    files = {f"input-{12 - n}": to_json(pairs) for n, pairs in enumerate(inputs)}
    job = Job(cluster, files, n_reduce=1, lenient=True)
    # Later map tasks overtake the first one, which still ends before its timeout.
    job.use_logged_app(str(APPS / "pairs.py:Straggling"), slow=job.inputs[0], seconds=HANDOVER + 1)
    job.pairs = inputs
    await job.start(3)
    for worker in job.workers:  # so that the others finish in a random order
        cluster.slow(worker, 0.2)
    await job.finish(expected_pairs_output(pair for pairs in inputs for pair in pairs))


@optional
@enforces(1)
async def test_values_keep_their_emitted_order(cluster: Cluster) -> None:
    """The values from one input reach `reduce` in the order in which `map` emitted them."""
    await run_generated_jobs(cluster, _EMITTED, ordered=True)


@points(1)
@enforces(1)
async def test_repeated_input(cluster: Cluster) -> None:
    """An input that `files` lists several times is mapped once per entry, as in `sequential.py`."""
    await run_generated_jobs(cluster, _REPEATED)


@points(1)
@enforces(1)
async def test_inputs_as_they_are(cluster: Cluster) -> None:
    """`map` receives any file name exactly as it appears in `files`, and the unchanged contents."""
    odd = b"\xef\xbb\xbfone\r\ntwo\rthree\x00\xff\xc3" + cluster.random.randbytes(9)
    absolute = str(cluster.folder / "elsewhere" / "book")
    files = {
        "a book.txt": odd,
        "./a folder//b\u00fcch\u0303er.txt": odd * 2,
        "notes[1]{a}~$HOME%20#.txt": odd * 4,
        absolute: odd * 3,
        "empty": b"",
    }
    job = Job(cluster, files, folder="job", lenient=True)
    job.use_logged_app(str(APPS / "contents.py:Contents"))
    job.pairs = [[(name, text.decode(errors="replace"))] for name, text in files.items()]
    await job.start(2)
    await job.finish(dict(pair for [pair] in job.pairs))
    await run_generated_jobs(cluster, _NAMES, named=True)


@points(1)
@enforces(1, 2)
async def test_empty_inputs(cluster: Cluster) -> None:
    """A job with empty inputs, or with none, produces empty output files."""
    for number in (3, 0):
        files = dict.fromkeys(map(str, range(number)), "")
        job = Job(cluster, files, n_reduce=2, folder=f"job-{number}", lenient=True)
        await job.start(1)
        await job.finish({})
        job.check_empty_outputs()


@points(1)
@enforces(1)
async def test_many_inputs(cluster: Cluster) -> None:
    """One worker completes a job with 300 inputs, even if `reduce` needs a deep call stack."""
    files = {str(n): f"sea {n}" for n in range(MANY_INPUTS)}
    job = Job(cluster, files, n_reduce=1, app=make_app("deep.py:Deep"), lenient=True)
    await job.start(1)
    await job.finish({"sea": "|".join(files)}, within=MANY_INPUTS * PER_TASK)


@points(1)
@enforces(1)
async def test_one_input(cluster: Cluster) -> None:
    """A job with one input and one reduce task completes, although there are more workers than tasks."""
    job = Job(cluster, texts(cluster, 1), n_reduce=1, lenient=True)
    await job.start(2)
    await job.finish()


@points(1)
@enforces(1, 2)
@enforces(section="What must always hold")
async def test_more_reduces_than_keys(cluster: Cluster) -> None:
    """Every reduce task creates an output file, even if it has no keys."""
    job = Job(cluster, {"one": "sea whale sea", "two": "whale"}, n_reduce=7, lenient=True)
    await job.start(2)
    await job.finish()
    job.check_empty_outputs()


@points(2)
@enforces(8)
@needs_processes
async def test_large_input_in_bounded_memory(cluster: Cluster) -> None:
    """A worker processes a 4 MB input with at most 40 MiB of additional memory."""
    if cluster.transcript is not None:  # a step's output counts toward the peak until the step ends
        cluster.transcript.raises_limit = False
    text = record_lines(cluster.random)
    job = Job(cluster, {"large": text}, n_reduce=10, lenient=True)
    job.app = make_app("records.py:Records", nonce=job.nonce)
    expected = expected_records_output(text)
    job.pairs = [list(expected.items())]
    await job.start(1)
    await job.finish(expected)
    needed = job.memory(job.workers[0])
    req.BOUNDED_MEMORY.check(
        needed <= MEMORY_LIMIT,
        f"a worker's peak memory grew by {needed / 2**20:.1f} MiB; the limit is {MEMORY_LIMIT >> 20} MiB",
        at_fault=job.workers[0].id,
    )
