"""The first stage at which the data is wrong: `map`, the intermediate files, `reduce` or the output."""

from __future__ import annotations

import zlib
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import combinations

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.call_log import read_arguments
from autograder.suites.mapreduce.diagnosis.evidence import Evidence, Mistake
from autograder.suites.mapreduce.diagnosis.files import omitted_input
from autograder.suites.mapreduce.diagnosis.intermediates import read_bytes, read_pairs
from autograder.suites.mapreduce.diagnosis.protocol import ASSIGNMENTS, Task
from autograder.suites.mapreduce.inputs import Pair
from autograder.suites.mapreduce.output import read_output

_MAX_SHOWN = 90  # characters


def wrong_map_arguments(run: Evidence) -> Iterator[Mistake]:
    """Find a call of `map` with an unknown name, or with contents other than the input's."""
    for node, name, found in read_arguments(run.job.workers, run.job.nonce, "map"):
        if name not in run.inputs:
            yield Mistake(req.MAP_ARGUMENTS, wrong_name(node, name, run.inputs), involved=(node,))
        elif (content := run.contents.get(name)) is not None:
            text = content if isinstance(content, str) else content.decode(errors="replace")
            wanted = f"{len(text)} characters, checksum {zlib.crc32(ascii(text).encode()):08x}"
            if found != wanted:
                yield Mistake(
                    req.MAP_ARGUMENTS,
                    f"map on {node} received the wrong contents for {name}: "
                    f"{found!s:.{_MAX_SHOWN}}; expected {wanted}",
                    involved=(node,),
                )


def wrong_name(node: str, name: str, inputs: list[str]) -> str:
    """Describe a call of `map` with a name that is not among the inputs."""
    similar = [each for each in inputs if each in name or name in each]
    wanted = ascii(similar[0]) if len(similar) == 1 else f"one of {_show(inputs)}"
    return f"map on {node} received the file name {_show(name)}; expected {wanted}"


def wrong_intermediates(run: Evidence) -> Iterator[Mistake]:
    """Find a map task whose files do not hold exactly the pairs of its input."""
    files = read_pairs(run)
    for x, pairs in enumerate(run.pairs if files else ()):
        stored = Counter(pair for place in files if place[0] == x for pair in files[place])
        lost, extra = Counter(pairs) - stored, stored - Counter(pairs)
        flaws = [
            f"{found.total()} {adjective}, such as {_show(next(iter(found)))}"
            for found, adjective in ((lost, "missing"), (extra, "extra"))
            if found
        ]
        others = Counter(pair for n, each in enumerate(run.pairs) if n != x for pair in each)
        if extra and not extra.keys() <= set(pairs) and extra <= others:
            flaws.append("each extra pair is one that map emits for another input")
        if flaws:
            yield Mistake(
                req.RIGHT_VALUES,
                f"the intermediate files mr-{x}-* differ from the {len(pairs)} pair(s) that map "
                f"emits for {run.inputs[x]!a}: {'; '.join(flaws)}",
            )


def wrong_reduce(run: Evidence) -> Iterator[Mistake]:
    """Compare the arguments of `reduce` with the emitted pairs. Must follow `wrong_intermediates`."""
    wanted = _group(pair for pairs in run.pairs for pair in pairs)
    calls = read_arguments(run.job.workers, run.job.nonce, "reduce") if wanted else []
    stored = "the intermediate files hold the right pairs, but " if read_pairs(run) else ""
    for mistake in omitted_input(run):
        yield mistake._replace(sentence=stored + mistake.sentence)
    for node, key, values in calls:
        is_list = isinstance(values, list)
        if not is_list or sorted(map(ascii, values)) != sorted(map(ascii, wanted.get(key, ()))):
            instead = f"expected {_show(wanted[key])}" if key in wanted else "map emits no such key"
            yield Mistake(
                req.RIGHT_VALUES,
                f"{stored}reduce on {node} received {_show(values)} for the key {_show(key)}; "
                + instead,
                involved=(node,),
            )
    skipped = wanted.keys() - {key for _, key, _ in calls}
    skipped -= {call.name for call in run.calls if call.kind == "reduce"}
    if skipped and read_arguments(run.job.workers, run.job.nonce, "map"):
        yield from foreign_key(run)
        yield Mistake(
            req.RIGHT_VALUES,
            f"{stored}reduce was never called for {len(skipped)} of the {len(wanted)} keys: "
            + _show(sorted(skipped)),
        )
    elif calls and wanted.keys() == {key for _, key, _ in calls}:
        yield Mistake(
            req.RIGHT_VALUES,
            "reduce received the right values for every key, "
            "but the output files differ from the results that it returned",
        )
    elif stored:
        yield Mistake(req.RIGHT_VALUES, f"{stored}the reduce tasks' output is wrong")


def copied_partitions(run: Evidence) -> Iterator[Mistake]:
    """Find a map task that wrote the same bytes, in any format, for every reduce task."""
    files = read_bytes(run)
    for x, pairs in enumerate(run.pairs):
        first, *others = (files.get((x, y)) for y in range(run.n_reduce))
        if pairs and first and set(others) == {first}:
            yield Mistake(
                req.OWN_PARTITION,
                f"map task {x} wrote identical contents ({len(first)} bytes) to all of its files, "
                f"mr-{x}-0 to mr-{x}-{len(others)}; expected each pair in only one of them",
            )


def split_key(run: Evidence) -> Iterator[Mistake]:
    """Find a key in two partitions, preferably from one map task, or else from one worker."""
    places: dict[str, list[tuple[int, int]]] = {}
    for place, pairs in read_pairs(run).items():
        for key in dict(pairs):
            places.setdefault(key, []).append(place)
    workers, found = _sole_workers(run), dict[int, str]()
    for key in dict(pair for pairs in run.pairs for pair in pairs):
        for (x, y), (x2, y2) in combinations(places.get(key, ()), 2):
            if y == y2:
                continue
            one, other = workers.get(Task("map", x)), workers.get(Task("map", x2))
            if x == x2:
                rank, who = 0, "a single map task"
            elif not (one and other):
                rank, who = 3, "two map tasks"
            elif one == other:
                rank, who = 1, f"two map tasks on the same worker, {one},"
            else:
                rank, who = 2, f"two workers, {one} and {other},"
            where = f"different partitions: mr-{x}-{y} and mr-{x2}-{y2}"
            found.setdefault(rank, f"{who} wrote the key {_show(key)} to {where}")
    if found:
        yield Mistake(req.ONE_PARTITION, found[min(found)])


def foreign_key(run: Evidence) -> Iterator[Mistake]:
    """Find a reduce task that wrote a key of another partition. No key may be in two partitions."""
    homes = {key: y for (_, y), pairs in read_pairs(run).items() for key, _ in pairs}
    workers, found = _sole_workers(run), dict[bool, str]()
    order = list(workers)
    for task in run.tasks("reduce"):
        path = run.job.folder / f"mr-out-{task.number}"
        for line in read_output(path) if path.exists() else ():
            if (home := Task("reduce", homes.get(line.key, task.number))) == task:
                continue
            worker = workers.get(task)
            ran_both = workers.get(home, "") == worker and order.index(home) < order.index(task)
            found.setdefault(
                ran_both,
                f"the map tasks wrote the key {_show(line.key)} only to mr-*-{home.number}, "
                f"but it is in the output of {task}"
                + (f", which {worker} ran after {home}" if ran_both else ""),
            )
    if found:
        yield Mistake(req.OWN_PARTITION, found[min(found)])


def _sole_workers(run: Evidence) -> dict[Task, str]:
    """Return the worker of each task that only one worker received, in order of arrival."""
    steps = [step for step in run.steps if step.delivers(*ASSIGNMENTS)]
    counts = Counter(task for task, _ in {(step.task, step.worker) for step in steps})
    return {step.task: step.worker for step in steps if counts[step.task] == 1}


def _group(pairs: Iterable[Pair]) -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    for key, value in pairs:
        groups.setdefault(key, []).append(value)
    return groups


def _show(value: object) -> str:
    text = ascii(value)
    return text if len(text) <= _MAX_SHOWN else f"{text[: _MAX_SHOWN - 30]}...{text[-30:]}"
