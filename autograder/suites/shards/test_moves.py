"""The whole store under a client workload, while groups join and leave."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from itertools import count
from pathlib import Path
from random import Random

from autograder.cluster.network_profile import NetworkProfile
from autograder.suites.shards import requirements as req
from autograder.suites.shards.harness.configs import key_in
from autograder.suites.shards.harness.deployment import Deployment, deploy
from autograder.suites.support.groups.group import LOSSY_OPERATION_LIMIT, Group, Workload
from autograder.suites.support.operations.stalls import end_after_stall
from autograder.suites.support.operations.symptoms import Symptom, declare_symptoms
from autograder.suites.support.own_layers.own_group import watch_rsm
from autograder.suites.support.own_layers.repeats import on_own_layers, uses_own_layers
from autograder.suites.support.stores.fake_store import unreliable
from autograder.testkit import Cluster, Message, enforces, fallback, optional, points, rules

_OWN = Path(__file__).parent / "apps" / "own.py"
_STEPS = "freeze", "install", "delete"
_DUPLICATE_DELAY = 3.0  # maximum delay in seconds of a duplicate step
_STEP_DELAY = 0.02, 0.1  # range of delays in seconds for a step, so that many operations overlap it
_FREEZE_DELAY = 0.1, 0.2
_DROPPED_REPLIES_LABEL = "each Freeze is delayed, and replies to puts are lost meanwhile"
_DELAYED_STEPS_LABEL = "each Freeze, Install and Delete is delayed"
# seconds for an operation on a shard that does not move, including finding it
_OPERATION_LIMIT = 10.0
_OPERATIONS = 50  # operations to run while the reconfiguration is blocked
_OWN_FAULTS = 8  # for each group
_INVARIANTS = "What must always hold"
_ALL_GROUPS = "ABCDEFGH"
_JOINS_AND_LEAVES = ", ".join(
    [*(f"join {name}" for name in _ALL_GROUPS[1:]), *(f"leave {name}" for name in _ALL_GROUPS[:-1])]
)


async def _apply_changes(deployment: Deployment, workload: Workload, changes: str) -> None:
    """Apply changes such as "join B, leave A" in order. Group A must have joined already."""
    controller = await deployment.start_controller()
    planned = [change.split() for change in changes.split(", ")]
    for n in deployment.cluster.rounds(len(planned)):
        await asyncio.sleep(deployment.cluster.random.uniform(0, 0.15))
        with workload.fault():
            await deployment.change(controller, *planned[n])


async def join_initial_groups(town: Deployment, groups: str = "A") -> None:
    """Have groups join before any client starts."""
    controller = await town.start_controller()
    for group in groups:
        await town.change(controller, "join", group)


@points(4)
@enforces(section=_INVARIANTS)
async def test_groups_come_and_go(cluster: Cluster) -> None:
    """The store stays linearizable while eight groups join and leave."""
    deployment = await deploy(cluster, _ALL_GROUPS)
    await join_initial_groups(deployment)
    workload = await deployment.start_workload()
    with cluster.network.rule(_delay_steps, what=_DELAYED_STEPS_LABEL):
        await workload.run_during(_apply_changes(deployment, workload, _JOINS_AND_LEAVES))


@points(3)
@enforces(7)
async def test_other_shards_go_on(cluster: Cluster) -> None:
    """While a crashed group blocks a reconfiguration, shards that do not move remain available."""
    deployment = await deploy(cluster)
    await join_initial_groups(deployment, "ABC")
    [clerk], controller = await deployment.clients(1), await deployment.start_controller()
    server = deployment.groups["B"].servers[0]  # without it, the group has no majority
    declare_symptoms(cluster, {Symptom.OVERDUE: req.UNAFFECTED})
    for name, groups in (("leave", "AB"), ("join", "ABC")):
        before = deployment.config_store.check_groups("AB" if name == "join" else "ABC")
        await deployment.groups["B"].crash(server)
        changing = asyncio.ensure_future(deployment.change(controller, name, "C"))
        await asyncio.sleep(1.0)
        key = ""
        with suppress(AssertionError):  # an unbalanced `spread` may move all of its shards, or none
            key = key_in(deployment.unmoved_shard("A"), name)
        for version in range(_OPERATIONS if key else 0):
            begin = cluster.now
            await clerk.must_put(key, f"v{version}", version)
            took = cluster.now - begin
            req.UNAFFECTED.check(
                took <= _OPERATION_LIMIT,
                f"a put of {key!r} took {took:.1f} s while group B was down; expected at most "
                f"{_OPERATION_LIMIT:g} s, because its shard stays at group A",
                involved=[clerk.id],
            )
            await asyncio.sleep(0.05)
        config = deployment.config_store.config or before
        req.AWAITS_SHARDS.check(
            not changing.done() or config.shards_of("B") == before.shards_of("B"),
            f"{name}('C') returned; expected it to wait for group B, which is down",
            involved=[controller.id],
        )
        await deployment.groups["B"].restart(server)
        await changing
        deployment.config_store.check_groups(groups)


async def _crash_leaders(deployment: Deployment, group: Group, is_own: bool) -> None:
    """Crash and restart the group's leader repeatedly, until canceled or until the store stalls.

    A real Raft's leader is sometimes partitioned instead. With `is_own`, the faults end after a few,
    because the student's lower layers may be too slow to make progress between them.
    """
    random, stalled = group.cluster.random, asyncio.Event()
    end_after_stall(group.cluster, stalled.set, group.operation_limit)
    deployment.on_stall.append(stalled.set)
    for _ in range(_OWN_FAULTS) if is_own else count():
        await asyncio.sleep(random.uniform(0.3, 1.5))
        if stalled.is_set():
            return
        leader = await group.wait_for_leader()
        if uses_own_layers(group.cluster) and random.random() < 0.5:
            with group.split_off(leader):
                await group.wait_for_leader()
                await asyncio.sleep(random.uniform(0.1, 0.5))
            continue
        await group.crash(leader)
        await asyncio.sleep(random.uniform(0.1, 0.5))
        await group.restart(leader)


async def _check_under_crashes(deployment: Deployment, changes: str, is_own: bool = False) -> None:
    """Apply changes under a workload while messages are lost and leaders crash, and check the history."""
    await join_initial_groups(deployment)
    # Only late replies need the longer limit, and a stuck store is expensive to run until its end.
    if NetworkProfile.of(deployment.cluster.seed) is NetworkProfile.BAD:
        for group in deployment.groups.values():
            group.operation_limit = LOSSY_OPERATION_LIMIT
    workload, network = await deployment.start_workload(), deployment.cluster.network
    deployment.unreliable()
    network.rule(
        _drop_replies_before_freeze(deployment.cluster), deployment.servers, _DROPPED_REPLIES_LABEL
    )
    crashers = [
        asyncio.ensure_future(_crash_leaders(deployment, group, is_own))
        for group in deployment.groups.values()
    ]

    async def change_and_heal() -> None:
        await _apply_changes(deployment, workload, changes)
        for task in crashers:
            task.cancel()
        network.heal()
        for group in deployment.groups.values():
            await group.restart(*(server for server in group.servers if not server.member.running))

    await workload.run_during(change_and_heal())


@points(4)
@enforces(3)
@enforces(section=_INVARIANTS)
async def test_servers_die(cluster: Cluster) -> None:
    """The store stays linearizable while shards move, servers crash and messages are lost."""
    deployment = await deploy(cluster, "AB", 3, unreliable(cluster.random))
    changes = "join B, leave A, join A, leave B, join B"
    await _check_under_crashes(deployment, changes, is_own=uses_own_layers(cluster))


async def _run_on_fake_log(cluster: Cluster) -> None:
    """Run the faults of `test_own_groups` on the fake log."""
    await _check_under_crashes(await deploy(cluster, "AB", 3), "join B, leave A, join A")
    print("your own replicated/ is missing or failed, so this test ran on the fake log")


@points(1)
@enforces(section=_INVARIANTS)
@fallback(_run_on_fake_log)
async def test_own_groups(cluster: Cluster) -> None:
    """Shards move correctly while servers crash, on your own replica groups or else on the fake log."""
    for group in "AB":
        watch_rsm(cluster, [f"{group}{n}" for n in (1, 2, 3)])
    own = await deploy(
        cluster, "AB", 3, log={"$class": f"{_OWN}:OwnLog"}, asks={"$class": f"{_OWN}:OwnGroups"}
    )
    await _check_under_crashes(own, "join B, leave A, join A", is_own=True)


@optional
@enforces(section=_INVARIANTS)
async def test_own_groups_without_fallback(cluster: Cluster) -> None:
    """Shards move correctly while servers crash, on your own replica groups."""
    await test_own_groups(cluster)


@points(3)
@enforces(7)
@enforces(section=_INVARIANTS)
async def test_groups_are_down(cluster: Cluster) -> None:
    """A group that is down during a reconfiguration receives or hands over its shards after it restarts."""
    deployment = await deploy(cluster)
    await join_initial_groups(deployment, "AB")
    workload = await deployment.start_workload()
    controller = await deployment.start_controller()

    async def change_with_groups_down() -> None:
        changes = (
            ("join", "C", "A"),
            ("leave", "B", "B"),
            ("join", "B", "C"),
            ("leave", "A", "B"),
            ("join", "A", "ABC"),
        )
        for n in cluster.rounds(len(changes)):
            name, group, names = changes[n]
            down = [deployment.groups[replicas] for replicas in names]
            with workload.fault():
                for replicas in down:
                    await replicas.crash(*replicas.servers)
                changing = asyncio.ensure_future(deployment.change(controller, name, group))
                await asyncio.sleep(cluster.random.uniform(1.0, 3.0))
                for replicas in down:
                    await replicas.restart(*replicas.servers)
                await changing

    await workload.run_during(change_with_groups_down())


def _delay_steps(message: Message, random: Random) -> Sequence[float]:
    """Delay each `Freeze`, `Install` and `Delete`."""
    return (random.uniform(*_STEP_DELAY),) if message.type in _STEPS else rules.PASS


def _drop_replies_before_freeze(cluster: Cluster) -> rules.Rule:
    """Return a rule that delays each `Freeze` and drops the replies to puts until it arrives.

    A client that writes just before the freeze must therefore retry at the new group.
    """
    until = 0.0

    def rule(message: Message, random: Random) -> Sequence[float]:
        nonlocal until
        if message.type == "freeze":
            late = random.uniform(*_FREEZE_DELAY)
            until = max(until, cluster.now + late)
            return (late,)
        return rules.LOST if message.type == "put_ok" and cluster.now < until else rules.PASS

    return rule


def _duplicate_steps(message: Message, random: Random) -> Sequence[float]:
    """Deliver each `Freeze`, `Install` and `Delete` twice, the second time late."""
    return (0.0, random.uniform(0, _DUPLICATE_DELAY)) if message.type in _STEPS else rules.PASS


@points(3)
@enforces(4)
@enforces(section=_INVARIANTS)
async def test_shards_come_back(cluster: Cluster) -> None:
    """A shard that returns to an earlier owner is unaffected by late duplicates of old steps."""
    deployment = await deploy(cluster, "AB")
    await join_initial_groups(deployment)
    workload = await deployment.start_workload()
    changes = "join B, leave A, join A, leave B, join B, leave A, join A, leave B"

    async def change_and_wait() -> None:
        await _apply_changes(deployment, workload, changes)
        await asyncio.sleep(_DUPLICATE_DELAY)  # A has all shards while the last duplicates arrive

    with cluster.network.rule(
        _duplicate_steps, what="each Freeze, Install and Delete is duplicated"
    ):
        await workload.run_during(change_and_wait())


test_groups_come_and_go_on_own_layers = on_own_layers(test_groups_come_and_go)
test_other_shards_go_on_on_own_layers = on_own_layers(test_other_shards_go_on)
test_servers_die_on_own_layers = on_own_layers(test_servers_die)
test_groups_are_down_on_own_layers = on_own_layers(test_groups_are_down)
test_shards_come_back_on_own_layers = on_own_layers(test_shards_come_back)
