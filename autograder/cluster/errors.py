"""The errors that end a run early. A violated guarantee is an `AssertionError` instead."""

from __future__ import annotations

from collections.abc import Sequence

from labs.node.hosts.control import Raised

ASSERTIONS_DISABLED = (
    "Python is skipping assert statements, so incorrect programs would pass. "
    "Unset PYTHONOPTIMIZE, and run Python without -O."
)
ORIGIN = "origin"  # the attribute of an `RPCError` that holds the message or operation behind it


class ClusterError(Exception):
    """The base class of errors that end a run before its test finishes."""


class NodeFault(ClusterError):
    """An error in the submission: a node crashed, looped forever, blocked or broke the protocol.

    The test fails.

    Attributes:
        node: The ID of the node.
        traceback: The node's traceback or last output, if there is any.
        chain: The exceptions and frames of that traceback.
        infinite_loop: Whether the node exceeded a limit on CPU time.
        is_stuck: Whether it did that, blocked without end or never became idle.
    """

    def __init__(
        self,
        node: str,
        text: str,
        traceback: str = "",
        *,
        chain: Sequence[Raised] = (),
        infinite_loop: bool = False,
        is_stuck: bool = False,
    ) -> None:
        super().__init__(f"{node}: {text}")
        self.node = node
        self.traceback = traceback
        self.chain = chain
        self.infinite_loop = infinite_loop
        self.is_stuck = is_stuck or infinite_loop


class HarnessFault(ClusterError):
    """An internal error of the autograder. The verdict is `UNKNOWN`, which never costs points."""


class MachineFault(HarnessFault):
    """The machine kept the autograder from working, for example by killing one of its processes."""


class Unfinished(ClusterError):
    """The run reached its time or event limit, or deadlocked. The test fails."""


class Unsupported(ClusterError):
    """The test needs a feature that this host or clock lacks, but can run on another one."""


class SessionLost(Exception):
    """The process that was handling an operation has crashed, so there will be no response."""
