"""Direct calls to a node, its notifications to the test, and the timing of crashes and restarts."""

from __future__ import annotations

import asyncio

import msgspec
import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.errors import SessionLost
from autograder.cluster.runner.violation import Violation
from labs.node import CallTimeout, Unavailable
from tests.helpers import run_on, write_root

SERVER = """
from dataclasses import dataclass
from labs.node import Message, Node, Part, Request, Unavailable, handler
from labs.node.hosts.sessions import notify_test

@dataclass(frozen=True)
class Stored(Message):
    pass

@dataclass(frozen=True)
class Store(Request[Stored]):
    text: str

class Shelf(Part):
    def __init__(self, node, name):
        self.name = name

    @handler
    async def store(self, request: Store) -> Stored:
        if request.text == "late":
            self.node.spawn(self.write(request.text))
            return Stored()
        await self.write(request.text)
        return Stored()

    async def write(self, text):
        with self.node.disk.open(self.name, "ab") as file:
            file.write(text.encode())
            file.fsync()

class Server(Node):
    def __init__(self):
        self.shelf = Shelf(self, "shelf")
        self.found = self.disk.open("shelf").read().decode() if self.disk.exists("shelf") else ""
        notify_test(self, "found", self.found, {"n": 1})

    async def text(self, end: str) -> str:
        return self.found + end

    async def refuse(self) -> None:
        raise Unavailable("not now")
"""
PROGRAM = "it/server.py:Server"


@pytest.fixture
def root(tmp_path):
    return write_root(tmp_path, {"it/server.py": SERVER})


def notifications(cluster: Cluster) -> list[object]:
    return [msgspec.json.decode(e.detail) for e in cluster.trace.events if e.kind == "told"]


@pytest.mark.parametrize("host", ["process", "inline"])
def test_ask_bypasses_network_faults(root, host):
    async def test(cluster: Cluster) -> None:
        server = await cluster.start(PROGRAM)
        with cluster.network.isolate(server.id):
            assert await cluster.ask(server, "text", "!", type=str) == "!"
            with pytest.raises(Unavailable, match="not now"):
                await cluster.ask(server, "refuse")
            with pytest.raises(CallTimeout):
                await cluster.call(server, {"type": "store", "text": "x"}, timeout=1)
        assert notifications(cluster) == [["found", "", {"n": 1}]]
        assert not list(cluster.history)
        await cluster.crash(server)
        with pytest.raises(SessionLost):
            await cluster.ask(server, "text", "!")

    assert run_on(root, test, host=host).seen == ""


def test_crash_sending_delivers_the_message_and_nothing_more(root):
    async def test(cluster: Cluster) -> None:
        server = await cluster.start(PROGRAM)
        for text, left, what in (
            ("first", "first", "stored"),
            ("late", "first", lambda sent: sent.type == "stored"),
        ):
            crashed = cluster.crash_sending(server, what)
            await cluster.call(server, {"type": "store", "text": text})
            assert (await crashed).type == "stored"
            assert not server.running
            await cluster.restart(server)
            assert await cluster.ask(server, "text", "") == left

    outcome = run_on(root, test)
    assert outcome.seen == ""
    crashes = [event.detail for event in outcome.trace.events if event.kind == "crash"]
    assert crashes == ["right after sending stored"] * 2


def test_a_server_is_up_when_it_has_read_its_disk(root):
    async def test(cluster: Cluster) -> None:
        servers = [await cluster.start(PROGRAM) for _ in range(3)]
        for server in servers:
            await cluster.call(server, {"type": "store", "text": server.id})
        await cluster.restart(*servers)
        assert sorted(words[1] for words in notifications(cluster)[3:]) == ["n1", "n2", "n3"]
        await cluster.lose_power(*servers)
        assert not any(server.running for server in servers)

    assert run_on(root, test).seen == ""


def test_isolate_accepts_several_nodes(root):
    async def test(cluster: Cluster) -> None:
        servers = [await cluster.start(PROGRAM) for _ in range(2)]
        with cluster.network.isolate("n1", "n2"):
            for server in servers:
                with pytest.raises(CallTimeout):
                    await cluster.call(server, {"type": "store", "text": "x"}, timeout=1)
        await asyncio.gather(*(cluster.call(s, {"type": "store", "text": "x"}) for s in servers))

    assert run_on(root, test).seen == ""


def test_violation_in_a_task_group_fails_the_run(root):
    """A TaskGroup wraps failures in an exception group, which is not an internal error."""

    async def check(cluster: Cluster) -> None:
        raise Violation("the server forgot x", ())

    async def test(cluster: Cluster) -> None:
        async with asyncio.TaskGroup() as group:
            group.create_task(check(cluster))

    outcome = run_on(root, test)
    assert (outcome.verdict, outcome.seen) == (Verdict.FAIL, "the server forgot x")
