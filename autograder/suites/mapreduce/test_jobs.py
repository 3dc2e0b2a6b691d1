"""Complete jobs, most of them without faults, and the map phase alone."""

from __future__ import annotations

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.checks.output import check_sorted
from autograder.suites.mapreduce.harness.inputs import WORDS, texts, word_pairs
from autograder.suites.mapreduce.harness.job import Job, new_job
from autograder.suites.mapreduce.scenarios import map_phase
from autograder.suites.support.marks import needs_crash_points
from autograder.testkit import Cluster, enforces, hardening, points


@points(4)
@enforces(1, 2)
async def test_word_count(cluster: Cluster) -> None:
    """Three workers produce the correct word counts for eight inputs."""
    job = new_job(cluster, texts(cluster, 8), n_reduce=4)
    job.use_logged_app("mapreduce/apps/word_count.py:WordCount")
    job.pairs = word_pairs(job.files)
    await job.start(3)
    await job.finish()
    check_sorted(job.folder, job.n_reduce)


@points(2)
@enforces(1, 2)
async def test_inverted_index(cluster: Cluster) -> None:
    """Two workers produce a correct index of the inputs in which each word occurs."""
    job = new_job(cluster, texts(cluster, 5, words=15))
    job.use_logged_app("mapreduce/apps/inverted_index.py:InvertedIndex")
    await job.start(2)
    files = {name: text.split() for name, text in sorted(texts_of(job).items())}
    job.pairs = [[(word, name) for word in dict.fromkeys(files[name])] for name in job.inputs]
    found = {word: [name for name in files if word in files[name]] for word in WORDS}
    await job.finish({w: f"{len(names)} {','.join(names)}" for w, names in found.items() if names})


@points(1)
@enforces(1, 2)
async def test_word_search(cluster: Cluster) -> None:
    """Two workers find the lines that contain a word, with their file names and line numbers."""
    word = cluster.random.choice(WORDS)
    # Each line is a single word, so that no value has a space.
    files = {name: text.replace(" ", "\n") for name, text in texts(cluster, 3).items()}
    job = new_job(cluster, files)
    job.use_logged_app("mapreduce/apps/word_search.py:WordSearch", word=word)
    await job.start(2)
    for name, text in files.items():
        lines = enumerate(text.split("\n"), start=1)
        job.pairs.append([(f"{name}:{n}", line) for n, line in lines if word in line.split()])
    await job.finish(dict(pair for pairs in job.pairs for pair in pairs))


@points(2)
@enforces(2, 4)
async def test_files_have_their_names(cluster: Cluster) -> None:
    """Map task X writes mr-X-Y, and reduce task Y writes mr-out-Y."""
    job = new_job(cluster, texts(cluster, 3), n_reduce=2)
    await job.start(2, reduce=0.1)
    await job.begun("reduce")
    absent = [x for x in range(3) if not list(job.folder.glob(f"mr-{x}-*"))]
    if absent:
        raise req.MAP_FILES.broken(
            f"a reduce task began while no file mr-{absent[0]}-Y existed; with 3 map tasks and 2 reduce "
            f"tasks, `folder` had {sorted({p.name for p in job.folder.iterdir()} - {*job.files})!a:.200}"
        )
    await job.finish()


@hardening(1)
@enforces(2)
async def test_intermediate_files_remain(cluster: Cluster) -> None:
    """The intermediate files remain until the job is complete, and no other name begins with mr-."""
    job = new_job(cluster, texts(cluster, 3), n_reduce=2)
    await job.start(2, reduce=0.1)
    await job.finish()
    job.check_names()
    job.invariants.check_nothing_removed()


@points(3)
@enforces(2)
@enforces(section="What must always hold")
@needs_crash_points
async def test_workers_share_nothing(cluster: Cluster) -> None:
    """A new worker can reduce the intermediate files of workers that have crashed."""
    job = new_job(cluster, texts(cluster, 4))
    await job.start(2, map=0.5, reduce=0.1)
    await job.begun("reduce")
    for worker in list(job.workers):
        await cluster.crash(worker)
    await job.add_replacement()
    await job.finish()


@points(1)
@enforces(1, 2, 4)
@enforces(section="What must always hold")
async def test_map_phase(cluster: Cluster) -> None:
    """Four workers share seven map tasks, and all of them write a key to the same partition.

    The test ends while the last map tasks are running, so it needs no reduce task.
    """
    job = await map_phase.start_map_phase(cluster)
    await map_phase.wait_for_all_maps(job)
    await map_phase.check_partitions(job)
    job.invariants.check_nobody_left()


def texts_of(job: Job) -> dict[str, str]:
    """Return the inputs of a job that are strings."""
    return {name: text for name, text in job.files.items() if isinstance(text, str)}
