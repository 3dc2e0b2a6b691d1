"""Unique ids, generated without coordination, even across crashes."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Collection
from itertools import zip_longest
from pathlib import Path

from autograder.maelstrom.workload import Request
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.id_contract import IdContract
from autograder.suites.gossip.checks.workloads import check_all_succeeded, check_history
from autograder.suites.gossip.harness.calls import call
from autograder.suites.gossip.harness.nodes import drive
from autograder.suites.gossip.harness.restarts import new_group
from autograder.suites.gossip.scenarios.generated import run_edge_cases, with_generated_scenarios
from autograder.suites.gossip.scenarios.task_races import race_requests
from autograder.testkit import FAULTS, Cluster, Load, Member, UniqueIds, enforces, hardening, points

LARGE_GROUP = 50  # nodes
INCARNATIONS = 24
INITIAL_IDS = 1_200  # ids requested before the first crash
IDS_PER_INCARNATION = 30  # in about half of the incarnations; the others generate one id
PROGRAM = "gossip/unique_ids.py:UniqueIds"
BULK = f"{Path(__file__).parent / 'apps' / 'bulk_ids.py'}:BulkIds"
BATCHES, BATCH_SIZE = 400, 1_000  # enough for a collision among random ids of 32 bits
BATCHES_PER_INCARNATION = 5  # so that a slow generator stays within a process's limit on CPU time
SHORT_BITS = 20, 36  # a counter varies in fewer bits, and longer random ids collide too rarely


@points(2)
@enforces(1, 2, section="Unique ids")
async def test_ids_differ(cluster: Cluster) -> None:
    """All ids differ, on 3 nodes at 1,000 requests per second and on 50 nodes at once."""
    load = Load(nodes=3, concurrency=24, rate=1000, time_limit=0.5, calm=0)
    run = await drive(cluster, UniqueIds(), PROGRAM, load)
    await race_requests(run, Request("generate"))
    check_all_succeeded(run)
    check_history(run)
    cluster.same_pids = True
    nodes = await new_group(cluster, PROGRAM, LARGE_GROUP)
    for _ in range(5):
        await asyncio.gather(*(call(cluster, node, {"type": "generate"}) for node in nodes))
    # The final check also catches ids that concatenate the name and a counter, as in n1, 11 and n11, 1.
    await asyncio.gather(*(call(cluster, nodes[0], {"type": "generate"}) for _ in range(120)))


@points(2)
@enforces(1, 2, section="Unique ids")
async def test_ids_without_others(cluster: Cluster) -> None:
    """A node returns unique ids promptly while it can reach neither other nodes nor a service."""
    faults = [FAULTS["partition"], FAULTS["services"]]
    load = Load(nodes=3, rate=60, time_limit=3, interval=0.5, timeout=1.0, calm=0)
    run = await drive(cluster, UniqueIds(), PROGRAM, load, faults)
    check_all_succeeded(run)
    check_history(run)


@points(2)
@enforces(1, section="Unique ids")
@with_generated_scenarios(PROGRAM, nodes=1, walks=2)
async def test_ids_after_a_crash(cluster: Cluster) -> None:
    """A node never repeats an id, however many it generates, and whenever it is killed or loses power."""
    load = Load(nodes=3, concurrency=12, rate=60, time_limit=3, interval=0.4, timeout=0.5, calm=0)
    run = await drive(cluster, UniqueIds(), PROGRAM, load, [FAULTS["kill"], FAULTS["power"]])
    check_history(run)
    [node] = await new_group(cluster, PROGRAM, 1)
    requests = (call(cluster, node, {"type": "generate"}) for _ in range(INITIAL_IDS))
    seen = {reply["id"] for reply in await asyncio.gather(*requests)}
    is_short = SHORT_BITS[0] < varying_bits(seen) < SHORT_BITS[1]
    # Catch ids that concatenate the incarnation and a counter: 1 and 11 collide with 11 and 1.
    for incarnation in range(1, INCARNATIONS + 1):
        is_busy = incarnation == 1 or incarnation >= INCARNATIONS // 2
        for _ in range(IDS_PER_INCARNATION if is_busy else 1):
            seen.add((await call(cluster, node, {"type": "generate"}))["id"])
        IdContract(cluster).check_replies()
        await cluster.lose_power(node)
        await cluster.restart(node)
    if is_short:
        await check_many_ids(cluster, node, seen)


def varying_bits(ids: Collection[str]) -> float:
    """Estimate the number of bits in which ids vary, from the characters at each position."""
    columns = zip_longest(*(reversed(str(each)) for each in ids))
    return sum(math.log2(len({*column} - {None})) for column in columns)


async def check_many_ids(cluster: Cluster, node: Member, seen: set[str]) -> None:
    """Check 400,000 more ids for duplicates, but stop early if the node needs time to generate them."""
    node.program.path = BULK
    for batch in range(BATCHES):
        if batch % BATCHES_PER_INCARNATION == 0:
            await cluster.restart(node)
        began = cluster.now
        for new_id in await cluster.ask(node, "generate_in_bulk", BATCH_SIZE, type=list[str]):
            if new_id in seen:
                raise req.DISTINCT_IDS.broken(
                    f"{node.id} returned the id {new_id!r} a second time, after {len(seen):,} different "
                    "ids; expected a new id"
                )
            seen.add(new_id)
        if cluster.now - began > 0.001:  # it uses a disk or a clock, not chance alone
            return


@hardening(1)
@enforces(1, section="Unique ids")
async def test_ids_after_failures_in_a_row(cluster: Cluster) -> None:
    """A node never repeats an id, even if it crashes again while it restarts."""
    await run_edge_cases(cluster, PROGRAM, nodes=1)
