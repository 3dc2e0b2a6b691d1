"""Whole groups that agree on a log while the network fails (§5.3)."""

from __future__ import annotations

import asyncio

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness import one_server
from autograder.suites.raft.harness.group import INVARIANTS, start
from autograder.suites.raft.harness.timing import LOSSY_ELECTION_LIMIT
from autograder.suites.raft.scenarios import leader_rules
from autograder.suites.raft.scenarios.starting_states import Scenario
from autograder.testkit import Cluster, enforces, hardening, points, rules, variants

_LARGE_COMMAND = 5_000  # bytes
_MAX_COPIES = 4  # of a command for each follower; resending the whole log makes over five
_MAX_PROBES = 10  # limit on the requests to find the end of a log that is sixty entries behind
_MAX_REJECTIONS = 42  # the same in a group, where a leader may have several requests in flight


@points(1)
@enforces(3, 4)
async def test_cost_of_commands(cluster: Cluster) -> None:
    """§5.3: a leader sends each follower the entries that it lacks, and not the whole log each time."""
    group = await start(cluster, 3, lenient=True)
    await group.agree()
    began = cluster.now
    for _ in range(10):
        await group.agree(group.command() * (_LARGE_COMMAND // 10))
    size, limit = group.sent_bytes(began), 2 * _MAX_COPIES * 10 * _LARGE_COMMAND
    if size >= limit:
        names = [server.id for server in group.servers]
        raise req.SENDS_ONCE.broken(
            f"replicating ten commands of {_LARGE_COMMAND} bytes to two followers took {size} bytes; "
            f"expected under {limit}{group.last_exchange(*names)}"
        )


async def _probe_a_scripted_follower(cluster: Cluster) -> None:
    attempts = await leader_rules.empty_follower(await one_server.start(cluster))
    if attempts > _MAX_PROBES:
        raise req.REPAIR_COST.broken(
            f"n3's log is empty, and n1 sent it {attempts} AppendEntries requests to reach entry 1; "
            f"expected at most {_MAX_PROBES}",
            involved=["n3"],
        )


async def _probe_in_a_group(cluster: Cluster) -> None:
    group = await start(cluster, 3, lenient=True)
    lagging = group.servers[0]  # its log stays empty meanwhile
    with group.cut_off(lagging):
        await group.submit_many(await group.leader(), 60)
        await group.agree()
        leader = await group.leader()
    # so that the new leader does not know how far behind the other server is
    with group.cut_off(leader):
        began = cluster.now
        new = await group.leader()
        await group.agree()
        # The handout limits the search for where to resume, not the requests that carry the entries.
        rejections = group.rejections(began, lagging, new)
    if rejections > _MAX_REJECTIONS:
        raise req.REPAIR_COST.broken(
            f"{lagging.id} was partitioned while sixty commands were submitted, and rejected {rejections} "
            f"of {new.id}'s requests before it caught up; expected at most {_MAX_REJECTIONS}, which "
            "is more lenient than the handout's limit",
            involved=[lagging.id, new.id],
        )


@hardening(1)
@enforces(4)
@variants(
    scenario={"scripted followers": _probe_a_scripted_follower, "in a group": _probe_in_a_group}
)
async def test_few_rejections(cluster: Cluster, scenario: Scenario) -> None:
    """§5.3: a leader finds the end of a log that is sixty entries behind with a few messages."""
    await scenario(cluster)


@points(2)
@enforces(section=INVARIANTS)
async def test_minority_commits_nothing(cluster: Cluster) -> None:
    """§5.3: a leader without a majority commits nothing, and the next leader overwrites its entries."""
    group = await start(cluster, 5, lenient=True)
    await group.agree()
    old = await group.leader()
    follower = next(server for server in group.servers if server is not old)
    with group.split_off(old, follower):
        await group.submit_many(old, 20)
        for _ in range(3):
            await group.agree()
    await group.agree()
    await group.settle()


@points(1)
@enforces(4)
@enforces(section=INVARIANTS)
async def test_long_detours(cluster: Cluster) -> None:
    """§5.3: logs that have diverged by many entries converge soon after the partition heals."""
    group = await start(cluster, 5, lenient=True)
    for _ in cluster.rounds(3):
        old = await group.leader()
        follower = group.choose(*(server for server in group.servers if server is not old))
        with group.split_off(old, follower):
            await group.submit_many(old, 100)
            await group.submit_many(await group.leader(), 100)
            await group.agree()
    await group.agree()
    await group.settle()


@points(2)
@enforces(section=INVARIANTS)
async def test_poor_network(cluster: Cluster) -> None:
    """§5.3: a group stays correct when messages are lost, delayed, duplicated and reordered."""
    group = await start(cluster, 5, lenient=True)
    group.make_busy()
    with group.random_faults(
        cluster.network.rule(
            rules.unreliable(), what="one message in ten is lost, and all are delayed"
        ),
        cluster.network.rule(rules.duplicate(0.2)),
        cluster.network.long_reordering(),
    ):
        for _ in cluster.rounds(10):
            leader = await group.leader(LOSSY_ELECTION_LIMIT)
            await group.submit_many(leader, 4)
            await asyncio.sleep(cluster.random.uniform(0, 0.3))
    await group.agree()
    await group.settle()


@points(1)
@enforces(1, 3)
async def test_odd_machines(cluster: Cluster) -> None:
    """§5.2: a group makes progress while one server is slow, one is paused and one cannot send."""
    group = await start(cluster, 5, lenient=True)
    await group.agree()
    for _ in cluster.rounds(3):
        slow, paused, mute = cluster.random.sample(group.servers, 3)
        cluster.slow(slow, 0.05)
        await cluster.pause(paused)
        rest = [server.id for server in group.servers if server is not mute]
        with cluster.network.cut({mute.id}, rest), group.missing(paused, mute):
            await group.agree()
        await cluster.resume(paused)
        cluster.slow(slow, 0)
        await group.agree()
    await group.settle()
