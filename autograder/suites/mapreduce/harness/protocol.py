"""The assignments and reports of a job that uses the messages of the provided `messages.py`."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

import msgspec

from autograder.cluster.runner.rejected import Receipt
from autograder.testkit import Event, Message

ASSIGNMENTS = ("map_task", "reduce_task")
REPORTS = ("map_done", "reduce_done")
_FIELDS: dict[str, dict[str, type]] = {
    "get_task": {"worker": str},
    "map_task": {"number": int, "file": str, "n_reduce": int},
    "reduce_task": {"number": int, "n_map": int},
    "map_done": {"worker": str, "number": int},
    "reduce_done": {"worker": str, "number": int},
    "wait": {},
    "exit": {},
    "noted": {},
}
_REPLIES = {"get_task": (*ASSIGNMENTS, "wait", "exit"), **dict.fromkeys(REPORTS, ("noted",))}
_HEADER = ("type", "msg_id", "in_reply_to")


class Task(NamedTuple):
    """A map or reduce task."""

    kind: str
    number: int

    def __str__(self) -> str:
        return f"{self.kind} task {self.number}"

    def files(self, n_reduce: int) -> list[str]:
        """Return the names of the files that the task writes."""
        if self.kind == "map":
            return [f"mr-{self.number}-{y}" for y in range(n_reduce)]
        return [f"mr-out-{self.number}"]


class Step(NamedTuple):
    """The sending or the delivery of a provided message. `now` is in seconds."""

    now: float
    is_sent: bool
    message: Message
    fields: dict[str, Any]

    @property
    def worker(self) -> str:
        """The ID of the worker that sends or receives the message."""
        return self.message.src if self.message.type in _REPLIES else self.message.dest

    @property
    def event(self) -> Message | Receipt:
        """The step as a rejected event of a failure."""
        return self.message if self.is_sent else Receipt(self.message)

    @property
    def task(self) -> Task:
        """The task of an assignment or a report."""
        return Task(self.message.type.partition("_")[0], self.fields["number"])

    def sends(self, *types: str) -> bool:
        """Return whether a message of one of these types is sent."""
        return self.is_sent and self.message.type in types

    def delivers(self, *types: str) -> bool:
        """Return whether a message of one of these types arrives."""
        return not self.is_sent and self.message.type in types


def fields_of(message: Message) -> dict[str, Any]:
    """Return a message's own fields, or none if they cannot be decoded."""
    try:
        return {name: value for name, value in message.body.items() if name not in _HEADER}
    except (msgspec.DecodeError, ValueError, RecursionError):
        return {}


def describe(message: Message) -> str:
    """Format a message as in "MapDone(number=2)", without the worker's name."""
    fields = (f"{key}={value!a}" for key, value in fields_of(message).items() if key != "worker")
    return f"{message.type.title().replace('_', '')}({', '.join(fields):.160})".removesuffix("()")


def read_step(event: Event) -> Step | None:
    """Parse a provided message. Assignments and reports may have extra integers, such as an attempt."""
    if event.message is None or (wanted := _FIELDS.get(event.message.type)) is None:
        return None
    fields = fields_of(event.message)
    extra = dict.fromkeys(fields, int) if "number" in wanted else {}
    if {name: type(value) for name, value in fields.items()} != extra | wanted:
        return None
    return Step(event.now / 1e6, event.kind == "send", event.message, fields)


def read_steps(events: Iterable[Event], coordinator: str) -> list[Step]:
    """Return a job's steps, or none if any message departs from the provided protocol."""
    steps = []
    replies: dict[tuple[str, int | None], tuple[str, ...]] = {}
    for event in events:
        if event.kind not in ("send", "deliver"):
            continue
        if event.kind == "send" and event.message and event.message.type == "error":
            continue  # a handler's exception ends the run before this reply arrives
        if (step := read_step(event)) is None:
            return []
        message = step.message
        if message.type in _REPLIES and message.dest == coordinator:
            replies[message.src, message.msg_id] = _REPLIES[message.type]
        elif message.type not in replies.get((message.dest, message.in_reply_to), ()):
            return []
        steps.append(step)
    return steps
