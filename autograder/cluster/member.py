"""The cluster's record of one node: its state, pending input, disk and output."""

from __future__ import annotations

import enum
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import msgspec

from autograder.cluster.backlog import Backlog
from autograder.cluster.disk import SimulatedDisk
from autograder.cluster.hosts.base import ExitStatus, NodeHandle
from labs.node.hosts.control import FailedTask, Invocation, Note, SessionSpec
from labs.node.hosts.load import programs_in


class State(enum.Enum):
    """The scheduling state of a node."""

    IDLE = "idle"  # waiting for a message or its next timer
    BLOCKED = "blocked"  # sleeping, or waiting for a disk or file operation
    DOWN = "down"  # not started, crashed or exited


@dataclass
class Program:
    """The program of a node, with everything needed to restart it."""

    path: str = ""
    peers: tuple[str, ...] = ()
    options: dict[str, Any] = field(default_factory=dict)
    sessions: SessionSpec | None = None
    clients: tuple[str, ...] = ()  # the IDs of the sessions

    @property
    def parts(self) -> list[str]:
        """The class of the node or of its sessions, and the programs that its options name."""
        main = self.sessions.program if self.sessions else self.path
        options = self.sessions.options if self.sessions else self.options
        named = (each for each in options.values() if isinstance(each, str) and ".py:" in each)
        return [main, *programs_in(options), *named]


@dataclass(eq=False)
class Member:
    """A node of the cluster, as returned by `Cluster.start`. It remains valid across restarts.

    Tests use the attributes below. The others belong to the scheduler.

    Attributes:
        id: The node's ID, such as `n1`.
        disk: The node's `SimulatedDisk`.

        up: Whether the current incarnation has finished starting.
        paused: Whether the node is paused.
        starts: The number of times that the node has been started.
        exit_status: How the node ended, or None while it is running.
        ended_at: When the node last ended, in microseconds, or None if it never has.
    """

    id: str
    program: Program
    disk: SimulatedDisk = field(default_factory=SimulatedDisk)
    notes: list[Note] = field(default_factory=list)  # see `log`
    log_was_read: bool = False  # until then, no condition of the test depends on the output
    failed_tasks: dict[int, list[FailedTask]] = field(default_factory=dict)  # by incarnation
    state: State = State.DOWN
    up: bool = False
    paused: bool = False
    starts: int = 0
    exit_status: ExitStatus | None = None
    ended_at: int | None = None
    handle: NodeHandle | None = None
    backlog: Backlog = field(default_factory=Backlog)
    inbox: list[msgspec.Raw] = field(default_factory=list)
    invocations: list[Invocation] = field(default_factory=list)  # not yet delivered
    call_is_last: bool = False  # whether the latest input is an invocation
    gap: int | None = None  # the next step's `Resume.gap`, or None to let the seed choose
    clock: int = 0  # local time in microseconds, at most slightly ahead of the cluster's
    timer: int | None = None  # when the node's next timer is due
    alarm: int | None = None  # when the scheduler will next check the node
    deferred: Callable[[], None] | None = None  # an action postponed until the node resumes
    file_size: int | None = None  # the file size at which a torn write kills the node
    slowness: float = 0.0  # the maximum extra delay per step, in seconds
    step_delayed: bool = False  # whether a delayed step is already scheduled
    jump: int = 0  # the offset of the wall clock, in microseconds
    files: list[str] | None = None  # the student's files that it reports having imported
    ended_tasks: list[FailedTask] = field(default_factory=list)  # the latest; see `Report.ended`

    @property
    def log(self) -> list[Note]:
        """The node's output in all incarnations, with timestamps. See `printed`."""
        self.log_was_read = True
        return self.notes

    @property
    def running(self) -> bool:
        """Whether the node's process exists. A paused node counts as running."""
        return self.state is not State.DOWN

    @property
    def has_work(self) -> bool:
        """Whether messages or invocations are waiting for the node."""
        return bool(self.inbox or self.invocations)

    def begin_incarnation(self, now: int) -> int:
        """Reset the volatile state for a new incarnation, and return the incarnation's number."""
        self.starts += 1
        self.backlog = Backlog()
        self.deferred, self.step_delayed, self.up, self.gap = None, False, False, None
        self.state, self.exit_status, self.paused, self.file_size = State.BLOCKED, None, False, None
        self.inbox, self.invocations, self.clock, self.timer, self.alarm = [], [], now, None, None
        return self.starts

    def printed(self, kind: str = "out") -> list[str]:
        """Return the lines that the node wrote to standard output, or with `"err"`, standard error."""
        return [note.text for note in self.log if note.kind == kind]
