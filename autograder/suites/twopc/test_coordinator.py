"""Step 2: your coordinator, with the test as its clients and participants."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from functools import partial

from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.operations.requests import DEPOSED
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.coordinator_monitor import RELEASE_LIMIT, SLACK
from autograder.suites.twopc.checks.ledger import DECISIONS, Transaction, focus
from autograder.suites.twopc.harness.nodes import keeps_sending, lose, wait_an_hour
from autograder.suites.twopc.harness.scripted_peers import (
    OUTCOMES,
    PROMPT,
    REPLY_LIMIT,
    SHAPES,
    ScriptedPeers,
    Shape,
    start,
)
from autograder.suites.twopc.scenarios.backlog import recover_backlog, restart_from_snapshot
from autograder.testkit import (
    GAPS,
    Cluster,
    First,
    Message,
    cases,
    enforces,
    hardening,
    pairwise,
    points,
    rules,
)

_ACKNOWLEDGMENTS = "commit_ok", "abort_ok"
_EVERYWHERE = {"alice": "1", "bob": "2", "zoe": "3"}
_ALL = Shape("", "ABZ")
_REPLICAS = 3
_RESTART = "the coordinator restarts from a snapshot"
_CROWD, _WAITING = 110, 35  # clients that finish a transaction, and clients that wait for a group


def _is_vote_of_b(message: Message) -> bool:
    return (message.type, message.src) == ("prepare_ok", "B1")


@points(2)
@enforces(6, 8)
async def test_unanimous_yes_commits(cluster: Cluster) -> None:
    """Each group is asked about its own keys, and the transaction commits if all of them vote yes."""
    peers = await start(cluster, replicas=_REPLICAS)
    shapes: dict[str, tuple[dict[str, int], dict[str, str]]] = {
        "one group": ({"alice": 1}, {"alice": "10"}),
        "two groups": ({"alice": 1, "bob": 2}, {"alice": "10", "bob": "20", "carol": "5"}),
        "three groups and no reads": ({}, _EVERYWHERE),
        "one group is only read": ({"zoe": 0}, {"alice": "10"}),
        "no writes": ({"alice": 3, "zoe": 0}, {}),
        "one key is only read": ({"bob": 0}, {}),
    }
    for checks, writes in cases(cluster, shapes):
        first = peers.new(checks=checks, writes=writes)
        await peers.run(first)
        peers.leader = peers.leader % _REPLICAS + 1
        await peers.run(peers.new(checks=checks, writes=writes, after=first))


@points(2)
@enforces(6, 8)
async def test_one_no_aborts(cluster: Cluster) -> None:
    """A single no vote aborts a transaction, and every group that voted yes receives the abort."""
    peers = await start(cluster)
    voters = {"A votes no": "A", "B votes no": "B", "Z votes no": "Z", "all vote no": "ABZ"}
    for no in cases(cluster, voters):
        await peers.run(peers.new(no, checks={"bob": 1, "zoe": 1}, writes={"alice": "1"}))
        for shape in cases(cluster, SHAPES):
            await peers.run(peers.new(no, shape=shape))


@points(3)
@enforces(6, 8)
async def test_missing_vote_aborts(cluster: Cluster) -> None:
    """If a vote never arrives, the transaction aborts, and the silent group receives the abort later."""
    peers = await start(cluster)
    silences = pairwise(
        {"A is silent": "A", "B is silent": "B", "every group is silent": "ABZ"},
        {"Prepare is lost": "prepare", "the vote is lost": "prepare_ok"},
        {"": False, "any other group votes no": True},
        {"": True, "the client sends only one Transact": False},
    )
    for silent, lost, others_refuse, retries in cases(cluster, silences):
        no = "ABZ".replace(silent, "") * others_refuse
        transactions = [peers.new(no, shape=shape) for shape in SHAPES.values()]
        with ExitStack() as outage:
            for group in silent:
                outage.enter_context(lose(cluster, group, lost))
                outage.enter_context(lose(cluster, group, *DECISIONS))
            if retries:
                await asyncio.gather(*(peers.outcome(each, REPLY_LIMIT) for each in transactions))
                await peers.monitor.must_release("the reply to the client", down=silent)
            else:
                await asyncio.gather(*map(peers.send_once, transactions))
                await peers.monitor.must_release("Transact", REPLY_LIMIT + RELEASE_LIMIT, silent)
            await asyncio.sleep(1.2)
        await peers.monitor.must_release("every group became reachable again")


@hardening(1)
@enforces(6)
async def test_slow_vote_is_awaited(cluster: Cluster) -> None:
    """A transaction is not aborted while its votes are less than a second late, even during recovery."""
    peers = await start(cluster, is_strict=True)
    slow: list[Transaction] = []
    with peers.delay_votes(slow):
        for _ in cluster.rounds(4):  # some of them meet the coordinator's periodic recovery
            slow.append(peers.new())
            await peers.outcome(slow[-1], REPLY_LIMIT)
        with lose(cluster, "Z", *DECISIONS):  # one client, whose first transaction stays open
            slow.append(peers.new(writes=_EVERYWHERE))
            await peers.outcome(slow[-1], REPLY_LIMIT)
            for _ in cluster.rounds(4):
                slow.append(peers.new(after=slow[-1]))
                await peers.outcome(slow[-1], REPLY_LIMIT)
    # Above, the handlers of a resent Transact disagree only by chance. Here they always do.
    await _no_after_commit(peers, peers.new())
    await asyncio.sleep(PROMPT)
    await peers.monitor.must_release("the last fault")
    await recover_backlog(peers, restart_from_snapshot, _RESTART, "Z")


@points(2)
@enforces(8)
@needs_virtual_time
async def test_decision_is_resent(cluster: Cluster) -> None:
    """The decision is resent until it is acknowledged, but neither the client nor other groups wait."""
    peers = await start(cluster, replicas=_REPLICAS)
    outages: dict[str, Callable[[], AbstractContextManager[object]]] = {
        "decisions to A are lost": partial(lose, cluster, "A", *DECISIONS),
        "A's acknowledgments are lost": partial(lose, cluster, "A", *_ACKNOWLEDGMENTS),
        "A loses its leader after voting": partial(_deposed_after_vote, peers),
    }
    for outage, no in cases(cluster, pairwise(outages, OUTCOMES)):
        with outage():
            shapes = [*SHAPES.values()] if outage is outages["decisions to A are lost"] else [_ALL]
            await _decide_without_a(peers, [peers.new(no, shape=shape) for shape in shapes])
            await asyncio.sleep(1.2)
            peers.leader = peers.leader % _REPLICAS + 1
        await peers.monitor.must_release("A became reachable again, with another leader")
    for _ in cases(cluster, {"A is unreachable for an hour": None}):
        with lose(cluster, "A", *DECISIONS):
            both = [peers.new(no) for no in OUTCOMES.values()]
            await _decide_without_a(peers, both)
            await _must_resend(peers, both, 24)
            await wait_an_hour(cluster, peers.coordinator.servers[0].member, steps=450)
            await _must_resend(peers, both, 12)
        await peers.monitor.must_release("A became reachable again")


async def _decide_without_a(peers: ScriptedPeers, transactions: list[Transaction]) -> None:
    await asyncio.gather(*(peers.outcome(each, PROMPT) for each in transactions))
    await peers.monitor.must_release("the reply to the client", PROMPT, down="A")


async def _must_resend(
    peers: ScriptedPeers, undelivered: list[Transaction], seconds: float
) -> None:
    """Require that some decision is resent to A. The others may wait in a queue behind it."""

    def last_sent() -> float:
        return max(each.last_sent.get("A", 0) for each in undelivered) / 1e6

    if not await keeps_sending(peers.cluster, last_sent, seconds, RELEASE_LIMIT + SLACK):
        raise req.DELIVERS.broken(
            f"the coordinator has sent no decision to A for {peers.cluster.now - last_sent():.1f} s, "
            f"although {undelivered[0]} is still open there; expected it to keep resending, so that A "
            f"gets the decision within {RELEASE_LIMIT:g} s whenever the outage ends",
            details=focus(undelivered[0]),
        )


@contextmanager
def _deposed_after_vote(peers: ScriptedPeers) -> Iterator[None]:
    peers.errors["A"] = DEPOSED
    peers.cluster.injected("A loses its leader after each vote, and rejects decisions")
    yield
    del peers.errors["A"]


@points(2)
@enforces(7)
@needs_virtual_time
async def test_duplicate_transact(cluster: Cluster) -> None:
    """A duplicate `Transact` gets the original's outcome whenever it arrives, and runs nothing again."""
    peers = await start(cluster)
    for no in cases(cluster, OUTCOMES):
        transaction = peers.new(no)
        with cluster.network.rule(rules.delay(0.02, 0.02), among={"B1"}):
            with lose(cluster, "A", *_ACKNOWLEDGMENTS):
                await peers.send_once(transaction)
                await peers.outcome(transaction, PROMPT)  # while the original waits for a vote
                await peers.outcome(transaction, PROMPT)  # while the decision is being delivered
            await peers.monitor.must_release("the last fault")
        await peers.run(peers.new())  # another client, with the same number
        with lose(cluster, "B", "prepare", *DECISIONS):  # the reply needs no group
            await peers.outcome(transaction, PROMPT)
        await _duplicate_earlier(peers, transaction, "" if no else "B")
    for no, shape in cases(cluster, pairwise(OUTCOMES, SHAPES)):
        await peers.run(transaction := peers.new(no, shape=shape))
        await peers.outcome(transaction, PROMPT)
    for _ in cases(cluster, {"the client's previous transaction is still open": None}):
        with lose(cluster, "Z", *DECISIONS):
            for no in OUTCOMES.values():
                await peers.outcome(earlier := peers.new("B" * (not no), shape=_ALL), PROMPT)
                await peers.outcome(peers.new(no, after=earlier), PROMPT)
            await asyncio.sleep(3)
            await peers.repeat_all()
        await peers.monitor.must_release("Z became reachable again")
        await peers.repeat_all()
    for _ in cases(cluster, {"after many other clients and an hour": None}):
        old = [peers.new(no) for no in OUTCOMES.values()]
        await asyncio.gather(*map(peers.run, old))
        for _ in cluster.rounds(_CROWD // 10):
            crowd = [peers.new(shape=Shape("", "Z")) for _ in range(10)]
            await asyncio.gather(*(peers.outcome(each, PROMPT) for each in crowd))
        await peers.monitor.must_release("the last reply")
        await wait_an_hour(cluster, peers.coordinator.servers[0].member)
        await asyncio.sleep(RELEASE_LIMIT)
        for transaction in old:
            await peers.outcome(transaction, PROMPT)


async def _duplicate_earlier(peers: ScriptedPeers, earlier: Transaction, no: str) -> None:
    """Send duplicates of a transaction while the client's next one runs, and after it has ended."""
    following = peers.new(no, after=earlier)
    with peers.delay_votes([following]):
        sent = peers.send(following)
        await asyncio.sleep(0.3)
        await peers.send_once(earlier)
        await peers.outcome(following, REPLY_LIMIT, sent)
    await peers.monitor.must_release("the last vote")
    await peers.send_once(earlier)
    await asyncio.sleep(RELEASE_LIMIT)
    await peers.outcome(following, PROMPT)
    await peers.monitor.must_release("a duplicate of an earlier transaction")


@points(2)
@enforces(7)
async def test_first_decision_wins(cluster: Cluster) -> None:
    """If two handlers of one transaction see different votes, only the first decision counts.

    A late vote or timeout does not affect the client's next transaction.
    """
    peers = await start(cluster)
    races = {
        "the last vote arrives just after the timeout": _vote_after_timeout,
        "a resent Prepare gets a no after the commit": _no_after_commit,
        "a handler times out after the client has moved on": _timeout_after_next,
        "a vote arrives during the client's next transaction": _vote_during_next,
    }
    for race in cases(cluster, races):
        for lost in cases(cluster, {"A acknowledges": False, "A's acknowledgment is lost": True}):
            with lose(cluster, "A", *_ACKNOWLEDGMENTS) if lost else nullcontext():
                latest = await race(peers, peers.new())
                await asyncio.sleep(2)
            await peers.outcome(latest, REPLY_LIMIT)
            await peers.monitor.must_release("the last fault")
    task_races = {
        "a Transact and its duplicate arrive together": _two_transacts,
        "the last vote and a duplicate Transact arrive together": _vote_and_transact,
        "the last vote arrives as the timeout expires": _vote_at_timeout,
    }
    for task_race, gap in cases(cluster, pairwise(task_races, GAPS)):
        await task_race(peers, transaction := peers.new(), gap)
        await peers.outcome(transaction, REPLY_LIMIT)
        await peers.monitor.must_release("the last fault")
    await asyncio.sleep(2)
    await peers.repeat_all()


async def _vote_after_timeout(peers: ScriptedPeers, transaction: Transaction) -> Transaction:
    cluster = peers.cluster
    with peers.hold_votes() as votes:
        sent = peers.send(transaction)
        with req.DECIDES.checking():
            await cluster.until(
                lambda: transaction in peers.monitor.decisions,
                REPLY_LIMIT + SLACK,
                lambda: f"the coordinator decides {transaction} without B's vote",
            )
    votes.release()
    await peers.outcome(transaction, REPLY_LIMIT, sent)
    return transaction


async def _no_after_commit(peers: ScriptedPeers, transaction: Transaction) -> Transaction:
    with peers.cluster.network.rule(First(1, _is_vote_of_b), what="B's first vote is lost"):
        await peers.send_once(transaction)
        await asyncio.sleep(0.1)
        await peers.outcome(transaction, REPLY_LIMIT)
    return transaction


async def _timeout_after_next(peers: ScriptedPeers, transaction: Transaction) -> Transaction:
    """Commit through a second handler, and let the first time out during the next transaction."""
    await _no_after_commit(peers, transaction)
    with peers.lose([transaction], "B", ["prepare"], f"each Prepare of {transaction} to B is lost"):
        await asyncio.sleep(0.3)
        following = peers.new(after=transaction)
        with peers.delay_votes([following]):
            await peers.outcome(following, REPLY_LIMIT)
    return following


async def _vote_during_next(peers: ScriptedPeers, transaction: Transaction) -> Transaction:
    """Deliver a yes vote on an aborted transaction while the next one lacks the same group's vote."""
    with peers.hold_votes() as votes:
        await peers.outcome(transaction, REPLY_LIMIT)
    following = peers.new(after=transaction)
    with peers.lose(
        [following], "B", ["prepare"], "each Prepare of the next transaction to B is lost"
    ):
        sent = peers.send(following)
        await asyncio.sleep(0.02)
        votes.release()
        await peers.outcome(following, REPLY_LIMIT, sent)
    return following


async def _two_transacts(peers: ScriptedPeers, transaction: Transaction, gap: int) -> None:
    cluster = peers.cluster
    with cluster.network.rule(First(1, _is_vote_of_b), what="B's first vote is lost"):
        async with cluster.one_step(peers.coordinator.servers[0].member, gap):
            await peers.send_once(transaction)
            await peers.send_once(transaction)
        await asyncio.sleep(0.3)  # a second handler resends its `Prepare`, and gets a no


async def _vote_and_transact(peers: ScriptedPeers, transaction: Transaction, gap: int) -> None:
    cluster = peers.cluster
    with peers.hold_votes() as votes:
        await peers.send_once(transaction)
        with req.ASKS.checking():
            await votes.wait(REPLY_LIMIT, f"the coordinator sends Prepare for {transaction} to B")
    with cluster.network.rule(First(1, _is_vote_of_b), what="B's next vote is lost"):
        async with cluster.one_step(peers.coordinator.servers[0].member, gap):
            votes.release()
            await peers.send_once(transaction)
        await asyncio.sleep(0.3)


async def _vote_at_timeout(peers: ScriptedPeers, transaction: Transaction, gap: int) -> None:
    cluster = peers.cluster
    with peers.hold_votes() as votes:
        await peers.send_once(transaction)
        with req.ASKS.checking():
            await votes.wait(REPLY_LIMIT, f"the coordinator sends Prepare for {transaction} to B")
        await asyncio.sleep(0.95)
    async with cluster.one_step(peers.coordinator.servers[0].member, gap):
        await asyncio.sleep(0.1)
        votes.release(*votes.messages[-1:])


@points(1)
@enforces(6, 8)
async def test_transactions_are_independent(cluster: Cluster) -> None:
    """Transactions that wait for an unreachable group do not delay those at other groups."""
    peers = await start(cluster)
    with lose(cluster, "B", "prepare", *DECISIONS):
        waiting = [peers.new(shape=Shape("", "B" if n > 2 else "AB")) for n in range(_WAITING)]
        await asyncio.gather(*map(peers.send_once, waiting))
        previous = None
        for _ in cluster.rounds(4):
            previous = latest = peers.new(writes={"alice": "1", "zoe": "2"}, after=previous)
            await peers.outcome(latest, PROMPT)
            what = f"A and Z receive the decision on {latest} while B is unreachable"
            with req.DELIVERS.checking(details=focus(latest)):
                await cluster.until(lambda: not latest.waiting, PROMPT + SLACK, what)  # noqa: B023
            await asyncio.sleep(0.6)
    await peers.monitor.must_release("B became reachable again")


@hardening(1)
@enforces(6)
async def test_no_needless_messages(cluster: Cluster) -> None:
    """A group receives only the writes and decisions that concern its keys, even during recovery."""
    peers = await start(cluster, is_strict=True)
    for no, shape in cases(cluster, pairwise(OUTCOMES, SHAPES)):
        await peers.run(transaction := peers.new(no, shape=shape))
        await peers.outcome(transaction, PROMPT)
    for _ in cases(cluster, {"B's vote is lost": None}):
        with lose(cluster, "B", "prepare_ok"):
            await peers.outcome(peers.new(), REPLY_LIMIT)
        await peers.monitor.must_release("the reply to the client")
    await recover_backlog(peers, restart_from_snapshot, _RESTART, "Z")
    await peers.run(peers.new())


@hardening(1)
@enforces(6, 7)
async def test_unusual_transactions(cluster: Cluster) -> None:
    """A transaction commits even if it has no keys, unusual strings, or an ID that resembles another."""
    peers = await start(cluster)
    shapes: dict[str, tuple[dict[str, int], dict[str, str]]] = {
        "no keys": ({}, {}),
        "unusual keys and values": ({"": 0, "Bob": 1}, {"": "", 'b/1 "é"\n': "", "é": "0"}),
    }
    for checks, writes in cases(cluster, shapes):
        await peers.run(transaction := peers.new(checks=checks, writes=writes))
        await peers.outcome(transaction, PROMPT)
    twins = [peers.with_id(*id, {}, _EVERYWHERE) for id in (("d1", 11), ("d11", 1))]
    await asyncio.gather(*map(peers.run, twins))  # without a separator, their IDs would be equal
