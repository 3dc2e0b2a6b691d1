"""Tests that the fake Raft and the simulated group behave like a real Raft."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.runner.variants import Test
from autograder.suites.replicated.harness.group import CLERK, start_core_group, start_group
from autograder.suites.support.clerks.versioned_clerk import Clerk, Result
from autograder.suites.support.groups.fake_raft import FAKE_RAFT, start_server
from autograder.suites.support.groups.simulated_group import SimulatedGroup
from tests.helpers import USUAL_SEED, run_on


async def leader_that_crashes_while_replying_is_replaced(cluster: Cluster) -> None:
    group = await start_group(cluster, 3)
    [session] = await cluster.clients(1, CLERK, servers=group.names)
    clerk, first = Clerk(cluster, session), await group.wait_for_leader()
    crashed = cluster.crash_sending(first.member, "put_ok")
    await clerk.must_put("x", "a", 0, Result.APPLIED, Result.MAYBE)
    await crashed
    await clerk.must_get("x", "a", 1)
    assert await group.wait_for_leader() is not first


async def an_idle_group_causes_no_events(cluster: Cluster) -> None:
    group = await start_group(cluster, 5)
    await group.wait_for_leader()
    await asyncio.sleep(1)
    before = cluster.engine.events
    await asyncio.sleep(600)
    assert cluster.engine.events == before + 1


async def a_leader_without_a_majority_steps_down_in_its_term(cluster: Cluster) -> None:
    group = await start_group(cluster, 3)
    assert isinstance(group, SimulatedGroup)
    leader = await group.wait_for_leader()
    await group.crash(*(server for server in group.servers if server is not leader))
    await asyncio.sleep(2)
    reports = [json.loads(event.detail) for event in cluster.trace.events if event.kind == "told"]
    assert reports[-2:] == [["leading", 1], ["resigned", 1]]
    assert group.leader is None


async def by_default_a_leader_steps_down_only_for_a_later_term(cluster: Cluster) -> None:
    group = await start_core_group(cluster, 3)
    for _ in range(5):
        with group.split_off(await group.wait_for_leader()):
            await asyncio.sleep(0.01)
        await asyncio.sleep(2)
    leader = await group.wait_for_leader()
    await group.crash(*(server for server in group.servers if server is not leader))
    await asyncio.sleep(2)
    reports = {event.notification[0] for event in cluster.trace.events if event.kind == "told"}
    assert "following" in reports
    assert "resigned" not in reports


@pytest.mark.parametrize(
    "test",
    [
        leader_that_crashes_while_replying_is_replaced,
        an_idle_group_causes_no_events,
        a_leader_without_a_majority_steps_down_in_its_term,
        by_default_a_leader_steps_down_only_for_a_later_term,
    ],
)
def test_simulated_group(test: Test) -> None:
    outcome = run_on(REPOSITORY / "solutions", test, USUAL_SEED, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.parametrize(
    ("call", "warning"),
    [
        ("submit({'id': uuid.uuid4()})", "submit expected a JSON value (Object of type UUID"),
        ("submit([{1}])", "submit expected a JSON value (Object of type set"),
        ("submit({uuid.uuid4(): 1})", "submit expected a JSON value (keys must be"),
        ("compact(0, b'x')", "the snapshot has type bytes; expected a string"),
        ("submit(('put', {1: 2}))", ""),
    ],
)
def test_a_converted_value_is_only_a_warning(tmp_path: Path, call: str, warning: str) -> None:
    (tmp_path / "app").mkdir()
    (tmp_path / "app/node.py").write_text(f"""import uuid, labs.node
class Server(labs.node.Node):
    def __init__(self, raft): self.raft = raft(self, None)
    async def poke(self): self.raft.{call}
""")

    async def test(cluster: Cluster) -> None:
        peers = "n1", "n2"
        server = await start_server(cluster, "app/node.py:Server", "n1", peers, raft=FAKE_RAFT)
        await server.lead()
        await cluster.ask(server.member, "poke")
        raise AssertionError("the end")

    seen = run_on(tmp_path, test, host="inline").seen
    assert seen.startswith("the end")
    assert f"app/node.py:4: {warning}" in seen if warning else "app/node.py" not in seen
