"""Tests of the reference solutions as executables, in real time and under faults."""

from __future__ import annotations

import shlex
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Any

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.options import Program, RunConfig
from autograder.maelstrom.results import build_results
from autograder.maelstrom.standalone import run_workload

LOAD = Load(nodes=3, concurrency=6, rate=60, time_limit=1.5, calm=10, timeout=1, interval=0.15)
HARSH = ("partition", "kill", "pause", "loss", "duplicate")
ALONE = ("pause", "duplicate")  # for a single node
UNCOMMITTED, COMMITTED = {"model": "read-uncommitted"}, {"model": "read-committed"}
REFERENCES = [
    ("echo", "gossip/echo.py:EchoNode", 3, HARSH, {}),
    ("unique-ids", "gossip/unique_ids.py:UniqueIds", 3, HARSH, {}),
    ("broadcast", "gossip/broadcast.py:BroadcastNode", 3, HARSH, {}),
    ("broadcast", "gossip/broadcast_fast.py:FastBroadcast", 3, HARSH, {}),
    ("broadcast", "gossip/broadcast_few.py:FewBroadcast", 3, HARSH, {}),
    ("g-counter", "gossip/counter.py:Counter", 3, HARSH, {}),
    ("g-counter", "gossip/counter_crdt.py:GrowOnlyCounter", 3, HARSH, {}),
    ("pn-counter", "gossip/pn_counter.py:PNCounter", 3, HARSH, {}),
    ("kafka", "gossip/log.py:LogNode", 1, ALONE, {}),
    ("kafka", "gossip/log_on_lin_kv.py:LogOnLinKV", 2, HARSH, {}),
    ("kafka", "gossip/log_efficient.py:EfficientLog", 2, HARSH, {}),
    ("txn-rw-register", "gossip/transactions.py:TransactionStore", 1, ALONE, {}),
    ("txn-rw-register", "gossip/read_uncommitted.py:UncommittedStore", 2, HARSH, UNCOMMITTED),
    ("txn-rw-register", "gossip/read_committed.py:CommittedStore", 2, HARSH, COMMITTED),
]


def test_every_lab_file_is_covered() -> None:
    files = [program.partition(":")[0] for _, program, *_ in REFERENCES]
    assert files == list(LABS["gossip"].files)


def run(
    workload: str, program: str, nodes: int, faults: tuple[str, ...], settings: dict[str, str]
) -> dict[str, Any]:
    """Run one reference solution and return its results."""
    roots = ["--root", str(REPOSITORY / "solutions"), "--root", str(REPOSITORY / "labs")]
    command = shlex.join([sys.executable, "-m", "labs.node", *roots, program])
    load = replace(LOAD, nodes=nodes)
    return build_results(
        run_workload(RunConfig(workload, Program(command), load, faults, 1, settings=settings))
    )


@pytest.mark.nightly
def test_no_reference_solution_is_invalid() -> None:
    """The runs are parallel because they mostly wait.

    On a busy machine few faults are injected, so a verdict may be unknown.
    """
    with ThreadPoolExecutor(len(REFERENCES)) as pool:
        results = list(pool.map(lambda reference: run(*reference), REFERENCES))
    assert not [result for result in results if result["valid"] is False]
    assert all(result["stats"]["ok-count"] > 0 for result in results), results
