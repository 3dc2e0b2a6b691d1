"""A misbehaving node is stopped, fails with a one-line explanation, and does not affect later runs."""

from __future__ import annotations

import gc
import os
from pathlib import Path

import psutil
import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.hosts import watchdog
from autograder.cluster.runner.runs import Runner
from tests.helpers import runner, write_root

HONEST = """
from dataclasses import dataclass
from labs.node import Message, Node, Request, handler

@dataclass(frozen=True)
class EchoOk(Message):
    echo: str

@dataclass(frozen=True)
class Echo(Request[EchoOk]):
    echo: str

class Server(Node):
    @handler
    async def echo(self, request: Echo) -> EchoOk:
        return EchoOk(request.echo)
"""

MAIN = """
import asyncio, os, sys
from labs.node import Node

class Server(Node):
    async def main(self):
        {}
"""

SPINNING = {
    "in a step": "while True: pass",
    "between awaits": "while True:\n            await asyncio.sleep(0); sum(range(3000000))",
}
BAD = {
    "blocks": ("os.read(os.pipe()[0], 1)", "blocked for over 2 s"),
    "opens ten thousand files": (
        "files = [open('/dev/null') for _ in range(10000)]",
        "Too many open files",
    ),
    "takes all memory": ("data = [bytearray(1 << 27) for _ in range(100)]", "MemoryError"),
    "writes a file that is not its own": ("open('big', 'wb')", "'big'"),
    "calls os._exit": ("os._exit(3)", "ended with code 3"),
    "kills itself": ("import signal; signal.raise_signal(9)", "killed by SIGKILL"),
    "crashes": ("import ctypes; ctypes.string_at(0)", "killed by SIGSEGV"),
    "sends an oversized frame": (
        "os.write(self._wiring.host.channel.socket.fileno(), b'\\xff' * 8)",
        "over the limit",
    ),
    "computes and sends an oversized frame": (
        "sum(range(50_000_000)); os.write(self._wiring.host.channel.socket.fileno(), b'\\xff' * 8)",
        "over the limit",
    ),
    "runs out of memory for its input": (
        (
            "def receive(): raise MemoryError\n"
            "        self._wiring.host.channel.receive = receive; await asyncio.sleep(1)"
        ),
        "MemoryError",
    ),
    "sends garbage": (
        "self._wiring.host.channel.send(b'[1,2,{'); await asyncio.sleep(1)",
        "broke the control protocol",
    ),
    "nests JSON deeply": (
        "self._wiring.host.transmit(b'[' * 100000); await asyncio.sleep(1)",
        "broke the control protocol",
    ),
    "sends an invalid message": (
        "self._wiring.host.transmit(b'{\"src\": 7}'); await asyncio.sleep(1)",
        "sent an invalid message",
    ),
    "forges a sender": (
        (
            'self._wiring.host.transmit(b\'{"src":"n9","dest":"n1","body":{"type":"x"}}\'); '
            "await asyncio.sleep(1)"
        ),
        "wrong sender 'n9'",
    ),
    "moves its clock": (
        "self._wiring.host.loop.now += 10**9; await asyncio.sleep(1)",
        "moved its own clock",
    ),
    "polls without sleeping": (
        "while True: await asyncio.sleep(0)",
        "this loop never waits",
    ),
    "polls the clock forever": (
        "import time\n        while True: time.time()",
        "timed out after 100 s",
    ),
    "floods the network": (
        (
            'line = b\'{"src":"n1","dest":"n2","body":{"type":"\' + b\'x\' * 1000000 + b\'"}}\'\n'
            "        while True: self._wiring.host.transmit(line)"
        ),
        "sends over 96 MiB without a pause",
    ),
}


@pytest.fixture(scope="module")
def session(tmp_path_factory: pytest.TempPathFactory):  # type: ignore[no-untyped-def]
    root = write_root(tmp_path_factory.mktemp("root"), {"honest/server.py": HONEST})
    with runner(root) as active:
        yield active


def write_bad(session: Runner, text: str) -> None:
    write_root(session.settings.root, {"bad/server.py": text})


async def start_bad(cluster: Cluster) -> None:
    member = await cluster.start("bad/server.py:Server")
    await cluster.ended(member, 100)


async def echo(cluster: Cluster) -> None:
    server = await cluster.start("honest/server.py:Server")
    reply = await cluster.call(server, {"type": "echo", "echo": "hello"})
    assert reply["echo"] == "hello"


@pytest.fixture
def short_cpu_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    """Detect an infinite loop after one second."""
    monkeypatch.setattr(watchdog, "CPU_LIMIT", 1.0)


@pytest.mark.usefixtures("short_cpu_limit")
@pytest.mark.parametrize("where", SPINNING)
def test_infinite_loop_fails_the_run(session: Runner, where: str) -> None:
    assert_node_fails(session, SPINNING[where], "computed for over 1 s")


@pytest.mark.parametrize("name", BAD)
def test_misbehavior_is_named_in_the_first_line(session: Runner, name: str) -> None:
    assert_node_fails(session, *BAD[name])


def assert_node_fails(session: Runner, line: str, sentence: str) -> None:
    """Assert that a node running `line` fails with `sentence`, and that the next run passes."""
    write_bad(session, MAIN.format(line))
    outcome = session.run_once(start_bad, 1)
    first = outcome.seen.splitlines()[0]
    assert outcome.verdict is Verdict.FAIL
    assert "n1" in first
    assert sentence in first
    assert session.run_once(echo, 1).verdict is Verdict.PASS


def test_file_size_is_limited(session: Runner) -> None:
    writing = "file = open('big', 'wb')\n        for _ in range(999): file.write(bytes(1 << 20))"
    write_bad(session, MAIN.format(writing))

    async def run(cluster: Cluster) -> None:
        cluster.shares_folder = True
        await start_bad(cluster)

    outcome = session.run_once(run, 1)
    assert outcome.verdict is Verdict.FAIL
    assert "n1: wrote a file of over 256 MiB" in outcome.seen
    assert session.run_once(echo, 1).verdict is Verdict.PASS


def test_printed_output_is_truncated(session: Runner) -> None:
    write_bad(session, MAIN.format("for _ in range(1024): print('x' * (1 << 20))"))

    async def run(cluster: Cluster) -> None:
        member = await cluster.start("bad/server.py:Server")
        await cluster.ended(member, 10)
        assert sum(map(len, member.printed())) <= 1 << 20
        assert "the rest is dropped" in member.printed("advice")[0]

    assert session.run_once(run, 1).seen == ""


def test_raw_output_is_kept_and_truncated(session: Runner) -> None:
    write_bad(
        session, MAIN.format("os.write(2, b'raw'); [os.write(1, b'y' * 4096) for _ in range(99)]")
    )
    outcome = session.run_once(start_bad, 1)
    assert "BlockingIOError" in outcome.seen
    assert "raw" in outcome.seen


@pytest.mark.slow
@pytest.mark.usefixtures("short_cpu_limit")
def test_runs_leak_no_descriptors_processes_or_bytecode(session: Runner) -> None:
    us = psutil.Process(os.getpid())
    session.run_once(echo, 1)
    gc.collect()  # a descriptor that closes later could hide a new one
    descriptors, processes = us.num_fds(), set(us.children(recursive=True))
    for line in (
        "while True: pass",
        "os.fork()",
        "import subprocess; subprocess.run(['sleep', '9'])",
    ):
        write_bad(session, MAIN.format(line))
        session.run_once(start_bad, 1)
    for seed in range(5):
        session.run_once(echo, seed)
    # An earlier test's process may end at any time, so only new ones count.
    assert set(us.children(recursive=True)) <= processes
    assert us.num_fds() <= descriptors
    assert not list(Path(session.settings.root).glob("**/*.pyc"))
