"""Error messages for problems with a file's syntax, imports and node classes."""

from __future__ import annotations

import asyncio

import pytest

from autograder.cluster import Cluster
from autograder.cluster.runner.runs import Runner
from tests.helpers import write_root
from tests.node.error_cases import (
    FILE,
    IMPORTS,
    MESSAGES,
    SERVER,
    assert_fails_with_message,
    in_file,
    with_messages,
)

ERRORS = {
    "a class that is not a node": with_messages(
        """
        class Server:  # here
            pass
        """,
        "{}: Server is not a Node. Write class Server(Node)",
    ),
    "a function in place of a class": with_messages(
        "def Server(): pass", "lab/server.py: Server is not a Node. Write class Server(Node)"
    ),
    "a misspelled class": with_messages(
        "class Sever(Node): pass",
        "lab/server.py: there is no Server in this file. Is Sever misspelled?",
    ),
    "an __init__ with an extra parameter": with_messages(
        """
        class Server(Node):
            def __init__(self, size):  # here
                pass
        """,
        "{}: missing a required argument: 'size'. Write __init__(self) as in the handout",
    ),
    "an exception in __init__": with_messages(
        """
        class Server(Node):
            def __init__(self):
                self.data = {}["x"]  # here
        """,
        "{}: KeyError: 'x'",
    ),
    "a syntax error": in_file(
        "\nclass Server(Node)  # here\n    pass", "{}: SyntaxError: expected ':'"
    ),
    "wrong indentation": in_file(
        "\ndef f():\npass  # here",
        "{}: IndentationError: expected an indented block after function definition on line 9",
    ),
    "a null byte": in_file("\0", "lab/server.py: source code string cannot contain null bytes"),
    "an unknown package": in_file(
        "import numpy  # here",
        "{}: No module named 'numpy'. A node can import only the standard library, labs.node "
        "and lab files",
    ),
    "the autograder": in_file(
        "import autograder  # here", "{}: No module named 'autograder'. A node"
    ),
    "a lab file imported without its package": in_file(
        "import sibling  # here", "{}: No module named 'sibling'. Write from lab import sibling"
    ),
    "an import of an undefined name": in_file(
        "from lab.sibling import Thing  # here",
        "{}: ImportError: cannot import name 'Thing' from 'lab.sibling' (lab/sibling.py)",
    ),
    "asyncio.run at the end of the file": with_messages(
        SERVER + "asyncio.run(Server().main())  # here",
        "{}: the event loop is already running. Use the node's spawn(), or await in an async def",
    ),
}


@pytest.mark.parametrize("name", ERRORS)
def test_an_error_fails_the_test_with_its_message(session: Runner, name: str) -> None:
    assert_fails_with_message(session, ERRORS[name])


# ---- valid programs ------------------------------------------------------------------------------


async def greet(cluster: Cluster) -> None:
    """Check that the server replies and logs nothing."""
    node = await cluster.start(f"{FILE}:Server", id="n1")
    reply = await cluster.call(node, {"type": "ping", "text": "hello"}, timeout=5)
    assert reply["text"] == "hello"
    await asyncio.sleep(1)
    assert node.log == []


VALID = {
    "two node classes in one file": SERVER + SERVER.replace("Server", "Other"),
    "a handler in a mixin": """
class Mixin:
    @handler
    async def ping(self, request: Ping) -> Pong:
        return Pong(request.text)

class Server(Mixin, Node):
    pass
""",
    "a handler that a subclass overrides": SERVER.replace("Server", "Base")
    + """
class Server(Base):
    @handler
    async def ping(self, request: Ping) -> Pong:
        return await super().ping(request)
""",
    "names that the library might use": SERVER
    + """
    def __init__(self):
        self._tasks = self._calls = self._handlers = self._host = self._receive = None

    def _serve(self): ...
    def _handle(self): ...
    def _finish(self): ...
    def _resolve(self): ...
""",
    "a task spawned in __init__": """
class Server(Node):
    def __init__(self):
        self.text = asyncio.get_running_loop().create_future()
        self.spawn(self.work())

    async def work(self):
        self.text.set_result("hello")

    @handler
    async def ping(self, request: Ping) -> Pong:
        return Pong(await self.text)
""",
    "string annotations": SERVER.replace("Ping)", '"Ping")').replace("Pong:", '"Pong":'),
}


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", VALID)
def test_valid_programs_get_no_errors_or_warnings(session: Runner, name: str) -> None:
    write_root(session.settings.root, {FILE: IMPORTS + MESSAGES + VALID[name]})
    assert session.run_once(greet, 1).seen == ""
