"""Helpers for the gRPC chapter, which runs the store as a real local service.

Time is real here, so a cell's output must not depend on the speed of the machine.
"""

from __future__ import annotations

import asyncio
import os
import re
import shlex
import subprocess
import sys
import tempfile
import textwrap
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import asynccontextmanager, contextmanager, suppress
from pathlib import Path
from typing import Any, NamedTuple, cast

import grpc
from grpc import aio

from autograder.base.catalog import REPOSITORY
from autograder.services.kv.client import NO_PROXY
from autograder.services.kv.loss import RandomLoss
from autograder.services.kv.server import IsolatedHost, Server
from autograder.services.kv.solution import Solution, Store
from autograder.services.kv.status_codes import AMBIGUOUS, DEFINITE, NO_REPLY, meaning_of
from autograder.services.kv.wire import generated, kv_pb2
from book.figures.page import Figure
from book.figures.table import table
from labs.node.hosts import load

# The chapter also imports the generated gRPC code and the status tables from here.
__all__ = [
    "AMBIGUOUS", "DEFINITE", "NO_PROXY", "NO_REPLY", "Cable", "command", "generated", "kv_pb2",
    "meaning_of", "offering", "serving", "shell",
]  # fmt: skip

SOLUTIONS = REPOSITORY / "solutions"
FREE_PORT = "127.0.0.1:0"
# Seconds that a clerk waits for a reply. It is generous because the machine may be busy
# building the book.
CLERK_TIMEOUT = 2.0
COMMAND_TIMEOUT = 30.0  # seconds
WIDTH = 76  # characters that fit on a line of a page


class Service(NamedTuple):
    """A store that listens at `address`."""

    address: str


@asynccontextmanager
async def serving(
    dice: RandomLoss | type | None = None, storage: type | None = None
) -> AsyncIterator[Service]:
    """Run the reference server in this process, the way `autograder kv serve` does.

    Args:
        dice: Decides which messages the server loses. A class in this position is the `storage`.
        storage: The storage class for the server's entries.
    """
    if isinstance(dice, type):
        dice, storage = None, dice
    outer = load.unload_lab_modules()
    with tempfile.TemporaryDirectory() as directory:
        try:
            lab = Solution(SOLUTIONS)
            store = lab.store(None if storage is None else "memory")
            if storage is not None:
                store = Store(store.cls, storage, blocks=True)
            server = Server(store, lab.methods, IsolatedHost("server", Path(directory)), dice)
            async with _running(server) as port:
                yield Service(f"127.0.0.1:{port}")
        finally:
            load.restore_lab_modules(outer)


@asynccontextmanager
async def _running(server: Server) -> AsyncIterator[int]:
    """Run a server and yield its port."""
    listening = asyncio.get_running_loop().create_future()
    task = asyncio.create_task(server.run(FREE_PORT, listening.set_result))
    await asyncio.wait([task, listening], return_when=asyncio.FIRST_COMPLETED)
    if task.done():
        await task
    try:
        yield listening.result()
    finally:
        task.cancel()
        await asyncio.wait([task])


# ---- a proxy that drops a connection -------------------------------------------------------------

DATA, HEADERS = 0, 1  # HTTP/2 frame types
END_STREAM = 1  # the flag on a stream's last frame


class Frame(NamedTuple):
    """An HTTP/2 frame."""

    kind: int
    flags: int
    stream: tuple[int, int]  # connection number and stream ID
    body: bytes


class Cable:
    """A TCP proxy that drops the connection once, instead of forwarding reply number `breaks_at`.

    `seen` lists each request that the server answered, with its connection and the fate of the reply.
    """

    def __init__(self, to: str, breaks_at: int) -> None:
        self.seen: list[tuple[int, str, str]] = []
        self._to = to
        self._breaks_at = breaks_at
        self._connections = 0
        self._pending: dict[tuple[int, int], str] = {}

    @asynccontextmanager
    async def laid(self) -> AsyncIterator[str]:
        """Start the proxy and yield the address that clients connect to."""
        server = await asyncio.start_server(self._connect, "127.0.0.1", 0)
        host, port = server.sockets[0].getsockname()[:2]
        try:
            yield f"{host}:{port}"
        finally:
            server.close()

    async def _connect(
        self, from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter
    ) -> None:
        self._connections += 1
        number = self._connections
        host, _, port = self._to.rpartition(":")
        from_server, to_server = await asyncio.open_connection(host, int(port))
        with suppress(OSError, asyncio.IncompleteReadError):
            to_server.write(await from_client.readexactly(24))  # the HTTP/2 connection preface
            await asyncio.wait(
                [
                    asyncio.create_task(
                        self._forward(number, from_client, to_server, self._request)
                    ),
                    asyncio.create_task(self._forward(number, from_server, to_client, self._reply)),
                ],
                return_when=asyncio.FIRST_COMPLETED,
            )
        for writer in (to_server, to_client):
            writer.transport.abort()

    async def _forward(
        self,
        number: int,
        source: asyncio.StreamReader,
        dest: asyncio.StreamWriter,
        should_drop: Any,
    ) -> None:
        """Forward frames until one side closes or `should_drop` returns True for a frame."""
        with suppress(OSError, asyncio.IncompleteReadError):
            while True:
                header = await source.readexactly(9)
                body = await source.readexactly(int.from_bytes(header[:3], "big"))
                frame = Frame(
                    header[3], header[4], (number, int.from_bytes(header[5:], "big")), body
                )
                if should_drop(frame):
                    return
                dest.write(header + body)

    def _request(self, frame: Frame) -> bool:
        if frame.kind == DATA and frame.body:
            self._pending[frame.stream] = _describe_request(frame.body[5:])
        return False

    def _reply(self, frame: Frame) -> bool:
        """Record a reply at its first frame, and return whether to drop the connection."""
        if frame.kind != HEADERS or frame.stream not in self._pending:
            return False
        broken = len(self.seen) + 1 == self._breaks_at
        status = "an error" if frame.flags & END_STREAM else "OK"  # an error is a single frame
        fate = "lost: the connection broke" if broken else status
        self.seen.append((frame.stream[0], self._pending.pop(frame.stream), fate))
        return broken

    def _repr_html_(self) -> str:
        return self.figure()._repr_html_()

    def __repr__(self) -> str:
        return repr(self.figure())

    def figure(self) -> Figure:
        """Return a table of the requests and their replies."""
        columns = ("connection", "request", "reply")
        rows = {str(n): dict(zip(columns, row, strict=True)) for n, row in enumerate(self.seen, 1)}
        return table(rows, "Requests that the server received, and its replies")


def _describe_request(data: bytes) -> str:
    """Format a request from `kv.proto`. A request with only a key is a get."""
    request = kv_pb2.PutRequest.FromString(data)
    if not request.value:
        return f"Get({request.key!r})"
    return f"Put({request.key!r}, {request.value!r}, version {request.version})"


# ---- a server with one custom method -------------------------------------------------------------


@asynccontextmanager
async def offering(method: Method) -> AsyncIterator[Offered]:
    """Run a gRPC server with one bytes-to-bytes method, and yield a stub for it."""
    ended = asyncio.Event()

    async def serve(request: bytes, context: Any) -> bytes:
        try:
            return await method(request, context)
        finally:
            ended.set()

    server = aio.server()
    handlers = {"Do": grpc.unary_unary_rpc_method_handler(serve)}
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("book", handlers)])
    port = server.add_insecure_port(FREE_PORT)
    await server.start()
    try:
        async with aio.insecure_channel(f"127.0.0.1:{port}", [NO_PROXY]) as channel:
            await channel.channel_ready()
            yield Offered(cast(Any, channel).unary_unary("/book/Do"), ended)
    finally:
        await server.stop(None)


Method = Callable[[bytes, Any], Awaitable[bytes]]


class Offered(NamedTuple):
    """A stub to `call`, and an event that is set when the server's handler has `ended`."""

    call: Any
    ended: asyncio.Event


# ---- a shell -------------------------------------------------------------------------------------


def command(line: str, *more: str) -> None:
    """Run an `autograder` command line and print its output. The arguments in `more` are not shown."""
    _, group, verb, *arguments = shlex.split(line)
    result = subprocess.run(
        [sys.executable, "-m", "autograder", group, verb, *more, *arguments],
        check=False,
        env=_environment(),
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=COMMAND_TIMEOUT,
    )
    output = "\n".join(map(_wrap, result.stdout.rstrip().splitlines()))
    print(f"$ {line}", output, f"exit code {result.returncode}", "", sep="\n")


def _wrap(line: str) -> str:
    return textwrap.fill(line, WIDTH, subsequent_indent="      ") if len(line) > WIDTH else line


@contextmanager
def shell(*options: str) -> Iterator[Callable[[str], None]]:
    """Start `autograder kv serve` with these options, and yield a function that runs client commands."""
    with tempfile.TemporaryDirectory() as directory:
        root = _copy_with_long_timeouts(Path(directory))
        serve = [sys.executable, "-m", "autograder", "kv", "serve", "--root", str(root)]
        with subprocess.Popen(
            [*serve, "--listen", FREE_PORT, "--until-stdin-ends", *options],
            env=_environment(),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        ) as process:
            assert process.stdout is not None
            try:
                address = process.stdout.readline().split()[-1]
                more = (
                    "--server",
                    address,
                    "--root",
                    str(root),
                    "--timeout",
                    f"{COMMAND_TIMEOUT:g}",
                )
                yield lambda line: command(line, *more)
            finally:
                process.kill()


def _environment() -> dict[str, str]:
    """Return an environment in which commands can import the project and print no colors."""
    plain = {name: value for name, value in os.environ.items() if "COLOR" not in name}
    return {**plain, "PYTHONPATH": str(REPOSITORY), "NO_COLOR": "1"}


def _copy_with_long_timeouts(directory: Path) -> Path:
    """Copy the reference store into `directory`, with a clerk that waits a long time before it retries."""
    for lab in ("kv", "storage"):
        (directory / lab).mkdir()
        for file in (SOLUTIONS / lab).glob("*.py"):
            text = file.read_text(encoding="utf-8")
            text = re.sub(
                r"(?m)^(FIRST|LONGEST)_TIMEOUT = .*$", rf"\1_TIMEOUT = {CLERK_TIMEOUT}", text
            )
            (directory / lab / file.name).write_text(text, encoding="utf-8")
    return directory
