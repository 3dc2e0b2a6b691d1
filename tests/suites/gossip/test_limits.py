"""The gossip suite stops message storms early, and keeps correct programs within a run's limits."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster.runner.variants import variants_of
from autograder.maelstrom import validation
from autograder.suites.gossip import test_counter
from autograder.suites.gossip.harness.nodes import start_pair
from autograder.testing import Cluster
from tests.helpers import run_on, write_root
from tests.mutants.mutants import SOLUTIONS

CHATTY = """
import asyncio
from dataclasses import dataclass

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class PingOk(Message):
    pass


@dataclass(frozen=True)
class Ping(Request[PingOk]):
    pass


class Chatty(Node):
    async def main(self):
        while True:
            await asyncio.sleep(0.01)
            self.send("n2" if self.id == "n1" else "n1", Ping())

    @handler
    async def ping(self, request: Ping) -> PingOk:
        return PingOk()
"""


@pytest.mark.parametrize("excuse", ["none", "partition", "requests"])
def test_a_pair_has_a_message_limit(
    excuse: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(validation, "BASE_LIMIT", 100)

    async def test(cluster: Cluster) -> None:
        await start_pair(cluster, "gossip/echo.py:Chatty")
        if excuse == "partition":
            cluster.network.partition(["n1"], ["n2"])
        if excuse == "requests":
            await cluster.call("n1", {"type": "ping"})
        await asyncio.sleep(0.8)

    outcome = run_on(write_root(tmp_path, {"gossip/echo.py": CHATTY}), test, host="inline")
    if excuse == "none":
        assert "expected no message storm" in outcome.seen
    else:
        assert outcome.verdict is Verdict.PASS, outcome.seen


def test_generated_scenarios_fit_the_limit_on_real_time(monkeypatch: pytest.MonkeyPatch) -> None:
    async def test(cluster: Cluster) -> None:
        monkeypatch.setattr(cluster.engine, "virtual", False)
        await variants_of(test_counter.test_exact_after_crashes)[-1].test(cluster)
        assert cluster.now < 120

    outcome = run_on(SOLUTIONS, test, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
