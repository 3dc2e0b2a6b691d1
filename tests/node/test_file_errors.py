"""Error messages for problems with a file's syntax, imports and node classes."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.runner.runs import Runner
from tests.helpers import runner, write_root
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
    "a null byte": in_file("\0  # here", "{}: this line contains a null byte. Delete it"),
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
    "a missing lab file": in_file(
        "from lab.log import Log  # here", "{}: No module named 'lab.log'. lab/log.py is missing"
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


# ---- encodings -----------------------------------------------------------------------------------

NAME = '# a name\r\nNAME = "Müller"\r\n'
IN_UTF_16 = "n1: lab/names.py: this file is in UTF-16, which Python cannot run. Save it as UTF-8"
ENCODED = {
    "UTF-16 LE with a mark": (f"\ufeff{NAME}".encode("utf-16-le"), IN_UTF_16),
    "UTF-16 BE with a mark": (f"\ufeff{NAME}".encode("utf-16-be"), IN_UTF_16),
    "UTF-16 LE": (NAME.encode("utf-16-le"), IN_UTF_16),
    "UTF-16 BE": (NAME.encode("utf-16-be"), IN_UTF_16),
    "Latin-1": (
        NAME.encode("latin-1"),
        "n1: lab/names.py:2: this file is not in UTF-8. Save it as UTF-8",
    ),
    "Latin-1 after a syntax error": (
        "x = = 1\nMüller = 1".encode("latin-1"),
        "n1: lab/names.py: this file is not in UTF-8. Save it as UTF-8",
    ),
    "declared Latin-1": (f"# coding: latin-1\n{NAME}".encode("latin-1"), ""),
    "UTF-8 with a mark": (NAME.encode("utf-8-sig"), ""),
}


@pytest.mark.slow
@pytest.mark.parametrize("host", ["process", "inline"])
@pytest.mark.parametrize("name", ENCODED)
def test_file_in_another_encoding_runs_or_is_named(tmp_path: Path, host: str, name: str) -> None:
    data, message = ENCODED[name]
    write_root(tmp_path, {FILE: f"{IMPORTS}import lab.names{MESSAGES}{SERVER}"})
    (tmp_path / "lab/names.py").write_bytes(data)
    with runner(tmp_path, host) as session:
        outcome = session.run_once(greet, 1)
    assert outcome.verdict is (Verdict.FAIL if message else Verdict.PASS)
    assert outcome.seen.partition("\n")[0] == message
