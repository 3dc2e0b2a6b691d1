"""The server under test: `autograder kv serve` in a subprocess."""

from __future__ import annotations

import asyncio
import os
import sys
import tempfile
from asyncio.subprocess import PIPE, Process
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import IO, NamedTuple

from grpc.aio import AioRpcError

from autograder.base.catalog import REPOSITORY
from autograder.services.kv.client import open_channel
from autograder.services.kv.loss import Losses
from autograder.services.kv.wire import generated, kv_pb2

COMMAND = [sys.executable, "-m", "autograder", "kv", "serve", "--until-stdin-ends"]
_MAX_STDERR_LINES = 5  # distinct lines to include in an error message
_TIMEOUT = 30.0  # seconds for the server to start, or to report its losses


class ServerOptions(NamedTuple):
    """The options of `autograder kv serve`."""

    root: Path
    storage: str | None
    folder: Path
    loss: float = 0.0
    seed: int = 1

    def arguments(self) -> list[str]:
        """Return the options as command-line arguments."""
        common = {"root": self.root, "loss": self.loss, "seed": self.seed}
        storage = {} if self.storage is None else {"storage": self.storage}
        folder = {} if self.storage in (None, "memory") else {"folder": self.folder}
        options = {**common, **storage, **folder, "listen": "127.0.0.1:0"}
        return [f"--{name}={value}" for name, value in options.items()]


class ServerFailed(Exception):
    """The server did not start, or exited unexpectedly. The message is one line for the user."""

    def __init__(self, text: str, exit_code: int | None) -> None:
        super().__init__(text)
        self.exit_code = exit_code


class ServerProcess:
    """A running server."""

    def __init__(self, process: Process, log: IO[bytes], address: str) -> None:
        self.address = address
        self._process = process
        self._log = log

    async def losses(self) -> Losses:
        """Return the server's loss counts, which are zero if it was started without `--loss`."""
        async with open_channel(self.address) as channel:
            try:
                count = generated.LossStub(channel).Count
                reply = await count(kv_pb2.CountRequest(), timeout=_TIMEOUT)
            except AioRpcError:
                return Losses()
        return Losses(reply.requests, reply.replies)

    async def watch(self) -> None:
        """Wait for the server to exit, then raise `ServerFailed`."""
        exit_code = await self._process.wait()
        raise ServerFailed(f"the server exited with code {exit_code}: {self.stderr()}", exit_code)

    def stderr(self) -> str:
        """Return the first distinct lines of the server's standard error, joined into one line."""
        self._log.seek(0)
        lines = dict.fromkeys(self._log.read().decode(errors="replace").splitlines())
        return "; ".join([*lines][:_MAX_STDERR_LINES])

    async def kill(self) -> None:
        """Kill the server with SIGKILL."""
        if self._process.returncode is None:
            self._process.kill()
        await self._process.communicate()


@asynccontextmanager
async def running(serving: ServerOptions) -> AsyncIterator[ServerProcess]:
    """Start a server, and kill it on exit. It also stops if this process dies for any reason.

    Raises:
        ServerFailed: If the server does not start.
    """
    path = os.pathsep.join([str(REPOSITORY), os.environ.get("PYTHONPATH", "")]).rstrip(os.pathsep)
    with tempfile.TemporaryFile() as log:
        process = await asyncio.create_subprocess_exec(
            *COMMAND,
            *serving.arguments(),
            stdin=PIPE,
            stdout=PIPE,
            stderr=log,
            env={**os.environ, "PYTHONPATH": path},
        )
        server = ServerProcess(process, log, "")
        try:
            server.address = await _read_address(process)
            if not server.address:
                raise ServerFailed(server.stderr().removeprefix("Error: "), await process.wait())
            yield server
        finally:
            await server.kill()


async def _read_address(process: Process) -> str:
    """Return the address that the server announces, or "" if it exits first."""
    assert process.stdout is not None
    try:
        line = await asyncio.wait_for(process.stdout.readline(), _TIMEOUT)
    except TimeoutError:
        raise ServerFailed(f"the server did not listen within {_TIMEOUT:g} s", None) from None
    return line.decode().rpartition(" ")[2].strip()
