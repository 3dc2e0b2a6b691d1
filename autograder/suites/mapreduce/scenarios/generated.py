"""Generated jobs, whose output must equal that of `sequential.py`."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable, Mapping
from random import Random
from typing import NamedTuple

from autograder.cluster import seeds
from autograder.suites.mapreduce.apps.pairs import Traced
from autograder.suites.mapreduce.harness.inputs import WORDS, Pair, group_pairs, tricky_pairs
from autograder.suites.mapreduce.harness.job import Job, new_job
from autograder.suites.mapreduce.harness.workers import APPS, make_app
from autograder.suites.support.scenarios.scripts import log_step, script
from autograder.testkit import Cluster, cases

_MAX_LOGGED = 100_000  # characters of input; a node's output is limited

Inputs = list[tuple[str, list[Pair]]]  # the entries of `files`, each with the pairs in its file


class Shape(NamedTuple):
    """A kind of job: the generator of its inputs, and its number of reduce tasks."""

    inputs: Callable[[Random], Inputs]
    n_reduce: int
    faults: Callable[[Job], Awaitable[None]] | None = None  # called once the job has started


def plain(number: int, keys: int) -> Callable[[Random], Inputs]:
    """Return a generator of inputs that differ in size, and of which two are equal and one is empty."""

    def generate(random: Random) -> Inputs:
        sizes = (random.randint(keys, 3 * keys) for _ in range(number))
        contents = [
            [(f"k{random.randrange(keys)}", random.choice(WORDS)) for _ in range(size)]
            for size in sizes
        ]
        if number > 3:
            empty, copy, original = random.sample(range(number - 1), 3)
            contents[empty], contents[copy] = [], contents[original]
        names = (f"input-{n}" for n in random.sample(range(number), number))
        return list(zip(names, contents, strict=True))

    return generate


def lookalikes(random: Random) -> Inputs:
    """Generate keys that a careless encoding would merge, or a careless comparison would reorder."""
    keys = [key for key, _ in tricky_pairs(random)] + ["2", "10", "a", "a!", "a\0", "B"]
    keys += ["k" * 1100 + word for word in WORDS[:5]]
    keys += ["plumless", "buckeroo", "bcd", "cae"]  # equal in CRC-32, and in Adler-32
    orders = (random.sample(keys, len(keys)) for _ in range(2))
    return [
        (f"input-{n}", [(key, random.choice(keys)) for key in order])
        for n, order in enumerate(orders)
    ]


def large(random: Random) -> Inputs:
    """Generate an input of over 3 MB, with a frequent key and many rare ones."""
    keys = ("k0" if n % 2 else f"k{n // 2 % 5000}" for n in range(12_000))
    return [("large", [(key, random.randbytes(125).hex()) for key in keys])]


def oversized(random: Random) -> Inputs:
    """Generate an input with thousands of keys, and with multibyte strings that exceed usual buffers."""
    [(name, pairs)] = plain(1, 2000)(random)
    text = "long \xe9\u4e2d\U0001f600."
    return [(name, [*pairs, (text * 16_000, "key"), ("k0", text * 120_000), ("k0", "last")])]


def sequential_output(app: Traced, emitted: list[list[Pair]]) -> dict[str, str]:
    """Reduce the pairs of each input as `sequential.py` does, which a suite may not import."""
    groups = group_pairs(pair for pairs in emitted for pair in pairs)
    return {key: app.reduce(key, groups[key]) for key in sorted(groups)}


async def run_generated_jobs(
    cluster: Cluster,
    shapes: Mapping[str, Shape],
    check: Callable[[Job], None] = lambda job: None,
) -> None:
    """Run one job of each shape, and check its output.

    Args:
        cluster: The cluster.
        shapes: The kinds of job, by label.
        check: A further check of each job, for a deviation that only the calling test should charge.
    """
    for shape in cases(cluster, shapes):
        with script(cluster):
            check(await _run_job(cluster, shape))


async def _run_job(cluster: Cluster, shape: Shape) -> Job:
    inputs = shape.inputs(seeds.stream(cluster.seed, "inputs", *cluster.trace.labels))
    encode = json.JSONEncoder(ensure_ascii=False, separators=(",\n", ":")).encode
    files = {name: encode(pairs) for name, pairs in inputs}
    job = new_job(cluster, files, shape.n_reduce, folder=f"job{len(cluster.members)}")
    app = Traced()
    job.pairs = [list(app.map(name, files[name])) for name in job.inputs]
    if sum(map(len, files.values())) > _MAX_LOGGED:
        job.app = make_app("pairs.py:Traced")
    else:
        job.use_logged_app(str(APPS / "pairs.py:Traced"))
    log_step(cluster, f"a job starts with 1 worker, n_reduce={job.n_reduce} and files={job.inputs}")
    job.expected = sequential_output(app, job.pairs)
    await job.start(1)
    if shape.faults:
        await shape.faults(job)
    await job.done()
    await job.close()
    return job
