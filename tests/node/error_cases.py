"""Helpers that build a faulty program, run it, and check the error message that a student sees."""

from __future__ import annotations

import asyncio
from textwrap import dedent
from typing import NamedTuple

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.runner.runs import Runner
from labs.node import RPCError
from tests.helpers import write_root

IMPORTS = """
import asyncio
import os
import sys
import time
from dataclasses import dataclass
from labs.node import *
"""
MESSAGES = """
@dataclass(frozen=True)
class Pong(Message):
    text: str

@dataclass(frozen=True)
class Ping(Request[Pong]):
    text: str
"""
SERVER = """
class Server(Node):
    @handler
    async def ping(self, request: Ping) -> Pong:
        return Pong(request.text)
"""
HERE = "# here"  # marks a line whose location must appear in the message
FILE = "lab/server.py"


class Case(NamedTuple):
    """A faulty program and its expected message, in which `{}` is a marked line's location."""

    code: str
    message: str


def in_file(code: str, message: str) -> Case:
    """Build a case from module-level code, which follows the standard imports."""
    return Case(IMPORTS + dedent(code), message)


def with_messages(code: str, message: str) -> Case:
    """Build a case from module-level code that can use `Ping` and `Pong`."""
    return in_file(MESSAGES + dedent(code), message)


def in_handler(code: str, message: str) -> Case:
    """Build a case from the body of a handler."""
    lines = [" " * 8 + line for line in dedent(code).strip().splitlines()]
    head = "class Server(Node):\n    @handler\n    async def ping(self, request: Ping) -> Pong:"
    return with_messages(
        "\n".join([head, *lines, "        return Pong(request.text)", ""]), message
    )


def in_main(code: str, message: str) -> Case:
    """Build a case from the body of `main`."""
    lines = [" " * 8 + line for line in dedent(code).strip().splitlines()]
    return with_messages(
        "\n".join(["class Server(Node):", "    async def main(self):", *lines]), message
    )


async def provoke(cluster: Cluster) -> None:
    """Start the server, send it a request, wait, and then fail so that the log is shown."""
    node = await cluster.start(f"{FILE}:Server", id="n1")
    try:
        await cluster.call(node, {"type": "ping", "text": "hello"}, timeout=5)
    except RPCError:
        pass
    await asyncio.sleep(10)
    raise AssertionError("nothing ended the test")


def failure_lines(session: Runner, case: Case) -> list[str]:
    """Run a case and return the lines of its failure report."""
    write_root(session.settings.root, {FILE: case.code, "lab/sibling.py": ""})
    outcome = session.run_once(provoke, 1)
    assert outcome.verdict is Verdict.FAIL
    return outcome.seen.splitlines()


def expected_message(case: Case) -> str:
    """Return the case's message with the marked locations filled in."""
    lines = enumerate(case.code.splitlines(), 1)
    places = [f"{FILE}:{number}" for number, line in lines if line.endswith(HERE)]
    return case.message.format(*places)


def assert_fails_with_message(session: Runner, case: Case) -> None:
    """Assert that the error fails the test and that its message appears once."""
    first, *rest = failure_lines(session, case)
    message = expected_message(case)
    assert first.startswith(f"n1: {message}")
    assert not any(message in line for line in rest)


def assert_warns(session: Runner, case: Case) -> None:
    """Assert that the problem does not fail the test and that its warning is logged once."""
    first, *rest = failure_lines(session, case)
    assert first == "nothing ended the test"
    assert sum(line.endswith(expected_message(case)) for line in rest) == 1
