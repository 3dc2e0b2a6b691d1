"""The golden trace: one run with every kind of fault, which must be identical on every machine.

If you change the trace on purpose, copy the hash that the failing test prints into
tests/golden/digest.txt, and explain the change in the commit message. The process and inline hosts
give the same trace, so `.ci/pyodide` checks it too, on a Python that cannot start processes.
"""

from __future__ import annotations

import asyncio
import subprocess
import sys
from hashlib import sha256
from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.member import Member
from autograder.cluster.rules import duplicate, reorder_replies, unreliable
from autograder.cluster.runner.outcome import Outcome
from labs.node import Unavailable
from tests.helpers import run_on, runner

GOLDEN = Path(__file__).parent / "golden"
PEERS = ("n1", "n2", "n3", "n4", "n5")


async def scenario(cluster: Cluster) -> None:
    nodes = [await cluster.start("rumour/node.py:Gossip", peers=PEERS, period=0.1) for _ in PEERS]
    with cluster.network.rule(unreliable()), cluster.network.rule(duplicate(0.2)):
        await asyncio.sleep(1)
        await cluster.crash(nodes[0])
        with cluster.network.partition(PEERS[:2], PEERS[2:]):
            await cluster.pause(nodes[1])
            await asyncio.sleep(0.5)
            await cluster.restart(nodes[0])
            await cluster.resume(nodes[1])
        with cluster.network.rule(reorder_replies()):
            await asyncio.sleep(1)
        await cluster.lose_power(nodes[2])
        await cluster.restart(nodes[2])
        await call_slow_node(cluster, nodes[3])
    assert 7 in await ask(cluster, nodes[2])


async def call_slow_node(cluster: Cluster, node: Member) -> None:
    """Have several clients call a slow node concurrently, after one process's wall clock jumps."""
    cluster.slow(node, 0.05)
    clients = await cluster.clients(5, "rumour/client.py:Asker", dest=node.id)
    cluster.jump_wall_clock(clients[1].member, 3600)
    await asyncio.gather(*(client.invoke("ask", n) for n, client in enumerate(clients)))
    cluster.slow(node, 0)


async def ask(cluster: Cluster, node: Member) -> list[int]:
    while True:
        try:
            reply = await cluster.call(node, {"type": "tell", "rumour": 7, "share": 0.5})
        except Unavailable:
            continue
        heard: list[int] = reply["rumours"]
        return heard


def digest(seed: int, host: str = "process") -> str:
    return digest_of(run_on(GOLDEN / "root", scenario, seed, host=host))


def digest_of(outcome: Outcome) -> str:
    assert (outcome.verdict, outcome.seen) == (Verdict.PASS, "")
    assert outcome.events > 500
    operations = [repr(operation).encode() for operation in outcome.history]
    assert len(operations) == 5
    return sha256(b"\n".join([outcome.digest.encode(), *operations])).hexdigest()


def test_trace_matches_the_golden_hash() -> None:
    assert digest(1) == (GOLDEN / "digest.txt").read_text().strip()


@pytest.mark.slow
def test_another_seed_gives_another_trace() -> None:
    assert digest(2) != (GOLDEN / "digest.txt").read_text().strip()


def test_inline_trace_matches_the_golden_hash() -> None:
    golden = (GOLDEN / "digest.txt").read_text().strip()
    assert [digest(1, "inline"), digest(1, "inline")] == [golden, golden]


@pytest.mark.slow
def test_cpu_load_does_not_change_the_trace() -> None:
    idle = digest(3)
    with runner(GOLDEN / "root") as active:
        active.sandbox()  # waits for the zygotes, so that only the runs compete with the burners
        burners = [subprocess.Popen([sys.executable, "-c", "while True: pass"]) for _ in range(4)]
        try:
            assert {digest_of(active.run_once(scenario, 3)) for _ in range(3)} == {idle}
        finally:
            for burner in burners:
                burner.kill()
                burner.wait()
