"""The test's side of the fake Raft: it starts a server, controls its fake and reads the reports.

An *order* is an instruction to the fake Raft in `apps/ordered_raft.py`, such as ("follow", term).
"""

from __future__ import annotations

import json
from bisect import bisect_right
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

import msgspec

from autograder.base.catalog import SUITES
from autograder.base.error_codes import error_name
from autograder.base.wording import short
from autograder.suites.support.groups.rsm_requirements import APPLY_RETURNS, SNAPSHOT_INDEX
from autograder.testkit import Cluster, Event, Kind, Member, Requirement
from labs.node import RPCError
from labs.node.disk import DiskOperation

FAKE_RAFT = {"$class": f"{SUITES}/support/apps/ordered_raft.py:Ordered"}
_ORDER = "order_of_the_test"  # this name and the next two are shared with `apps/ordered_raft.py`
_SNAPSHOT_FILE = "raft.snapshot"
_ENTRY_OVERHEAD = 20
_SNAPSHOT_TYPE = Requirement(
    None,
    Kind.ERROR,
    "`snapshot` returns a string, which `compact` receives after an integer index.",
)
_RESTORE_RETURNS = Requirement(
    None, Kind.ERROR, "`restore` loads any snapshot and returns normally."
)
Step = tuple[Any, ...]  # an order to the fake: a name and its arguments


class Snapshot(NamedTuple):
    """A state machine's snapshot, which covers the entries up to the index `last`."""

    last: int
    data: str


@dataclass(frozen=True)
class LogEntry:
    """A command in the log."""

    index: int
    term: int
    command: Any

    @property
    def applied(self) -> Step:
        """The instruction for `Server.order` that makes the fake Raft apply this entry."""
        return "apply", self.index, self.term, self.command

    @property
    def size(self) -> int:
        """The number of bytes that this entry adds to the fake's `log_size`."""
        return len(msgspec.json.encode(self.command)) + _ENTRY_OVERHEAD


class Server:
    """A handle on one server: the state that its fake Raft reports, and the orders that control it.

    Attributes:
        appended: The entries that it has appended as a leader since it last started.
        snapshots: The snapshots that it has taken itself.
        saved: The snapshot that it would restart from, its own or an installed one.
        applied: The last index that it has applied, or None while it is down.
        disk_was_full: Whether a full disk has ever rejected one of its snapshots.
        watchers: Functions to call when it starts, crashes or appends an entry.
    """

    def __init__(self, cluster: Cluster, member: Member) -> None:
        self.id = member.id
        self.member = member
        self.appended: list[LogEntry] = []
        self.snapshots: list[Snapshot] = []
        self.saved = Snapshot(0, "")
        self.applied: int | None = 0
        self.disk_was_full = False
        self.watchers: list[Callable[[], None]] = []
        self._offered = self.saved  # the snapshot that the test has last ordered it to install
        self._cluster = cluster
        cluster.trace.watchers.append(self._on_event)

    def _on_event(self, event: Event) -> None:
        if event.node != self.id:
            return
        if event.kind == "told":
            self._on_report(event)
        elif event.kind == "start":
            self.appended.clear()
            self._write_snapshot()
        elif event.kind in ("crash", "exit"):
            self.applied = None
            self._notify()

    def _on_report(self, event: Event) -> None:
        match event.notification:
            case ["committed", index, _, _]:
                self.applied = index
            case ["submitted", index, term, command]:
                self.appended.append(LogEntry(index, term, command))
                self._notify()
            case ["began", index]:
                self.applied = index
                self._notify()
            case ["installed", index] if self.applied is not None:  # not the restore of a restart
                self.applied, self.saved = index, self._offered
            case ["compacted", index, snapshot]:
                self._record_snapshot(event, index, snapshot)
            case ["filled", True]:
                self.disk_was_full = True

    def _record_snapshot(self, event: Event, index: Any, data: Any) -> None:
        """Record a call of `compact`, or fail the test if its arguments break Raft's interface."""
        snapshot, problem = Snapshot(index, data), ""
        if not isinstance(data, str):
            problem = f"{self.id}'s snapshot is {short(data)}; expected a string"
        elif not isinstance(index, int) or index > (self.applied or 0):
            problem = (
                f"{self.id} called compact with the index {short(index)}; expected an index that it "
                f"has applied, at most {self.applied}"
            )
        elif index > self.saved.last:
            self.saved = snapshot
        if problem:
            has_types = isinstance(data, str) and isinstance(index, int)
            requirement = SNAPSHOT_INDEX if has_types else _SNAPSHOT_TYPE
            self._cluster.engine.fail(requirement.broken(problem, at_fault=self.id, rejected=event))
        self.snapshots.append(snapshot)

    def _write_snapshot(self) -> None:
        """Put the saved snapshot on the disk, where the fake looks for it as the server starts."""
        if self.saved.last:
            data = json.dumps(self.saved).encode()
            self.member.disk.perform(DiskOperation("create", _SNAPSHOT_FILE))
            self.member.disk.perform(DiskOperation("append", _SNAPSHOT_FILE, data))

    def _notify(self) -> None:
        for watcher in self.watchers:
            watcher()

    async def order(self, *steps: Step) -> None:
        """Have the server's fake Raft execute instructions such as ("follow", term), without yielding."""
        for name, *arguments in steps:
            if name == "restore":
                self._offered = Snapshot(*arguments)
                self._cluster.injected(f"{self.id} falls behind and must install a snapshot")
            elif name == "fill":
                state = "is full" if arguments[0] else "has space again"
                self._cluster.injected(f"the disk of {self.id} {state}")
        try:
            await self._cluster.ask(self.member, _ORDER, *map(list, steps), type=None)
        except RPCError as error:
            called = "restore" if steps[-1][0] == "restore" else "apply"
            requirement = APPLY_RETURNS if called == "apply" else _RESTORE_RETURNS
            raise requirement.broken(
                f"{self.id}'s `{called}` raised {error_name(error.code)} ({error}) when Raft "
                "called it; expected it to return",
                at_fault=self.id,
            ) from None

    def catch_up_orders(self, log: Sequence[LogEntry]) -> list[Step]:
        """Return the instructions for `order` that apply the entries of `log` that are not yet applied."""
        return apply_after(log, self.applied or 0)

    async def lead(self, term: int = 1, last: int = 0) -> None:
        """Make the server the leader, with a log that ends at the index `last`."""
        await self.order(("lead", term, last))

    async def follow(self, term: int) -> None:
        """Make the server a follower in this term."""
        await self.order(("follow", term))

    async def commit(self, *entries: LogEntry) -> None:
        """Make the server apply these entries, with none of its other tasks running in between."""
        await self.order(*(entry.applied for entry in entries))


def apply_after(log: Sequence[LogEntry], index: int) -> list[Step]:
    """Return the instructions for `Server.order` that apply the entries of `log` after `index`."""
    first = bisect_right(log, index, key=lambda entry: entry.index)
    return [entry.applied for entry in log[first:]]


async def start_server(
    cluster: Cluster, program: str, id: str, peers: tuple[str, ...], **options: Any
) -> Server:
    """Start one of the student's servers. `options` go to its `__init__`."""
    return Server(cluster, await cluster.start(program, id, peers, **options))
