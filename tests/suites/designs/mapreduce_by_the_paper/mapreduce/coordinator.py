"""The MapReduce coordinator: a model-written solution from the paper and chapter."""

import asyncio
import time

from labs.node import Node, handler
from mapreduce.messages import (
    Assignment,
    Exit,
    GetTask,
    MapDone,
    MapTask,
    Noted,
    ReduceDone,
    ReduceTask,
    Wait,
)

TASK_TIMEOUT = 10.0  # seconds until an unfinished task is reassigned
LINGER = 1.0  # seconds after the job's end in which workers are told to exit


class Phase:
    """The state of all map tasks, or of all reduce tasks (section 3.2)."""

    def __init__(self, count: int) -> None:
        # When each unfinished task was last assigned; None while it is idle.
        self._unfinished: dict[int, float | None] = dict.fromkeys(range(count))

    @property
    def done(self) -> bool:
        return not self._unfinished

    def assign(self) -> int | None:
        """Start an idle or overdue task and return its number, if there is one."""
        now = time.monotonic()
        for number, started in self._unfinished.items():
            if started is None or now - started >= TASK_TIMEOUT:
                self._unfinished[number] = now
                return number
        return None

    def complete(self, number: int) -> None:
        self._unfinished.pop(number, None)


class Coordinator(Node):
    """A scheduler that assigns the tasks of one job to workers."""

    def __init__(self, files: list[str], n_reduce: int) -> None:
        self._files = files
        self._n_reduce = n_reduce
        self._maps = Phase(len(files))
        self._reduces = Phase(n_reduce)
        self._finished = asyncio.Event()

    async def main(self) -> None:
        await self._finished.wait()
        await asyncio.sleep(LINGER)

    @handler
    async def get_task(self, request: GetTask) -> Assignment:
        if not self._maps.done:
            number = self._maps.assign()
            if number is None:
                return Wait()
            return MapTask(number, self._files[number], self._n_reduce)
        if not self._reduces.done:
            number = self._reduces.assign()
            if number is None:
                return Wait()
            return ReduceTask(number, len(self._files))
        return Exit()

    @handler
    async def map_done(self, request: MapDone) -> Noted:
        self._maps.complete(request.number)
        return Noted()

    @handler
    async def reduce_done(self, request: ReduceDone) -> Noted:
        self._reduces.complete(request.number)
        if self._reduces.done:
            self._finished.set()
        return Noted()
