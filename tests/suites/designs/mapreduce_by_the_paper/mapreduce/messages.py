"""The MapReduce messages: a model-written solution from the paper and chapter."""

from dataclasses import dataclass

from labs.node import Message, Request


@dataclass(frozen=True)
class MapTask(Message):
    """An assignment to map `file` and partition the pairs into `mr-{number}-0` and so on."""

    number: int
    file: str
    n_reduce: int


@dataclass(frozen=True)
class ReduceTask(Message):
    """An assignment to reduce the pairs in `mr-0-{number}` and so on into `mr-out-{number}`."""

    number: int
    n_map: int


@dataclass(frozen=True)
class Wait(Message):
    """A reply meaning that no task is available yet, so the worker should ask again later."""


@dataclass(frozen=True)
class Exit(Message):
    """A reply meaning that the job is complete."""


Assignment = MapTask | ReduceTask | Wait | Exit


@dataclass(frozen=True)
class GetTask(Request[Assignment]):
    """An idle worker's request for a task. No two workers may ever use the same `worker` name."""

    worker: str


@dataclass(frozen=True)
class Noted(Message):
    """The coordinator's acknowledgment of a completion report."""


@dataclass(frozen=True)
class MapDone(Request[Noted]):
    """A report that all intermediate files of a map task are complete."""

    worker: str
    number: int


@dataclass(frozen=True)
class ReduceDone(Request[Noted]):
    """A report that the output file of a reduce task is complete."""

    worker: str
    number: int
