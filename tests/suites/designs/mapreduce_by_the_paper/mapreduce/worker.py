"""The MapReduce worker: a model-written solution from the paper and chapter."""

import asyncio
import os
import zlib
from pathlib import Path
from uuid import uuid4

from labs.node import Node, RPCError
from mapreduce.app import App, format_line, read_input
from mapreduce.messages import Exit, GetTask, MapDone, MapTask, ReduceDone, ReduceTask

POLL = 0.1  # seconds that an idle worker waits before it requests a task again


class Worker(Node):
    """A node that requests tasks from the coordinator and executes them."""

    def __init__(self, coordinator: str, app: App, folder: str) -> None:
        self._coordinator = coordinator
        self._app = app
        self._folder = Path(folder)

    async def main(self) -> None:
        """Execute tasks until the job is complete. A failed call means that it is."""
        try:
            await self._work()
        except RPCError:
            return

    async def _work(self) -> None:
        while True:
            task = await self.call(self._coordinator, GetTask(self.id))
            if isinstance(task, Exit):
                return
            if isinstance(task, MapTask):
                self._map(task)
                await self.call(self._coordinator, MapDone(self.id, task.number))
            elif isinstance(task, ReduceTask):
                self._reduce(task)
                await self.call(self._coordinator, ReduceDone(self.id, task.number))
            else:
                await asyncio.sleep(POLL)

    def _map(self, task: MapTask) -> None:
        partitions: list[list[str]] = [[] for _ in range(task.n_reduce)]
        for key, value in self._app.map(task.file, read_input(self._folder / task.file)):
            partitions[zlib.crc32(key.encode()) % task.n_reduce].append(f"{key}\t{value}\n")
        for number, lines in enumerate(partitions):
            self._commit(f"mr-{task.number}-{number}", lines)

    def _reduce(self, task: ReduceTask) -> None:
        groups: dict[str, list[str]] = {}
        for number in range(task.n_map):
            with open(self._folder / f"mr-{number}-{task.number}", encoding="utf-8") as file:
                for line in file:
                    key, _, value = line.removesuffix("\n").partition("\t")
                    groups.setdefault(key, []).append(value)
        lines = [format_line(key, self._app.reduce(key, groups[key])) for key in sorted(groups)]
        self._commit(f"mr-out-{task.number}", lines)

    def _commit(self, name: str, lines: list[str]) -> None:
        """Write a temporary file and rename it, so that readers see all of it or nothing."""
        temporary = self._folder / f"tmp-{uuid4().hex}"
        temporary.write_text("".join(lines), encoding="utf-8")
        os.replace(temporary, self._folder / name)
