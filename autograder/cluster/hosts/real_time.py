"""The process host's handle for a node that runs in real time."""

from __future__ import annotations

import asyncio
import os
import signal
import socket

from autograder.cluster.engine import WallEngine
from autograder.cluster.errors import ClusterError, NodeFault
from autograder.cluster.hosts.base import ExitStatus, NodeHandle, ReportHandler
from autograder.cluster.hosts.forked import POLL_INTERVAL, ForkedProcess, require_confined
from autograder.cluster.hosts.quotas import RunQuota
from labs.node.hosts import control
from labs.node.hosts.control import DIED, ChannelClosed, Ended, Report, Resume, Start


class RealTimeHandle(NodeHandle):
    """The handle of a process that runs freely and reports asynchronously."""

    def __init__(
        self,
        start: Start,
        forked: ForkedProcess,
        absorb: ReportHandler,
        intake: RunQuota,
        engine: WallEngine,
    ) -> None:
        self._start = start
        self._forked = forked
        self.pid: int = forked.pid
        self._channel = forked.channel
        self._absorb = absorb
        self._quota = intake
        self._confined = False  # whether the process has confirmed its sandbox
        self._is_paused = False
        self._engine = engine
        self._loop: asyncio.AbstractEventLoop = engine.loop
        self._unsent = bytearray()
        forked.set_timeout(POLL_INTERVAL)

    def begin(self) -> None:
        self._loop.add_reader(self._channel.incoming, self._read)
        self._send(control.encode(self._start))

    def resume(self, resume: Resume) -> None:
        self._send(control.encode(resume))

    def _send(self, frame: bytes) -> None:
        """Send without blocking, because the node may be sending at the same time."""
        self._unsent += control.frame(frame)
        self._write()

    def _write(self) -> None:
        try:
            sent = self._channel.socket.send(self._unsent, socket.MSG_DONTWAIT)
            del self._unsent[:sent]
        except BlockingIOError:
            pass
        except OSError:
            self._unsent.clear()
        if self._unsent:
            self._loop.add_writer(self._channel.socket, self._write)
        else:
            self._loop.remove_writer(self._channel.socket)

    def _read(self) -> None:
        try:
            self._take_frame()
            while self._channel.has_frame():
                self._take_frame()
        except TimeoutError:
            pass  # a partial frame; this runs again when the rest arrives
        except ChannelClosed:
            self._forked.has_hung_up = True
            self._loop.remove_reader(self._channel.incoming)
            self._absorb(Report(self._engine.now, Ended(DIED), [], []))
        except (ValueError, ClusterError) as error:
            self._loop.remove_reader(self._channel.incoming)
            self._engine.fail(
                error if isinstance(error, ClusterError) else NodeFault(self._start.id, str(error))
            )

    def _take_frame(self) -> None:
        if self._confined:
            self._absorb(self._quota.decode(self._start.id, self._channel.receive()))
        else:
            require_confined(self._start.id, self._forked, self._channel.receive)
            self._confined = True

    def note_death(self) -> None:
        self._forked.has_hung_up = True

    def end(self) -> ExitStatus:
        if not self._loop.is_closed():
            self._loop.remove_reader(self._channel.incoming)
            self._loop.remove_writer(self._channel.socket)
        if not self._is_paused:
            self._forked.note_if_stopped()
        return self._forked.end()

    def pause(self) -> None:
        self._is_paused = True
        os.kill(self._forked.pid, signal.SIGSTOP)

    def go_on(self) -> None:
        self._is_paused = False
        os.kill(self._forked.pid, signal.SIGCONT)

    def limit_file_size(self, size: int) -> None:
        self._forked.limit_file_size(size)
