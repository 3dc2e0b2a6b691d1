"""The `StateLog`, which collects the nodes' reports of their state while a run is replayed."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterator, Mapping

from autograder.base.sanitize import line
from autograder.cluster.disk import File
from autograder.cluster.execution import MAX_TEXT, Visit
from autograder.cluster.execution_log import ExecutionLog
from autograder.cluster.member import Member
from autograder.cluster.states import DISK, SECTIONS, Field, States, Step, Version
from autograder.cluster.trace import Event
from labs.node.disk import DiskOperation
from labs.node.hosts.control import Change, FieldKind, Report
from labs.node.hosts.state_recorder import MAX_RAN
from labs.node.hosts.state_tree import MAX_DEPTH
from labs.node.hosts.state_values import CUT, MAX_ITEMS

MAX_CLIENTS = 10  # recorded in each process
MAX_VERSIONS = 500_000  # of all fields together
MAX_FILES = 20  # on one disk
MAX_FILE_LINES = 20  # the last ones
_FILE_TAIL = 1 << 14  # bytes in which those lines are found
ALWAYS = ((0, 1 << 62),)  # as the periods in which statements are recorded


def recorded_ids(member: Member) -> tuple[str, ...]:
    """Return the IDs under which a process's objects are recorded."""
    return member.program.clients[:MAX_CLIENTS] or (member.id,)


class StateLog:
    """The builder of a run's `States`.

    Args:
        before_step: A function to call with the index of each step that is about to run.
        traced: The periods in which statements are recorded, which is slow. A start always is.
        only: The ID of the one process to record.
        recorded_from: The time before which no fields are recorded, which saves most of the cost.
    """

    def __init__(
        self,
        before_step: Callable[[int], None] | None = None,
        traced: tuple[tuple[int, int], ...] = ALWAYS,
        only: str | None = None,
        recorded_from: int = 0,
    ) -> None:
        self.states, self.traced, self.only = States(recorded_from=recorded_from), traced, only
        if recorded_from:
            self.states.notice = f"Fields are recorded only from {recorded_from / 1e6:.3f} s."
        self._execution = ExecutionLog(self.states)
        self._before_step = before_step
        self._received: dict[str, list[int]] = {}  # the messages for each node's next step
        self._current: dict[str, int] = {}  # each node's latest step
        self._files: dict[str, dict[tuple[str, ...], str]] = {}  # as recorded, by node
        self._disk_users: set[str] = set()  # the nodes whose disk may have changed since then
        self._fields: dict[tuple[str, ...], Field] = {}  # by the path that a node reports
        self._versions = 0
        self._clean = functools.cache(functools.partial(line, limit=MAX_TEXT))

    def watch(self, event: Event) -> None:
        """Note an event, for `Trace.watchers`."""
        self._execution.watch(event)
        if event.kind == "deliver" and event.message is not None:
            self._received.setdefault(event.node, []).append(event.message.number)

    def begin_step(self, member: Member, now: int) -> None:
        """Record that a node is about to start, or to receive its pending input."""
        if not member.up:
            self._disk_users.add(member.id)
            self._execution.restart(member.id)
            for id in (member.id, *recorded_ids(member)):
                self.states.owners.setdefault(id, Field(id))
                self.states.processes[id] = member.id
        received = self._received.pop(member.id, [])
        self._add_step(Step(member.id, now, now, received, is_start=not member.up))
        self._execution.note_input(self._current[member.id])
        if not member.up:
            self._clear_memory(member)
        if self._before_step is not None:
            self._before_step(self._current[member.id])

    def add(self, member: Member, report: Report, now: int) -> None:
        """Record a report. A step continues after a disk operation, but a sleep begins a new one."""
        if member.id not in self._current:
            self._add_step(Step(member.id, now, now))
        index = self._current[member.id]
        step = self.states.steps[index]
        step.end = max(member.clock, now)
        if report.state is not None:
            ran = map(self._clean, report.state.ran[:MAX_RAN])
            step.ran = list(dict.fromkeys([*step.ran, *ran]))[:MAX_RAN]
            self._execution.add(index, report, report.state)
            owners = {member.id, *recorded_ids(member)}
            for change in report.state.changes:
                if 1 < len(change.path) <= MAX_DEPTH + 1 and change.path[0] in owners:
                    self._apply(index, change)
        if isinstance(report.waits, DiskOperation):
            self._disk_users.add(member.id)
            return
        self._record_disk(member)
        del self._current[member.id]

    def end_incarnation(self, member: Member, now: int, is_exit: bool = False) -> None:
        """Record that a node has crashed and lost its memory, or has exited with its last values."""
        self._received.pop(member.id, None)
        self._add_step(Step(member.id, now, now, is_down=True, is_exit=is_exit))
        self._clear_memory(member, keep_fields=is_exit)
        self._record_disk(member)

    def _clear_memory(self, member: Member, keep_fields: bool = False) -> None:
        for id in {member.id, *recorded_ids(member)}:
            for path in _paths_in_memory(self.states.owners[id], (id,)):
                if path[1] in SECTIONS or not keep_fields:
                    self._apply(self._current[member.id], Change(path, None))

    def _add_step(self, step: Step) -> None:
        self._current[step.node] = len(self.states.steps)
        step.visits.append(Visit(len(self.states.steps), 0))
        self.states.steps.append(step)

    def _record_disk(self, member: Member) -> None:
        if member.id in self._disk_users:
            self._disk_users.remove(member.id)
            old, new = self._files.get(member.id, {}), dict(_describe_files(member.disk.files()))
            self._files[member.id] = new
            for path in old | new:
                if old.get(path) != new.get(path):
                    change = Change((member.id, DISK, *path), new.get(path), FieldKind.ROUTINE)
                    self._apply(self._current[member.id], change)

    def _apply(self, index: int, change: Change) -> None:
        if self._versions >= MAX_VERSIONS:
            self.states.notice = self.states.notice or (
                f"State is recorded only until {self.states.steps[index].begin / 1e6:.6f} s, "
                f"because the run makes over {MAX_VERSIONS:,} changes."
            )
            return
        self._versions += 1
        field = self._field(change.path)
        text = None if change.text is None else self._clean(change.text)
        versions, changed = field.versions, self.states.steps[index].changed
        if versions and versions[-1].step == index:  # changed again after a disk operation
            versions.pop()
            changed.remove(field)
        is_new = text != (versions[-1].text if versions else None)
        # A description stays the same if it has no room for the item that has changed.
        if is_new or (text and any(each.parent is field for each in changed[-MAX_ITEMS:])):
            origin = self._execution.origin(self.states.steps[index].node, change.origin, index)
            versions.append(Version(index, text, change.kind, self._clean(change.line), origin))
            changed.append(field)

    def _field(self, path: tuple[str, ...]) -> Field:
        if len(path) == 1:
            return self.states.owners[path[0]]
        if path not in self._fields:
            parent, name = self._field(path[:-1]), self._clean(path[-1])
            self._fields[path] = parent.children.setdefault(name, Field(name, parent))
        return self._fields[path]


def _paths_in_memory(field: Field, path: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    for name, child in field.children.items():
        exists = bool(child.versions) and child.versions[-1].text is not None
        if exists:
            yield (*path, name)
        if exists or (len(path) == 1 and name != DISK):
            yield from _paths_in_memory(child, (*path, name))


def _describe_files(files: Mapping[str, File]) -> Iterator[tuple[tuple[str, ...], str]]:
    """Yield the path and description of each file and of its last lines."""
    for name in sorted(files)[:MAX_FILES]:
        data, unsynced = files[name].data, len(files[name].data) - files[name].synced
        lines = bytes(data[-_FILE_TAIL:]).split(b"\n")[-MAX_FILE_LINES:]
        offset = len(data) - len(b"\n".join(lines))
        notes = [f"{len(data):,} bytes"]
        notes += [f"{unsynced:,} not synced"] if unsynced else []
        notes += [f"the first {offset:,} are not shown"] if offset else []
        yield (name,), ", ".join(notes)
        for text in lines:
            if text:
                kept = text if len(text) <= MAX_TEXT else text[: MAX_TEXT - 1] + CUT.encode()
                yield (name, f"[byte {offset}]"), kept.decode(errors="backslashreplace")
            offset += len(text) + 1
    if len(files) > MAX_FILES:
        yield ("…",), f"{len(files) - MAX_FILES:,} more files"
