"""The first stage at which the data is wrong: `map`, the intermediate files, `reduce` or the output."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from itertools import combinations
from pathlib import PurePath
from typing import Any

from autograder.base.wording import counted
from autograder.cluster.runner.rejected import Rejectables
from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.checks.output import WrongOutput, read_output
from autograder.suites.mapreduce.explanations.intermediates import read_bytes, read_pairs
from autograder.suites.mapreduce.explanations.mistake import Mistake
from autograder.suites.mapreduce.harness.call_log import read_arguments
from autograder.suites.mapreduce.harness.faults import WRITING
from autograder.suites.mapreduce.harness.inputs import group_pairs
from autograder.suites.mapreduce.harness.observations import Observations
from autograder.suites.mapreduce.harness.protocol import ASSIGNMENTS, Task
from autograder.testkit import Event

_MAX_SHOWN = 70  # characters
_FEW_PAIRS = 5  # so few lost pairs can equal an input by chance
_MANY_KEYS = 50  # a hash leaves no partition without some of them


def wrong_map_arguments(run: Observations) -> Iterator[Mistake]:
    """Find a call of `map` with an unknown name, or with contents other than the input's."""
    for node, now, name, found in read_arguments(run.job.workers, run.job.nonce, "map"):
        content = run.contents.get(name, "")
        text = content if isinstance(content, str) else content.decode(errors="replace")
        if name not in run.inputs:
            yield _in_data(run, wrong_name(node, name, run.inputs), now=now)
        elif name in run.contents and found != text:
            size = f"{len(str(found))} characters, {_show(found)}"
            flaw = f"{size}; expected {len(text)}, {_show(text)}"
            yield _in_data(run, f"map received the wrong contents: {flaw}", now=now)


def wrong_name(node: str, name: str, inputs: list[str]) -> str:
    """Describe a call of `map` with a name that is not among the inputs."""
    similar = [each for each in inputs if PurePath(each).stem == PurePath(name).stem]
    wanted = ascii(similar[0]) if len(similar) == 1 else f"one of {_show(inputs)}"
    return f"map on {node} received the file name {_show(name)}; expected {wanted}"


def wrong_intermediates(run: Observations) -> Iterator[Mistake]:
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
            emitted = f"the {counted(len(pairs), 'pair')} that map emits for {run.inputs[x]!a}"
            sentence = f"the intermediate files mr-{x}-* differ from {emitted}: {'; '.join(flaws)}"
            names = Task("map", x).files(run.n_reduce)
            written = [run.snapshots.last_write(name) for name in names]
            yield _in_data(run, sentence, now=run.start_of("map", x), rejected=written)


def wrong_reduce(run: Observations) -> Iterator[Mistake]:
    """Compare the arguments of `reduce` with the emitted pairs. Must follow `wrong_intermediates`."""
    stored = "the intermediate files hold the right pairs, but " if read_pairs(run) else ""
    calls = read_arguments(run.job.workers, run.job.nonce, "reduce")
    is_logged = read_arguments(run.job.workers, run.job.nonce, "map")
    if not (run.pairs and is_logged) or len(calls) < len(run.job.runs("reduce")):
        if stored:
            yield _at(run, "reduce", f"{stored}the reduce tasks' output is wrong")
        return
    wanted = group_pairs(pair for pairs in run.pairs for pair in pairs)
    received = {key: values for _, _, key, values in calls}
    skipped = sorted(wanted.keys() - received.keys())
    omitted = _omitted_tasks(run, received)
    for node, now, key, values in calls:
        right, is_list = wanted.get(key, []), isinstance(values, list)
        if not is_list or sorted(map(ascii, values)) != sorted(map(ascii, right)):
            amount = counted(len(values), "value") if is_list else "no list"
            found = f"reduce on {node} received {amount} for the key {_show(key)}: {_show(values)}"
            sources = counted(sum(key in dict(pairs) for pairs in run.pairs), "map task")
            instead = (
                f"{sources} emitted {counted(len(right), 'value')}: {_show(right)}"
                if right
                else "map emits no such key"
            )
            blamed = node if stored and run.steps else ""  # only if its files and task were right
            yield _in_data(run, f"{stored}{found}; {instead}{omitted}", blamed, now=now)
    if skipped:
        yield from foreign_key(run)
        key = skipped[0]
        keys = f"{len(skipped)} of the {len(wanted)} keys, such as {_show(key)}"
        origins = [x for x, pairs in enumerate(run.pairs) if key in dict(pairs)]
        keys += f" with the values {_show(wanted[key])}, first emitted by map task {origins[0]}"
        mistake = _at(run, "reduce", f"{stored}reduce was never called for {keys}{omitted}")
        # Unless the intermediate files are known to be right, a map task may have lost the pairs.
        written = [_first_write(run), run.snapshots.last_write("mr-out-0")]
        yield mistake if stored else mistake._replace(rejected=written)
    flaw = "the output files differ from the results that it returned"
    opened = Counter((c.node, c.path.name) for c in run.changes if c.operation in WRITING)
    for (node, name), times in opened.most_common(1):
        flaw += f" ({node} opened {name} for writing {times} times)" * (times > 1)
    yield _at(run, "reduce", f"reduce received the right values for every key, but {flaw}")


def _omitted_tasks(run: Observations, received: dict[str, Any]) -> str:
    """Name the map tasks whose pairs are exactly the ones that `reduce` did not receive."""
    lost = Counter(pair for pairs in run.pairs for pair in pairs)
    lost.subtract((k, str(v)) for k, vs in received.items() if isinstance(vs, list) for v in vs)
    tasks = [x for x, pairs in enumerate(run.pairs) if pairs and Counter(pairs) <= lost]
    is_telling = lost.total() > _FEW_PAIRS and len(tasks) < len(run.pairs)
    if not is_telling or lost != Counter(pair for x in tasks for pair in run.pairs[x]):
        return ""
    names = f"map task{'s' * (len(tasks) > 1)} {_show(tasks)[1:-1]}"
    return f". It missed all pairs of {names}, and no others (n_map={len(run.inputs)})"


def uneven_partitions(run: Observations) -> Iterator[Mistake]:
    """Find a completed job in which a reduce task had none of many keys."""
    paths = [] if run.missing() else [run.job.folder / f"mr-out-{y}" for y in range(run.n_reduce)]
    with suppress(WrongOutput):
        counts = [len([*read_output(path)]) for path in paths]
        if sum(counts) >= _MANY_KEYS and 0 in counts:
            sentence = f"the partitioning gave reduce task {counts.index(0)} no key to work on"
            mistake = _at(run, "map", f"{sentence} (keys per task: {counts})")
            yield mistake._replace(files=req.WORKER_FILES)


def copied_partitions(run: Observations) -> Iterator[Mistake]:
    """Find a map task that wrote the same bytes, in any format, for every reduce task."""
    files = read_bytes(run)
    for x, pairs in enumerate(run.pairs):
        first, *others = (files.get((x, y)) for y in range(run.n_reduce))
        if pairs and first and set(others) == {first}:
            sentence = f"the files mr-{x}-0 to mr-{x}-{len(others)} all have identical contents"
            sentence += f" ({len(first)} bytes)"
            yield Mistake(
                sentence,
                files=req.WORKER_FILES,
                now=run.start_of("map", x),
                rejected=run.snapshots.last_write(f"mr-{x}-1"),
            )


def split_key(run: Observations) -> Iterator[Mistake]:
    """Find a key in two partitions, preferably from one map task, or else from one worker."""
    places: dict[str, list[tuple[int, int]]] = {}
    for place, pairs in read_pairs(run).items():
        for key in dict(pairs):
            places.setdefault(key, []).append(place)
    workers, found = _sole_workers(run), dict[int, Mistake]()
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
            names = f"mr-{x2}-{y2}", f"mr-{x}-{y}"
            where = f"different partitions: {names[1]} and {names[0]}"
            sentence, now = f"{who} wrote the key {_show(key)} to {where}", run.start_of("map", x2)
            found.setdefault(
                rank,
                Mistake(
                    sentence,
                    files=req.WORKER_FILES,
                    now=now,
                    rejected=[run.snapshots.last_write(name) for name in names],
                ),
            )
    if found:
        yield found[min(found)]


def foreign_key(run: Observations) -> Iterator[Mistake]:
    """Find a reduce task that wrote a key of another partition. No key may be in two partitions."""
    homes = {key: y for (_, y), pairs in read_pairs(run).items() for key, _ in pairs}
    workers, found = _sole_workers(run), dict[bool, Mistake]()
    order = list(workers)
    if run.steps and not workers.keys() >= {*run.tasks("map")}:
        return  # a second run of a map task may have moved the key
    for task in run.tasks("reduce"):
        path = run.job.folder / f"mr-out-{task.number}"
        for line in read_output(path) if path.exists() else ():
            if (home := Task("reduce", homes.get(line.key, task.number))) == task:
                continue
            worker = workers.get(task)
            ran_both = workers.get(home, "") == worker and order.index(home) < order.index(task)
            sentence = (
                f"the map tasks wrote the key {_show(line.key)} only to mr-*-{home.number}, "
                f"but it is in the output of {task}"
                + (f", which {worker} ran after {home}" if ran_both else "")
            )
            found.setdefault(
                ran_both,
                Mistake(
                    sentence,
                    files=req.WORKER_FILES,
                    now=run.start_of(*task),
                    rejected=run.snapshots.last_write(path.name),
                ),
            )
    if found:
        yield found[min(found)]


def _in_data(
    run: Observations,
    sentence: str,
    at_fault: str = "",
    *,
    now: float | None,
    rejected: Rejectables = None,
) -> Mistake:
    """Return a mistake in the data. If the assignments are known to be right, it is the workers'."""
    files = req.WORKER_FILES if run.steps else ()
    return Mistake(sentence, at_fault, now=now, rejected=rejected, files=files)


def _at(run: Observations, phase: str, text: str) -> Mistake:
    """Return a mistake of a whole phase, which rejects the first file that the phase wrote."""
    written = _first_write(run) if phase == "map" else run.snapshots.last_write("mr-out-0")
    return _in_data(run, text, now=run.start_of(phase), rejected=written)


def _first_write(run: Observations) -> Event | None:
    return next((change.event for change in run.changes if change.operation in WRITING), None)


def _sole_workers(run: Observations) -> dict[Task, str]:
    """Return the worker of each task that only one worker received, in order of arrival."""
    steps = [step for step in run.steps if step.delivers(*ASSIGNMENTS)]
    counts = Counter(task for task, _ in {(step.task, step.worker) for step in steps})
    return {step.task: step.worker for step in steps if counts[step.task] == 1}


def _show(value: object) -> str:
    text = ascii(value)
    return text if len(text) <= _MAX_SHOWN else f"{text[: _MAX_SHOWN - 25]}...{text[-22:]}"
