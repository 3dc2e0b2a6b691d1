"""Step 2: the whole store, with conflicts and with lost messages."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Sequence
from random import Random
from typing import TypeVar

from autograder.base.error_codes import error_name
from autograder.suites.support.own_layers.repeats import on_own_layers
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.ledger import COORDINATOR, DECISIONS
from autograder.suites.twopc.harness.deployment import Deployment, deploy, read
from autograder.suites.twopc.harness.nodes import INVARIANTS, lose
from autograder.testkit import Cluster, Message, Session, cases, enforces, points, rules
from labs.node import RPCError

ResultT = TypeVar("ResultT")

_ACCOUNTS = ["alice", "bob", "zoe"]
_BANK_LIMIT = 600.0  # seconds for all of a client's transfers, including their retries
# Seconds between two transactions without faults: enough for a slow release and a get that backs off.
_STALL_LIMIT = 25.0
_CHECK_INTERVAL = 3.0  # seconds


@points(1)
@enforces(section=INVARIANTS)
async def test_lone_client_commits(cluster: Cluster) -> None:
    """Without conflicts or faults, every transaction commits."""
    store = await deploy(cluster, clients=1, lenient=True)
    shapes = {
        "one group": store.append("alice", "amy"),
        "two groups": store.append("alice", "bob"),
        "three groups": read("alice") + store.append("bob", "zoe"),
        "no writes": read("bob", "zoe"),
    }
    for steps in cases(cluster, shapes):
        await store.must_commit(store.clients[0], steps, "no other transaction is running")
        await store.monitor.must_release("the last vote")
    await store.check()


@points(2)
@enforces(1)
@enforces(section=INVARIANTS)
async def test_conflicting_transactions(cluster: Cluster) -> None:
    """Two transactions that reach their groups in opposite orders neither deadlock nor both commit."""
    store = await deploy(cluster, lenient=True)
    pairs = {
        "both update one key": (store.append("bob"), store.append("bob")),
        "both update two keys": (store.append("alice", "bob"), store.append("bob", "alice")),
        "each reads the key that the other updates": (
            read("alice") + store.append("bob"),
            read("bob") + store.append("alice"),
        ),
    }
    for pair in cases(cluster, pairs):
        with cluster.network.rule(_crosswise(store), what="Prepares cross, and decisions are late"):
            with cluster.network.hold(lambda message: message.type == "transact") as requests:
                both = [*map(store.begin, store.clients, pair)]
                with req.ENDS.checking():
                    await cluster.until(
                        lambda: len({sent.src for sent in requests.messages}) == len(both),  # noqa: B023
                        10,
                        "both clerks read their keys and send Transact",
                    )
            requests.release()
            for client, transaction in zip(store.clients, both, strict=True):
                await store.end(transaction, f"{client}'s transaction")
        await store.monitor.must_release("the last fault")
    await store.check()


def _crosswise(store: Deployment) -> rules.Rule:
    """Return a rule that delays the first client's `Prepare` to B, the second's to A, and decisions."""
    slow_groups: dict[str, str] = {}  # by the name of the clerk

    def rule(message: Message, random: Random) -> Sequence[float]:
        if (sighting := store.monitor.ledger.about(message)) is None:
            return rules.PASS
        clerk = sighting.transaction.client
        if message.type == "transact":
            slow_groups[clerk] = "B" if message.src == store.clients[0].member.id else "A"
        if message.type == "prepare" and sighting.group == slow_groups.get(clerk):
            return (0.05,)
        return (0.1,) if message.type in DECISIONS else rules.PASS

    return rule


@points(2)
@enforces(2)
@enforces(section=INVARIANTS)
async def test_read_after_commit(cluster: Cluster) -> None:
    """A get that begins after a commit has returned sees its write, even if `Commit` is late."""
    store = await deploy(cluster, lenient=True)
    writer, reader = store.clients
    with lose(cluster, "B", "commit"):
        await store.must_commit(writer, store.append("alice", "bob"), "both groups can vote")
        reading = store.begin(reader, read("bob"))
        await asyncio.sleep(2)
    await store.end(reading, f"{reader}'s get")
    await store.check()


@points(2)
@enforces(7, 8, 9)
@enforces(section=INVARIANTS)
async def test_each_message_is_lost(cluster: Cluster) -> None:
    """A transaction is atomic, and its clerk learns the outcome, whichever message is lost."""
    store = await deploy(cluster, clients=1, lenient=True)
    losses = {
        "Transact": (COORDINATOR, "transact"),
        "Prepare": ("B", "prepare"),
        "the vote": ("B", "prepare_ok"),
        "the vote and the Abort": ("B", "prepare_ok", "abort"),
        "Commit": ("B", "commit"),
        "the acknowledgment": ("B", "commit_ok"),
        "the outcome": (COORDINATOR, "transact_ok"),
    }
    for loss in cases(cluster, {f"losing {name}": loss for name, loss in losses.items()}):
        with lose(cluster, *loss):
            transaction = store.begin(store.clients[0], store.append("alice", "bob"))
            await asyncio.sleep(3)
        await store.end(transaction, "the transaction")
        await store.monitor.must_release("the last fault")
    await store.check()


@points(3)
@enforces(section=INVARIANTS)
async def test_unreliable_network(cluster: Cluster) -> None:
    """Concurrent transactions are strictly serializable while messages are lost, late and duplicated."""
    store = await deploy(cluster, clients=4, lenient=True)
    cluster.network.unreliable()
    cluster.network.rule(rules.duplicate(0.1, 1.0))
    await store.run_concurrently(10)
    await store.check()


@points(1)
@enforces(section=INVARIANTS)
async def test_bank(cluster: Cluster) -> None:
    """Concurrent transfers are each applied once, and no audit sees money appear or vanish."""
    store = await deploy(cluster, clients=3, lenient=True)
    expected = dict.fromkeys(_ACCOUNTS, 0)

    async def audit(client: Session) -> dict[str, int]:
        balances: dict[str, int] = await client.invoke("balances", _ACCOUNTS, type=dict[str, int])
        if sum(balances.values()) != 0:
            raise req.SERIALIZABLE.broken(
                f"{client} read the balances {balances!r:.200} in one transaction; expected a total of "
                "0, because transfers only move money",
                involved=[client.id],
            )
        return balances

    async def run_client(client: Session) -> None:
        for _ in cluster.rounds(3):
            source, target = cluster.random.sample(_ACCOUNTS, 2)
            amount = cluster.random.randint(1, 99)
            await client.invoke("transfer", source, target, amount)
            expected[source] -= amount
            expected[target] += amount
            await audit(client)

    try:
        work = asyncio.gather(*map(run_client, store.clients))
        await _complete(store, work, "each client completes three transfers and audits")
        final = await _complete(store, audit(store.clients[0]), "the last audit completes")
    except RPCError as error:
        raise req.ENDS.broken(
            f"a clerk raised {error_name(error.code)} ({error.text:.200}); expected only "
            "TransactionConflict, and only from commit"
        ) from None
    if final != expected:
        raise req.SERIALIZABLE.broken(
            f"the final balances are {final!r:.200}; expected {expected}, the sum of all transfers"
        )


async def _complete(store: Deployment, work: Awaitable[ResultT], what: str) -> ResultT:
    """Await work that retries conflicts, but fail early if a lock has leaked."""
    task, end = asyncio.ensure_future(work), store.cluster.now + _BANK_LIMIT
    count, since = 0, store.cluster.now  # of transactions, and the time since which it is the same
    while store.cluster.now < end:
        await asyncio.wait([task], timeout=_CHECK_INTERVAL)
        if task.done():
            return task.result()
        if count < len(store.monitor.ledger.transactions):
            count, since = len(store.monitor.ledger.transactions), store.cluster.now
        elif store.cluster.now - since >= _STALL_LIMIT + store.monitor.slack:
            raise req.ENDS.broken(
                f"no client sent a new Transact for {store.cluster.now - since:.0f} s, although "
                f"there is no fault and no group awaits a decision; expected: {what}"
            )
        await store.monitor.must_release(f"a check at {store.cluster.now:.0f} s")
    raise req.ENDS.broken(f"timed out after {_BANK_LIMIT:g} s; expected: {what}")


test_lone_client_commits_on_own_layers = on_own_layers(test_lone_client_commits)
test_conflicting_transactions_on_own_layers = on_own_layers(test_conflicting_transactions)
test_read_after_commit_on_own_layers = on_own_layers(test_read_after_commit)
test_each_message_is_lost_on_own_layers = on_own_layers(test_each_message_is_lost)
test_unreliable_network_on_own_layers = on_own_layers(test_unreliable_network)
test_bank_on_own_layers = on_own_layers(test_bank)
