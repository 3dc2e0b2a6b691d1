"""An adapter that runs the student's storage inside a node, on the node's simulated disk."""

from __future__ import annotations

from itertools import groupby, takewhile
from pathlib import Path
from typing import Any

from autograder.checkers import Operation
from autograder.cluster.runner.violation import record_of
from autograder.suites.storage import requirements as req
from autograder.suites.storage.conformance import DAMAGED as DAMAGED
from autograder.suites.storage.conformance import FAILED as FAILED
from autograder.suites.storage.conformance import Entries, Entry, describe_outcome, unexpected
from autograder.suites.support.wire import cites, evidence_of
from autograder.testing import Cluster, Kind, Session, Violation
from labs.node import RPCError

APPS = Path(__file__).parent / "apps"
STORAGE = {"$class": "storage/file.py:FileStorage"}
_ACTIONS = {
    "open": "opening the storage",
    "recover": "reopening the storage",
    "items_before": "items or the put after it",
}
_MAX_STEPS = 8  # disk operations that a message lists for one call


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
        cluster.trace.diagnoses += [self._diagnose, self._add_disk_operations]

    def _diagnose(self, error: Exception) -> Exception | None:
        """Cite a requirement for an error of the storage that no check has caught."""
        own = [op for op in self._cluster.history if op.client == self._session.id]
        if not (isinstance(error, RPCError) and own and own[-1] == self._cluster.history[-1]):
            return None
        action = _ACTIONS.get(own[-1].name, own[-1])
        return unexpected(error, own[-1].name).broken(f"{action} {describe_outcome(error)}")

    def _add_disk_operations(self, error: Exception) -> None:
        """Extend a message about lost or torn data with the disk operations that wrote the data."""
        record = record_of(error)
        if not (isinstance(error, Violation) and record and record.kind is Kind.SAFETY):
            return
        if record.rule not in (req.DURABILITY, req.THE_FILE):
            return
        own = [op for op in self._cluster.history if op.client == self._session.id]
        puts = [op for op in own if op.name == "put" and op.returned is not None]
        shown = [("the last successful put", op) for op in puts if op.error is None][-1:]
        if cited := [n for n, op in enumerate(puts) if op in evidence_of(error)]:
            shown = [(f"put {cited[0] + 1} without a crash", puts[cited[0]])]
        elif puts and puts[-1].error is not None and self._steps(puts[-1]):
            shown.append(("the failed put", puts[-1]))
        if cites(error, req.DURABLE_READ):
            shown += [("the last reopening", op) for op in own if op.name == "recover"][-1:]
        lines = (f"Disk operations of {name}: {self._steps(op) or 'none'}." for name, op in shown)
        error.args = ("\n".join([str(error), *lines]),)

    def _steps(self, operation: Operation) -> str:
        during = range(operation.invoked, operation.returned or self.now)
        events = (e for e in self._cluster.trace.events if e.kind == "disk" and e.now in during)
        own = (e.detail.removeprefix("disk.").strip() for e in events if e.node == self.member.id)
        steps = ["sync the directory" if step == "sync" else step for step, _ in groupby(own)]
        if len(steps) > _MAX_STEPS:
            steps[:-_MAX_STEPS] = ["..."]
        return "; ".join(steps)

    async def open(self) -> None:
        """Create a new storage object on the disk, without closing an earlier one."""
        await self._session.invoke("open", type=None)

    async def close(self) -> None:
        """Close the most recently created storage object."""
        await self._session.invoke("close", type=Any)

    async def get(self, key: str) -> Entry:
        """Return a key's value and version, or raise the storage's error."""
        entry: Entry = await self._session.invoke("get", key, type=Entry)
        return entry

    async def put(self, key: str, value: str, version: int) -> None:
        """Write a key if its version matches, or raise the storage's error."""
        await self._session.invoke("put", key, value, version, type=Any)

    async def items(self, *prefix: str) -> Entries:
        """Return all pairs of key and entry, or only those whose keys start with a prefix."""
        entries: Entries = await self._session.invoke("items", *prefix, type=Entries)
        return entries

    async def items_before(self, key: str, value: str, version: int) -> Entries:
        """Call `items`, run this put, and only then iterate over the result and return its entries."""
        entries: Entries = await self._session.invoke(
            "items_before", key, value, version, type=Entries
        )
        return entries

    async def opens(self) -> bool:
        """Try to open the storage, and return whether that succeeded."""
        opened: bool = await self._session.invoke("opens", type=bool)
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

    def record_crash(self, at: int, how: str, put: int) -> list[Operation]:
        """Add a simulated crash to the trace, and return its put and the most recent operation."""
        self._cluster.trace.injected.clear()  # the event replaces the announcement
        self._cluster.trace.add(at, "strike", self.member.id, detail=how)
        puts = [operation for operation in self._cluster.history if operation.name == "put"]
        return [puts[put - 1], self._session.last]

    async def recover(self) -> dict[str, Entry]:
        """Reopen the storage, as after a kill, and return its entries."""
        return dict(await self._session.invoke("recover", type=Entries))

    async def kill(self) -> None:
        """Kill the node and restart it."""
        await self._cluster.crash(self.member)
        await self._cluster.restart(self.member)

    async def lose_power(self) -> None:
        """Kill the node, simulate a power failure on its disk, and restart it."""
        await self._cluster.lose_power(self.member)
        await self._cluster.restart(self.member)


async def start_storage(cluster: Cluster) -> NodeStorage:
    """Start a node for the student's storage, without opening the storage."""
    [session] = await cluster.clients(1, f"{APPS}/holder.py:Holder", storage=STORAGE)
    cluster.set_label(session, "storage")
    return NodeStorage(cluster, session)


def set_fault(cluster: Cluster, fault: str) -> None:
    """Record a simulated fault for failure reports, in place of those of the test's earlier cases."""
    cluster.trace.injected.clear()
    cluster.injected(fault)
