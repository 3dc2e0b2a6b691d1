"""Clusters in the same process do not see each other's modules."""

from __future__ import annotations

import sys
from pathlib import Path

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from labs.node.hosts import load
from tests.helpers import run_on, write_root

NODE = """
from labs.node import Node
from kv.clerk import NAME

class KVServer(Node):
    async def main(self):
        print(NAME)
"""


def test_inline_run_loads_its_own_modules_and_restores_the_others(tmp_path: Path) -> None:
    async def body(cluster: Cluster) -> None:
        server = await cluster.start("kv/server.py:KVServer")
        await cluster.ended(server, 1)
        assert server.printed() == ["mine"]

    load.prepare([str(REPOSITORY / "solutions")])
    before = load.load("kv/server.py:KVServer")
    root = write_root(tmp_path, {"kv/server.py": NODE, "kv/clerk.py": "NAME = 'mine'"})
    for _ in range(2):
        outcome = run_on(root, body, host="inline")
        assert (outcome.seen, outcome.verdict) == ("", Verdict.PASS)
    assert load.load("kv/server.py:KVServer") is before


def test_provided_directory_can_later_serve_as_solution_directory() -> None:
    modules = load.unload_lab_modules()
    try:
        load.prepare([str(REPOSITORY / "solutions")], str(GIVEN), ["kv/server.py"])
        assert load.load("kv/server.py:KVServer").__doc__
        load.unload_lab_modules()
        load.prepare([str(GIVEN)])
        load.load("kv/server.py:KVServer")
        assert sys.modules["kv.server"].__file__ == str(GIVEN / "kv" / "server.py")
    finally:
        load.restore_lab_modules(modules)
