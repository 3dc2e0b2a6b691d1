"""The scenarios of this lab for `autograder explore`."""

from __future__ import annotations

from collections.abc import Awaitable, Mapping

from autograder.suites.twopc.harness.deployment import END_LIMIT, Deployment, deploy, read
from autograder.testkit import Cluster, First, Session, no_faults, scenario


@scenario("drop", "delay", "duplicate", "crash", faults=1)
async def two_transactions(cluster: Cluster) -> None:
    """Two transactions compete for a key. They must be serializable and leave no locks behind."""
    with no_faults(cluster):
        store = await deploy(cluster, lenient=True)
    keys = zip(store.clients, ("bob", "zoe"), strict=True)
    running = {client: store.begin(client, store.append("alice", key)) for client, key in keys}
    await _finish(store, running)
    with no_faults(cluster):
        await store.check()


@scenario("drop", "delay", "duplicate", "crash", faults=1, never_duplicate=["get"], downtime=1.5)
async def overtaking(cluster: Cluster) -> None:
    """Two transactions each read the key that the other writes, and one overtakes an earlier Commit.

    A crashed server is down for 1.5 s, so its vote can be missing.
    """
    with no_faults(cluster):
        store = await deploy(cluster, lenient=True)
        first, second = store.clients
        slow = First(1, lambda message: message.type == "commit")
        cluster.network.rule(slow, what="the first Commit is lost")
        await store.must_commit(first, store.append("alice"), "no other transaction is running")
    running = {
        first: store.begin(first, read("amy") + store.append("bob")),
        second: store.begin(second, read("bob") + store.append("amy")),
    }
    await _finish(store, running)
    with no_faults(cluster):
        await store.wait_for_leaders()
        why = "every earlier transaction has finished and must hold no locks"
        await store.must_commit(first, store.append("alice", "amy", "bob"), why)
    store.check_history()


async def _finish(store: Deployment, running: Mapping[Session, Awaitable[bool]]) -> None:
    for client, transaction in running.items():
        await store.end(transaction, f"{client}'s transaction")
    await store.monitor.must_release("the last transaction", END_LIMIT)
