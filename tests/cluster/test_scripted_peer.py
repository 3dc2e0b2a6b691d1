"""`ScriptedPeer`, and the tutorial's test of a primary without its backup and its view service."""

import re

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.directory_import import load
from autograder.testing import ScriptedPeer, Verdict
from labs.node import CallTimeout, NotSupported, Unavailable
from tests.helpers import run_on, write_root

MESSAGES = """
from dataclasses import dataclass
from labs.node import Message, Request

@dataclass(frozen=True)
class View(Message):
    primary: str
    backup: str

@dataclass(frozen=True)
class Ping(Request[View]):
    sender: str

@dataclass(frozen=True)
class Stored(Message):
    pass

@dataclass(frozen=True)
class Put(Request[Stored]):
    key: str
    value: str

@dataclass(frozen=True)
class Forward(Request[Stored]):
    key: str
    value: str
"""
SERVER = """
import asyncio
from labs.node import Node, handler
from backup.messages import Forward, Ping, Put, Stored

class Server(Node):
    async def main(self):
        self.view = await self.call("views", Ping(self.id))
        await asyncio.Event().wait()

    @handler
    async def put(self, request: Put) -> Stored:
        await self.call(self.view.backup, Forward(request.key, request.value))
        return Stored()
"""
PAGE = (REPOSITORY / "book/instructors_own_lab.md").read_text(encoding="utf-8")


def write_lab(root, server=SERVER):
    [example] = re.findall(r"^```python\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)
    files = {"messages.py": MESSAGES, "server.py": server, "test_primary.py": example}
    return write_root(root / "backup", files)


@pytest.fixture
def messages(tmp_path):
    return load(write_lab(tmp_path) / "messages.py")


@pytest.mark.parametrize(
    ("old", "new", "seen"),
    [
        ("", "", ""),
        ("await self.call(self.view.backup, ", "(", "before it had forwarded"),
        ('self.view = await self.call("views", Ping(self.id))', "pass", "n1 pings"),
    ],
)
def test_the_tutorials_example(tmp_path, old, new, seen):
    lab = write_lab(tmp_path, SERVER.replace(old, new))
    outcome = run_on(tmp_path, load(lab / "test_primary.py", lab).test_primary_forwards_a_put)
    assert outcome.verdict is (Verdict.FAIL if seen else Verdict.PASS), outcome.seen
    assert seen in outcome.seen


def test_replies_errors_silence_and_one_way_messages(tmp_path, messages):
    def refuse(put):
        raise Unavailable("busy")

    async def test(cluster):
        one, two = ScriptedPeer(cluster, "one"), ScriptedPeer(cluster, "two")
        put, view = messages.Put("x", "a"), messages.View("n1", "n2")
        with pytest.raises(NotSupported):
            await one.call("two", put)
        for answer, error in (refuse, Unavailable), (lambda put: None, CallTimeout):
            two.on(messages.Put, answer)
            with pytest.raises(error):
                await one.call("two", put)
        two.on(messages.Ping, lambda ping: view)
        assert await one.call("two", messages.Ping("one")) == view
        two.on(messages.View, lambda view: None)
        one.send("two", messages.Stored())  # an unknown class
        one.send("two", view)
        await cluster.until(lambda: view in two.received, 1)
        assert two.received == [put, put, messages.Ping("one"), view]

    assert run_on(tmp_path, test, host="inline").seen == ""


@pytest.mark.parametrize("clock", ["virtual", "wall"])
def test_a_malformed_message_fails_the_test(tmp_path, messages, clock):
    async def test(cluster):
        ScriptedPeer(cluster, "n2").on(messages.Put, lambda put: messages.Stored())
        await cluster.call("n2", {"type": "put", "key": 1, "value": "a"})

    outcome = run_on(tmp_path, test, clock=clock)
    assert outcome.verdict is Verdict.FAIL
    assert "malformed 'put' message" in outcome.seen


def test_a_reply_of_the_wrong_class_fails_the_test(tmp_path, messages):
    async def test(cluster):
        ScriptedPeer(cluster, "n2").on(messages.Ping, lambda ping: messages.Stored())
        await ScriptedPeer(cluster, "n1").call("n2", messages.Ping("n1"))

    outcome = run_on(tmp_path, test, host="inline")
    assert outcome.verdict is Verdict.FAIL
    assert "replied with 'stored'; expected 'view'" in outcome.seen
