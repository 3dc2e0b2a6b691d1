"""The MapReduce worker, which executes one task at a time (Dean & Ghemawat 2004, section 3.1).

Files in the shared directory:

    mr-X-Y      intermediate file: the pairs from map task X for reduce task Y
    mr-out-Y    output file of reduce task Y
"""

# BEGIN SOLUTION
import asyncio
import os
import zlib
from collections.abc import Iterable
from pathlib import Path
from typing import TypeVar

import msgspec

# END SOLUTION
from labs.node import CallTimeout, Node, Request, RPCError
from mapreduce.app import App, format_line, read_input
from mapreduce.messages import Exit, GetTask, MapDone, MapTask, ReduceDone, ReduceTask, Wait

POLL = 0.1  # seconds that an idle worker waits before it requests a task again
CALL_TIMEOUT = 0.3  # seconds to wait for a reply
TRIES = 50  # only for hardening: failed attempts before a worker gives up (15 s in total)

# BEGIN SOLUTION: From step 2a on, all workers must agree on the reduce task of a key.
_ReplyT = TypeVar("_ReplyT")

# Intermediate files hold one JSON array per line, because keys and values can contain any
# character, including tabs and newlines.
_encode_into = msgspec.json.Encoder().encode_into
_decode_lines = msgspec.json.Decoder(tuple[str, str]).decode_lines


def _partition(key: str, n_reduce: int) -> int:
    """Return the reduce task for `key`. The built-in `hash` would differ between processes."""
    return zlib.crc32(key.encode()) % n_reduce


# END SOLUTION


class Worker(Node):
    """A node that requests tasks from the coordinator and executes them until the job is complete.

    From step 3 on, intermediate and output files appear atomically. From step 5 on, the worker exits
    if the coordinator stops replying.

    Args:
        coordinator: The coordinator's node ID.
        app: The job's `map` and `reduce` functions.
        folder: The shared directory that holds all files. Inputs may also have absolute paths.
    """

    def __init__(self, coordinator: str, app: App, folder: str) -> None:
        # BEGIN SOLUTION
        self._coordinator = coordinator
        self._app = app
        self._folder = Path(folder)
        # The random suffix keeps the name unique even across restarts of the same node.
        self._name = f"{self.id}-{self.random.getrandbits(32):08x}"
        # END SOLUTION

    async def main(self) -> None:
        """Execute tasks until the job is complete or, from step 5 on, the coordinator is gone."""
        # BEGIN SOLUTION: Request a task, execute it, report it. From step 5 on, a call can fail.
        try:
            while not isinstance(task := await self._call_with_retries(GetTask(self._name)), Exit):
                await self._execute(task)
        except RPCError:
            pass  # the coordinator is gone, most likely because the job is complete
        # END SOLUTION

    # BEGIN SOLUTION: Add any methods that you need.
    async def _execute(self, task: MapTask | ReduceTask | Wait) -> None:
        """Execute an assignment, and report completion only after all its files are committed."""
        match task:
            case MapTask():
                self._map(task)
                await self._call_with_retries(MapDone(self._name, task.number))
            case ReduceTask():
                self._reduce(task)
                await self._call_with_retries(ReduceDone(self._name, task.number))
            case Wait():
                await asyncio.sleep(POLL)

    async def _call_with_retries(self, request: Request[_ReplyT]) -> _ReplyT:
        """Call the coordinator up to `TRIES` times, and raise the last `RPCError` if all fail.

        The limit counts attempts instead of seconds, so that a worker that was paused for a minute
        does not conclude that the coordinator has failed.
        """
        for _ in range(TRIES - 1):
            try:
                return await self.call(self._coordinator, request, CALL_TIMEOUT)
            except CallTimeout:
                continue
            except RPCError:  # failed immediately: no coordinator is listening
                await asyncio.sleep(CALL_TIMEOUT)
        return await self.call(self._coordinator, request, CALL_TIMEOUT)

    # A running task blocks this node's event loop. That is harmless, because a worker has no
    # handlers, executes one task at a time, and does not have to answer heartbeats.

    def _map(self, task: MapTask) -> None:
        """Map one input, and partition the pairs into one intermediate file per reduce task."""
        parts = [bytearray() for _ in range(task.n_reduce)]
        contents = read_input(self._folder / task.file)
        for key, value in self._app.map(task.file, contents):
            part = parts[_partition(key, task.n_reduce)]
            _encode_into((key, value), part, -1)
            part += b"\n"
        for y, part in enumerate(parts):
            self._commit(f"mr-{task.number}-{y}", [part])

    def _reduce(self, task: ReduceTask) -> None:
        """Group this partition's pairs by key, and reduce the keys in sorted order."""
        groups: dict[str, list[str]] = {}
        for x in range(task.n_map):
            with open(self._path(f"mr-{x}-{task.number}"), "rb") as file:
                lines = file.read()
            for key, value in _decode_lines(lines):
                groups.setdefault(key, []).append(value)
        reduced = ((key, self._app.reduce(key, groups[key])) for key in sorted(groups))
        self._commit(f"mr-out-{task.number}", (format_line(*pair).encode() for pair in reduced))

    def _commit(self, name: str, content: Iterable[bytes | bytearray]) -> None:
        """Write a temporary file, then atomically rename it to `name` (section 3.3).

        Two workers may execute the same task concurrently, so each uses its own temporary name.
        There is no fsync: a closed file survives a process crash and is visible to other workers.
        It might not survive a power failure, but in that case the whole job is rerun.
        """
        temporary = self._path(f".{name}.{self._name}")
        with open(temporary, "wb") as file:
            file.writelines(content)
        os.replace(temporary, self._path(name))

    def _path(self, name: str) -> str:
        """Return a file's path as a string, because a `Path` is slow to build for each small file."""
        return f"{self._folder}/{name}"

    # END SOLUTION
