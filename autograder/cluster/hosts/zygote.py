"""The grader's side of the zygotes, the preloaded processes from which nodes are forked.

There are two, with different hash seeds, and a cluster forks its nodes from them alternately. A
program that partitions keys with Python's salted `hash()` therefore fails here, as it would on two
machines.
"""

from __future__ import annotations

import array
import os
import signal
import socket
import stat
import struct
import subprocess
import sys
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from pathlib import Path

import msgspec

from autograder.base.attached_debugger import running_debugger
from autograder.cluster.errors import HarnessFault, MachineFault
from autograder.cluster.hosts import watchdog
from autograder.cluster.hosts.fixed_addresses import fixed_addresses
from autograder.cluster.hosts.machine import (
    NO_PROCESSES,
    describe_signal,
    lowered_limit,
    starting_process,
)
from labs.node.hosts import zygote as protocol
from labs.node.hosts.confinement import OUTSIDE_SIGNALS, Confinement
from labs.node.hosts.control import Channel, frame
from labs.node.hosts.preload import ProvidedFiles

REPOSITORY = Path(__file__).resolve().parents[3]
HASH_SEEDS = (1, 2)
_NAME = "the process that nodes are forked from"
_POLL_INTERVAL = 1  # seconds between checks on a zygote that has not answered
# `asyncio` does without `ssl` if it cannot import it. That saves time, and a node has no network.
_ENTRY = (
    f"import sys; sys.path.insert(0, {str(REPOSITORY)!r}); sys.modules['ssl'] = None; "
    "from labs.node.hosts.zygote import main; del sys.modules['ssl']; main()"
)


class Zygote:
    """A zygote process, which the constructor starts.

    It sandboxes its nodes with the first requested confinement that works on this machine. Every
    request raises `MachineFault` once the process has died or been stopped.
    """

    def __init__(self, hash_seed: int, wanted: protocol.ZygoteConfig) -> None:
        self._link, theirs = socket.socketpair()  # a stream, because macOS lacks SOCK_SEQPACKET
        with theirs, ExitStack() as undo, starting_process(), fixed_addresses():
            undo.enter_context(self._link)
            self._process = subprocess.Popen(
                [*_python(), "-sP", "-c", _ENTRY, str(theirs.fileno())],
                pass_fds=[theirs.fileno()],
                stdin=subprocess.DEVNULL,
                env=environment(hash_seed),
            )
            undo.pop_all()
        with suppress(ConnectionError):  # `_answer` reports a dead zygote
            self._link.sendall(frame(msgspec.json.encode(wanted)))
        timeout = struct.pack("ll", _POLL_INTERVAL, 0)
        self._link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, timeout)
        self._chosen: int | None = None
        self.pid = self._process.pid
        self.fate = ""  # why it no longer answers

    def spawn(self, control: Channel, output: int, processor: int) -> int:
        """Fork a node with the given end of a channel and output descriptor, and return its PID."""
        descriptors = array.array("i", [control.socket.fileno(), control.incoming.fileno(), output])
        request = protocol.REQUEST.pack(protocol.SPAWN, processor, 0)
        rights = [(socket.SOL_SOCKET, socket.SCM_RIGHTS, descriptors)]
        self.chosen()
        with suppress(ConnectionError):
            self._link.sendmsg([request], rights)
        pid = self._answer()
        if pid < 0:
            raise MachineFault(NO_PROCESSES)
        return pid

    def end(self, pid: int) -> int:
        """Kill a node if it is still running, reap it, and return its wait status."""
        return self._ask(protocol.END, pid)

    def examine(self, pid: int) -> int:
        """End a node whose channel has closed, and return its wait status; see `protocol.examine`."""
        return self._ask(protocol.EXAMINE, pid)

    def limit_file_size(self, pid: int, size: int) -> None:
        """Make the kernel kill a node when it writes a file past `size`."""
        if status := self._ask(protocol.LIMIT, pid, size):
            unlimited = "the size of a node's files could not be limited"
            raise MachineFault(NO_PROCESSES if status < 0 else unlimited)

    def chosen(self) -> int:
        """Return the index of the sandbox settings (`Confinement`) that the zygote chose for its nodes."""
        if self._chosen is None:
            self._chosen = self._answer()
        if self._chosen == protocol.CANNOT_FORK:
            self.fate = NO_PROCESSES
            raise MachineFault(self.fate)
        if self._chosen < 0:
            raise HarnessFault("this machine cannot sandbox nodes at the requested level")
        return self._chosen

    def _ask(self, command: bytes, pid: int, size: int = 0) -> int:
        with suppress(ConnectionError):
            self._link.send(protocol.REQUEST.pack(command, pid, size))
        return self._answer()

    def _answer(self) -> int:
        waited = 0
        while not self.fate:
            try:
                data = self._link.recv(protocol.ANSWER.size, socket.MSG_WAITALL)
            except BlockingIOError:
                waited += _POLL_INTERVAL
                self._check_progress(waited)
                continue
            except ConnectionResetError:
                data = b""
            if len(data) == protocol.ANSWER.size:
                number: int = protocol.ANSWER.unpack(data)[0]
                return number
            code = self._process.wait()
            was_killed = -code in OUTSIDE_SIGNALS
            self.fate = (
                f"{_NAME} got {describe_signal(-code)}" if was_killed else f"{_NAME} has died"
            )
        raise MachineFault(self.fate)

    def _check_progress(self, waited: float) -> None:
        """Give up on a zygote that is stopped, or far too slow. Its nodes die with it."""
        if watchdog.is_stopped(self.pid):
            self.fate = f"{_NAME} got {describe_signal(signal.SIGSTOP)}"
        elif waited > watchdog.REAL_TIME_LIMIT:
            self.fate = f"{_NAME} did not answer for {watchdog.REAL_TIME_LIMIT:g} s"
        if self.fate:
            self._process.kill()

    def close(self) -> None:
        """Stop the zygote, which also kills its nodes."""
        with suppress(OSError):  # a forked worker may hold a copy of the socket
            self._link.shutdown(socket.SHUT_RDWR)
        self._link.close()
        self._process.send_signal(signal.SIGCONT)  # a stopped one would never exit
        self._process.wait()


def _python() -> tuple[str, ...]:
    """Return the start of a zygote's command.

    A debugger injects itself into any command that starts with Python. Its threads and its socket cannot
    work in a zygote, and must not reach a sandbox.
    """
    return (sys.executable,) if running_debugger() is None else ("env", sys.executable)


def environment(hash_seed: int) -> dict[str, str]:
    """Return the nodes' environment variables, which are the same on every machine."""
    return {
        "PATH": os.defpath,
        "LANG": "C.UTF-8",
        "TZ": "UTC",
        "HOME": "/nonexistent",
        "PYTHONHASHSEED": str(hash_seed),
        "PYTHONDONTWRITEBYTECODE": "1",
        "MALLOC_ARENA_MAX": "1",
        # By default, glibc raises these thresholds as a program frees memory. Fixed values
        # return freed memory to the system at once, so `Cluster.memory` counts only live data.
        "MALLOC_MMAP_THRESHOLD_": "131072",
        "MALLOC_TRIM_THRESHOLD_": "131072",
    }


class Zygotes:
    """The pair of zygotes. After `close`, the next use starts a new pair at the same sandbox level."""

    def __init__(self, confinements: Sequence[Confinement], given: ProvidedFiles) -> None:
        self._confinements = confinements
        self._given = given
        self._zygotes: list[Zygote] = []
        self._chosen: int | None = None

    def start(self) -> list[Zygote]:
        """Launch the zygotes unless they are running, and return them."""
        for seed in HASH_SEEDS[len(self._zygotes) :]:
            chosen = self._chosen
            allowed = [*self._confinements] if chosen is None else [self._confinements[chosen]]
            self._zygotes.append(Zygote(seed, protocol.ZygoteConfig(allowed, self._given)))
        return self._zygotes

    def chosen(self) -> int:
        """Return the index of the sandbox settings (`Confinement`) that the zygotes use."""
        if self._chosen is None:
            self._chosen = max(zygote.chosen() for zygote in self.start())
        return self._chosen

    def is_confined(self) -> bool:
        """Return whether the nodes have a sandbox, in which they cannot imitate the machine's trouble."""
        return bool(self._confinements[self.chosen()].files)

    def fate(self) -> str:
        """Describe why a zygote no longer answers, or return ""."""
        return next((zygote.fate for zygote in self._zygotes if zygote.fate), "")

    def lowered_limit(self) -> str:
        """Describe a limit that is too low in the nodes that the zygotes fork, or return ""."""
        found = (lowered_limit(each.pid, is_node=False) for each in self._zygotes if not each.fate)
        return next(filter(None, found), "")

    def grant_access(self, folder: str) -> None:
        """Make the nodes' user the owner of the grader's files in `folder`, if it is another user."""
        confinement = self._confinements[self.chosen()]
        if confinement.files != "uid":
            return
        os.chmod(confinement.runs, 0o711)  # the nodes must traverse this directory
        for path, folders, files in os.walk(folder):
            for name in ("", *folders, *files):
                change_owner(os.path.join(path, name), confinement.uid)

    def of(self, number: int) -> Zygote:
        """Return the zygote that forks the `number`-th node to start. The zygotes take turns."""
        return self.start()[number % len(HASH_SEEDS)]

    def close(self) -> None:
        """Stop both zygotes."""
        while self._zygotes:
            self._zygotes.pop().close()


def change_owner(path: str, uid: int) -> None:
    """Transfer a file or directory that the grader owns to another user.

    A file with several hard links is skipped, because a node may have linked it here from elsewhere.
    """
    status = os.lstat(path)
    has_one_name = stat.S_ISDIR(status.st_mode) or (
        stat.S_ISREG(status.st_mode) and status.st_nlink == 1
    )
    if has_one_name and status.st_uid == os.geteuid():
        os.chown(path, uid, -1, follow_symlinks=False)
