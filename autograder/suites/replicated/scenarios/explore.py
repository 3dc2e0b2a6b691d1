"""The scenarios of this lab for `autograder explore`. Only the last one needs the student's Raft."""

from __future__ import annotations

import asyncio

from autograder.checkers import KeyValue, VersionedStore
from autograder.explorer.schedule import KINDS
from autograder.suites.kv.scenarios.explore import race
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.harness.group import CLERK, start_core_group, start_own
from autograder.suites.replicated.harness.servers import ONCE_SERVER
from autograder.suites.support.clerks.versioned_clerk import OPERATION_TIMEOUT, Clerk
from autograder.suites.support.groups.group import Group
from autograder.testkit import Cluster, assert_linearizable, no_faults, scenario, within


@scenario("drop", "delay", "duplicate", "crash", faults=1, never_duplicate=["put"])
async def two_clerks(cluster: Cluster) -> None:
    """Two clerks each put and get a key on three servers. The history must be linearizable."""
    await _race_on(await start_core_group(cluster, 3))


@scenario("drop", "delay", "duplicate", "crash", faults=1)
async def once(cluster: Cluster) -> None:
    """Two clerks of step 3 each append to a key on three servers. Each append must be applied once."""
    group = await start_core_group(cluster, 3, program=ONCE_SERVER)
    await group.wait_for_leader()
    first, second = await cluster.clients(2, "replicated/once.py:OnceClerk", servers=group.names)
    appends = (first.invoke("append", "x", "a"), second.invoke("append", "x", "b"))
    await within(OPERATION_TIMEOUT, asyncio.gather(*appends), "both appends return")
    await within(OPERATION_TIMEOUT, first.invoke("get", "x"), "the last get returns")
    with req.LINEARIZABLE.checking():
        assert_linearizable(cluster.history, KeyValue)


@scenario(*KINDS, faults=1, never_duplicate=["put"])
async def own_raft(cluster: Cluster) -> None:
    """Two clerks each put and get a key on three servers with your Raft. It must be linearizable."""
    await _race_on(await start_own(cluster, 3))


async def _race_on(group: Group) -> None:
    cluster = group.cluster
    sessions = await cluster.clients(2, CLERK, servers=group.names)
    first, second = (Clerk(cluster, session) for session in sessions)
    with no_faults(cluster):  # until there is a leader
        await first.get("x")
    await race(cluster, first, second)
    with req.LINEARIZABLE.checking():
        assert_linearizable(cluster.history, VersionedStore)
