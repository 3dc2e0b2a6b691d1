"""An adapter that runs the student's storage inside a node, on the node's simulated disk."""

from __future__ import annotations

from itertools import takewhile
from typing import Any

from autograder.base.catalog import SUITES
from autograder.checkers import Operation
from autograder.cluster.runner.violation import attach_record
from autograder.suites.storage.checks.json_file import broken_by_error
from autograder.suites.storage.explanations import Causes
from autograder.suites.storage.harness.interface import Entries, Entry
from autograder.testkit import Cluster, Session
from labs.node import RPCError

APPS = SUITES / "storage" / "apps"
STORAGE = {"$class": "storage/file.py:FileStorage"}


class NodeStorage:
    """A handle for the student's storage in a node. Crash checks use it as their `CrashStore`.

    Attributes:
        member: The node.
        simulated: The node's disk.
    """

    def __init__(self, cluster: Cluster, session: Session) -> None:
        self._cluster = cluster
        self._session = session
        self.member = session.member
        self.simulated = session.member.disk
        causes = Causes(cluster, session)
        cluster.trace.diagnoses += [causes.name_call, causes.add_context]

    async def open(self) -> None:
        """Create a new storage object on the disk, without closing an earlier one."""
        await self._invoke("open", type=None)

    async def close(self) -> None:
        """Close the most recently created storage object."""
        await self._invoke("close", type=Any)

    async def get(self, key: str) -> Entry:
        """Return a key's value and version, or raise the storage's error."""
        entry: Entry = await self._invoke("get", key, type=Entry)
        return entry

    async def put(self, key: str, value: str, version: int) -> None:
        """Write a key if its version matches, or raise the storage's error."""
        await self._invoke("put", key, value, version, type=Any)

    async def items(self, *prefix: str) -> Entries:
        """Return all pairs of key and entry, or only those whose keys start with a prefix."""
        entries: Entries = await self._invoke("items", *prefix, type=Entries)
        return entries

    async def items_before(self, key: str, value: str, version: int) -> Entries:
        """Call `items`, run this put, and only then iterate over the result and return its entries."""
        entries: Entries = await self._invoke("items_before", key, value, version, type=Entries)
        return entries

    async def opens(self) -> bool:
        """Try to open the storage, and return whether that succeeded."""
        opened: bool = await self._invoke("opens", type=bool)
        return opened

    @property
    def now(self) -> int:
        """The cluster's time in microseconds."""
        return self._cluster.engine.now

    def disk_times(self, since: int) -> list[int]:
        """Return the times of the disk operations after `since`."""
        recent = takewhile(lambda event: event.now > since, reversed(self._cluster.trace.events))
        return sorted(event.now for event in recent if event.kind == "disk")

    def announce_crash(self, how: str) -> None:
        """Make a simulated crash the fault that a failure report lists."""
        set_fault(self._cluster, how)

    def record_crash(self, at: int, how: str) -> None:
        """Add a simulated crash to the trace."""
        self._cluster.trace.injected.clear()  # the event replaces the announcement
        self._cluster.trace.add(at, "strike", self.member.id, detail=how)

    def last_call(self) -> tuple[Operation, ...]:
        """Return the most recent call, as evidence for a failure that refers to it."""
        return (self._session.last,)

    async def recover(self) -> dict[str, Entry]:
        """Reopen the storage, as after a kill, and return its entries."""
        return dict(await self._invoke("recover", type=Entries))

    async def kill(self) -> None:
        """Kill the node and restart it."""
        await self._cluster.crash(self.member)
        await self._cluster.restart(self.member)

    async def lose_power(self) -> None:
        """Kill the node, simulate a power failure on its disk, and restart it."""
        await self._cluster.lose_power(self.member)
        await self._cluster.restart(self.member)

    async def _invoke(self, method: str, *args: Any, type: Any) -> Any:
        """Call a method. Its error cites a requirement, in case the test doesn't expect it."""
        try:
            return await self._session.invoke(method, *args, type=type)
        except RPCError as error:
            attach_record(error, broken_by_error(error, method, self.simulated).record({}))
            raise


async def start_storage(cluster: Cluster) -> NodeStorage:
    """Start a node for the student's storage, without opening the storage."""
    [session] = await cluster.clients(1, f"{APPS}/holder.py:Holder", storage=STORAGE)
    cluster.set_label(session, "storage")
    return NodeStorage(cluster, session)


def set_fault(cluster: Cluster, fault: str) -> None:
    """Record a simulated fault for failure reports, in place of those of the test's earlier cases."""
    cluster.trace.injected.clear()
    cluster.injected(fault)
