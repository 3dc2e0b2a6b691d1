"""The labels of a job's messages, which students may design.

The provided messages have fixed labels. Any other message is labeled with its type and the input or the
words in its fields. It is a poll unless that label or one of its flags has changed, or the worker's
calls give it a reason. Numbers do not count, because a poll may carry a counter or a time.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from msgspec.structs import replace

from autograder.play.game import LATENCY
from autograder.report.viewer.picture import Label
from autograder.suites.mapreduce.harness.call_log import Marker
from autograder.suites.mapreduce.harness.protocol import (
    ASSIGNMENTS,
    REPORTS,
    Task,
    describe,
    fields_of,
)
from autograder.testkit import Event, Message

_LONGEST_WORD = 8  # characters; a longer string is probably a worker's random name
_REACTION = 2 * LATENCY  # seconds from a message's sending until its recipient has acted on it
_PROVIDED = {
    "get_task": Label("get task", "asks for a task", is_routine=True),
    "wait": Label("wait", "no task is available", "ballot"),
    "exit": Label("exit", "the job is complete", "ok"),
    "noted": Label("noted", "the report is noted", "ok", is_routine=True),
}


class Shape(NamedTuple):
    """The input files of a job, and its number of reduce tasks."""

    inputs: Sequence[str]
    n_reduce: int


def task_in(message: Message, job: Shape | None) -> Task | None:
    """Return the task of a provided assignment or report. A test's trace does not tell the shape."""
    if message.type not in (*ASSIGNMENTS, *REPORTS):
        return None
    kind, number = message.type.partition("_")[0], fields_of(message).get("number")
    tasks = math.inf if job is None else len(job.inputs) if kind == "map" else job.n_reduce
    return Task(kind, number) if type(number) is int and 0 <= number < tasks else None


def name_of(task: Task, job: Shape | None) -> str:
    """Return a task's name in the picture, such as "map a.txt" or "reduce 0"."""
    return f"{task.kind} {job.inputs[task.number] if job and task.kind == 'map' else task.number}"


def labels_of(
    events: Iterable[Event],
    coordinators: Collection[str],
    job: Shape | None,
    lines: Mapping[str, Sequence[Marker]],
) -> Iterator[tuple[int, Label]]:
    """Yield the number and the label of each message. `lines` has the calls of each worker."""
    times = {worker: [each.now for each in own] for worker, own in lines.items()}
    begins = {w: [each.now for each in own if each.event == "begin"] for w, own in lines.items()}
    previous: dict[tuple[str, str, str], tuple[object, float]] = {}
    senders: set[str] = set()
    for event in events:
        if event.kind != "send" or (message := event.message) is None or message.type == "error":
            continue
        if label := _provided_label(message, job):
            is_first = message.src not in senders  # a worker's first request shows who asks whom
            senders.add(message.src)
            yield message.number, replace(label, is_routine=False) if is_first else label
            continue
        fields, now = fields_of(message), event.now / 1e6
        text = _text(message.type, fields, job.inputs if job else ())
        summary = text, [each for each in fields.values() if isinstance(each, bool)]
        route = message.src, message.dest, message.type
        last_summary, last_sent = previous.get(route, (None, 0.0))
        previous[route] = summary, now
        if is_to_worker := message.src in coordinators:
            has_reason = _has_between(begins.get(message.dest, []), now, now + _REACTION)
        else:
            has_reason = _has_between(times.get(message.src, []), last_sent, now)
        is_poll = summary == last_summary and not has_reason
        detail = text if is_poll else describe(message)
        yield message.number, Label(text, detail, "ok" if is_to_worker else "request", is_poll)


def _provided_label(message: Message, job: Shape | None) -> Label | None:
    if task := task_in(message, job):
        name = name_of(task, job)
        if message.type in ASSIGNMENTS:
            return Label(name, f"assigns {name}", "ok")
        return Label(f"{name} done", f"reports that {name} is done")
    # A student may have added fields that change the meaning, but a number is only a counter.
    label = _PROVIDED.get(message.type)
    fields = fields_of(message) if label else {}
    extra = (value for name, value in fields.items() if name != "worker")
    return label if all(type(each) in (int, float) for each in extra) else None


def _text(type: str, fields: Mapping[str, Any], inputs: Sequence[str]) -> str:
    strings = [each for each in fields.values() if isinstance(each, str)]
    files = [each for each in strings if each in inputs]
    words = [each for each in strings if each.isalpha() and len(each) <= _LONGEST_WORD]
    return " ".join([type.replace("_", " "), *(files or words)[:1]])


def _has_between(times: Sequence[float], first: float, last: float) -> bool:
    index = bisect_left(times, first)
    return index < len(times) and times[index] <= last
