"""Failures of the coordinator's leader at each point of one transaction."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from typing import NamedTuple

from autograder.cluster.runner.deadlines import wait_at_most
from autograder.suites.support.groups.fake_raft import Server
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.coordinator_monitor import RELEASE_LIMIT
from autograder.suites.twopc.checks.ledger import DECISIONS, Transaction
from autograder.suites.twopc.harness.nodes import lose
from autograder.suites.twopc.harness.scripted_peers import (
    OUTCOMES,
    REPLY_LIMIT,
    SHAPES,
    ScriptedPeers,
    Shape,
)
from autograder.testkit import Event, Message, cases, pairwise

_REPLICATION = 0.003  # seconds in which the fake log commits an entry
_OLDER = 10  # transactions that a sweep handles first; a commit can finish in that time
_SETTLING = 2.5  # seconds after a failure in which recovery usually acts


class CrashPoint(NamedTuple):
    """A moment at which the leader fails.

    Attributes:
        fits: A predicate that selects a message of the transaction.
        entry_commits: None if the leader fails as that message is sent. Otherwise it fails as it
            appends its next log entry, and this is whether the entry commits nevertheless.
    """

    fits: Callable[[Message, Transaction], bool]
    entry_commits: bool | None = None


def _is_last_vote(message: Message, transaction: Transaction) -> bool:
    votes = transaction.votes
    is_last = len(votes) == len(transaction.groups) or not all(votes.values())
    return message.type == "prepare_ok" and is_last


def _is(*types: str) -> Callable[[Message, Transaction], bool]:
    return lambda message, _: message.type in types


_DECISION_IS_LOST = CrashPoint(_is_last_vote, entry_commits=False)
CRASH_POINTS = {
    "it fails after the first Prepare": CrashPoint(_is("prepare")),
    "it fails before the last vote arrives": CrashPoint(_is_last_vote),
    "it fails after the first Commit or Abort": CrashPoint(_is(*DECISIONS)),
    "it fails after the reply to the client": CrashPoint(_is("transact_ok")),
    "its first log entry after the Transact is lost": CrashPoint(_is("transact"), False),
    "its first log entry after the Transact commits as it fails": CrashPoint(_is("transact"), True),
    "its first log entry after the last vote is lost": _DECISION_IS_LOST,
    "its first log entry after the last vote commits as it fails": CrashPoint(_is_last_vote, True),
    "its first log entry after an acknowledgment commits as it fails": CrashPoint(
        _is("commit_ok", "abort_ok"), True
    ),
}


class Failure(NamedTuple):
    """A way in which the leader fails.

    Attributes:
        crashes: Whether it crashes. Otherwise it loses its majority.
        recovery: A context manager in whose block the coordinator has a leader again.
    """

    crashes: bool
    recovery: Callable[[ScriptedPeers, Server], AbstractAsyncContextManager[None]]


@asynccontextmanager
async def _restart(peers: ScriptedPeers, leader: Server) -> AsyncIterator[None]:
    await peers.coordinator.restart_all()
    yield


@asynccontextmanager
async def _stay_down(peers: ScriptedPeers, leader: Server) -> AsyncIterator[None]:
    await peers.coordinator.wait_until_led()
    yield
    await peers.coordinator.restart(leader)


@asynccontextmanager
async def _stay_cut_off(peers: ScriptedPeers, leader: Server) -> AsyncIterator[None]:
    with peers.cluster.network.isolate(leader.id):
        await peers.coordinator.wait_until_led()
        yield
    peers.coordinator.heal()


def _must_run(server: Server) -> None:
    if not server.member.running:
        raise req.KEEPS_RUNNING.broken(
            f"{server.id} exited when it lost its leadership; expected `main` never to end, even if "
            "`Log.submit` raises an error",
            at_fault=server.id,
        )


def _lead_again(outage: float) -> Failure:
    @asynccontextmanager
    async def recovery(peers: ScriptedPeers, leader: Server) -> AsyncIterator[None]:
        group = peers.coordinator
        with group.split_off(*(server for server in group.servers if server is not leader)):
            await asyncio.sleep(outage)
            group.successor = leader
        group.heal()
        _must_run(leader)
        await group.wait_until_led()
        _must_run(leader)
        group.successor = None
        yield

    return Failure(crashes=False, recovery=recovery)


RESTART = {"the coordinator crashes and restarts": Failure(True, _restart)}
CRASH = {"the leader crashes and stays down": Failure(True, _stay_down)}
CUT_OFF = {"the leader is cut off": Failure(False, _stay_cut_off)}
REELECTION = {"the leader loses its majority and is reelected at once": _lead_again(0)}
_LATE_REELECTION = {"the leader loses its majority and is reelected after 3 s": _lead_again(3)}


async def _reach(
    peers: ScriptedPeers, transaction: Transaction, point: CrashPoint, strike: Callable[[], None]
) -> bool:
    """Call `strike` at this point of a transaction. Return False if the design has no such point."""
    leader = await peers.coordinator.wait_for_leader()
    reached = asyncio.Event()
    entries: int | None = None  # the number that the leader had appended when the message was sent

    def watch(event: Event) -> None:
        nonlocal entries
        if entries is None and event.kind == "send" and (message := event.message):
            about = peers.monitor.ledger.about(message)
            if about and about.transaction is transaction and point.fits(message, transaction):
                entries = len(leader.appended)
        if entries is None or reached.is_set():
            return
        if point.entry_commits is None or len(leader.appended) > entries:
            reached.set()
            strike()

    peers.cluster.trace.watchers.append(watch)
    await wait_at_most(reached, REPLY_LIMIT)
    peers.cluster.trace.watchers.remove(watch)
    return reached.is_set()


async def _fail_at(
    peers: ScriptedPeers, leader: Server, transaction: Transaction, point: CrashPoint, crashes: bool
) -> None:
    """Make the leader fail at this point of a transaction, or later if its design has no such point."""

    def fail() -> None:
        peers.monitor.note_interruption()
        if crashes:
            peers.cluster.terminate(leader.member, "crash")
        elif peers.coordinator.absent is None:
            peers.coordinator.cut_off(leader)

    if not point.entry_commits:
        await _reach(peers, transaction, point, fail)
    elif await _reach(peers, transaction, point, lambda: None):
        peers.monitor.note_interruption()
        if crashes:
            await peers.cluster.pause(leader.member)
        else:  # `submit` raises `Deposed`
            await leader.order(("follow", leader.appended[-1].term + 1))
        await asyncio.sleep(_REPLICATION)
    fail()


async def crash_everywhere(
    peers: ScriptedPeers, failures: Mapping[str, Failure], *, client_retries: bool
) -> None:
    """Make the leader fail at each point of a transaction, which must still finish with one decision."""
    shapes = dict([*SHAPES.items()][:2])
    combinations = pairwise(failures, CRASH_POINTS, OUTCOMES, shapes)
    for failure, point, no, shape in cases(peers.cluster, combinations):
        await _fail_once(peers, peers.new(no, shape=shape), failure, point, client_retries)
    await asyncio.sleep(RELEASE_LIMIT)


async def silence_after_restart(peers: ScriptedPeers, *, client_retries: bool) -> None:
    """Crash the coordinator once all groups are prepared, and keep one of them from voting again.

    A recovery that repeats phase 1 may then stop early, but every group still needs the decision.
    """
    label = "the coordinator restarts before the last vote arrives, and {} cannot vote again"
    for silent in cases(peers.cluster, {label.format(group): group for group in "AZ"}):
        leader = await peers.coordinator.wait_for_leader()
        sent = peers.send(transaction := peers.new(shape=Shape("", "ABZ")))
        await _fail_at(peers, leader, transaction, CrashPoint(_is_last_vote), crashes=True)
        sent.cancel()
        with lose(peers.cluster, silent, "prepare"):
            await peers.coordinator.restart_all()
            if client_retries:
                await peers.send_once(transaction)
            await peers.monitor.must_release("the restart", REPLY_LIMIT + RELEASE_LIMIT)


async def strand_by_reelection(peers: ScriptedPeers, shape: Shape, down: str) -> None:
    """Let a leader lose a decision with its term, and require that it recovers in its next term."""
    for failure in cases(peers.cluster, REELECTION | _LATE_REELECTION):
        await _fail_once(
            peers,
            peers.new(shape=shape),
            failure,
            _DECISION_IS_LOST,
            client_retries=False,
            down=down,
        )


async def _fail_once(
    peers: ScriptedPeers,
    transaction: Transaction,
    failure: Failure,
    point: CrashPoint,
    client_retries: bool,
    down: str = "",
) -> None:
    cluster, leader = peers.cluster, await peers.coordinator.wait_for_leader()
    sent = peers.send(transaction)
    await _fail_at(peers, leader, transaction, point, failure.crashes)
    sent.cancel()
    async with failure.recovery(peers, leader):
        settled = cluster.now + _SETTLING
        if client_retries:
            peers.send_to_others(transaction)
            await peers.outcome(transaction, REPLY_LIMIT)
        await peers.monitor.must_release("the coordinator had a leader again", down=down)
        await asyncio.sleep(settled - cluster.now)  # recovery must not change the decision
        await peers.outcome(transaction, REPLY_LIMIT)  # a delayed duplicate
        await peers.monitor.must_release("a delayed duplicate of its Transact", down=down)


async def depose_during_recovery(peers: ScriptedPeers) -> None:
    """Strand a transaction, and make the leader lose one of the next entries with another term."""
    cluster, group = peers.cluster, peers.coordinator
    reelection = _lead_again(0).recovery
    label = "a reelected leader loses its log entry number {} and is reelected again"
    for number in cases(cluster, {label.format(n): n for n in range(1, 5)}):
        leader, transaction = await group.wait_for_leader(), peers.new()
        sent = peers.send(transaction)
        await _fail_at(peers, leader, transaction, _DECISION_IS_LOST, crashes=False)
        sent.cancel()
        async with reelection(peers, leader):
            await _cut_off_at_entry(peers, leader, len(leader.appended) + number)
        async with reelection(peers, leader):
            await peers.monitor.must_release("the coordinator had a leader again")


async def _cut_off_at_entry(peers: ScriptedPeers, leader: Server, number: int) -> None:
    """Cut the leader off as it appends this entry, or later if it appends too few."""
    appended = asyncio.Event()

    def watch() -> None:
        if len(leader.appended) >= number and not appended.is_set():
            appended.set()
            peers.coordinator.cut_off(leader)

    leader.watchers.append(watch)
    await wait_at_most(appended, RELEASE_LIMIT)
    leader.watchers.remove(watch)
    if not appended.is_set():
        peers.coordinator.cut_off(leader)


async def vote_during_recovery(peers: ScriptedPeers) -> None:
    """Let a retry receive its last vote just as recovery examines the log.

    The vote is held until the leader appends an entry, so one of the delays meets each periodic sweep.
    """
    cluster, [server] = peers.cluster, peers.coordinator.servers
    label = "the client retries {} s after a restart, and the last vote arrives during recovery"
    for delay in cases(cluster, {label.format(each): each for each in (0.0, 0.6, 1.2, 1.8)}):
        older = [peers.new(shape=Shape("", "B")) for _ in range(_OLDER)]
        transaction = peers.new()
        with lose(cluster, "B", "prepare_ok"):
            await asyncio.gather(*map(peers.send_once, older))
            await peers.send_once(transaction)
            await asyncio.sleep(0.1)
            await peers.coordinator.restart_all()
            await asyncio.sleep(delay)
        with peers.hold_votes() as votes:
            await peers.send_once(transaction)
            await asyncio.sleep(0.02)
            appended = asyncio.Event()
            server.watchers.append(appended.set)
            await wait_at_most(appended, 0.9)
            server.watchers.remove(appended.set)
        votes.release()
        await peers.outcome(transaction, REPLY_LIMIT)
        await peers.monitor.must_release("the last vote")
