"""A runner's memory does not grow with the number of its large runs."""

from __future__ import annotations

import gc
import weakref
from contextlib import suppress
from pathlib import Path

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from labs.node import RPCError
from tests.helpers import runner, write_root

IDLE = """
from labs.node import Node

class Idle(Node):
    pass
"""


def test_large_runs_are_freed_without_an_automatic_collection(tmp_path: Path) -> None:
    traces, alive = [], []

    async def test(cluster: Cluster) -> None:
        alive.append(sum(trace() is not None for trace in traces))
        traces.append(weakref.ref(cluster.trace))
        node = await cluster.start("it/node.py:Idle")
        for _ in range(12):
            with suppress(RPCError):
                await cluster.call(node, {"type": "unknown", "padding": "x" * (1 << 20)})

    gc.disable()
    try:
        with runner(write_root(tmp_path, {"it/node.py": IDLE})) as created:
            outcomes = created.run(test, [1, 2, 3, 4])
    finally:
        gc.enable()
    assert {outcome.verdict for outcome in outcomes} == {Verdict.PASS}
    assert alive == [0, 1, 1, 1]  # the first run is kept for the report
