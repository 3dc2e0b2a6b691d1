"""Mistakes in the workers' file operations, and reports that the files contradict."""

from __future__ import annotations

import math
import os
from collections.abc import Iterator
from pathlib import PurePath

from autograder.base.wording import counted
from autograder.cluster.trace import Reason
from autograder.suites.mapreduce.explanations.mistake import Mistake
from autograder.suites.mapreduce.harness.faults import RENAMING, WRITING
from autograder.suites.mapreduce.harness.observations import FileChange, Observations
from autograder.suites.mapreduce.harness.protocol import ASSIGNMENTS, REPORTS, Step, Task


def deleted_file(run: Observations) -> Iterator[Mistake]:
    """Find the deletion of a file that a worker needed later."""
    names = [call.name for call in run.calls if call.kind == "reduce"]
    received = [step for step in run.steps if step.delivers("reduce_task")]
    for change in run.changes:
        name = change.path.name
        if change.operation != "os.remove" or not change.is_final:
            continue
        readers = {step.worker for step in received if name.endswith(f"-{step.task.number}")}
        ran_twice = len(readers) > 1 if run.steps else len(set(names)) < len(names)
        is_gone = not os.access(run.job.folder / name, os.F_OK)
        if name in (run.not_found, *run.missing()) or (ran_twice and is_gone):
            yield _blame(change, f"deleted {name}, which the job still needed")


def torn_file(run: Observations) -> Iterator[Mistake]:
    """Find a worker that was killed while it wrote a file that already had its final name."""
    for event in run.events:
        if event.reason is not Reason.TORN_WRITE:
            continue
        own = [change for change in run.changes if change.node == event.node]
        if own and own[-1].operation in WRITING and own[-1].is_final:
            action = f"opened {own[-1].path.name} under its final name (directly or by copying)"
        elif len(own) > 1 and own[-1].operation in RENAMING and own[-1].path == own[-2].path:
            action = f"renamed {own[-1].path.name} before closing it"
        else:
            continue
        yield _blame(own[-1], f"{action}, and was killed while writing it")


def written_in_place(run: Observations) -> Iterator[Mistake]:
    """Find a file that was opened for writing under its final name."""
    for change in run.changes:
        if change.operation in WRITING and change.is_final:
            action = f"opened {change.path.name} for writing under its final name"
            yield _blame(change, action)


def rewritten_in_place(run: Observations) -> Iterator[Mistake]:
    """Find a file that a second worker opened under its final name, while others could read it."""
    writers: dict[PurePath, str] = {}
    for change in run.changes:
        is_direct = change.operation in WRITING and change.is_final
        if is_direct and (first := writers.setdefault(change.path, change.node)) != change.node:
            action = f"opened {first}'s file {change.path.name} for writing under its final name"
            yield _blame(change, action, first)


def shared_temporary(run: Observations) -> Iterator[Mistake]:
    """Find a worker that opened or deleted another worker's unfinished file."""
    renamed = {(c.node, c.path) for c in run.changes if c.operation in RENAMING}
    stops = {(e.node, e.now / 1e6) for e in run.events if e.kind in ("crash", "pause")}
    writers: dict[PurePath, FileChange] = {}
    for change in run.changes:
        first = writers.get(change.path)
        if first and first.node != change.node and not change.is_final:
            reuses = change.operation in WRITING and (change.node, change.path) in renamed
            deletes = change.operation == "os.remove" and (first.node, first.path) in renamed
            if reuses or (deletes and (run.not_found or run.missing())):
                yield _blame(
                    change,
                    f"{'opened' if reuses else 'deleted'} the temporary file {change.path.name}, "
                    f"which {first.node} had opened at {first.now:.3f} s and not yet renamed",
                    first.node,
                )
        if change.operation in WRITING:
            writers[change.path] = change
        elif (change.node, change.now) not in stops:
            writers.pop(change.path, None)


def wrong_report(run: Observations) -> Iterator[Mistake]:
    """Find a report of a task that its sender never received."""
    received: dict[str, list[Task]] = {}
    for step in run.steps:
        tasks = received.setdefault(step.worker, [])
        if step.delivers(*ASSIGNMENTS):
            tasks.append(step.task)
        elif step.sends(*REPORTS) and step.task not in reversed(tasks):
            actual = tasks[-1] if tasks else "no task"
            yield _false_report(step, f"but it had received {actual}")


def early_report(run: Observations) -> Iterator[Mistake]:
    """Find a report of a task whose files the worker wrote only afterward, or not at all."""
    can_map = any(call.kind == "map" for call in run.calls)  # otherwise the worker is unfinished
    for step, absent in _reports_without_files(run):
        asked = [s.now for s in run.steps if s.sends("get_task") and s.worker == step.worker]
        begin = max((now for now in asked if now < step.now), default=0.0)
        end = min((now for now in asked if now > step.now), default=math.inf)
        work = [c.now for c in run.changes if c.node == step.worker and c.operation != "os.remove"]
        work += [call.begin for call in run.calls if call.node == step.worker]
        continued = any(step.now < now < end for now in work)
        # A task without pairs has no data to lose, but only the call log can identify one.
        skipped = run.job.app is None and not any(begin <= now <= step.now for now in work)
        if continued or (skipped and can_map and step.task.kind == "map"):
            when = "before it had finished" if continued else "without running"
            flaw = f"{when} the task: {absent[0]} did not exist"
            yield _false_report(step, flaw)


def unwritten_file(run: Observations) -> Iterator[Mistake]:
    """Find a reported task without a file that the job needs. Empty intermediate files are optional."""
    needed = [run.not_found] if run.not_found else run.missing()
    for step, absent in _reports_without_files(run):
        wrote = any(change.now <= step.now for change in run.changes)
        keeps_nothing = not (needed or wrote or any(run.job.folder.glob("mr-[0-9]*")))
        later = set(absent).difference(run.snapshots.absent(step.task))  # written by another task
        for name in absent:
            if name in needed or name in later or keeps_nothing:
                yield from shared_temporary(run)
                flaw = f"but there was no file {name} in `folder`. {_work(run, step)}"
                yield _false_report(step, flaw)


def _work(run: Observations, report: Step) -> str:
    """Describe the file operations between a worker's latest assignment and its report."""
    given = [s.now for s in run.steps if s.delivers(*ASSIGNMENTS) and s.worker == report.worker]
    begin = max((now for now in given if now <= report.now), default=0.0)
    own = [c for c in run.changes if c.node == report.worker and begin <= c.now <= report.now]
    if not (opened := [c.path.name for c in own if c.operation in WRITING]):
        is_empty = report.task.kind == "map" and run.pairs[report.task.number :][:1] == [[]]
        return "It wrote no file during that task" + ", whose input has no pairs" * is_empty
    renamed = sum(c.operation in RENAMING for c in own)
    names = ", ".join(opened[:3]) + ", ..." * (len(opened) > 3)
    return (
        f"During that task, it wrote {counted(len(opened), 'file')} ({names}) and renamed {renamed}"
    )


def _reports_without_files(run: Observations) -> Iterator[tuple[Step, list[str]]]:
    """Yield each task's first report and the files that were missing, if there were any."""
    tasks = {*run.tasks("map"), *run.tasks("reduce")}
    for step in run.steps:
        if step.sends(*REPORTS) and step.task in tasks:
            tasks.remove(step.task)
            if absent := run.snapshots.unwritten.get(step.message.number):
                yield step, absent


def _false_report(step: Step, flaw: str) -> Mistake:
    sentence = f"{step.worker} reported {step.task} complete at {step.now:.3f} s, {flaw}"
    return Mistake(sentence, step.worker, now=step.now, rejected=step.event)


def _blame(change: FileChange, action: str, *others: str) -> Mistake:
    return Mistake(change.describe(action), change.node, others, change.now, rejected=change.event)
