"""Helpers that start servers, clerks and command processes for the gRPC tests."""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
from collections.abc import AsyncIterator, Coroutine, Iterator, Mapping, Sequence
from contextlib import asynccontextmanager, contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any, TypeVar

import grpc
from grpc import aio

from autograder.base.catalog import REPOSITORY
from autograder.services.kv.client import GrpcCaller, open_channel
from autograder.services.kv.loss import RandomLoss
from autograder.services.kv.messages import SERVICE
from autograder.services.kv.server import IsolatedHost, Server
from autograder.services.kv.solution import Solution
from labs.node.hosts import load
from labs.node.node import create

T = TypeVar("T")
SOLUTIONS = REPOSITORY / "solutions"
COMMAND = [sys.executable, "-m", "autograder", "kv"]
DEADLINE = 60.0  # seconds; generous enough for a busy machine
LONG_TIMEOUT = {"kv/clerk.py": ("FIRST_TIMEOUT = 0.1", f"FIRST_TIMEOUT = {DEADLINE}")}
LABS = ("kv", "storage")


@contextmanager
def loaded(root: Path = SOLUTIONS) -> Iterator[Solution]:
    """Load a solution into this process, and unload it on exit."""
    outer = load.unload_lab_modules()
    try:
        yield Solution(root)
    finally:
        load.restore_lab_modules(outer)


def run(body: Coroutine[Any, Any, T]) -> T:
    async def timed() -> T:
        async with asyncio.timeout(DEADLINE):
            return await body

    return asyncio.run(timed())


@asynccontextmanager
async def serving(
    lab: Solution, folder: Path, storage: str | None = None, dice: RandomLoss | None = None
) -> AsyncIterator[str]:
    """Run a server in this process, and yield its address."""
    server = Server(lab.store(storage), lab.methods, IsolatedHost("server", folder), dice)
    listening = asyncio.Event()
    task = asyncio.create_task(server.run("127.0.0.1:0", lambda _: listening.set()))
    task.add_done_callback(lambda _: listening.set())
    await listening.wait()
    if task.done():
        await task
    try:
        yield f"127.0.0.1:{server.port}"
    finally:
        task.cancel()
        await asyncio.wait([task])


@asynccontextmanager
async def connected_caller(
    lab: Solution, address: str, interceptors: Sequence[Any] = ()
) -> AsyncIterator[GrpcCaller]:
    """Yield a node that calls the server at `address`."""
    async with open_channel(address, interceptors) as channel:
        yield node_of(lab, channel)


def node_of(lab: Solution, channel: aio.Channel) -> GrpcCaller:
    """Return a node that calls over `channel`."""
    return create(GrpcCaller, IsolatedHost("client"), {"channel": channel, "methods": lab.methods})


@asynccontextmanager
async def raw_server(methods: Mapping[str, Any]) -> AsyncIterator[str]:
    """Run a gRPC server with the given bytes-to-bytes methods and no store, and yield its address."""
    server = aio.server()
    handlers = {
        name: grpc.unary_unary_rpc_method_handler(method) for name, method in methods.items()
    }
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(SERVICE, handlers)])
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    try:
        yield f"127.0.0.1:{port}"
    finally:
        await server.stop(None)


@asynccontextmanager
async def connected_clerk(
    lab: Solution, address: str, interceptors: Sequence[Any] = ()
) -> AsyncIterator[Any]:
    """Yield the solution's clerk, with a timeout so long that a busy machine causes no retries."""
    async with connected_caller(lab, address, interceptors) as caller:
        clerk = lab.clerk_class()(caller, "server")
        sys.modules["kv.clerk"].FIRST_TIMEOUT = DEADLINE  # type: ignore[attr-defined]
        yield clerk


def messages(lab: Solution) -> SimpleNamespace:
    """Return the message classes of the loaded solution."""
    get, put = lab.methods
    return SimpleNamespace(get=get.request, put=put.request, got=get.reply)


def make_root(folder: Path, changes: Mapping[str, tuple[str, str]]) -> Path:
    """Copy the reference solution, applying one `(old, new)` replacement to each listed file."""
    for lab in LABS:
        (folder / lab).mkdir(parents=True)
        for file in (SOLUTIONS / lab).glob("*.py"):
            old, new = changes.get(f"{lab}/{file.name}", ("", ""))
            text = file.read_text(encoding="utf-8")
            assert old in text, file
            changed = text.replace(old, new, 1) if old else text
            (folder / lab / file.name).write_text(changed, encoding="utf-8")
    return folder


@contextmanager
def started(verb: str, *arguments: str | Path) -> Iterator[subprocess.Popen[str]]:
    """Start an `autograder kv` command in a subprocess, and kill it on exit."""
    with subprocess.Popen(
        [*COMMAND, verb, "--root", str(SOLUTIONS), *map(str, arguments)],
        env={**os.environ, "PYTHONPATH": str(REPOSITORY)},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as process:
        try:
            yield process
        finally:
            process.kill()


@contextmanager
def served(*arguments: str | Path) -> Iterator[tuple[subprocess.Popen[str], str]]:
    """Start `autograder kv serve` with these options, and yield the process and its address."""
    with started("serve", "--listen", "127.0.0.1:0", *arguments) as process:
        assert process.stdout is not None
        line = process.stdout.readline()
        assert line.startswith("the server listens on 127.0.0.1:"), process.communicate()
        yield process, line.split()[-1]
