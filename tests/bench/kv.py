"""The cost of a key/value store call: over gRPC and TCP, with each storage backend, and on each host."""

from __future__ import annotations

import asyncio
import json
import tempfile
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any, cast

from grpc import aio

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.services.kv.client import GrpcCaller, open_channel
from autograder.services.kv.server import IsolatedHost
from autograder.services.kv.solution import BACKENDS, Solution
from autograder.services.kv.stress.server_process import ServerOptions
from autograder.services.kv.stress.server_process import running as serving
from labs.node import Disk, Node, RPCError
from labs.node.disk import FolderDisk
from labs.node.hosts.tcp import TcpHost
from labs.node.node import create
from tests.bench.echo_servers import LOOPBACK, running
from tests.bench.harness import cores, pin
from tests.bench.results import Row, at_most, ratio

SOLUTIONS = REPOSITORY / "solutions"
VALUE = "a value of some length"
ECHOED = {"key": "key", "value": VALUE, "version": 1}
HOSTS = {"process": "virtual", "inline": "virtual", "thread": "wall", "command": "wall"}

Measure = Callable[[], Awaitable[float]]  # returns seconds per call


def measure(quick: bool) -> list[Row]:
    """Measure call latency relative to minimal echo servers, then throughput."""
    rounds, calls = (5, 50) if quick else (41, 50)
    lab = Solution(SOLUTIONS)
    return [
        asyncio.run(over_grpc(lab, rounds, calls)),
        asyncio.run(over_sockets(lab, rounds, calls)),
        *asyncio.run(measure_backends(lab, rounds, calls)),
        *(on_host(host, clock, 20 * calls) for host, clock in HOSTS.items()),
    ]


async def interleave_async(rounds: int, *measures: Measure) -> list[list[float]]:
    """Like `results.interleave`, for coroutines, after one warm-up round that is discarded."""
    samples = [[await measure() for measure in measures] for _ in range(1 + rounds)][1:]
    return [list(values) for values in zip(*samples, strict=True)]


def ratio_row(label: str, reference: list[float], baseline: list[float], limit: float) -> Row:
    """Build the row that compares the reference solution's call latency with a baseline's."""
    note = f"{1e6 * median(reference):.0f} µs, {1e6 * median(baseline):.0f} µs"
    return Row(label, ratio(reference, baseline), "times", at_most(limit), note)


async def seconds_per_call(calls: int, call: Callable[[], Awaitable[Any]]) -> float:
    """Return the mean duration of `calls` sequential calls."""
    began = time.perf_counter()
    for _ in range(calls):
        await call()
    return (time.perf_counter() - began) / calls


class Writer:
    """A client that alternates puts and gets on a key that no other client uses."""

    def __init__(self, clerk: Any) -> None:
        self._clerk = clerk
        self._key = "key"
        self._version = 0
        self._reads = True

    async def call(self) -> None:
        """Run the next put or get."""
        self._reads = not self._reads
        if self._reads:
            await self._clerk.get(self._key)
        else:
            await self.put()

    async def put(self) -> None:
        """Put the next version of the key."""
        try:
            await self._clerk.put(self._key, VALUE, self._version)
            self._version += 1
        except RPCError:  # on a busy machine the clerk retries, and may raise `Maybe`
            self._version = (await self._clerk.get(self._key))[1]


# ---- Latency relative to echo servers ------------------------------------------------------------


async def over_grpc(lab: Solution, rounds: int, calls: int) -> Row:
    """Compare the reference clerk and server over gRPC with a minimal gRPC echo."""
    with running("grpc") as port:
        async with (
            aio.insecure_channel(f"{LOOPBACK}:{port}") as channel,
            grpc_clerk(lab, "memory") as clerk,
        ):
            echo = cast(Any, channel).unary_unary("/echo/Echo")
            request = json.dumps(ECHOED).encode()
            reference, echoes = await interleave_async(
                rounds,
                partial(seconds_per_call, calls, Writer(clerk).call),
                partial(seconds_per_call, calls, partial(echo, request)),
            )
    return ratio_row("latency, gRPC call / grpc.aio echo", reference, echoes, 1.3)


@asynccontextmanager
async def grpc_clerk(lab: Solution, storage: str) -> AsyncIterator[Any]:
    """Start a gRPC server in a subprocess and yield a clerk that is connected to it."""
    with tempfile.TemporaryDirectory(prefix="bench-") as folder:
        async with (
            serving(ServerOptions(SOLUTIONS, storage, Path(folder))) as server,
            open_channel(server.address) as channel,
        ):
            options = {"channel": channel, "methods": lab.methods}
            yield lab.clerk_class()(create(GrpcCaller, IsolatedHost("clerk"), options), "server")


@contextmanager
def one_core() -> Iterator[None]:
    """Pin this process and its children to one core. Otherwise some wake-ups take twice as long."""
    before = cores()
    pin(before[:1])
    try:
        yield
    finally:
        pin(before)


async def over_sockets(lab: Solution, rounds: int, calls: int) -> Row:
    """Compare the reference clerk and server on TCP hosts with a JSON echo over asyncio streams."""
    with one_core(), running("json") as echo_port, running("node") as port:
        reader, writer = await asyncio.open_connection(LOOPBACK, echo_port)

        async def echo() -> None:
            writer.write(json.dumps(ECHOED).encode() + b"\n")
            json.loads(await reader.readline())

        class Client(Node):
            """A node that runs the measurement and exits."""

            async def main(self) -> None:
                clerk = lab.clerk_class()(self, "server")
                samples.extend(
                    await interleave_async(
                        rounds,
                        partial(seconds_per_call, calls, Writer(clerk).call),
                        partial(seconds_per_call, calls, echo),
                    )
                )

        samples: list[list[float]] = []
        await TcpHost("client", {"server": (LOOPBACK, port)}).run(Client, {})
        writer.close()
    reference, echoes = samples
    return ratio_row("latency, TCP call / asyncio JSON echo", reference, echoes, 2.0)


# ---- Throughput ----------------------------------------------------------------------------------


async def measure_backends(lab: Solution, rounds: int, calls: int) -> list[Row]:
    """Measure puts per second over gRPC with each backend, and the backend's share of a put's time."""
    async with AsyncExitStack() as stack:
        measures: list[Measure] = []
        for name in BACKENDS:
            clerk = await stack.enter_async_context(grpc_clerk(lab, name))
            direct = stack.enter_context(direct_clerk(lab, name))
            measures += [
                partial(seconds_per_call, calls, Writer(client).put) for client in (clerk, direct)
            ]
        latencies = [median(seconds) for seconds in await interleave_async(rounds, *measures)]
    return [
        row
        for name, total, backend in zip(BACKENDS, latencies[::2], latencies[1::2], strict=True)
        for row in (
            Row(f"puts over gRPC, storage {name}", 1 / total, "/s"),
            Row("  time spent in storage", 100 * backend / total, "%", None, microseconds(backend)),
        )
    ]


def microseconds(seconds: float) -> str:
    return f"{1e6 * seconds:.0f} µs"


class DirectClerk:
    """An adapter with a clerk's `put` that calls a storage backend directly."""

    def __init__(self, storage: Any) -> None:
        self._storage = storage

    async def put(self, key: str, value: str, version: int) -> None:
        """Call the backend's `put`, which blocks the event loop."""
        self._storage.put(key, value, version)


@contextmanager
def direct_clerk(lab: Solution, storage: str) -> Iterator[DirectClerk]:
    """Open a storage backend in this process and yield a clerk for it."""
    with tempfile.TemporaryDirectory(prefix="bench-") as folder:
        backend = lab.backend(storage)(Disk(FolderDisk(Path(folder)).perform, folder))
        yield DirectClerk(backend)
        backend.close()


def on_host(host: str, clock: str, calls: int) -> Row:
    """Measure the reference server's operations per second on one host, called directly by the test."""
    durations: list[float] = []

    async def test(cluster: Cluster) -> None:
        server = await cluster.start("kv/server.py:KVServer")
        began = time.perf_counter()
        for version in range(calls // 2):
            put = {"type": "put", "key": "key", "value": VALUE, "version": version}
            await cluster.call(server, put)
            await cluster.call(server, {"type": "get", "key": "key"})
        durations.append(time.perf_counter() - began)

    runner = Runner(Settings(SOLUTIONS, GIVEN, host, clock))
    try:
        outcome = runner.run_once(test, seed=1)
    finally:
        runner.close()
    if outcome.verdict is not Verdict.PASS:
        raise RuntimeError(f"The reference server failed on the {host} host: {outcome.seen}")
    return Row(f"operations on the {host} host", calls / durations[0], "/s", None, f"{clock} clock")
