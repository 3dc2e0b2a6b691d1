"""Logs on two nodes that keep all state in `lin-kv`, so that both serve the same logs."""

from __future__ import annotations

from autograder.suites.gossip.checks.workloads import check_history
from autograder.suites.gossip.scenarios.generated import run_edge_cases, with_generated_scenarios
from autograder.suites.gossip.scenarios.log import (
    check_accepts_sends,
    check_availability,
    check_commit_visible,
    check_identical_messages,
    check_isolated_commits,
    check_many_messages,
    check_message_limit,
    check_overtaken_send,
    check_replies_match_log,
    commit_at_random_nodes,
    commit_concurrently,
    run_kafka,
    start_script,
)
from autograder.suites.gossip.scenarios.log_faults import (
    crash_each,
    isolate_each,
    lose_power_at,
    unreliable_network,
)
from autograder.suites.gossip.scenarios.log_outage import check_long_outage
from autograder.suites.gossip.scenarios.task_races import race_log_updates
from autograder.testkit import Cluster, Load, enforces, hardening, points

NODE = "gossip/log_on_lin_kv.py:LogOnLinKV"
MESSAGES = 12.0  # maximum per operation


@points(1)
@enforces(1, 2, 5, section="Logs")
async def test_lin_kv_log_on_two_nodes(cluster: Cluster) -> None:
    """Two nodes that share keys never assign an offset twice, and both return all messages.

    At least 99 of 100 operations succeed, and messages may be equal or arrive in bursts.
    """
    run = await run_kafka(
        cluster, NODE, Load(nodes=2, concurrency=8, rate=300, time_limit=1.5, calm=5), keys=3
    )
    check_history(run)
    check_availability(run)
    await check_many_messages(run)
    await check_identical_messages(run)


@points(1)
@enforces(2, 3, 5, section="Logs")
async def test_lin_kv_log_committed_offsets(cluster: Cluster) -> None:
    """An offset committed at one node is listed by the other, and never decreases.

    Sends and commits may be concurrent.
    """
    script = await start_script(cluster, NODE, nodes=2)
    await commit_at_random_nodes(script)
    await commit_concurrently(script)
    await race_log_updates(script)
    check_history(script.run)
    await check_commit_visible(script.run)


@points(2)
@enforces(1, 2, section="Logs")
@enforces(4, section="General rules")
async def test_lin_kv_log_on_a_poor_network(cluster: Cluster) -> None:
    """A message is appended at most once, even if store requests are lost, delayed or duplicated."""
    load = Load(nodes=2, concurrency=8, rate=150, time_limit=4, timeout=2)
    run = await run_kafka(cluster, NODE, load, unreliable_network, keys=3)
    check_history(run)


@points(1)
@enforces(1, 2, 3, 5, section="Logs")
@enforces(4, section="General rules")
async def test_lin_kv_log_through_cuts(cluster: Cluster) -> None:
    """A node that cannot reach the store sends no incorrect reply, and recovers after the partition.

    It appends a message at most once, even if other sends overtake the retry.
    """
    load = Load(nodes=2, concurrency=8, rate=150, time_limit=4, timeout=1)
    run = await run_kafka(cluster, NODE, load, isolate_each, keys=3)
    check_history(run)
    await check_accepts_sends(run)
    await check_long_outage(run)
    await check_replies_match_log(run)
    await check_isolated_commits(run)
    await check_overtaken_send(run)


@points(1)
@enforces(1, 4, 5, section="Logs")
@enforces(4, section="General rules")
@with_generated_scenarios(NODE, nodes=2, backlog=130)
async def test_lin_kv_log_when_nodes_crash(cluster: Cluster) -> None:
    """A crash, even in the middle of a send, loses no acknowledged data and blocks no other node.

    This also holds in random sequences of crashes, pauses and network faults, and with a large backlog.
    """
    plans = [
        lose_power_at("cas"),
        lose_power_at("write"),
        lose_power_at("cas"),  # the first cas may have been for a commit
        crash_each,
        lose_power_at("commit_offsets_ok"),
    ]
    load = Load(nodes=2, concurrency=6, rate=120, time_limit=5, timeout=0.5)
    run = await run_kafka(cluster, NODE, load, *plans, keys=3)
    check_history(run)
    await check_accepts_sends(run)


@hardening(1)
@enforces(6, section="Logs")
async def test_lin_kv_log_takes_few_messages(cluster: Cluster) -> None:
    """Nodes and services exchange at most 12 messages per operation on average."""
    run = await run_kafka(
        cluster, NODE, Load(nodes=2, concurrency=4, rate=1000, time_limit=1, calm=3)
    )
    check_message_limit(run, MESSAGES)


@hardening(1)
@enforces(1, 2, 3, 4, section="Logs")
async def test_lin_kv_log_edge_cases(cluster: Cluster) -> None:
    """A key may be any string and a message any JSON value, and both survive failures in a row."""
    await run_edge_cases(cluster, NODE, nodes=2)
