"""Unusual but correct clerks pass the `kv` tests that are most likely to reject them."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cluster.runner.variants import Test
from autograder.suites.kv import test_doubt, test_losses, test_pace
from autograder.suites.kv.harness.store import RETRIED, start_clerks
from autograder.testing import Cluster, First
from tests.helpers import run_on, write_root

SOLUTIONS = REPOSITORY / "solutions"
PROBES_AFTER_A_TIMEOUT = """
async def call(node, server, request, timeout):
    try:
        return await node.call(server, request, timeout)
    except CallTimeout:
        if isinstance(request, Put):
            await asyncio.gather(node.call(server, Get(request.key), 0.1), return_exceptions=True)
        raise
"""
SENDS_220_PER_SECOND = """
sent = []

async def call(node, server, request, timeout):
    now = asyncio.get_running_loop().time
    if len(sent) >= 220:
        await asyncio.sleep(sent[-220] + 1 - now())
    sent.append(now())
    return await node.call(server, request, timeout)
"""
ONE_WORKER = """
async def work(node):
    while True:
        arguments, started = await node.queue.get()
        started.set_result(asyncio.ensure_future(node.call(*arguments)))

async def call(node, *arguments):
    if not hasattr(node, "queue"):
        node.queue = asyncio.Queue()
        node.spawn(work(node))
    node.queue.put_nowait((arguments, started := asyncio.Future()))
    return await (await started)
"""
FOUR_CALLS_IN_FLIGHT = """
async def call(node, server, request, timeout):
    async with vars(node).setdefault("slots", asyncio.Semaphore(4)):
        return await node.call(server, request, timeout)
"""


async def lose_only_puts(cluster: Cluster) -> None:
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    clerk.timeout = 200
    cluster.network.rule(First(55, lambda message: message.type == "put"))
    await clerk.must_put("x", "a", 0, *RETRIED)


@pytest.mark.parametrize(
    ("call", "test"),
    [
        pytest.param(PROBES_AFTER_A_TIMEOUT, lose_only_puts, id="probes-outage"),
        pytest.param(PROBES_AFTER_A_TIMEOUT, test_doubt.test_busy_server, id="probes-busy"),
        pytest.param(ONE_WORKER, test_doubt.test_shared_clerk, id="worker", marks=pytest.mark.slow),
        pytest.param(SENDS_220_PER_SECOND, test_pace.test_pace, id="rate-limit"),
        pytest.param(
            FOUR_CALLS_IN_FLIGHT,
            test_losses.test_two_hundred_losses,
            id="pool",
            marks=pytest.mark.slow,
        ),
    ],
)
def test_clerk_passes(call: str, test: Test, tmp_path: Path) -> None:
    names = "kv/clerk.py", "kv/server.py"
    clerk, server = ((SOLUTIONS / name).read_text(encoding="utf-8") for name in names)
    assert "self._node.call(" in clerk
    clerk = clerk.replace("self._node.call(", "call(self._node, ") + call
    outcome = run_on(write_root(tmp_path, {"kv/clerk.py": clerk, "kv/server.py": server}), test)
    assert outcome.verdict is Verdict.PASS, outcome.seen


def test_reference_keeps_its_pace_in_real_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(test_pace, "OUTAGE", 0)
    monkeypatch.setattr(test_pace, "SECONDS", 0)
    outcome = run_on(SOLUTIONS, test_pace.test_pace_on_an_unreliable_network, clock="wall")
    assert outcome.verdict is Verdict.PASS, outcome.seen
