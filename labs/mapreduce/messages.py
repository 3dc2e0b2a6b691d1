"""The messages between a worker and the coordinator.

    worker -> coordinator      coordinator -> worker
    GetTask                    MapTask | ReduceTask | Wait | Exit
    MapDone, ReduceDone        Noted

You may change these messages, because no test requires them. Map and reduce tasks have separate
report types, so that a slow worker's "map 3 is done" cannot be mistaken for "reduce 3 is done".
"""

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
