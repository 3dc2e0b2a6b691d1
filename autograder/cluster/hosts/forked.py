"""A node's OS process: its control channel, its raw output and its signals."""

from __future__ import annotations

import os
import signal
import socket
import struct
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from multiprocessing.connection import wait
from pathlib import Path

from autograder.cluster.errors import HarnessFault, MachineFault, NodeFault
from autograder.cluster.hosts.base import ExitStatus
from autograder.cluster.hosts.machine import Trouble, describe_signal, lowered_limit
from autograder.cluster.hosts.watchdog import is_stopped
from autograder.cluster.hosts.zygote import Zygote
from labs.node.hosts import control
from labs.node.hosts.confinement import OUTSIDE_SIGNALS
from labs.node.hosts.control import Channel, ChannelClosed

POLL_INTERVAL = 0.25  # seconds between checks on a node that has not reported
_DUMP_PAUSE = 0.5  # seconds of silence after which a stack dump is considered complete
_MAX_OUTPUT_BYTES = 1 << 16
_MAX_ANSWER_BYTES = 1 << 20  # for a node's description of its tasks
_MAX_REASON_BYTES = 300  # for the explanation of a sandbox failure


class ForkedProcess:
    """A forked process with its control channel and the pipe for its raw output.

    It records in `trouble` what the machine has done to it.

    Attributes:
        has_started: Whether it has confirmed that it has applied its limits and its sandbox.
        has_hung_up: Whether its channel has closed unexpectedly.
    """

    def __init__(
        self, zygote: Zygote, processor: int, name: str, trouble: Trouble, is_confined: bool
    ) -> None:
        with ExitStack() as ours, ExitStack() as theirs:
            self.channel, their_channel = Channel.pair()
            ours.callback(self.channel.close)
            theirs.callback(their_channel.close)
            self._output, write_end = os.pipe()
            ours.callback(os.close, self._output)
            theirs.callback(os.close, write_end)
            os.set_blocking(write_end, False)  # a full pipe must not block the node
            os.set_blocking(self._output, False)
            self.pid = zygote.spawn(their_channel, write_end, processor)
            ours.pop_all()
        self._zygote = zygote
        self._name = name
        self._trouble = trouble
        self._is_confined = is_confined
        self._is_size_limited = False
        self.has_started = self.has_hung_up = False

    def end(self) -> ExitStatus:
        """Kill and reap the process, and close its channel and pipe."""
        if self.has_started and self._is_confined and not self._trouble.shortage:
            self._trouble.shortage = lowered_limit(
                self.pid, is_node=True, skips_file_size=self._is_size_limited
            )
        status = self._reap()
        output = self.read_output()
        os.close(self._output)
        self.channel.close()
        if os.WIFSIGNALED(status):
            return ExitStatus(None, os.WTERMSIG(status), output)
        return ExitStatus(os.WEXITSTATUS(status), None, output)

    def _reap(self) -> int:
        try:
            if not self.has_hung_up:
                return self._zygote.end(self.pid)
            status = self._zygote.examine(self.pid)
        except MachineFault as fault:  # the node has died with its zygote
            if self.has_hung_up:
                self._trouble.interruption = self._trouble.interruption or str(fault)
            return signal.SIGKILL
        if os.WIFSIGNALED(status) and os.WTERMSIG(status) in OUTSIDE_SIGNALS:
            self.note_signal(os.WTERMSIG(status))
        return signal.SIGKILL if os.WIFSTOPPED(status) else status

    def note_signal(self, number: int) -> None:
        """Record a signal that the grader did not send."""
        self._trouble.note_signal(self._name, number, self._is_confined)

    def note_if_stopped(self) -> None:
        """Record that the process is stopped, if it is and cannot have stopped itself."""
        if self._is_confined and not self._trouble.shortage and is_stopped(self.pid):
            stop = describe_signal(signal.SIGSTOP)
            self._trouble.shortage = f"the process of {self._name} got {stop}"

    def read_output(self) -> str:
        """Return the output that the process wrote directly to its file descriptors."""
        try:
            return os.read(self._output, _MAX_OUTPUT_BYTES).decode(errors="replace")
        except BlockingIOError:
            return ""

    def dump_stack(self) -> str:
        """Make the process print its stack, and return the text."""
        os.kill(self.pid, signal.SIGUSR1)
        text = ""
        while wait([self._output], _DUMP_PAUSE) and (more := self.read_output()):
            text += more
        return text

    def limit_file_size(self, size: int) -> None:
        """Make the kernel kill the process when it writes a file past `size`."""
        self._is_size_limited = True
        self._zygote.limit_file_size(self.pid, size)

    def query(self, request: bytes, deadline: float) -> bytes:
        """Send a small frame and return the answer, or nothing if it is late or too large.

        `Channel.receive` has no overall deadline, so a node could prolong it one byte at a time.
        """
        sock, data = self.channel.incoming, b""
        with suppress(OSError):
            self.channel.socket.send(control.frame(request), socket.MSG_DONTWAIT)
            while len(data) < _MAX_ANSWER_BYTES and (left := deadline - time.monotonic()) > 0:
                if not (wait([sock], left) and (more := sock.recv(_MAX_OUTPUT_BYTES))):
                    break
                data += more
                if control.frame(data[4:]) == data:
                    return data[4:]
        return b""

    def set_timeout(self, seconds: float) -> None:
        """Set a kernel timeout on the channel's reads and writes, which adds no cost per call."""
        timeval = struct.pack("ll", int(seconds), int(seconds % 1 * 1e6))
        self.channel.incoming.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, timeval)
        self.channel.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, timeval)


def blocks_signal(pid: int, number: int) -> bool:
    """Return whether a process blocks or ignores a signal, or False if that is unknown."""
    try:
        lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    except OSError:
        return False
    masks = [line.partition(":") for line in lines if line.startswith(("SigBlk", "SigIgn"))]
    return any(int(mask, 16) >> (number - 1) & 1 for _, _, mask in masks)


def require_confined(node: str, forked: ForkedProcess, receive: Callable[[], bytes]) -> None:
    """Raise `HarnessFault` unless a node's first frame confirms that it is sandboxed.

    No student code runs before that frame, so any earlier failure is an internal error.
    """
    try:
        frame = receive()
    except ChannelClosed:
        frame, forked.has_hung_up = b"its process died", True
    except NodeFault as fault:
        frame = str(fault).encode()
    if frame != control.CONFINED:
        reason = frame[:_MAX_REASON_BYTES].decode(errors="replace")
        raise HarnessFault(f"{node} could not be sandboxed: {reason}")
    forked.has_started = True
