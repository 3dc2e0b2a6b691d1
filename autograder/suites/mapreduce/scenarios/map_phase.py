"""A job that stays in its map phase, for testing a program that cannot reduce yet.

Each worker completes one map task, and its second one outlasts the test. The program's behavior after
the last map task therefore plays no part.

Students choose the format of intermediate files, so a key can only be found by its size. Every input
has the same long, random word, which makes the file that holds it large even if it is compressed.
Sizes do not prove that the output would be wrong, so these checks never cite a safety guarantee.
"""

from __future__ import annotations

import asyncio
import math
from contextlib import suppress
from dataclasses import replace
from random import Random
from string import ascii_lowercase

from autograder.base.wording import join_names
from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.checks.invariants import check_no_repeats
from autograder.suites.mapreduce.explanations.data import wrong_name
from autograder.suites.mapreduce.harness.inputs import WORDS
from autograder.suites.mapreduce.harness.job import Job, new_job
from autograder.suites.mapreduce.harness.workers import BEFORE_TIMEOUT, HANDOVER
from autograder.testkit import Cluster, Kind

_WORKERS, _INPUTS, _REDUCES = 4, 7, 8  # one worker gets no second task
_LETTERS = 40_000  # of the long word, which compress to no fewer than 23,500 bytes
_LARGE = 20_000  # bytes
_TIME_LIMIT = 4 * HANDOVER  # seconds for two tasks: a worker may rest before and after each
_ENDLESS = 90.0  # seconds
_WORD = f"the word of {_LETTERS:,} letters"
_OWN_PARTITION = replace(req.OWN_PARTITION, kind=Kind.DEVIATION, guarantee="")
_ONE_PARTITION = replace(req.ONE_PARTITION, kind=Kind.DEVIATION, guarantee="")


async def start_map_phase(cluster: Cluster) -> Job:
    """Start the job. The long word has another position in each input."""
    # The word is fixed because the workers' two `hash` salts put one word in eight in the same
    # partition, which would hide that mistake. They disagree on this word, on both hosts.
    word = "".join(Random(0).choices(ascii_lowercase, k=_LETTERS))
    files = {f"book-{x}.txt": " ".join([*WORDS[:x], word, WORDS[-1]]) for x in range(_INPUTS)}
    job = new_job(cluster, files, _REDUCES, folder="job")
    await job.start(_WORKERS, second_map=_ENDLESS)
    return job


async def wait_for_all_maps(job: Job) -> None:
    """Wait until the map of every input has begun, and check that none was repeated too early."""

    def unmapped() -> list[str]:
        begun = {call.name for call in job.runs("map")}
        return [name for name in job.inputs if name not in begun]

    await job.wait_until(lambda: not unmapped(), _TIME_LIMIT)
    calls = job.runs("map")
    for call in calls:
        sentence = wrong_name(call.node, call.name, job.inputs)
        req.MAP_ARGUMENTS.check(call.name in job.inputs, sentence, involved=(call.node,))
    early = (call for call in calls if call.begin < calls[0].begin + BEFORE_TIMEOUT)
    check_no_repeats(early, although="nothing failed and ten seconds had not passed")
    if names := unmapped():
        raise job.progress_requirement(req.PARALLEL).broken(
            f"no worker began the map of {join_names(names)} within {_TIME_LIMIT:g} s; "
            f"expected the {_WORKERS} workers to share all {_INPUTS} inputs",
            involved=(job.coordinator.id,),
        )


async def check_partitions(job: Job) -> None:
    """Check that each finished map task has written the long word to one file, for one reduce task."""
    await asyncio.sleep(HANDOVER)  # the idle worker asks for a task, and the last files appear
    finished = {call.name: call for call in job.runs("map") if call.end < math.inf}
    homes: dict[int, str] = {}  # the description of a file with the word, by reduce task
    # Tasks without a large file come first. If the names are swapped, all tasks write the word to
    # mr-0-0, mr-0-1 and so on, which looks as if task 0 had written it to several partitions.
    for name in sorted(finished, key=lambda name: bool(_large_files(job, name))):
        call, x, large = finished[name], job.inputs.index(name), _large_files(job, name)
        if len(large) != 1:
            found = (
                join_names([*large.values()])
                if large
                else f"none of mr-{x}-0 to mr-{x}-{_REDUCES - 1}"
            )
            raise (_OWN_PARTITION if large else req.MAP_FILES).broken(
                f"{call.node} mapped {name}, and {found} in `folder` "
                f"{'are' if large else 'is'} large enough to hold {_WORD} in that input; "
                "expected it in exactly one of that task's files",
                involved=(call.node,),
                moment=round(call.end * 1e6),
            )
        [(y, file)] = large.items()
        homes.setdefault(y, f"{call.node} wrote it to {file}")
        _ONE_PARTITION.check(
            len(homes) == 1,
            f"{_WORD} is in every input, but {' and '.join(homes.values())}; "
            "expected the same reduce task for both",
            involved=(call.node,),
            moment=round(call.end * 1e6),
        )


def _large_files(job: Job, name: str) -> dict[int, str]:
    """Return the intermediate files of an input that can hold the long word, by reduce task."""
    x = job.inputs.index(name)
    sizes = [_size(job, f"mr-{x}-{y}") for y in range(_REDUCES)]
    least = max(_LARGE, max(sizes) - _LARGE)  # in some formats, even an empty file is large
    return {y: f"mr-{x}-{y}" for y, size in enumerate(sizes) if size >= least}


def _size(job: Job, name: str) -> int:
    with suppress(OSError):
        return (job.folder / name).stat().st_size
    return 0
