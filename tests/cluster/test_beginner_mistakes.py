"""Common mistakes in a clerk get the same message, in Python's terms, on both hosts."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.suites.kv import test_versions
from tests.helpers import run_on, runner, write_root

CLERK = """\
from kv.messages import Get, Put

class Clerk:
    def __init__(self, node, server):
        self.node, self.server = node, server

    async def get(self, key):
        reply = await self.node.call(self.server, Get(key), timeout=0.1)
        return reply.value, reply.version

    async def put(self, key, value, version):
        await self.node.call(self.server, Put(key, value, version), timeout=0.1)
"""
RESULT, PUT = "reply.value, reply.version", "await self.node.call(self.server, Put"
MUST = "but must return tuple[str, int]"
MISTAKES = {  # the correct code, its replacement and the message
    "the reply as the result": (RESULT, "reply", f"Clerk.get returned a GetOk, {MUST}"),
    "no result": (RESULT, "", f"Clerk.get returned None, {MUST}"),
    "the reply in a tuple": (RESULT, "reply, 1", f"Clerk.get returned a tuple[GetOk, int], {MUST}"),
    "a result of put": (PUT, f"return {PUT}", "Clerk.put returned a PutOk, but must return None"),
    "an unencodable result": (
        RESULT,
        "'x', self",
        "result[1] is a Clerk, which JSON cannot represent",
    ),
    "swapped fields": (
        "Put(key, value, version)",
        "Put(key, version, value)",
        "Put.value is an int, but must be str",
    ),
    "a missing await": (
        PUT,
        PUT.removeprefix("await "),
        "kv/clerk.py:12: self.call() was never awaited, so it never ran. Put await before the call",
    ),
    "return instead of await": (
        PUT,
        PUT.replace("await", "return"),
        "Clerk.put returned a coroutine instead of its result. Put await before the call",
    ),
}
HOSTS = pytest.mark.parametrize("host", ["process", "inline"])


@HOSTS
@pytest.mark.parametrize("name", MISTAKES)
def test_mistake_is_named(tmp_path: Path, name: str, host: str) -> None:
    correct, wrong, message = MISTAKES[name]
    server = (REPOSITORY / "solutions/kv/server.py").read_text(encoding="utf-8")
    write_root(tmp_path, {"kv/server.py": server, "kv/clerk.py": CLERK.replace(correct, wrong)})
    outcome = run_on(tmp_path, test_versions.test_puts_of_others_are_seen, host=host)
    assert outcome.verdict is Verdict.FAIL
    assert outcome.seen.splitlines()[0].endswith(message)


@HOSTS
def test_wrong_item_late_in_a_result_is_named(tmp_path: Path, host: str) -> None:
    source = """
        from labs.node import Node

        class Server(Node):
            async def names(self):
                return ["a"] * 100 + [None]
    """

    async def body(cluster: Cluster) -> None:
        node = await cluster.start("lab/server.py:Server")
        await cluster.ask(node, "names", type=list[str])

    outcome = run_on(write_root(tmp_path, {"lab/server.py": source}), body, host=host)
    assert (
        outcome.seen
        == "n1: names returned a list[str] of the wrong form: result[100] is None, but must be str"
    )


@pytest.mark.parametrize(
    ("error", "runs"), [('NotImplementedError("Clerk.get is not implemented")', 1), ("KeyError", 3)]
)
def test_only_an_unfinished_stub_gets_no_further_seeds(tmp_path, error, runs):
    clerk = CLERK.replace(f"return {RESULT}", f"raise {error}")
    server = (REPOSITORY / "solutions/kv/server.py").read_text(encoding="utf-8")
    root = write_root(tmp_path, {"kv/server.py": server, "kv/clerk.py": clerk})
    with runner(root, host="inline") as inline:
        outcomes = inline.run(test_versions.test_puts_of_others_are_seen, [1, 2, 3])
    assert [each.verdict for each in outcomes] == [Verdict.FAIL] * runs
