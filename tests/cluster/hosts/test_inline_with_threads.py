"""Other threads do not affect the clocks and random numbers of inline nodes."""

from __future__ import annotations

import os
import random
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from threading import Event, Thread
from typing import Any

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from tests.helpers import run_on, write_root

NODE = """
import random, time, uuid
from labs.node import Node

class Busy(Node):
    async def main(self):
        for _ in range(200):
            sum(range(2000))
        print(time.monotonic(), random.random(), uuid.uuid4())
"""


def busy(tmp_path: Path) -> tuple[list[str], list[Any]]:
    """Run ten nodes, and return their output and the trace."""

    async def body(cluster: Cluster) -> None:
        nodes = [await cluster.start("busy/busy.py:Busy") for _ in range(10)]
        for node in nodes:
            await cluster.ended(node, 1)
        output.extend(line for node in nodes for line in node.printed())

    output: list[str] = []
    root = write_root(tmp_path, {"busy/busy.py": NODE})
    outcome = run_on(root, body, host="inline")
    assert (outcome.seen, outcome.verdict) == ("", Verdict.PASS)
    assert len(output) == 10
    return output, [*outcome.trace.events]


@contextmanager
def interfering_thread() -> Iterator[list[float]]:
    """Run a thread that reads the clock and draws random bytes, as a notebook kernel's threads do."""
    ended, seen = Event(), [time.monotonic()]

    def look() -> None:
        while not ended.is_set():
            seen.append(time.monotonic())
            os.urandom(8)
            random.SystemRandom().random()

    thread = Thread(target=look)
    thread.start()
    try:
        yield seen
    finally:
        ended.set()
        thread.join()


def test_other_threads_do_not_affect_an_inline_run(tmp_path: Path) -> None:
    alone = busy(tmp_path)
    with interfering_thread() as seen:
        watched = busy(tmp_path)
    assert watched == alone
    assert seen == sorted(seen)  # the thread saw only the real clock
