"""An adapter that runs the student's storage inside a node, on the node's simulated disk."""

from __future__ import annotations

from itertools import groupby, takewhile
from typing import Any

from msgspec.structs import replace

from autograder.base.catalog import SUITES
from autograder.checkers import Operation
from autograder.cluster.runner.violation import record_of
from autograder.suites.storage import requirements as req
from autograder.suites.storage.checks.conformance import DAMAGED as DAMAGED
from autograder.suites.storage.checks.conformance import FAILED as FAILED
from autograder.suites.storage.checks.conformance import (
    Entries,
    Entry,
    describe_outcome,
    unexpected,
)
from autograder.suites.storage.checks.json_file import FILE, describe_content, is_json, problem_with
from autograder.suites.support.explanations.causes import cites
from autograder.testkit import Cluster, FileAccess, Session, Violation
from labs.node import RPCError

APPS = SUITES / "storage" / "apps"
STORAGE = {"$class": "storage/file.py:FileStorage"}
_ACTIONS = {
    "open": "opening the storage",
    "recover": "reopening the storage",
    "items_before": "items or the put after it",
}
_OPENINGS = "open", "opens", "recover"
_CALLS = {"open": "__init__", "recover": "the recovery"}
_CHANGES = "disk.create", "disk.append", "disk.replace", "disk.remove"
_STEPS = {"disk.sync": "sync the directory", "disk.names": "list the files"}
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
        cluster.trace.diagnoses += [self._diagnose, self._add_context]

    def _diagnose(self, error: Exception) -> Exception | None:
        """Cite a requirement for an error of the storage that no check has caught."""
        if not (isinstance(error, RPCError) and (own := self._calls())):
            return None
        action = _ACTIONS.get(own[-1].name, own[-1])
        return unexpected(error, own[-1].name).broken(f"{action} {describe_outcome(error)}")

    def _add_context(self, error: Exception) -> Exception | None:
        """Extend a failure with the calls, the file or the disk operations behind a wrong result.

        The report quotes the culprit's code and values. A check may run long after the call that its
        message names, as after a series of puts, and must then give that call as its evidence.
        """
        own, record = self._calls(), record_of(error)
        if not (isinstance(error, Violation) and record and own):
            return None
        # The evidence of a failed recovery ends with that recovery, which only found the damage.
        named = [e for e in error.evidence if e in own and (e != own[-1] or e.name == "put")]
        lines, culprit = [], (named or own[-1:])[0]
        file = self.simulated.files().get(FILE)
        content = bytes(file.data) if file else None
        opening = next((op for op in reversed(own) if op.name in _OPENINGS), own[-1])
        puts = [op for op in own if op.name == "put"]
        if own[-1].error == DAMAGED and cites(error, req.CRASH_SAFE) and is_json(content):
            self._cluster.trace.faults_since = self.now  # no fault has torn the file
            error = req.VALID_FILE.broken(str(error))
        if cites(error, req.STORED_ENTRIES, req.VALID_CALL, req.VERSION_CHECK, req.REOPENED):
            lines.append(f"The last calls: {'; '.join(map(_describe_call, own[-4:]))}.")
        if cites(error, req.REOPENED, req.VALID_FILE):
            lines.append(f"{FILE} {describe_content(content)}")
        if cites(error, req.VALID_FILE, req.LOCK_FIRST, req.ONE_USER, req.DURABLE_READ):
            lines.append(self._steps("the last __init__", culprit := opening))
        if cites(error, req.CRASH_SAFE, req.COMPLETE_FILE, req.DURABLE_PUT, req.DURABLE_READ):
            shown = self._writers(named, puts)
            lines += [self._steps(name, op) for name, op in shown]
            if shown and not cites(error, req.DURABLE_READ):
                changed = [op for _, op in shown if self._has_changed_file(op)]
                culprit = changed[-1] if changed else shown[0][1]
        elif cites(error, req.REOPENED):
            done = [op for op in puts if _has_succeeded(op)]
            stored = {op.args[0]: Entry(op.args[1], op.args[2] + 1) for op in done}
            is_unsaved = done and problem_with(content or b"", stored, any_layout=True)
            culprit = done[-1] if is_unsaved else opening
            lines.append(self._steps(f"the last {'put' if is_unsaved else '__init__'}", culprit))
        elif cites(error, req.NO_EFFECT, req.ERROR_TYPE) and puts:
            lines.append(self._steps("the last put", culprit := puts[-1]))
        record = record_of(error) or record
        record = replace(record, at_fault=culprit.client, moment=self._end_of(culprit))
        return Violation("\n".join([str(error), *lines]), error.evidence).with_record(record)

    def _writers(
        self, named: list[Operation], puts: list[Operation]
    ) -> list[tuple[str, Operation]]:
        """Return the calls that may have written lost or torn data, each after a name for it."""
        if named:
            return [(f"{_CALLS.get(op.name, op)} without a crash", op) for op in named]
        shown = [("the last successful put", op) for op in puts if _has_succeeded(op)][-1:]
        if puts and not _has_succeeded(puts[-1]) and self._has_changed_file(puts[-1]):
            shown.append((f"the {'failed' if puts[-1].error else 'interrupted'} put", puts[-1]))
        return shown

    def _calls(self) -> list[Operation]:
        """Return this storage's calls, or none if the test has moved on to another storage."""
        own = [op for op in self._cluster.history if op.client == self._session.id]
        return own if own and own[-1] == self._cluster.history[-1] else []

    def _end_of(self, operation: Operation) -> int:
        """Return the time at which a call returned, or at which a crash interrupted it."""
        events = (e for e in self._cluster.trace.events if e.now >= operation.invoked)
        return operation.returned or next((e.now for e in events if e.kind == "crash"), self.now)

    def _accesses(self, operation: Operation) -> list[FileAccess]:
        """Return the disk operations of a call, without immediate repetitions."""
        during = range(operation.invoked, self._end_of(operation))
        events = (e for e in self._cluster.trace.events if e.kind == "disk" and e.now in during)
        own = (e.access for e in events if e.access and e.node == self.member.id)
        return [access for access, _ in groupby(own)]

    def _has_changed_file(self, operation: Operation) -> bool:
        changes = (each for each in self._accesses(operation) if each.event in _CHANGES)
        return any(FILE in (each.path, each.target) for each in changes)

    def _steps(self, name: str, operation: Operation) -> str:
        steps = [
            _STEPS.get(each.event) or each.description.removeprefix("disk.").strip()
            for each in self._accesses(operation)
        ]
        if len(steps) > _MAX_STEPS:
            steps[:-_MAX_STEPS] = ["..."]
        return f"Disk operations of {name}: {'; '.join(steps) or 'none'}."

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

    def record_crash(self, at: int, how: str) -> None:
        """Add a simulated crash to the trace."""
        self._cluster.trace.injected.clear()  # the event replaces the announcement
        self._cluster.trace.add(at, "strike", self.member.id, detail=how)

    def last_call(self) -> tuple[Operation, ...]:
        """Return the most recent call, as evidence for a failure that refers to it."""
        return (self._session.last,)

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


def _has_succeeded(call: Operation) -> bool:
    return call.returned is not None and call.error is None


def _describe_call(call: Operation) -> str:
    text = "FileStorage(disk)" if call.name in _OPENINGS else str(call)
    return text if call.error is None else f"{text}, which failed"


async def start_storage(cluster: Cluster) -> NodeStorage:
    """Start a node for the student's storage, without opening the storage."""
    [session] = await cluster.clients(1, f"{APPS}/holder.py:Holder", storage=STORAGE)
    cluster.set_label(session, "storage")
    return NodeStorage(cluster, session)


def set_fault(cluster: Cluster, fault: str) -> None:
    """Record a simulated fault for failure reports, in place of those of the test's earlier cases."""
    cluster.trace.injected.clear()
    cluster.injected(fault)
