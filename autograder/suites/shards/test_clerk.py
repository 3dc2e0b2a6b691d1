"""The clerk against fake groups, between which the test moves shards."""

from __future__ import annotations

import asyncio
from functools import partial

from autograder.suites.shards import requirements as req
from autograder.suites.shards.harness.clerks import (
    FAILOVER_LIMIT,
    FIND_LIMIT,
    IN_FLIGHT,
    LONG_WAIT,
    ClerkHarness,
    OperationKind,
    start,
)
from autograder.suites.shards.harness.configs import SHARDS, Config
from autograder.suites.shards.harness.outages import await_backoff, outlast
from autograder.suites.shards.scenarios.clerk_walk import RoutingWalk, check_clerk_contract
from autograder.suites.support.operations.requests import MISMATCH, MISSING, OK
from autograder.suites.support.scenarios.walks import run_walks
from autograder.testkit import (
    GAPS,
    Cluster,
    cases,
    enforces,
    hardening,
    pairwise,
    points,
    rules,
    variants,
)

GET, _PUT = OperationKind(True, "get", (), ("a", 1)), OperationKind(True, "put", ("b", 1), OK)
_KINDS = {
    "a get": GET,
    "a put": _PUT,
    "a get of an absent key": OperationKind(False, "get", (), MISSING),
    "a put with an old version": OperationKind(True, "put", ("b", 0), MISMATCH),
}
_STAGES = {"the shard is frozen": 1, "it is still at its old group": 0, "it has been installed": 2}


@points(3)
@enforces(6)
async def test_each_key_has_its_group(cluster: Cluster) -> None:
    """A clerk sends each request to the key's group, and passes on its result or its rejection.

    Each put is a new operation, even if another clerk of the node sends it, or a restarted one.
    """
    harness = await start(cluster)
    first = harness.clerk
    for shard in range(SHARDS):
        for kind in _KINDS.values():
            await harness.run(kind, shard)
    harness.clerk = next(harness.clerks)
    await harness.run(OperationKind(False, "put", ("b", 1), MISSING), 0)
    await harness.end(harness.begin(_PUT, 0, harness.key), _PUT)  # the same put, but the key exists
    harness.clerk = first
    await cluster.restart(first.member)  # its clerks are new, so their puts are not duplicates
    await harness.run(_PUT, 0)


@points(4)
@enforces(6)
@variants(is_random={"in scripted moves": False, "in random moves": True})
async def test_clerk_follows_a_shard(cluster: Cluster, is_random: bool) -> None:
    """An operation that begins at any stage of a move completes once the reconfiguration has ended.

    This holds in any sequence of moves, outages and lost replies. A clerk that waits does not spin.
    """
    harness = await start(cluster)
    if is_random:
        await run_walks(cluster, partial(RoutingWalk, harness), walks=20, steps=25)
        return
    for kind, stage in cases(cluster, pairwise(_KINDS, _STAGES)):
        shard = cluster.random.randrange(SHARDS)
        await harness.run(kind, shard)
        [(old, new)] = await harness.announce(shard)
        harness.groups.owners[shard] = (old, "", new)[stage]
        operation = harness.begin(kind, shard)
        if harness.groups.owners[shard]:
            await operation.ends_within(0.2)
        else:
            await harness.wait(operation, 1.0, "no group has the shard")
        await harness.settle()
        await harness.end(operation, kind)
        await harness.run(kind, shard)
    for gap, kind in cases(cluster, pairwise(GAPS, {"a get": GET, "a put": _PUT})):
        await _answer_from_both_groups(harness, kind, gap)


async def _answer_from_both_groups(harness: ClerkHarness, kind: OperationKind, gap: int) -> None:
    """Move a shard between the requests of a clerk that asks both groups, and reply in one step."""
    cluster, harness.clerk = harness.cluster, next(harness.clerks)
    [(old, new)] = await harness.announce(0)
    with cluster.network.hold(lambda sent: sent.dest[0] in (old, new)) as requests:
        operation = harness.begin(kind, 0)
        await asyncio.sleep(IN_FLIGHT)
    async with cluster.one_step(harness.clerk.member, gap):
        for group in (old, new):
            harness.groups.owners[0] = group
            for request in [sent for sent in requests.messages if sent.dest[0] == group]:
                requests.release(request)
            await asyncio.sleep(IN_FLIGHT)
    await harness.settle()
    await harness.end(operation, kind)


async def _move(harness: ClerkHarness, shard: int) -> None:
    await harness.announce(shard)
    await harness.settle()


@points(4)
@enforces(3, 6)
async def test_put_across_a_move(cluster: Cluster) -> None:
    """An operation whose reply is lost while its shard moves is executed once, and does not raise Maybe.

    In any sequence of moves and faults, the clerk finds the shard, and each new put has a new number.
    """
    harness = await start(cluster)
    harness.deviations.enforce(req.KEEPS_TRYING)
    losses = {"one reply is lost": 0.0, "the request times out": 1.5}  # seconds without replies
    for kind, seconds in cases(cluster, pairwise(_KINDS, losses)):
        await harness.run(_PUT, shard := cluster.random.randrange(SHARDS))
        await asyncio.sleep(IN_FLIGHT)
        await harness.lose_replies(operation := harness.begin(kind, shard), FIND_LIMIT, seconds)
        await _move(harness, shard)
        await harness.end(operation, kind, FAILOVER_LIMIT)
    await run_walks(cluster, partial(RoutingWalk, harness), walks=20, steps=25)
    await check_clerk_contract(harness)


@points(3)
@enforces(6)
async def test_dead_group_is_left(cluster: Cluster) -> None:
    """When a shard's previous group is down, a clerk reads the configuration and finds the new group."""
    harness = await start(cluster)
    views = {"the clerk has found the shard": False, "it last saw the shard during a move": True}
    for kind, saw_move in cases(cluster, pairwise(_KINDS, views)):
        shard = cluster.random.randrange(SHARDS)
        if saw_move:
            [(_, harness.groups.owners[shard])] = await harness.announce(shard)
        operation = harness.begin(_PUT, shard)
        await operation.ends_within(FIND_LIMIT)
        await harness.settle()
        await harness.end(operation, _PUT)
        [(old, _)] = await harness.announce(shard)
        await harness.settle()
        harness.groups.silent = {old}
        await harness.run(kind, shard, FAILOVER_LIMIT)
        harness.groups.silent = set()


async def _visit_shards(harness: ClerkHarness) -> None:
    for shard in range(SHARDS):
        await harness.run(_PUT, shard)
    for shard in range(SHARDS):
        for kind in _KINDS.values():
            await harness.run_directly(kind, shard)
    # A new clerk has found a shard after any reply other than WrongGroup.
    for kind in _KINDS.values():
        harness.clerk = next(harness.clerks)
        await harness.run(kind, 0)
        await harness.run_directly(_PUT, 0)
        await harness.run_directly(OperationKind(False, "put", ("b", 1), MISSING), 0)


@hardening(2)
@enforces(6)
@variants(is_random={"in scripted moves": False, "in random moves": True})
async def test_shard_is_found_at_once(cluster: Cluster, is_random: bool) -> None:
    """A clerk finds a moving shard at either of its groups, and a known shard with one request.

    This holds even after a long pause, and if a group has come back with other servers.
    """
    harness = await start(cluster, hardening=req.FINDS_MOVING_SHARD)
    harness.deviations.enforce(req.ONE_REQUEST)
    if is_random:
        await run_walks(cluster, partial(RoutingWalk, harness), walks=20, steps=25)
        return
    await _visit_shards(harness)
    for _ in cluster.rounds(100):
        await harness.run_directly(_PUT, 0)
    for kind in cases(cluster, _KINDS):
        shard, other = cluster.random.sample(range(SHARDS), 2)
        (_, new), (_, harness.groups.owners[other]) = await harness.announce(shard, other)
        await harness.run(kind, shard)  # this one is still at its old group
        await harness.run(kind, other)  # this one has arrived
        await harness.run(kind, shard)
        harness.groups.owners[shard] = ""
        operation = harness.begin(kind, shard)
        await harness.wait(operation, 1.0, "no group has the shard")
        harness.groups.owners[shard] = new
        await harness.end(operation, kind)
        await harness.settle()
        await harness.run(kind, shard)
        await harness.run_directly(kind, shard)


@hardening(1)
@enforces(6)
async def test_before_the_first_group(cluster: Cluster) -> None:
    """A clerk waits until the first group has joined, and then finds the shard there."""
    harness = await start(cluster, configured=False, hardening=req.AWAITS_FIRST_GROUP)
    operations = []
    for kind in _KINDS.values():
        harness.clerk = next(harness.clerks)
        operations.append((harness.begin(kind, 0), kind))
    await asyncio.sleep(0.5)
    nothing = Config(0, ("",) * SHARDS, {})
    await harness.config_store.write(
        Config(1, ("A",) * SHARDS, {"A": harness.groups.servers["A"]}, nothing)
    )
    await asyncio.sleep(0.5)
    for operation, _ in operations:
        await operation.expect_pending("no group has the shard")
    harness.groups.owners = ["A"] * SHARDS
    await asyncio.gather(*(harness.end(*item) for item in operations))


@hardening(1)
@enforces(6)
async def test_one_of_two_groups_is_dead(cluster: Cluster) -> None:
    """While a shard moves, a clerk finds it even if the other group is down or replies first."""
    harness = await start(cluster, hardening=req.FINDS_MOVING_SHARD)
    groups, before = harness.groups, harness.groups.config(1)
    owners = tuple("B" if owner == "A" else owner for owner in before.owners)
    await harness.config_store.write(
        Config(2, owners, {name: groups.servers[name] for name in "BC"}, before)
    )
    for kind in cases(cluster, _KINDS):
        cluster.injected("the stored configuration shows the shard moving from group A to B")
        for has in "AB":
            harness.clerk, groups.owners[0] = next(harness.clerks), has
            with cluster.network.rule(rules.delay(0.02, 0.03), among=groups.servers[has]):
                await harness.run(kind, 0)
        harness.clerk = next(harness.clerks)
        for has, down in ("AB", "BA"):
            groups.owners[0], groups.silent = has, {down}
            await harness.run(kind, 0, FAILOVER_LIMIT)
        groups.silent = set()


@hardening(1)
@enforces(6)
async def test_clerk_never_gives_up(cluster: Cluster) -> None:
    """A clerk waits as long as it takes for a configuration, a moving shard or a group that is down.

    It retries at a limited rate, and completes the operation once the shard is available.
    """
    harness = await start(cluster, configured=False, hardening=req.NEVER_GIVES_UP)
    groups, operation = harness.groups, harness.begin(_PUT, 0)
    await outlast(cluster, harness.clerk.member, operation)
    await operation.expect_pending("no group has joined")
    groups.owners = [*"ABC"] * (SHARDS // 3)
    await harness.config_store.write(groups.config(1))
    await await_backoff(cluster, harness.clerk.member, operation)
    await harness.end(operation, _PUT, FAILOVER_LIMIT)
    for kind in cases(cluster, {"a put": _PUT, "a get": GET}):
        [(_, new)] = await harness.announce(0)
        groups.owners[0] = ""
        operation = harness.begin(kind, 0)
        await harness.wait_long(operation, "no group has the shard")
        await groups.await_lull(0.1)
        groups.owners[0] = new
        await harness.end(operation, kind)
        await harness.settle()
        groups.silent = {new}
        operation = harness.begin(kind, 0)
        await harness.wait_long(operation, "the group that has the shard is down")
        groups.silent = set()
        await harness.end(operation, kind, LONG_WAIT)
    outages = {
        "the old group stays down": _lose_old_group,
        "the configuration is late": _delay_config,
    }
    for outage in cases(cluster, outages):
        await outage(harness)
    groups.silent, operation = {groups.owners[0]}, harness.begin(_PUT, 0)
    await outlast(cluster, harness.clerk.member, operation)
    await operation.expect_pending("the shard's group is down")
    groups.silent = set()
    await await_backoff(cluster, harness.clerk.member, operation)
    await harness.end(operation, _PUT, FAILOVER_LIMIT)
    await check_clerk_contract(harness)


async def _lose_old_group(harness: ClerkHarness) -> None:
    groups, [(old, new)] = harness.groups, await harness.announce(0)
    groups.owners[0], groups.silent = "", {old}
    operation = harness.begin(_PUT, 0)
    for _ in range(10):
        await harness.wait(operation, LONG_WAIT / 5, "no group has the shard")
    await groups.await_lull(1.0)
    groups.owners[0] = new
    await harness.end(operation, _PUT, 2 * FAILOVER_LIMIT)  # a search may have just missed it
    groups.silent = set()
    await harness.settle()


async def _delay_config(harness: ClerkHarness) -> None:
    await _move(harness, 0)
    store = harness.config_store.store.id
    with harness.cluster.network.hold(lambda reply: reply.src == store) as hold:
        await (operation := harness.begin(GET, 0)).ends_within(LONG_WAIT)
    hold.release()
    await harness.end(operation, GET, 2 * LONG_WAIT)
