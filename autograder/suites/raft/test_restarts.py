"""Whole groups whose servers crash and restart (§5.4)."""

from __future__ import annotations

import asyncio
import enum
from contextlib import ExitStack

from autograder.suites.raft.harness.group import INVARIANTS, Group, ids, start
from autograder.suites.raft.harness.timing import COMMIT_LIMIT, LOSSY_ELECTION_LIMIT
from autograder.testkit import Cluster, Member, cases, enforces, points, variants


@points(2)
@enforces(6)
@enforces(section=INVARIANTS)
async def test_all_crash(cluster: Cluster) -> None:
    """§5.4: every committed entry survives when all servers lose power at once."""
    group = await start(cluster, 5, lenient=True)
    for _ in cluster.rounds(3):
        await group.agree()
        await group.agree()
        await cluster.lose_power(*group.servers)
        first = group.servers[:3]
        with group.missing(*group.servers[3:]):
            await cluster.restart(*first)
            await group.agree()
        await cluster.restart(*group.servers[3:])
    await group.settle()


class _Ending(enum.Enum):
    IDLE = "idle"
    UNREPLICATED = "with an unreplicated command"
    ONE_FOLLOWER = "with a command sent to one follower"
    COMMITTED = "with a committed command"


def _endings(leader: str) -> dict[str, _Ending]:
    return {f"{leader} leader {ending.value}": ending for ending in _Ending}


@points(1)
@enforces(section=INVARIANTS)
@variants(first=_endings("first"))
async def test_three_leaders(cluster: Cluster, first: _Ending) -> None:
    """§5.4.2: an applied command survives, at whichever point three successive leaders are partitioned."""
    # The 64 sequences of three endings contain the 21 shorter ones as prefixes. They share a group,
    # which agrees on a command between two sequences. Compare Bano and others, Twins, OPODIS 2021.
    group = await start(cluster, 3, lenient=True)
    await group.agree()
    for second in cases(cluster, _endings("second")):
        for third in cases(cluster, _endings("third")):
            with ExitStack() as partition:
                leader = await group.leader(LOSSY_ELECTION_LIMIT)
                for ending in (first, second, third):
                    await _end_term(group, leader, ending)
                    partition.close()  # the previous leader returns as this one leaves
                    partition.enter_context(group.cut_off(leader))
                    await cluster.pause(leader)  # its heartbeats would only cost time
                    previous, leader = leader, await group.leader(LOSSY_ELECTION_LIMIT)
                    await cluster.resume(previous)
            await group.agree(timeout=LOSSY_ELECTION_LIMIT)
    await group.settle()


async def _end_term(group: Group, leader: Member, ending: _Ending) -> None:
    """Play out a new leader's term: let it repair its follower's log, and then submit one command.

    `ending` selects how far the command is replicated. If it is `IDLE`, none is submitted.
    """
    await asyncio.sleep(COMMIT_LIMIT)
    if ending is _Ending.IDLE:
        return
    others = [name for name in ids(group.reachable) if name != leader.id]
    with ExitStack() as cuts:
        network = group.cluster.network
        if ending is _Ending.UNREPLICATED:
            cuts.enter_context(network.cut([leader.id], others))
        elif ending is _Ending.ONE_FOLLOWER:
            cuts.enter_context(network.cut(others, [leader.id]))
            if others[1:]:
                cuts.enter_context(network.cut([leader.id], others[1:]))
        await group.submit_many(leader, 1)
        await asyncio.sleep(COMMIT_LIMIT)


@points(1)
@enforces(section=INVARIANTS)
async def test_figure_8(cluster: Cluster) -> None:
    """§5.4.2: applied entries survive when leaders repeatedly fail just after accepting a command.

    The leaders crash, or are partitioned on an unreliable network.
    """
    group = await start(cluster, 5, lenient=True)
    random = cluster.random
    for _ in cluster.rounds(20):
        leader = await group.leader()
        await group.submit_many(leader, random.randint(1, 3))
        await asyncio.sleep(random.uniform(0, 0.003))
        await cluster.crash(leader)
        down = [server for server in group.servers if not server.running]
        if len(down) > 2:
            await cluster.restart(random.choice(down))
    await cluster.restart(*(server for server in group.servers if not server.running))
    await group.settle()
    # Now partition the leaders instead and delay most replies, without waiting for elections.
    with cluster.network.unreliable(), cluster.network.long_reordering():
        for _ in cluster.rounds(5):
            leaders = [
                member for member in group.servers if await group.submit(member, group.command())
            ]
            await asyncio.sleep(random.uniform(0, 0.03))
            with group.cut_off(group.choose(*leaders or group.servers)):
                await asyncio.sleep(random.uniform(0, 2))
    await group.agree()
    await group.settle()


@points(2)
@enforces(6)
@enforces(section=INVARIANTS)
async def test_churn(cluster: Cluster) -> None:
    """§5.3: committed commands survive crashes, restarts and partitions on an unreliable network."""
    group = await start(cluster, 5, lenient=True)
    group.make_busy()
    random = cluster.random
    with group.random_faults(cluster.network.unreliable()):
        for _ in cluster.rounds(12):
            victim = random.choice(group.servers)
            match random.randrange(3):
                case 0:
                    await cluster.crash(victim)
                case 1:
                    await cluster.lose_power(victim)
                case _:
                    pass
            with group.cut_off(victim):
                await group.submit_to_leaders()
            if not victim.running:
                await cluster.restart(victim)
    await group.settle()
