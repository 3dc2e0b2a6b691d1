"""The interface between a cluster and the hosts that run its nodes."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple, Protocol, runtime_checkable

from autograder.cluster.errors import Unsupported
from labs.node.disk import Perform
from labs.node.hosts.control import Report, Resume, Sleep, Start, Tasks


class ExitStatus(NamedTuple):
    """How a node ended.

    Attributes:
        code: The exit code, or None if the node did not exit by itself.
        signal: The number of the signal that killed the node, or None.
        output: The node's last raw output.
    """

    code: int | None
    signal: int | None
    output: str = ""


class NodeHandle(Protocol):
    """The interface through which the cluster starts, resumes, pauses and kills one node.

    The node's output comes back as `Report`s, through the `absorb` callback of `Host.spawn`.

    Attributes:
        pid: The node's process ID, or None if it has no process of its own.
        ready: Whether the node can be marked as up. False for an executable until it answers `init`.
    """

    pid: int | None = None
    ready: bool = True

    def begin(self) -> None:
        """Start the node. In virtual time, its first report is handled before this returns."""

    def resume(self, resume: Resume) -> None:
        """Pass input to the node. Its report is handled at once in virtual time, otherwise later."""

    def end(self) -> ExitStatus:
        """Kill the node if it is still running, reap it and release its resources."""

    def note_death(self) -> None:
        """Record that the node's process was found dead, so that `end` looks for the cause."""
        return

    def pause(self) -> None:
        """Suspend the node. A stepped node needs no action, because it runs only when resumed."""
        return

    def go_on(self) -> None:
        """Undo `pause`."""
        return

    def limit_file_size(self, size: int) -> None:
        """Make the kernel kill the node when it writes a file past `size`, if the host can."""
        raise Unsupported("a torn write needs --host process")


@runtime_checkable
class Inspectable(Protocol):
    """The handle of a node in virtual time, which can describe its tasks once the run is over."""

    def tasks(self, deadline: float) -> Tasks | None:
        """Return the node's tasks, or None without a valid reply by `deadline` (monotonic clock)."""


class RanAhead(Sleep):
    """A sleep that an inline node has run ahead of, with its tasks as they were during the sleep."""

    tasks: Tasks


ReportHandler = Callable[[Report], None]


class Host(Protocol):
    """A way to run nodes."""

    name: str
    virtual: bool  # whether its nodes can run in virtual time
    faults: bool  # whether messages between nodes pass through the cluster's network

    def spawn(self, start: Start, absorb: ReportHandler, perform: Perform) -> NodeHandle:
        """Create a node that is ready for `begin`.

        Args:
            start: The node's program and configuration.
            absorb: The handler for the node's reports.
            perform: The node's disk. In virtual time, the host calls it for every operation that
                it reports, as soon as the node asks.
        """

    def close(self) -> None:
        """Release the resources that the host holds for one cluster."""
