"""Concurrent shard controllers, some of which are paused and resume late."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from random import Random

from autograder.suites.shards import requirements as req
from autograder.suites.shards.harness.controllers import ControllerHarness
from autograder.suites.shards.harness.deployment import deploy
from autograder.suites.shards.scenarios.controller_walk import GROUPS, OPPOSITE, ControllerWalk
from autograder.suites.shards.scenarios.reconfigurations import (
    change_with_outages,
    change_without_faults,
    recover,
)
from autograder.suites.shards.test_mover import groups_after, maybe_at_first
from autograder.suites.shards.test_moves import join_initial_groups
from autograder.suites.support.own_layers.repeats import on_own_layers
from autograder.suites.support.scenarios.pauses import PausePoint, pause_points
from autograder.suites.support.scenarios.scripts import log_step, script
from autograder.suites.support.scenarios.walks import run_walks
from autograder.suites.support.stores.fake_store import no_faults, unreliable
from autograder.testkit import Cluster, Member, cases, enforces, hardening, points, variants

_SEQUELS = {
    "another controller finishes it": "",
    "another controller finishes and undoes it": "undo",
    "another controller finishes it, and a third one crashes": "crash",
}
_OUTAGE = 1.1  # seconds; enough for a timeout
_METHODS = {f"a late {name}": name for name in ("join", "leave", "finish")}
_MAYBES = {"no put raises Maybe": False, "puts raise Maybe": True}


@points(2)
@enforces(9)
async def test_several_move_at_once(cluster: Cluster) -> None:
    """When four controllers reconfigure concurrently, all their changes are made and no write is lost."""
    deployment = await deploy(cluster, "ABCDEF", policy=unreliable(cluster.random))
    await join_initial_groups(deployment, "AB")
    workload = await deployment.start_workload()
    controllers = [await deployment.start_controller() for _ in range(4)]

    async def change_all() -> None:
        for _ in cluster.rounds(2):
            for name, groups in (("join", "ABCDEF"), ("leave", "AB")):
                with workload.fault():
                    changes = zip(controllers, "CDEF", strict=True)
                    await asyncio.gather(
                        *(deployment.change(who, name, group) for who, group in changes)
                    )
                deployment.config_store.is_contended = True
                deployment.config_store.check_groups(groups)

    await workload.run_during(change_all())


@points(1)
@enforces(9)
async def test_mover_comes_back_late(cluster: Cluster) -> None:
    """A paused controller does no harm when it resumes after others have moved its shards again."""
    deployment = await deploy(cluster)
    await join_initial_groups(deployment, "AB")
    workload = await deployment.start_workload()
    late, other = await deployment.start_controller(), await deployment.start_controller()

    async def pause_controller() -> None:
        for _ in cluster.rounds(6):
            name = "leave" if deployment.has_group("C") else "join"
            with workload.fault():
                changing = asyncio.ensure_future(deployment.change(late, name, "C"))
                await asyncio.sleep(cluster.random.uniform(0, 0.006))
                await cluster.pause(late)
                await deployment.change(other, name, "C")
                await deployment.change(other, "leave", "A")
                await deployment.change(other, "join", "A")
                await cluster.resume(late)
                await changing

    await workload.run_during(pause_controller())


@asynccontextmanager
async def _paused_before_put(
    harness: ControllerHarness, controller: Member, name: str, group: str
) -> AsyncIterator[None]:
    """Start a join or a leave, whose first put arrives only after the block."""
    call = harness.begin(controller, name, group)
    with script(harness.cluster):
        async with harness.paused(PausePoint(harness.cluster, 1), call, only="put"):
            yield
        await harness.await_return(call)


@points(2)
@enforces(9)
async def test_who_writes_first(cluster: Cluster) -> None:
    """When two controllers race to store a configuration, the loser starts over, even after a Maybe.

    If the winner has made the same change and crashed, the loser completes the reconfiguration.
    """
    harness = ControllerHarness(cluster, "ABCDE")
    harness.groups.policy = maybe_at_first()
    late, other = await harness.start_controller(), await harness.start_controller()
    async with _paused_before_put(harness, late, "join", "A"):
        await harness.change(other, "join", "D")
    harness.check("AD")
    for name, groups in (("join", "ABCD"), ("leave", "AD")):
        async with _paused_before_put(harness, late, name, "B"):
            await harness.change(other, name, "C")
        harness.check(groups)
    harness.groups.policy = no_faults
    for name in cases(cluster, _METHODS):
        for point in pause_points(cluster, limit=3):
            await _overtake(harness, late, other, name, "race", point)


async def _overtake(
    harness: ControllerHarness,
    late: Member,
    other: Member,
    name: str,
    sequel: str,
    point: PausePoint,
) -> None:
    """Pause a call that adds or removes group C, while another controller makes the same change.

    `sequel` is a value of `_SEQUELS`, or "race" if the other controller crashes after its first put.
    """
    cluster, change = harness.cluster, "leave" if name == "finish" else name
    await harness.reset(groups_after("ABDE", OPPOSITE[change], "C"), Random(0))
    groups = groups_after("ABDE", change, "C")
    if name == "finish":
        log_step(cluster, "a controller begins leave('C'), and crashes")
        await harness.begin_and_crash(groups)
    call = harness.begin(late, name, "C")
    log_step(cluster, f"{call.name} begins")
    async with harness.paused(point, call):
        has_written = {*harness.config.groups} == {*groups}
        if sequel == "race" and not has_written:
            log_step(cluster, f"a controller begins {change}('C'), and crashes")
            await harness.begin_and_crash(groups, random=Random(0))
        for each in {"undo": [change, OPPOSITE[change]], "race": []}.get(sequel, [change]):
            log_step(cluster, f"{other.id} calls {each}('C'), which returns")
            await harness.change(other, each, "C")
            groups = groups_after(groups, each if has_written else change, "C")
        if sequel == "crash":
            log_step(cluster, "a controller begins leave('E'), and crashes")
            await harness.begin_and_crash(groups := groups.replace("E", ""))
        if sequel != "race" and "C" not in (*groups, *harness.config.groups):
            log_step(cluster, "group C is shut down")
            harness.groups.replace_server("C")
    await harness.await_return(call, requirement=None if sequel == "race" else req.LATE_RETURNS)
    if sequel == "crash":
        await harness.change(other, "finish")
    if sequel == "undo":
        req.NOT_REDONE.check(
            {*harness.config.groups} == {*groups},
            f"{call.name} left the groups {', '.join(sorted(harness.config.groups))}; expected "
            f"{', '.join(sorted(groups))}",
            at_fault=late.id,
        )
    harness.check(groups)


@points(1)
@enforces(1, 7, 9)
@variants(doubtful=_MAYBES)
async def test_late_mover_undoes_nothing(cluster: Cluster, doubtful: bool) -> None:
    """Wherever a controller is paused, it completes its change and preserves the changes of others.

    Despite outages and Maybe, the shards end up balanced, and are deleted from their old groups.
    """
    harness = ControllerHarness(cluster, GROUPS)
    controllers = [await harness.start_controller() for _ in range(3)]
    await change_without_faults(harness, controllers[0])
    await change_with_outages(harness, controllers[0], "delete", 1.1)
    await recover(harness, controllers[0])
    await _finish_during_an_outage(harness, controllers[0], controllers[1])
    harness.deviations.enforce(req.BALANCED, req.DELETES)
    await run_walks(cluster, lambda _: ControllerWalk(harness, controllers, doubtful), 20, steps=10)


async def _finish_during_an_outage(harness: ControllerHarness, late: Member, other: Member) -> None:
    """Let one controller complete a reconfiguration while another's request is timing out."""
    await harness.begin_and_crash("AB")
    with harness.down_at("freeze"):
        call = harness.begin(late, "finish")
        await call.ends_within(_OUTAGE)
    await harness.cluster.pause(late)
    harness.groups.silent = set()
    await harness.change(other, "finish")
    await asyncio.sleep(_OUTAGE)
    await harness.cluster.resume(late)
    await harness.await_return(call)
    harness.check("AB")


@hardening(1)
@enforces(9)
async def test_done_is_done(cluster: Cluster) -> None:
    """A late controller neither redoes a change that others undid, nor waits for a group that has left."""
    harness = ControllerHarness(cluster, "ABCDE")
    late, other = await harness.start_controller(), await harness.start_controller()
    with script(cluster):
        call = harness.begin(late, "join", "C")
        log_step(cluster, f"{call.name} begins the first reconfiguration")
        async with harness.paused(PausePoint(cluster, 4), call):
            log_step(cluster, f"{other.id} adds group A, and removes group C if it has joined")
            await harness.change(other, "join", "A")
            if "C" in harness.config.groups:
                await harness.change(other, "leave", "C")
                harness.groups.replace_server("C")
        await harness.await_return(call, requirement=req.LATE_RETURNS)
    for name in cases(cluster, _METHODS):
        for sequel in cases(cluster, _SEQUELS):
            for point in pause_points(cluster, limit=12):
                await _overtake(harness, late, other, name, sequel, point)


@hardening(1)
@enforces(9)
@variants(doubtful=_MAYBES)
async def test_late_mover_redoes_nothing(cluster: Cluster, doubtful: bool) -> None:
    """In any sequence of pauses, races and shutdowns, each controller makes its change once and returns."""
    harness = ControllerHarness(cluster, GROUPS)
    controllers = [await harness.start_controller() for _ in range(3)]
    await harness.change(controllers[0], "join", "A")

    def new_walk(number: int) -> ControllerWalk:
        return ControllerWalk(harness, controllers, doubtful, is_hardened=True)

    await run_walks(cluster, new_walk, walks=12, steps=10)
    with script(cluster):
        walk = ControllerWalk(harness, controllers, has_maybe=False, is_hardened=True)
        await walk.start(cluster.random)
        await walk.undo_after_lost_race(cluster.random)
        await walk.verify()


test_several_move_at_once_on_own_layers = on_own_layers(test_several_move_at_once)
test_mover_comes_back_late_on_own_layers = on_own_layers(test_mover_comes_back_late)
