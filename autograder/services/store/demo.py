"""The demo: a ticket shop runs on real server processes while their leaders are killed."""

from __future__ import annotations

import asyncio
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from random import Random
from typing import Any

from autograder.checkers import Operation
from autograder.services.store.client import fetch_statuses, find_leader
from autograder.services.store.load import Load
from autograder.services.store.shards import ShardedSolution, fetch_config, server_specs
from autograder.services.store.status import StatusOk
from autograder.services.store.ticket_shop import Shop
from labs.node import Node
from labs.node.hosts.tcp import Address, listen

LOOPBACK = "127.0.0.1"
NAMES = ("n1", "n2", "n3")
GROUP_NAMES = "ABCDEFGH"
CUSTOMERS = ("Ann", "Bob", "Cleo", "Dan", "Eve", "Fay")
_STARTUP_TIMEOUT = 30.0  # seconds to wait for the first reply, and then for each further one
_LOG_LINES = 3  # of each server, in an error message
_DOWNTIME = 3.0  # seconds until a killed server is restarted
_POLL_INTERVAL = 0.25  # seconds between status queries


class Servers:
    """The `autograder store serve` processes of one replica group."""

    def __init__(
        self,
        root: Path,
        folder: Path,
        names: Sequence[str] = NAMES,
        sharded: bool = False,
        ports: Sequence[int] = (),
    ) -> None:
        chosen = zip(names, ports or free_ports(len(names)), strict=True)
        self.addresses: dict[str, Address] = {name: (LOOPBACK, port) for name, port in chosen}
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.group_commit = True  # for the servers that start from now on
        self._root = root
        self._folder = folder
        self._serve = ["store", "serve", *(["--sharded"] if sharded else [])]

    def start(self, name: str) -> None:
        """Start or restart a server."""
        peers = ",".join(server_specs(self.addresses))
        options = ["--peers", peers, "--folder", str(self._folder), "--root", str(self._root)]
        if not self.group_commit:
            options.append("--no-group-commit")
        with (self._folder / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(
                [sys.executable, "-m", "autograder", *self._serve, "--id", name, *options],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            )  # fmt: skip

    def kill(self, name: str) -> None:
        """Kill a server with SIGKILL."""
        self.processes[name].kill()
        self.processes[name].wait()

    def close(self) -> None:
        """Kill all servers."""
        for name in self.processes:
            self.kill(name)

    def logs(self, *names: str) -> str:
        """Return the last lines of output of the named servers, or of all servers."""
        files = (self._folder / f"{name}.log" for name in names or self.processes)
        tails = (file.read_text(errors="replace").splitlines()[-_LOG_LINES:] for file in files)
        return "\n".join(f"  {line}" for tail in tails for line in tail)


class DemoFailed(Exception):
    """A server exited, or the store stopped making progress."""


class Demo:
    """The state of a demo: its replica groups, their latest statuses, and the shop.

    `clerk` creates a clerk from a node and the names of the first group's servers. With `clients`,
    that many clients that never pause replace the customers.
    """

    def __init__(
        self, groups: Sequence[Servers], clerk: Callable[[Node, list[str]], Any], clients: int = 0
    ) -> None:
        self.groups = groups
        self.shop = (Load if clients else Shop)(clerk, [*groups[0].addresses])
        self.customers = [f"c{n}" for n in range(1, clients + 1)] or [*CUSTOMERS]
        self.statuses: dict[str, StatusOk | None] = dict.fromkeys(self.addresses)
        self.killed = 0
        self.missing: list[str] = []
        self.measured: list[Operation] = []  # the history without the final reads
        self.fsyncs: dict[str, int] = {}  # of each server, before the final reads
        self.stop_requested = asyncio.Event()
        self._elected = asyncio.Event()
        self._restarts: dict[str, asyncio.Task[None]] = {}  # of the servers that the demo killed

    @property
    def addresses(self) -> dict[str, Address]:
        """The addresses of all servers in all groups."""
        return {name: place for group in self.groups for name, place in group.addresses.items()}

    def statuses_of(self, group: Servers) -> Mapping[str, StatusOk | None]:
        """Return the latest statuses of a group's servers."""
        return {name: self.statuses[name] for name in group.addresses}

    async def run(self, node: Node, seconds: float, kills: int) -> None:
        """Run the shop for `seconds`, and kill a leader `kills` times at regular intervals.

        Raises:
            ExceptionGroup: With `DemoFailed`, or with an exception from the solution's code.
        """
        for group in self.groups:
            for name in group.addresses:
                group.start(name)
        async with asyncio.TaskGroup() as tasks:
            monitor = tasks.create_task(self._monitor(node))
            await self._elected.wait()
            await self.open(node)
            work = [self.shop.run_customer(node, name, Random(name)) for name in self.customers]
            workers = [*map(tasks.create_task, [*work, self.change(node, seconds)])]
            with suppress(TimeoutError):
                async with asyncio.timeout(seconds):
                    for _ in range(kills):
                        await asyncio.sleep(seconds / (kills + 1))
                        self.kill_leader()
                    await self.stop_requested.wait()
            self.shop.open = False
            await asyncio.wait([*workers, *self._restarts.values()])
            statuses = await fetch_statuses(node, [*self.statuses])
            self.fsyncs = {name: status.fsyncs for name, status in statuses.items() if status}
            self.measured = [*self.shop.history]
            self.missing = await self.shop.missing(node)
            monitor.cancel()

    async def open(self, node: Node) -> None:
        """Prepare the store before the first customer arrives. Subclasses override this."""

    async def change(self, node: Node, seconds: float) -> None:
        """Reconfigure the groups during the `seconds` that the shop is open. Subclasses override this."""

    async def _monitor(self, node: Node) -> None:
        """Keep `statuses` current, and raise `DemoFailed` if a server exits or the store stalls."""
        while time.monotonic() < self.shop.last_reply + _STARTUP_TIMEOUT:
            self.statuses = await fetch_statuses(node, [*self.statuses])
            if all(find_leader(self.statuses_of(group)) for group in self.groups):
                self._elected.set()
            for group in self.groups:
                for name, process in group.processes.items():
                    if process.poll() is not None and name not in self._restarts:
                        problem = f"server {name} exited with code {process.returncode}"
                        raise DemoFailed(f"{problem}:\n{group.logs(name)}")
            await asyncio.sleep(_POLL_INTERVAL)
        raise DemoFailed(self._describe_stall())

    def _describe_stall(self) -> str:
        leaderless = [group for group in self.groups if not find_leader(self.statuses_of(group))]
        waiting = next((each for each in self.shop.history if each.returned is None), None)
        if leaderless:
            problem = f"no leader was elected among {', '.join(leaderless[0].addresses)}"
        elif waiting:
            problem = f"{waiting.client}'s {waiting} did not return"
        else:
            problem = "a join or leave did not finish"
        logs = "\n".join(group.logs() for group in leaderless[:1] or self.groups)
        return f"{problem} within {_STARTUP_TIMEOUT:g} s. The servers' logs end with:\n{logs}"

    def kill_leader(self) -> None:
        """Kill the leader of the next group in turn, and restart it a few seconds later."""
        group = self.groups[(self.killed + 1) % len(self.groups)]
        leader = find_leader(self.statuses_of(group))
        if leader is None or leader in self._restarts:
            return
        self.shop.note_fault("kill", leader)
        group.kill(leader)
        self.statuses[leader] = None
        self.killed += 1
        self._restarts[leader] = asyncio.ensure_future(self._restart_later(group, leader))

    async def _restart_later(self, group: Servers, name: str) -> None:
        await asyncio.sleep(_DOWNTIME)
        group.start(name)
        del self._restarts[name]


def free_ports(number: int) -> list[int]:
    """Return unused local ports. They are bound at the same time, so they are distinct."""
    with ExitStack() as stack:
        sockets = [stack.enter_context(listen((LOOPBACK, 0))) for _ in range(number)]
        return [sock.getsockname()[1] for sock in sockets]


@contextmanager
def running(
    root: Path,
    folder: Path,
    names: Sequence[str] = NAMES,
    sharded: bool = False,
    ports: Sequence[int] = (),
) -> Iterator[Servers]:
    """Yield a `Servers` object, and kill its processes on exit."""
    servers = Servers(root, folder, names, sharded, ports)
    try:
        yield servers
    finally:
        servers.close()


class ShardedDemo(Demo):
    """A demo in which replica groups join and leave while the shop is open.

    The first group stores the configuration, and the others store the seats. `shards` holds the
    number of shards that each of those owns.
    """

    def __init__(self, groups: Sequence[Servers], code: ShardedSolution, clients: int = 0) -> None:
        super().__init__(groups, code.clerk(), clients)
        self.named: Mapping[str, Servers] = dict(zip(GROUP_NAMES, groups[1:], strict=False))
        self.shards = dict.fromkeys(self.named, 0)
        self.moves = 0
        self._code = code

    async def open(self, node: Node) -> None:
        """Start with group A as the only member."""
        await self._reconfigure(node, "join", "A")

    async def change(self, node: Node, seconds: float) -> None:
        """Add the other groups one at a time, then remove group A and add it again."""
        changes = [*(("join", name) for name in [*self.named][1:]), ("leave", "A"), ("join", "A")]
        for name, group in changes:
            with suppress(TimeoutError):
                async with asyncio.timeout(seconds / (len(changes) + 1)):
                    await self.stop_requested.wait()
            if not self.shop.open or self.stop_requested.is_set():
                return
            await self._reconfigure(node, name, group)

    async def _reconfigure(self, node: Node, action: str, group: str) -> None:
        store = [*self.groups[0].addresses]
        controller = self._code.controller(node, store)
        servers = server_specs(self.named[group].addresses)
        self.shop.note_fault(action, group)
        await (controller.join(group, servers) if action == "join" else controller.leave(group))
        config = await fetch_config(self._code, node, store)
        before = self.shards
        self.shards = {name: config.owners.count(name) for name in self.named}
        self.moves += sum(max(self.shards[name] - before[name], 0) for name in self.named)
