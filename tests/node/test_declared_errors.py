"""An error that a program declares is caught by its class, on every host."""

from __future__ import annotations

import json
import subprocess
import sys
from contextvars import Context
from dataclasses import dataclass

import pytest

from autograder.base.verdict import Verdict
from autograder.notebook import explore
from autograder.testing import scenario
from labs.node import RPCError, Unavailable, declared_errors
from tests.helpers import run_on, write_root

PROGRAM = """
import asyncio
from dataclasses import dataclass
from labs.node import Message, Node, Request, RPCError, handler

class Busy(RPCError):
    code = 7000

@dataclass(frozen=True)
class Caught(Message):
    text: str

@dataclass(frozen=True)
class Fail(Request[Caught]):
    code: int

@dataclass(frozen=True)
class Relay(Request[Caught]):
    expected: str

class Server(Node):
    @handler
    async def fail(self, request: Fail) -> Caught:
        raise RPCError("no", request.code)

    @handler
    async def relay(self, request: Relay) -> Caught:
        module, _, name = request.expected.rpartition(".")
        cls = getattr(__import__(module, fromlist=[name]), name) if module else Busy
        try:
            await asyncio.gather(self.call("n1", Fail(cls.code), timeout=60))
        except cls as error:
            return Caught(error.text)
"""
SERVER = "relay/server.py:Server"
ERRORS = (
    "Busy",
    "shards.messages.WrongGroup",
    "replicated.state.Deposed",
    "exactly_once.messages.OldRequest",
    "storage.storage.StorageFailed",  # which has the same code
)


@pytest.fixture
def root(tmp_path):
    return write_root(tmp_path, {"relay/server.py": PROGRAM})


async def catch_each_error(cluster):
    for node in [await cluster.start(SERVER) for _ in range(3)][1:]:
        for error in ERRORS:
            reply = await cluster.call(node.id, {"type": "relay", "expected": error}, timeout=60)
            assert reply["text"] == "no"


@pytest.mark.parametrize(
    ("host", "clock"),
    [
        ("inline", "virtual"),
        ("thread", "wall"),
        pytest.param("process", "virtual", marks=pytest.mark.slow),
        pytest.param("process", "wall", marks=pytest.mark.slow),
    ],
)
def test_nodes_catch_provided_errors_and_their_own(root, host, clock):
    outcome = run_on(root, catch_each_error, host=host, clock=clock)
    assert (outcome.seen, outcome.verdict) == ("", Verdict.PASS)


@pytest.mark.slow
def test_the_explorers_reused_modules_keep_their_errors(root):
    result = explore(
        scenario("duplicate")(catch_each_error), root=root, faults=1, seconds=600, random=False
    )
    assert result.verdict is Verdict.PASS, result
    assert result.schedules > 1


@pytest.mark.slow
def test_a_node_on_standard_input_catches_its_error(root):
    command = [sys.executable, "-m", "labs.node", str(root / SERVER)]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, cwd=root, text=True, **pipes) as node:

        def exchange(**body):
            message = {"src": "n1", "dest": "n2", "body": body}
            print(json.dumps(message), file=node.stdin, flush=True)
            return json.loads(node.stdout.readline())["body"]

        exchange(type="init", msg_id=1, node_id="n2", node_ids=["n1", "n2"])
        call = exchange(type="relay", msg_id=2, expected="Busy")
        assert exchange(type="error", in_reply_to=call["msg_id"], code=7000)["type"] == "caught"


def define(source):
    """Execute a class statement as a notebook's cell or a module would, and return the class."""
    namespace = {"__name__": "cell", "RPCError": RPCError, "Unavailable": Unavailable}
    exec(source, namespace)
    return namespace["Busy"]


def test_a_nodes_class_affects_no_other_node_and_no_test():
    first, second = Context(), Context()
    first.run(declared_errors.enter_node)
    busy = first.run(define, "class Busy(Unavailable): code = 7001")
    second.run(declared_errors.enter_node)
    assert type(first.run(RPCError.from_code, 7001, "")) is busy
    assert type(second.run(RPCError.from_code, 7001, "")) is RPCError
    assert type(RPCError.from_code(7001, "")) is RPCError


@pytest.mark.parametrize("code", [702, 7002])
def test_a_new_definition_replaces_the_old_one(code):
    old = define(f"class Busy(Unavailable): code = {code}")
    assert type(RPCError.from_code(code, "")) is old
    new = define(f"class Busy(RPCError): code = {code}")
    assert type(RPCError.from_code(code, "")) is new


def test_each_class_with_the_code_catches_the_error():
    class Busy(RPCError):
        code = 7003

    class Full(RPCError):
        code = 7003

    class VeryFull(Full):
        pass

    error = RPCError.from_code(7003, "")
    assert [isinstance(error, cls) for cls in (Busy, Full, VeryFull)] == [True, True, False]


def test_a_class_with_its_own_constructor_arrives_with_code_and_text():
    @dataclass
    class NotLeader(RPCError):
        leader: str
        term: int
        code, definite = 7004, True

        def __str__(self):
            return f"ask {self.leader}"

    error = RPCError.from_code(7004, "ask n2")
    assert isinstance(error, NotLeader)
    assert (error.code, error.text, error.definite) == (7004, "ask n2", False)
    assert (str(error), repr(error)) == ("ask n2", "NotLeader('ask n2')")
