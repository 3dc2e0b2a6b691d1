"""The recorded states of a run: every field of every node, after each step.

The descriptions come from the nodes, so they are untrusted. `StateLog` has sanitized and bounded them.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from autograder.cluster.execution import Execution, Visit
from labs.node.hosts.control import TASKS, TIMERS, FieldKind

DISK = "(disk)"
SECTIONS = (TIMERS, TASKS, DISK)
_MAX_DELAY = 2_000  # microseconds by which a node that is still busy can be late for its input


class Version(NamedTuple):
    """A field's description from a step on, or None while it does not exist. See `control.Change`."""

    step: int
    text: str | None
    kind: FieldKind
    line: str
    origin: Visit


@dataclass(eq=False)
class Field:
    """An attribute or item in a node's state. The root of a tree is the node or client itself."""

    name: str
    parent: Field | None = None
    children: dict[str, Field] = field(default_factory=dict, repr=False)
    versions: list[Version] = field(default_factory=list, repr=False)

    def version(self, step: int) -> Version | None:
        """Return the latest version after a step, if there is one."""
        index = bisect_right(self.versions, step, key=lambda version: version.step)
        return self.versions[index - 1] if index else None

    def text(self, step: int) -> str | None:
        """Return the description after a step, or None if the field does not exist then."""
        version = self.version(step)
        return version.text if version else None

    def is_part(self, step: int) -> bool:
        """Return whether the field is a node or one of its parts, before or after a step."""
        versions = self.version(step - 1), self.version(step)
        return self.parent is None or any(each and each.kind is FieldKind.PART for each in versions)

    def line(self, step: int) -> str:
        """Return the location and source of the line that last changed the field, or ""."""
        version = self.version(step)
        return version.line if version else ""

    @property
    def owner(self) -> str:
        """The ID of the node or client."""
        return self.name if self.parent is None else self.parent.owner

    @property
    def path(self) -> str:
        """The expression that reads the field, without `self`: `raft._next_index['n2']`."""
        if self.parent is None or self.parent.parent is None:
            return self.name
        return f"{self.parent.path}{'' if self.name.startswith('[') else '.'}{self.name}"

    def ancestors(self) -> list[Field]:
        """Return the fields that contain this one."""
        return [] if self.parent is None else [self.parent, *self.parent.ancestors()]

    def values(self, step: int) -> Iterator[Field]:
        """Yield the fields of a node and of its parts that exist after a step."""
        for child in self.children.values():
            version = child.version(step)
            if version is not None and version.text is not None:  # which excludes the sections
                yield from child.values(step) if version.kind is FieldKind.PART else [child]


@dataclass
class Step:
    """One step of a node, or its crash or exit.

    Attributes:
        node: The ID of the node.
        begin: The time in microseconds at which it got its input.
        end: The time of its last action.
        received: The numbers of the messages that it received.
        ran: The program's handlers and tasks that ran, each with its location.
        changed: The fields that it changed.
        is_start: Whether this is the node's first step after a start or a restart.
        is_down: Whether this is the end of the node's process.
        is_exit: Whether that end is an exit, after which the fields keep their last values.
        is_traced: Whether its statements are recorded.
        visits: Its beginning, and then those statements.
    """

    node: str
    begin: int
    end: int
    received: list[int] = field(default_factory=list)
    ran: list[str] = field(default_factory=list)
    changed: list[Field] = field(default_factory=list)
    is_start: bool = False
    is_down: bool = False
    is_exit: bool = False
    is_traced: bool = True
    visits: list[Visit] = field(default_factory=list, repr=False)


@dataclass
class States:
    """The states of one cluster's nodes. A step is identified by its index in `steps`.

    Attributes:
        owners: The root field of each node and client, by ID.
        processes: The ID of the node in which each of those runs.
        steps: The steps of all nodes, in order of time.
        notice: An explanation if the recording is incomplete, or "".
        execution: The student's files, and the statements behind the trace's events.
        recorded_from: The time before which no fields are recorded.
    """

    owners: dict[str, Field] = field(default_factory=dict)
    processes: dict[str, str] = field(default_factory=dict)
    steps: list[Step] = field(default_factory=list)
    notice: str = ""
    execution: Execution = field(default_factory=Execution)
    recorded_from: int = 0

    def step_at(self, now: int) -> int:
        """Return the last step that had begun at a time, or -1."""
        return bisect_right(self.steps, now, key=lambda step: step.begin) - 1

    def last_step(self, owner: str, limit: int) -> int | None:
        """Return the last step of a node or client up to the step `limit`."""
        node = self.processes.get(owner)
        return next((n for n in range(limit, -1, -1) if self.steps[n].node == node), None)

    def step_for_input(
        self, owner: str, now: int, message: int | None = None, is_start: bool = False
    ) -> int | None:
        """Return the step in which a node handled input from a time, unless it did so much later."""
        node = self.processes.get(owner)
        for index in range(self._first_from(now), self._first_from(now + _MAX_DELAY)):
            step = self.steps[index]
            matches = step.is_start == is_start if message is None else message in step.received
            if matches and step.node == node and not step.is_down:
                return index
        return None

    def step_for_output(self, owner: str, now: int) -> int | None:
        """Return the step that a node was in at a time."""
        node = self.processes.get(owner)
        for index in range(self.step_at(now), self._first_from(now - 10 * _MAX_DELAY) - 1, -1):
            if self.steps[index].node == node:
                return index if now <= self.steps[index].end else None
        return None

    def step_for_event(self, owner: str, now: int, kind: str) -> int | None:
        """Return the step that belongs to an event other than a message. `kind` is as in a log."""
        if kind in ("start", "resume", "ask", "call"):
            return self.step_for_input(owner, now, is_start=kind == "start")
        if kind not in ("crash", "exit"):
            return self.step_for_output(owner, now)
        same_time = range(self._first_from(now), self._first_from(now + 1))
        ends = (n for n in same_time if self.steps[n].is_down and self.steps[n].node == owner)
        return next(ends, None)

    def _first_from(self, now: int) -> int:
        return bisect_left(self.steps, now, key=lambda step: step.begin)

    def is_restart(self, step: int) -> bool:
        """Return whether a step starts a node that has run before."""
        node, is_start = self.steps[step].node, self.steps[step].is_start
        return is_start and self.last_step(node, step - 1) is not None

    def baseline(self, step: int) -> int:
        """Return the step to compare with: the previous one, or the last before the preceding crash."""
        node, is_start = self.steps[step].node, self.steps[step].is_start
        crash = self.last_step(node, step - 1) if is_start else None
        return (step if crash is None else crash) - 1

    def changes(self, step: int) -> list[Field]:
        """Return the fields that best describe a step's changes.

        These are the innermost fields that it modified and the outermost ones that it added or removed,
        apart from routine ones. A restart changes the fields that differ from those before the crash.
        """
        before = self.baseline(step)
        changed = [] if self.steps[step].is_down else self.steps[step].changed
        changed = [each for each in changed if each.text(before) != each.text(step)]
        parents = {ancestor for each in changed for ancestor in each.ancestors()}

        def persists(each: Field) -> bool:
            return each.text(before) is not None and each.text(step) is not None

        return [
            each
            for each in changed
            if (version := each.version(step)) and version.kind is FieldKind.VALUE
            if each.parent and (each.parent.is_part(step) or persists(each.parent))
            if not (each in parents and persists(each))
        ]
