"""The process host's control channel, with late, partial and missing frames."""

from __future__ import annotations

import os
import socket
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
from msgspec import Raw

from autograder.cluster.errors import HarnessFault
from autograder.cluster.hosts import process
from autograder.cluster.hosts.forked import ForkedProcess
from autograder.cluster.hosts.process import SteppedHandle
from autograder.cluster.hosts.quotas import RunQuota
from autograder.cluster.hosts.watchdog import Watchdog
from labs.node.hosts.control import (
    CONFINED,
    DIED,
    Channel,
    Ended,
    Report,
    Resume,
    Start,
    encode,
)


class FakeProcess(ForkedProcess):
    """A stand-in for a forked process, backed by a socket that the test controls."""

    def __init__(self, ours: socket.socket) -> None:
        self.pid = os.getpid()
        self.channel = Channel(ours)


@pytest.fixture
def sockets() -> Iterator[tuple[socket.socket, socket.socket]]:
    ours, theirs = socket.socketpair()
    with ours, theirs:
        yield ours, theirs


def start() -> Start:
    return Start("n1", (), "", {}, "", "", (), "", False, 1, 1, 1, 0, 0.0, True)


def test_exit_report_is_read_after_the_channel_closes(
    sockets: tuple[socket.socket, socket.socket],
) -> None:
    ours, theirs = sockets
    reports: list[Report] = []
    body = SteppedHandle(start(), FakeProcess(ours), reports.append, RunQuota())
    node = Channel(theirs)
    node.send(CONFINED)
    node.send(encode(Report(0, None, [], [])))
    node.send(encode(Report(0, Ended(1), [], [])))
    body.begin()
    node.receive()  # closing a socket with unread frames would look like a crash
    theirs.close()
    body.resume(Resume(5, []))
    body.resume(Resume(6, []))
    assert [report.waits for report in reports] == [None, Ended(1), Ended(DIED)]


def test_cpu_starvation_does_not_fail_a_step(
    sockets: tuple[socket.socket, socket.socket], monkeypatch: pytest.MonkeyPatch
) -> None:
    ours, theirs = sockets
    watchdog_ran = threading.Event()
    reports: list[Report] = []

    class Starved(Watchdog):
        def problem(self) -> str | None:
            watchdog_ran.set()
            return super().problem()

    def life() -> None:
        node = Channel(theirs)
        assert watchdog_ran.wait(60)
        node.receive()
        node.send(encode(Report(5, None, [], [])))

    monkeypatch.setattr(process, "Watchdog", Starved)
    body = SteppedHandle(start(), FakeProcess(ours), reports.append, RunQuota())
    with ThreadPoolExecutor() as threads:
        node = threads.submit(life)
        body.resume(Resume(5, [Raw(b'"%s"' % (b"x" * (8 << 20)))]))
        node.result()
    assert [report.now for report in reports] == [5]


@pytest.mark.parametrize("frame", [b"PermissionError: landlock", None])
def test_sandbox_failure_is_an_internal_error(
    sockets: tuple[socket.socket, socket.socket], frame: bytes | None
) -> None:
    ours, theirs = sockets
    body = SteppedHandle(start(), FakeProcess(ours), lambda report: None, RunQuota())
    if frame is not None:
        Channel(theirs).send(frame)
    theirs.shutdown(socket.SHUT_WR)
    with pytest.raises(
        HarnessFault, match=r"n1 could not be sandboxed: (PermissionError|its process)"
    ):
        body.begin()
