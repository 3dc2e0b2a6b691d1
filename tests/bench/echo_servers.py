"""Servers for the `kv` benchmark: `python -m tests.bench.echo_servers grpc|json|node`.

`grpc` and `json` are minimal echo servers that serve as baselines. `node` is the reference key/value
server on the TCP host. Each prints its port and runs until it is killed.
"""

from __future__ import annotations

import asyncio
import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager

import grpc
from grpc import aio

from autograder.base.catalog import GIVEN, REPOSITORY
from labs.node.hosts import load
from labs.node.hosts.tcp import TcpHost, listen

LOOPBACK = "127.0.0.1"


@contextmanager
def running(kind: str) -> Iterator[int]:
    """Run a server in a subprocess and yield its port."""
    with subprocess.Popen(
        [sys.executable, "-m", __spec__.name, kind],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        cwd=REPOSITORY,
    ) as process:
        assert process.stdout is not None
        try:
            yield int(process.stdout.readline())
        finally:
            process.kill()


async def serve_grpc() -> None:
    """Reply to every gRPC call with its request."""
    server = aio.server()
    method = grpc.unary_unary_rpc_method_handler(echo)
    server.add_generic_rpc_handlers(
        [grpc.method_handlers_generic_handler("echo", {"Echo": method})]
    )
    port = server.add_insecure_port(f"{LOOPBACK}:0")
    await server.start()
    print(port, flush=True)
    await server.wait_for_termination()


async def echo(request: bytes, _: object) -> bytes:
    return request


async def serve_json() -> None:
    """Reply to every line of JSON with the same object, parsed and encoded again."""
    server = await asyncio.start_server(answer_lines, LOOPBACK, 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


async def answer_lines(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    while line := await reader.readline():
        writer.write(json.dumps(json.loads(line)).encode() + b"\n")
        await writer.drain()
    writer.close()


async def serve_node() -> None:
    """Run the reference key/value server as a standalone TCP node."""
    load.prepare([str(REPOSITORY / "solutions"), str(GIVEN)])
    listener = listen((LOOPBACK, 0))
    print(listener.getsockname()[1], flush=True)
    await TcpHost("server").run(load.load_node("kv/server.py:KVServer"), {}, listener)


if __name__ == "__main__":
    asyncio.run({"grpc": serve_grpc, "json": serve_json, "node": serve_node}[sys.argv[1]]())
