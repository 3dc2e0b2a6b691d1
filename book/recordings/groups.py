"""Three servers of the course's store or of etcd, behind one interface for the benchmark."""

from __future__ import annotations

import asyncio
import http.client
import re
import socket
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import ExitStack, asynccontextmanager, closing, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from autograder.services.store.client import fetch_statuses, find_leader
from autograder.services.store.demo import LOOPBACK, NAMES, running
from autograder.services.store.load import Load
from autograder.services.store.solution import Solution
from autograder.services.store.status import StatusOk
from book.recordings.etcd import STARTUP_TIMEOUT, etcd
from book.recordings.etcd_clerk import EtcdClerk
from book.recordings.grpc_channel import Channel
from book.recordings.redis import relay
from labs.node import Node
from labs.node.hosts.tcp import TcpHost

Route = Callable[[int], int]  # from a server's port to the port that its peers dial
_LOG_FSYNCS = re.compile(rb"^etcd_disk_wal_fsync_duration_seconds_count (\S+)$", re.MULTILINE)


class Fsyncs(NamedTuple):
    """How often each server has synced its log, with the leader of `term` first."""

    term: int
    counts: list[int]


class RunningGroup(NamedTuple):
    """A group's workload, its server processes, and a function that queries their counters."""

    load: Load
    pids: list[int]
    fsyncs: Callable[[], Awaitable[Fsyncs]]


@contextmanager
def network(delay: float) -> Iterator[Route]:
    """Yield a route that delays every message between servers by `delay` seconds."""
    with ExitStack() as stack:
        # For both stores. Bound later, one could take a port that was chosen for a server.
        links = [stack.enter_context(socket.create_server((LOOPBACK, 0))) for _ in 2 * NAMES]

        def delayed(port: int) -> int:
            link = links.pop()
            threading.Thread(target=relay, args=(link, port, delay), daemon=True).start()
            return int(link.getsockname()[1])

        yield delayed if delay else int


@asynccontextmanager
async def course_store(
    node: Node, root: Path, parent: Path, route: Route
) -> AsyncIterator[RunningGroup]:
    """Run a solution's replicated store with its data under `parent`, for clients on `node`."""
    host = node._wiring.host
    assert isinstance(host, TcpHost)
    names = [f"{name}_{node.random.getrandbits(16):04x}" for name in NAMES]  # new to `node`
    with TemporaryDirectory(dir=parent) as folder, running(root, Path(folder), names) as servers:
        servers.group_commit = False  # the chapter compares the solution's own fsyncs with etcd's
        direct = servers.addresses
        routed = {name: (LOOPBACK, route(port)) for name, (_, port) in direct.items()}
        for name in names:
            host.learn(name, direct[name])
            servers.addresses = routed | {name: direct[name]}
            servers.start(name)

        async def fsyncs() -> Fsyncs:
            try:
                async with asyncio.timeout(STARTUP_TIMEOUT):
                    statuses = await _wait_for_group(node, names)
            except TimeoutError:
                raise TimeoutError(f"the group has no leader:\n{servers.logs()}") from None
            names.sort(key=lambda name: not statuses[name].leads)  # clerks try the first server
            return Fsyncs(statuses[names[0]].term, [statuses[name].fsyncs for name in names])

        pids = [servers.processes[name].pid for name in names]
        yield RunningGroup(Load(Solution(root).clerk(), names), pids, fsyncs)


async def _wait_for_group(node: Node, names: list[str]) -> dict[str, StatusOk]:
    """Wait until all servers are in the term of a leader, and return their statuses."""
    while True:
        statuses = await fetch_statuses(node, names)
        terms = {status and status.term for status in statuses.values()}
        if len(terms) == 1 and find_leader(statuses):
            return {name: status for name, status in statuses.items() if status}
        await asyncio.sleep(0.1)


@asynccontextmanager
async def etcd_store(parent: Path, route: Route) -> AsyncIterator[RunningGroup]:
    """Run etcd with its default settings and its data under `parent`."""
    with etcd(parent, route) as group:
        leader = group.leader()
        order = sorted(range(len(group.ports)), key=lambda position: position != leader)

        async def fsyncs() -> Fsyncs:
            if group.leader() != leader:  # the clients' connection would now lead to a follower
                raise ConnectionError("etcd's leader changed; run again on a quieter machine")
            return Fsyncs(0, [_log_fsyncs(group.ports[position]) for position in order])

        loop = asyncio.get_running_loop()
        transport, channel = await loop.create_connection(Channel, LOOPBACK, group.ports[leader])
        with closing(transport):
            load = Load(lambda node, servers: EtcdClerk(channel), [])
            yield RunningGroup(load, [process.pid for process in group.processes], fsyncs)


def _log_fsyncs(port: int) -> int:
    """Return how often an etcd server has synced its write-ahead log."""
    with closing(http.client.HTTPConnection(LOOPBACK, port, timeout=5)) as connection:
        connection.request("GET", "/metrics")
        [count] = _LOG_FSYNCS.findall(connection.getresponse().read())
    return int(float(count))
