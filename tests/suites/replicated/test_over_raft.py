"""Tests of the reference store on the reference Raft, beyond those of `--own-layers`."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Verdict
from autograder.checkers import VersionedStore
from autograder.cluster import Cluster
from autograder.cluster.runner.variants import Test
from autograder.cluster.runner.violation import assert_linearizable
from autograder.suites.replicated.harness.group import CLERK, start_own, start_workload
from autograder.suites.replicated.harness.services import MAX_LOG
from autograder.suites.replicated.scenarios.faults import all_faults, split
from autograder.suites.support.groups.group import Workload
from tests.helpers import USUAL_SEED, run_on

pytestmark = pytest.mark.lab("replicated")

QUICK = REPOSITORY / "book" / "programs" / "read_index" / "server.py"


def test_pending_commands_cause_no_extra_snapshots() -> None:
    async def test(cluster: Cluster) -> None:
        group = await start_own(cluster, 3, MAX_LOG)
        clerks = await cluster.clients(60, CLERK, servers=group.names)
        for version in range(3):
            await asyncio.gather(*(clerk.invoke("put", clerk.id, "v", version) for clerk in clerks))
        for server in group.servers:
            snapshots = sum(
                event.detail.startswith("disk.replace")
                for event in cluster.trace.events
                if event.node == server.member.id
            )
            assert 0 < snapshots < 20, f"{snapshots} for 180 commands"

    assert_passes(test, "process")


def assert_passes(test: Test, host: str = "inline") -> None:
    outcome = run_on(REPOSITORY / "solutions", test, USUAL_SEED, host=host)
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.parametrize("faults", [split, all_faults])
def test_gets_that_bypass_the_log_are_never_stale(
    faults: Callable[[Workload], Coroutine[Any, Any, None]],
) -> None:
    async def test(cluster: Cluster) -> None:
        group = await start_own(cluster, 5, MAX_LOG, f"{QUICK}:QuickServer")
        workload = await start_workload(group, 5, readers=5)
        await workload.run_during(faults(workload))
        assert_linearizable(cluster.history, VersionedStore)
        sent = [event.message for event in cluster.trace.events if event.kind == "send"]
        assert sum(message is not None and message.type == "which_term" for message in sent) > 100

    assert_passes(test)
