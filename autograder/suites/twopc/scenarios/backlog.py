"""The recovery of many transactions at once, while one group is down and new transactions arrive."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, ExitStack, asynccontextmanager
from enum import Enum

from autograder.suites.twopc.checks.coordinator_monitor import RELEASE_LIMIT
from autograder.suites.twopc.checks.ledger import DECISIONS, GROUPS, Transaction
from autograder.suites.twopc.harness.group import CATCH_UP
from autograder.suites.twopc.harness.nodes import HOUR, lose
from autograder.suites.twopc.harness.scripted_peers import (
    OUTCOMES,
    PROMPT,
    REPLY_LIMIT,
    SHAPES,
    UPDATE,
    ScriptedPeers,
    Shape,
)
from autograder.suites.twopc.scenarios.crash_points import strand_by_reelection
from autograder.testkit import InstalledRule, cases, pairwise

# A context manager at the end of whose block another process or server takes over.
Takeover = Callable[[ScriptedPeers], AbstractAsyncContextManager[None]]
_STREAM = 13  # new transactions of almost a second each, which outlast the limit for recovery


class _Stage(Enum):
    """The progress of a transaction at the takeover."""

    UNDECIDED = "one group's vote is lost"
    UNDELIVERED = "the decision is lost"
    HALF_DELIVERED = "the decision to one group is lost"
    FINISHED = "nothing is lost"


class _Past(Enum):
    """The client's previous transaction, which has the opposite outcome."""

    NONE = "there is none"
    OPEN = "the decision is lost while the client goes on"
    OVERTAKEN = "the decision is lost until the client has gone on"


_BACKLOG = pairwise(
    {stage.name: stage for stage in _Stage},
    {f"previous {past.name}": past for past in _Past},
    dict([*SHAPES.items()][:4]),
    OUTCOMES,
).values()


@asynccontextmanager
async def restart_twice(peers: ScriptedPeers) -> AsyncIterator[None]:
    """Restart the coordinator after an hour, and again as soon as its recovery sends a message."""
    yield
    cluster, [server] = peers.cluster, peers.coordinator.servers
    await peers.coordinator.crash(server)
    cluster.allow(cluster.now + 2 * HOUR)
    await asyncio.sleep(HOUR * cluster.engine.virtual)
    crashed = cluster.crash_sending(server.member, lambda message: True)
    await peers.coordinator.restart(server)
    await asyncio.wait([crashed], timeout=RELEASE_LIMIT)
    crashed.cancel()
    await peers.coordinator.restart_all()


@asynccontextmanager
async def restart_from_snapshot(peers: ScriptedPeers) -> AsyncIterator[None]:
    """Restart the coordinator from a snapshot, and at once from a snapshot of the restored state."""
    yield
    await peers.coordinator.restart_from_snapshot()
    await peers.outcome(peers.new(shape=Shape("", "B")), REPLY_LIMIT)  # an entry to compact
    await peers.coordinator.restart_from_snapshot()


@asynccontextmanager
async def crash_leader(peers: ScriptedPeers) -> AsyncIterator[None]:
    """Crash the leader for good."""
    yield
    await peers.coordinator.crash(await peers.coordinator.wait_for_leader())
    await peers.coordinator.wait_until_led()


@asynccontextmanager
async def elect_from_snapshot(peers: ScriptedPeers) -> AsyncIterator[None]:
    """Cut off a follower that knows of an undecided transaction, and elect it after a snapshot."""
    group, transaction = peers.coordinator, peers.new()
    with peers.delay_votes([transaction]):
        sent = peers.send(transaction)
        await asyncio.sleep(2 * CATCH_UP)
        group.cut_off(behind := group.follower)
        await peers.outcome(transaction, REPLY_LIMIT, sent)
    await peers.monitor.must_release("the last vote")
    yield
    await group.install_snapshot()
    old = await group.wait_for_leader()
    await group.elect(behind)
    await group.restart(old)  # otherwise it would go on delivering decisions


async def recover_backlog(peers: ScriptedPeers, takeover: Takeover, label: str, down: str) -> None:
    """Leave transactions at every stage, and require that each one finishes after a takeover.

    Args:
        peers: The coordinator and its scripted peers.
        takeover: The failure.
        label: Its description.
        down: The group that is unreachable meanwhile: "A" or "Z", the first or the last in sorted order.
    """
    up = "AZ".replace(down, "")
    for _ in cases(peers.cluster, {f"many transactions are open; {label}": None}):
        with ExitStack() as outage, ExitStack() as losses:
            async with takeover(peers):
                await _wait_for_group(peers, down, outage, losses)
                await _build_backlog(peers, up, losses)
            losses.close()
            await asyncio.gather(
                peers.monitor.must_release("the coordinator had a leader again", down=down),
                _stream(peers, _at(UPDATE, up)),
            )
            if len(peers.coordinator.servers) > 1:  # recovery may still be busy with that group
                await strand_by_reelection(peers, _at(UPDATE, up), down)
        await peers.monitor.must_release(f"{down} became reachable again")
        await peers.repeat_all()


def _at(shape: Shape, group: str) -> Shape:
    """Return a shape with this group in the place of A."""
    return Shape(*(groups.replace("A", group) for groups in shape))


async def _wait_for_group(
    peers: ScriptedPeers, down: str, outage: ExitStack, losses: ExitStack
) -> None:
    """Decide the oldest transactions. B misses the decisions for now, and `down` for longer."""
    oldest = [peers.new(no, shape=Shape("", f"B{down}")) for no in ("", down, "B")]
    outage.enter_context(lose(peers.cluster, down, *DECISIONS))
    losses.enter_context(peers.lose(oldest, "B", DECISIONS, "the first decisions to B are lost"))
    await asyncio.gather(*(peers.outcome(each, PROMPT) for each in oldest))
    outage.enter_context(lose(peers.cluster, down, "prepare"))


async def _build_backlog(peers: ScriptedPeers, up: str, losses: ExitStack) -> None:
    """Bring each transaction to its stage at `up` and B. It stays there until `losses` is closed."""
    at: dict[_Stage | _Past, list[Transaction]] = {each: [] for each in (*_Stage, *_Past)}

    def lose_for(state: _Stage | _Past, groups: str, *types: str) -> InstalledRule:
        what = f"for some transactions, {state.value}"
        return losses.enter_context(peers.lose(at[state], groups, types, what))

    lose_for(_Stage.UNDECIDED, up, "prepare_ok", *DECISIONS)
    lose_for(_Stage.UNDELIVERED, GROUPS, *DECISIONS)
    lose_for(_Stage.HALF_DELIVERED, up, *DECISIONS)
    lose_for(_Past.OPEN, GROUPS, *DECISIONS)
    overtaking = lose_for(_Past.OVERTAKEN, GROUPS, *DECISIONS)
    for stage, past, shape, no in _BACKLOG:
        previous = None
        if past is not _Past.NONE:
            at[past].append(previous := peers.new("" if no else "B", shape=_at(UPDATE, up)))
        at[stage].append(peers.new(no, after=previous, shape=_at(shape, up)))
    decided = [*at[_Stage.UNDELIVERED], *at[_Stage.HALF_DELIVERED], *at[_Stage.FINISHED]]
    for batch in ([*at[_Past.OPEN], *at[_Past.OVERTAKEN]], decided):
        await asyncio.gather(*(peers.outcome(each, PROMPT) for each in batch))
    for transaction in (peers.new(shape=Shape("", GROUPS)), *at[_Stage.UNDECIDED]):
        await peers.send_once(transaction)
    overtaking.remove()
    await asyncio.sleep(0.3)  # `Ask` resends the overtaken decisions


async def _stream(peers: ScriptedPeers, shape: Shape) -> None:
    """Keep one new transaction open at all times. Recovery must neither abort it nor wait for it."""
    stream: list[Transaction] = []
    with peers.delay_votes(stream):
        for _ in range(_STREAM):
            stream.append(peers.new(after=stream[-1] if stream else None, shape=shape))
            await peers.outcome(stream[-1], REPLY_LIMIT)
