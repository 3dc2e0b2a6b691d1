"""A group on the fake log in which the test chooses the next leader, and the faults of such a group."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import ExitStack

from autograder.suites.support.groups.fake_raft import Server
from autograder.suites.support.groups.simulated_group import SimulatedGroup
from autograder.testkit import Cluster

CATCH_UP = 0.2  # seconds in which a follower receives the committed entries or a snapshot


class SteeredGroup(SimulatedGroup):
    """A group whose elections and partitions follow a script.

    Attributes:
        successor: The server that wins every election in which it can reach a majority.
        absent: The server that `cut_off` has separated from the others.
    """

    def __init__(self, cluster: Cluster, servers: Sequence[Server]) -> None:
        super().__init__(cluster, servers)
        self.successor: Server | None = None
        self.absent: Server | None = None
        self._partition = ExitStack()

    @property
    def follower(self) -> Server:
        """A reachable server other than the leader."""
        return next(server for server in self.reachable if server is not self.leader)

    async def _lead(self, server: Server) -> None:
        successor = self.successor
        await super()._lead(successor if successor and successor in self.reachable else server)

    async def wait_until_led(self) -> Server:
        """Return the leader, once it knows that it leads and has applied the log."""
        leader = await self.wait_for_leader()
        await asyncio.sleep(0.01)
        return leader

    async def elect(self, server: Server) -> None:
        """End the current term, and make this server the next leader. It may be the current one."""
        with self.split_off(await self.wait_for_leader()):
            self.successor = server
        await self.wait_until_led()
        self.successor = None

    def cut_off(self, server: Server) -> None:
        """Partition a server from the others until `heal`."""
        self.absent = server
        self._partition.enter_context(self.split_off(server))

    def heal(self) -> None:
        """End the partition of `cut_off`."""
        self.absent = None
        self._partition.close()

    async def take_snapshot(self) -> str:
        """Make the leader take a snapshot, and return it."""
        leader = await self.wait_for_leader()
        await leader.order(("save",))
        return leader.snapshots[-1].data if leader.snapshots else ""

    async def install_snapshot(self) -> None:
        """End the partition, so that the absent server catches up from a new snapshot."""
        await self.take_snapshot()
        if self.absent:
            self.cluster.injected(f"{self.absent.id} catches up from a snapshot")
        self.heal()
        await asyncio.sleep(CATCH_UP)

    async def restart_all(self) -> None:
        """Crash and restart all servers, and wait until one of them leads."""
        await self.restart(*self.servers)
        await self.wait_until_led()

    async def restart_from_snapshot(self) -> None:
        """Restart all servers right after the leader has taken a snapshot."""
        await self.take_snapshot()
        await self.restart_all()
        self.cluster.injected(f"the state of {', '.join(self.names)} is restored from a snapshot")
