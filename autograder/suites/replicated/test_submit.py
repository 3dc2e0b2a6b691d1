"""A server replies to a request only when the request's own log entry has committed.

The test controls the log. Most tests run `scenarios/reply_rules.py` in every state that needs no snapshot.
"""

from __future__ import annotations

from autograder.suites.replicated.harness.services import MAX_LOG, KVGroup, start_kv
from autograder.suites.replicated.scenarios import reply_rules
from autograder.suites.replicated.scenarios.contract_walks import check_store_contract
from autograder.suites.replicated.scenarios.races import (
    LOG_RACES,
    REELECTION_RACES,
    SNAPSHOT_RACES,
    run_races,
)
from autograder.suites.replicated.scenarios.reply_rules import QUICK_COMMIT, SLOW_COMMIT, Scenario
from autograder.suites.replicated.scenarios.store_walks import walk_servers
from autograder.suites.support.groups.scripted_group import LOG_STATES
from autograder.suites.support.operations.requests import MISMATCH, MISSING, OK
from autograder.testkit import Cluster, cases, enforces, hardening, points, variants


async def _in_every_state(group: KVGroup, *scripts: Scenario) -> None:
    """Run each scenario after each transition in `LOG_STATES`, such as a restart or a failover."""
    for enter in cases(group.cluster, LOG_STATES):
        for script in scripts:
            await enter(group)
            await script(group)


@points(4)
@enforces(1)
async def test_put_waits_for_its_entry(cluster: Cluster) -> None:
    """A server replies to a put when its log entry is committed, and not before.

    A follower applies the entry too, although no client waits there.
    """
    # This is the first test that students pass, so it needs only successful puts on a fresh server.
    group = await start_kv(cluster)
    group.reads_back = False
    for key, seconds in (("x", QUICK_COMMIT), ("y", SLOW_COMMIT)):
        put = reply_rules.Planned(("put", key, "a", 0), OK)
        await reply_rules.wait_for_entries(group, [put], seconds)
    await group.catch_up(await group.follower())


@points(5)
@enforces(1)
async def test_get_waits_for_its_entry(cluster: Cluster) -> None:
    """A get goes through the log too, and sees every put that precedes it in the log."""
    group = await start_kv(cluster)
    await reply_rules.gets_wait(group, SLOW_COMMIT)
    await _in_every_state(group, reply_rules.gets_wait)


@points(3)
@enforces(3)
async def test_follower_does_nothing(cluster: Cluster) -> None:
    """A server that is not the leader replies with an error, and executes nothing."""
    group = KVGroup(cluster)
    server = await group.add_server()
    for args in (("put", "x", "a", 0), ("get", "x")):
        await group.expect_refusal(group.request(server, *args), "it has never been the leader")
    await group.elect(server)
    await group.expect(("get", "x"), MISSING, because="its only put reached no leader")
    await _in_every_state(group, reply_rules.follower_rejects)


@points(6)
@enforces(2)
async def test_another_command_at_its_index(cluster: Cluster) -> None:
    """A client never gets the result of a different command that a new leader commits at the same index."""
    await _in_every_state(await start_kv(cluster), reply_rules.entries_are_replaced)


@points(6)
@enforces(3, 4)
async def test_deposed_server_does_not_know(cluster: Cluster) -> None:
    """A server that loses leadership replies to all waiting clients, and reports no false result."""
    group = await start_kv(cluster)
    await reply_rules.leader_is_deposed(group, seconds=5.0)
    await _in_every_state(
        group, reply_rules.leader_is_deposed, reply_rules.entries_outlive_the_term
    )
    await run_races(group, LOG_RACES)


@points(3)
@enforces(2, 4)
async def test_deposed_and_elected_again(cluster: Cluster) -> None:
    """A reelected server tells a new request from one of its earlier term at the same index."""
    await _in_every_state(await start_kv(cluster), reply_rules.leader_is_reelected)


@points(5)
@enforces(1)
async def test_each_gets_its_own_answer(cluster: Cluster) -> None:
    """Each waiting client gets the result of its own command, even if another client sent an equal one.

    This holds for dozens of waiting requests, and in any sequence of elections and restarts.
    """
    group = await start_kv(cluster)
    await _in_every_state(group, reply_rules.each_gets_its_result)
    await walk_servers(group, 10)
    await reply_rules.backlog_commits(group)


@points(3)
@enforces(5)
async def test_refusals_are_answers(cluster: Cluster) -> None:
    """A put that the store rejects is rejected on every server, and all servers keep running.

    For any sequence of gets and puts, the results and errors are those of lab `kv`.
    """
    group = await start_kv(cluster)
    await _in_every_state(group, reply_rules.rejections_change_nothing)
    await check_store_contract(group)


async def _check_errors_in_every_state(group: KVGroup) -> None:
    await reply_rules.leader_is_deposed(group, seconds=5.0)
    await _in_every_state(
        group,
        reply_rules.follower_rejects,
        reply_rules.leader_is_deposed,
        reply_rules.entries_outlive_the_term,
        reply_rules.leader_is_reelected,
    )
    await reply_rules.deposed_under_load(group)
    await reply_rules.deposed_after_an_outage(group)


async def _check_errors_in_races(group: KVGroup) -> None:
    await run_races(group, LOG_RACES | REELECTION_RACES | SNAPSHOT_RACES)
    await walk_servers(group, 6)


@hardening(2)
@enforces(3, 4)
@variants(check={"scripts": _check_errors_in_every_state, "races": _check_errors_in_races})
async def test_errors_are_exact(cluster: Cluster, check: Scenario) -> None:
    """A server replies with Unavailable if it is not the leader, and with Deposed if a put may commit.

    Waiting clients get that reply within 1 s, even if the leader steps down without a new term.
    """
    group = await start_kv(cluster, MAX_LOG)
    group.exact_errors = True
    await check(group)


@hardening(2)
@enforces(1)
async def test_group_of_one(cluster: Cluster) -> None:
    """A group of one server works, although its Raft may apply a command before `submit` returns."""
    group = await start_kv(cluster, MAX_LOG, size=1)
    server, because = group.leader, "exactly one put of that key has succeeded"
    cluster.injected("n1 is a group of one, so Raft calls `apply` before `submit` returns")
    await group.request(server, "put", "x", "a", 0).expect(OK, because="the key did not exist")
    await group.request(server, "put", "x", "b", 0).expect(MISMATCH, because=because)
    await group.request(server, "get", "x").expect(("a", 1), because=because)
    log = [*server.appended]
    group.replicate()
    await group.restart()
    group.term = 2
    await server.order(
        *(("find", *entry.applied[1:]) for entry in log), ("lead", group.term, len(log))
    )
    await group.request(server, "get", "x").expect(
        ("a", 1), because="Raft applies the older entries and then this one during `submit`"
    )
    await group.commit()
    await walk_servers(group, 8)
