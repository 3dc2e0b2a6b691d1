"""Whole groups that take snapshots, with servers that fall far behind (§7)."""

from __future__ import annotations

from autograder.suites.raft import requirements as req
from autograder.suites.raft.checks.restores import no_snapshot
from autograder.suites.raft.harness.group import start
from autograder.testkit import Cluster, enforces, points, rules

_SNAPSHOT_INTERVAL = 10  # commands between two snapshots
_MAX_LOG_SIZE = 5_000  # limit in bytes on the log between two snapshots


@points(1)
@enforces(7)
async def test_left_behind(cluster: Cluster) -> None:
    """§7: a server that has fallen far behind catches up from a snapshot, and all logs stay small."""
    group = await start(cluster, 3, _SNAPSHOT_INTERVAL, lenient=True)
    await group.agree()
    for n in cluster.rounds(6):
        leader = await group.leader()
        follower = next(server for server in group.servers if server is not leader)
        victim = leader if n % 3 == 0 else follower
        if n % 2:
            await cluster.crash(victim)
        with group.cut_off(victim):
            for _ in range(2 * _SNAPSHOT_INTERVAL):
                await group.submit_many(await group.leader(), 1)
            await group.agree()
        if not victim.running:
            await cluster.restart(victim)
        await group.agree()
        for server in group.servers:
            size = await cluster.ask(server, "log_size", type=int)
            if size >= _MAX_LOG_SIZE:
                raise req.COMPACTS.broken(
                    f"{server.id} takes a snapshot every {_SNAPSHOT_INTERVAL} commands, and its "
                    f"log_size is {size}; expected under {_MAX_LOG_SIZE}",
                    involved=[server.id],
                )
    await group.settle()


@points(1)
@enforces(6, 7)
async def test_all_crash_with_snapshots(cluster: Cluster) -> None:
    """§7: after all servers lose power at once, each recovers its snapshot and the later entries.

    The network also loses messages and isolates single servers.
    """
    group = await start(cluster, 5, _SNAPSHOT_INTERVAL, lenient=True)
    group.make_busy()
    what = "one message in ten is lost, and all are delayed"
    with group.random_faults(cluster.network.rule(rules.unreliable(), what=what)):
        # this server crashes first, so that it needs a snapshot
        victim = group.choose(*group.servers)
        await cluster.crash(victim)
        for _ in range(2):
            await group.submit_to_leaders()
        await cluster.restart(victim)
        for _ in cluster.rounds(3):
            with group.cut_off(group.choose(*group.servers)):
                await group.submit_to_leaders()
            await group.submit_to_leaders()
            await cluster.lose_power(*group.servers)
            await cluster.restart(*group.servers)
    await group.settle()
    if not group.invariants.has_restored:  # the faults may have left too few commands
        for _ in range(_SNAPSHOT_INTERVAL + 1):
            await group.agree()
        await cluster.restart(victim)
        req.COMPACTS.check(group.invariants.has_restored, no_snapshot(victim.id))
