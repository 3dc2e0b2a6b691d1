"""A worker that polls, retries and gives up almost as late as the handout allows."""

import asyncio
import json
import os
import zlib
from pathlib import Path

from labs.node import CallTimeout, Node
from mapreduce.app import format_line, read_input
from mapreduce.messages import Exit, GetTask, MapDone, MapTask, ReduceDone, ReduceTask

POLL = 4.8  # seconds of rest, even after a task; rule 5 allows 5
CALL_TIMEOUT = 4.8
TRIES = 12  # 57.6 seconds in total; rule 7 allows 60


class Worker(Node):
    def __init__(self, coordinator, app, folder):
        self.coordinator, self.app, self.folder = coordinator, app, Path(folder)
        self.name = f"{self.id}-{self.random.getrandbits(32):08x}"

    async def main(self):
        await asyncio.sleep(self.random.choice((0, POLL)))  # so that the workers are out of step
        try:
            while not isinstance(task := await self.ask(GetTask(self.name)), Exit):
                if isinstance(task, MapTask):
                    self.run_map(task)
                    await self.ask(MapDone(self.name, task.number))
                elif isinstance(task, ReduceTask):
                    self.run_reduce(task)
                    await self.ask(ReduceDone(self.name, task.number))
                await asyncio.sleep(POLL)
        except CallTimeout:
            pass

    async def ask(self, request):
        for _ in range(TRIES - 1):
            try:
                return await self.call(self.coordinator, request, CALL_TIMEOUT)
            except CallTimeout:
                pass
        return await self.call(self.coordinator, request, CALL_TIMEOUT)

    def run_map(self, task):
        parts = [[] for _ in range(task.n_reduce)]
        for key, value in self.app.map(task.file, read_input(self.folder / task.file)):
            parts[zlib.crc32(key.encode()) % task.n_reduce].append((key, value))
        for y, part in enumerate(parts):
            self.commit(f"mr-{task.number}-{y}", json.dumps(part))

    def run_reduce(self, task):
        groups = {}
        for x in range(task.n_map):
            for key, value in json.loads((self.folder / f"mr-{x}-{task.number}").read_bytes()):
                groups.setdefault(key, []).append(value)
        lines = (format_line(key, self.app.reduce(key, groups[key])) for key in sorted(groups))
        self.commit(f"mr-out-{task.number}", "".join(lines))

    def commit(self, name, text):
        temporary = self.folder / f".{name}.{self.name}"
        temporary.write_bytes(text.encode())
        os.replace(temporary, self.folder / name)
