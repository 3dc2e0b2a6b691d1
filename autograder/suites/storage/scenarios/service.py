"""A workload for the key/value server on the student's storage, with optional crashes."""

from __future__ import annotations

import asyncio
from random import Random

from autograder.checkers import VersionedStore
from autograder.suites.storage import requirements as req
from autograder.suites.storage.harness.in_node import APPS, STORAGE
from autograder.testkit import (
    DIE,
    GO,
    Cluster,
    CrashDecision,
    FileAccess,
    Member,
    Session,
    Violation,
    assert_linearizable,
)
from labs.node import KeyDoesNotExist, RPCError

_KEYS = ("a", "b")
# seconds for the server to reach the chosen disk operation before it is killed anyway
_KILL_WINDOW = 0.05
_LONGEST_OUTAGE = 0.3  # seconds until a killed server is restarted


class Service:
    """A server, and clients that read and write the same few keys."""

    def __init__(self, cluster: Cluster, server: Member, clerks: list[Session]) -> None:
        self._cluster = cluster
        self._server = server
        self._clerks = clerks
        self._countdown: int | None = None  # disk operations until the kill
        cluster.on_file(self._on_file_access)

    async def work(self, rounds: int, within: float) -> None:
        """Let all clients concurrently read and write a key `rounds` times, in `within` seconds."""
        try:
            async with asyncio.timeout(within):
                await asyncio.gather(*(self._work(clerk, rounds) for clerk in self._clerks))
        except TimeoutError:
            done = sum(operation.returned is not None for operation in self._cluster.history)
            total = 2 * rounds * len(self._clerks)
            raise AssertionError(
                f"only {done} of {total} operations finished within {within:g} s; expected all"
            ) from None

    async def _work(self, clerk: Session, rounds: int) -> None:
        random = Random(f"{self._cluster.seed} {clerk.id}")
        keys = [random.choice(_KEYS) for _ in range(rounds)]
        for n in self._cluster.rounds(rounds):
            key = keys[n]
            try:
                _, version = await clerk.invoke("get", key, type=tuple[str, int])
            except KeyDoesNotExist:
                version = 0
            try:
                await clerk.invoke("put", key, f"{clerk.id}, put {n}", version, type=None)
            except RPCError:
                pass  # the history records the error

    async def work_with_crashes(self, rounds: int, within: float) -> None:
        """Run `work` while the server is killed repeatedly, with or without a power failure.

        All faults end after half of the time, so that bad luck cannot use it up.
        """
        crashing = asyncio.create_task(self._crash(until=self._cluster.now + within / 2))
        working = asyncio.create_task(self.work(rounds, within))
        await asyncio.wait((crashing, working), return_when=asyncio.FIRST_COMPLETED)
        if crashing.done() and crashing.exception():
            working.cancel()
            crashing.result()
        crashing.cancel()
        await working

    def check_history(self) -> None:
        """Check that the clients' operations are linearizable."""
        try:
            assert_linearizable(self._cluster.history, VersionedStore)
        except Violation:
            by_crash = self._cluster.trace.count("crash") and self._is_correct_between_crashes()
            with (req.CRASH_SAFE if by_crash else req.LINEARIZABLE).checking():
                raise

    def _is_correct_between_crashes(self) -> bool:
        """Return whether the successful replies of each incarnation agree on the keys' versions."""
        requests, versions = {}, dict[str, int]()
        for event in self._cluster.trace.events:
            if event.kind == "crash":
                versions.clear()
            if event.kind != "send" or (message := event.message) is None:
                continue
            if message.type in ("get", "put"):
                requests[message.src, message.msg_id] = message.body
            elif request := requests.get((message.dest, message.in_reply_to)):
                version = (request | message.body).get("version")
                if message.type == "error" or not isinstance(version, int):
                    continue
                if versions.get(request["key"], version) != version:
                    return False
                versions[request["key"]] = version + (message.type == "put_ok")
        return True

    async def _crash(self, until: float) -> None:
        cluster, random, server = self._cluster, self._cluster.random, self._server
        while cluster.now < until:
            await asyncio.sleep(random.uniform(_KILL_WINDOW, 0.3))
            if not server.running:
                advice = "; ".join(server.printed("advice")[-1:])
                raise req.RESTARTS.broken(f"the server exited unexpectedly: {advice}")
            self._countdown = random.randrange(9)
            await asyncio.sleep(_KILL_WINDOW)
            self._countdown = None
            await (cluster.lose_power if random.random() < 0.5 else cluster.crash)(server)
            await asyncio.sleep(random.uniform(0, _LONGEST_OUTAGE))
            await cluster.restart(server)
        cluster.network.heal()

    def _on_file_access(self, access: FileAccess) -> CrashDecision:
        if self._countdown is None or access.node != self._server.id:
            return GO
        self._countdown -= 1
        return GO if self._countdown >= 0 else DIE


async def start_service(cluster: Cluster, clients: int) -> Service:
    """Start a server on the student's storage, and `clients` clerks."""
    server = await start_server(cluster)
    clerks = await cluster.clients(clients, f"{APPS}/clerk.py:Clerk", server=server.id)
    return Service(cluster, server, clerks)


async def start_server(cluster: Cluster) -> Member:
    """Start a server on the student's storage."""
    return await cluster.start("storage/server.py:StorageServer", storage=STORAGE)
