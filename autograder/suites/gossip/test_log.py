"""Logs on a single node: every message keeps its offset, even after a crash."""

from __future__ import annotations

from autograder.suites.gossip.checks.workloads import check_history
from autograder.suites.gossip.scenarios.generated import run_edge_cases, with_generated_scenarios
from autograder.suites.gossip.scenarios.log import (
    check_availability,
    check_commit_never_decreases,
    check_crash_points,
    check_identical_messages,
    check_long_log,
    check_many_messages,
    commit_at_random_nodes,
    commit_concurrently,
    run_kafka,
    start_script,
)
from autograder.suites.gossip.scenarios.log_faults import crash_each, lose_power_at
from autograder.suites.gossip.scenarios.log_retries import check_retried_commit
from autograder.suites.gossip.scenarios.task_races import race_log_updates
from autograder.testkit import Cluster, Load, enforces, hardening, points

NODE = "gossip/log.py:LogNode"


@points(1)
@enforces(1, 2, 5, section="Logs")
async def test_log_under_load(cluster: Cluster) -> None:
    """Every message gets its own offset, and polls return all messages in order, each once.

    At least 99 of 100 operations succeed, and messages may be equal or arrive in bursts.
    """
    run = await run_kafka(cluster, NODE, Load(concurrency=4, rate=400, time_limit=1.5, calm=3))
    check_history(run)
    check_availability(run)
    await check_many_messages(run)
    await check_identical_messages(run)


@points(1)
@enforces(2, 3, 4, section="Logs")
async def test_log_committed_offsets(cluster: Cluster) -> None:
    """A committed offset never decreases, even after a power loss.

    Sends and commits may be concurrent.
    """
    script = await start_script(cluster, NODE)
    await commit_at_random_nodes(script)
    await commit_concurrently(script)
    await race_log_updates(script)
    check_history(script.run)
    await check_long_log(script)
    await check_commit_never_decreases(script)


@points(1)
@enforces(1, 4, section="Logs")
@with_generated_scenarios(NODE, nodes=1, walks=7)
async def test_log_after_crashes(cluster: Cluster) -> None:
    """Acknowledged messages and commits survive crashes, and no offset is assigned twice.

    This also holds in random sequences of requests and crashes, and after a thousand updates.
    """
    plans = [crash_each, lose_power_at("send_ok"), lose_power_at("commit_offsets_ok")] * 2
    load = Load(concurrency=4, rate=200, time_limit=4.5, timeout=0.5, calm=10)
    run = await run_kafka(cluster, NODE, load, *plans)
    check_history(run)
    await check_crash_points(cluster, NODE)


@hardening(1)
@enforces(1, 2, 3, 4, section="Logs")
async def test_log_edge_cases(cluster: Cluster) -> None:
    """A key may be any string and a message any JSON value, and both survive failures in a row."""
    await run_edge_cases(cluster, NODE, nodes=1)
    await check_retried_commit(cluster)
