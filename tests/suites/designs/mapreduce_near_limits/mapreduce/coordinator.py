"""A coordinator that never repeats a lost assignment early, and exits as late as rule 7 allows."""

import asyncio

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

TASK_TIMEOUT = 10.0  # seconds; the worker's polling uses up the five more that rule 5 allows
LINGER = 29.0  # seconds; rule 7 allows 30


class Coordinator(Node):
    def __init__(self, files, n_reduce):
        self.maps = {x: MapTask(x, file, n_reduce) for x, file in enumerate(files)}
        self.reduces = {y: ReduceTask(y, len(files)) for y in range(n_reduce)}
        self.deadlines = {}
        self.complete = asyncio.Event()

    async def main(self):
        await self.complete.wait()
        await asyncio.sleep(LINGER)

    @handler
    async def get_task(self, request: GetTask) -> Assignment:
        now = asyncio.get_running_loop().time()
        for number, task in (self.maps or self.reduces).items():
            if self.deadlines.get((type(task), number), now) <= now:
                self.deadlines[type(task), number] = now + TASK_TIMEOUT
                return task
        return Wait() if self.reduces else Exit()

    @handler
    async def map_done(self, request: MapDone) -> Noted:
        self.maps.pop(request.number, None)
        return Noted()

    @handler
    async def reduce_done(self, request: ReduceDone) -> Noted:
        self.reduces.pop(request.number, None)
        if not self.reduces:
            self.complete.set()
        return Noted()
