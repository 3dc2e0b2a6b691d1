"""Inline nodes are isolated from each other and from later tests, although they share a process."""

from __future__ import annotations

import asyncio
import gc
from pathlib import Path

from autograder.base.verdict import Verdict
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.testing import Cluster
from labs.node import Disk
from tests.helpers import run_on, write_root

CLERK = """
    import itertools

    NUMBERS = itertools.count()


    class Clerk:
        def __init__(self, node):
            pass

        async def draw(self):
            return next(NUMBERS)
"""


async def each_process_counts_from_zero(cluster: Cluster) -> None:
    first, second = await cluster.clients(2, "kv/clerk.py:Clerk")
    assert [await first.invoke("draw"), await second.invoke("draw")] == [0, 0]


def test_student_modules_among_provided_files_are_not_shared(tmp_path: Path) -> None:
    labs = write_root(tmp_path, {"kv/clerk.py": CLERK})
    runner = Runner(Settings(labs, labs, "inline", "virtual"))
    try:
        outcome = runner.run_once(each_process_counts_from_zero, 1)
    finally:
        runner.close()
    assert outcome.verdict is Verdict.PASS, outcome.seen


CLEANS_UP = """
    import asyncio

    from labs.node import Node


    class Server(Node):
        async def main(self):
            self.spawn(self.work())
            await asyncio.sleep(100)

        async def work(self):
            try:
                await asyncio.sleep(100)
            finally:
                self.disk.open("cleaned", "wb").close()
                raise RuntimeError("this must not reach the garbage collector")
"""


async def crash_runs_no_cleanup(cluster: Cluster) -> None:
    server = await cluster.start("kv/server.py:Server")
    await asyncio.sleep(1)
    await cluster.crash(server)
    await cluster.restart(server)
    gc.collect()
    assert not Disk(server.disk.perform).exists("cleaned")


def test_finally_blocks_of_a_killed_node_have_no_effect(tmp_path: Path) -> None:
    root = write_root(tmp_path, {"kv/server.py": CLEANS_UP})
    outcome = run_on(root, crash_runs_no_cleanup, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
    gc.collect()  # pytest fails the test if a finalizer raises
