"""Concurrent shard controllers, some of which are paused and resume late."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterator
from contextlib import AsyncExitStack, asynccontextmanager
from itertools import cycle

from autograder.suites.shards import requirements as req
from autograder.suites.shards.configs import SHARDS, Config
from autograder.suites.shards.deployment import deploy
from autograder.suites.shards.test_mover import (
    CHANGE_LIMIT,
    ControllerHarness,
    groups_after,
    maybe_at_first,
)
from autograder.suites.shards.test_moves import join_initial_groups
from autograder.suites.support.fake_store import unreliable
from autograder.suites.support.own_layers import on_own_layers
from autograder.suites.support.requests import OK
from autograder.testing import Cluster, Member, Message, cases, enforces, points, variants

_IN_FLIGHT = 0.002  # seconds after which all messages of a paused controller have arrived
_OPPOSITE = {"join": "leave", "leave": "join"}
# The type of the message at which a controller is paused, and whether it has written its change by then.
_BEFORE_ITS_WRITE = "put", False
_PAUSE_POINTS = {
    "paused before its first put arrives": _BEFORE_ITS_WRITE,
    "paused after its first put": ("put_ok", True),
    "paused at a freeze": ("freeze_ok", True),
    "paused at an install": ("install_ok", True),
    "paused at a delete": ("delete_ok", True),
    "paused before its last put arrives": ("put", True),
}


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
    deployment.check()
    workload.must_overlap_faults()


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
    deployment.check()
    workload.must_overlap_faults()


@asynccontextmanager
async def paused(
    scene: ControllerHarness, mover: Member, name: str, group: str, moment: tuple[str, bool]
) -> AsyncIterator[None]:
    """Start a join or a leave, and keep its controller paused in the middle of it during the block.

    `moment` selects the message at which it pauses, which is held back too: its type, and whether
    the new configuration is already stored. The change must complete after the block.
    """
    cluster, (type, written) = scene.cluster, moment

    def fits(message: Message) -> bool:
        is_maybe = message.type == "error" and message.src == scene.config_store.store.id
        if ("put_ok" if is_maybe else message.type) != type or mover.id not in (
            message.src,
            message.dest,
        ):
            return False
        config = scene.config_store.config
        return written == (config is not None and (group in config.groups) == (name == "join"))

    with cluster.network.hold(fits, limit=1) as hold:
        changing = scene.begin(mover, name, group)
        with req.STEPS_HAPPEN.checking(at_fault=mover.id, files=req.CONTROLLER_FILES):
            await hold.wait(CHANGE_LIMIT, f"{changing.name} leads to a {type} message")
    await cluster.pause(mover)
    await asyncio.sleep(_IN_FLIGHT)
    yield
    scene.config_store.is_contended = True
    await cluster.resume(mover)
    hold.release()
    await changing.expect(OK, within=CHANGE_LIMIT)


def _late_changes(cluster: Cluster) -> Iterator[tuple[tuple[str, bool], str]]:
    """Yield each pause point in `_PAUSE_POINTS`, paired with "join" and then with "leave"."""
    for moment in cases(cluster, _PAUSE_POINTS):
        for name in cases(cluster, {"in a join": "join", "in a leave": "leave"}):
            yield moment, name


@points(1)
@enforces(9)
async def test_who_writes_first(cluster: Cluster) -> None:
    """When two controllers race to store a configuration, the loser starts over, even after a Maybe."""
    harness = ControllerHarness(cluster)
    harness.groups.policy = maybe_at_first()
    late, other = await harness.start_controller(), await harness.start_controller()
    async with paused(harness, late, "join", "A", _BEFORE_ITS_WRITE):
        await harness.change(other, "join", "D")
    harness.check("AD")
    for name, groups in (("join", "ABCD"), ("leave", "AD")):
        async with paused(harness, late, name, "B", _BEFORE_ITS_WRITE):
            await harness.change(other, name, "C")
        harness.check(groups)
    for name, groups in (("join", "ABCD"), ("leave", "AD"), ("join", "ABCD")):
        harness.config_store.is_contended = True
        await asyncio.gather(harness.change(late, name, "B"), harness.change(other, name, "C"))
        harness.check(groups)


@points(1)
@enforces(9)
async def test_done_is_done(cluster: Cluster) -> None:
    """A late controller neither redoes a change that others undid, nor waits for a group that has left."""
    harness = ControllerHarness(cluster, "ABCDE")
    late, other = await harness.start_controller(), await harness.start_controller("AB")
    for moment, name in _late_changes(cluster):
        for undone in cases(
            cluster,
            {
                "another controller finishes it": False,
                "another controller finishes and undoes it": True,
            },
        ):
            await harness.change(other, _OPPOSITE[name], "C")
            last = _OPPOSITE[name] if undone and moment != _BEFORE_ITS_WRITE else name
            async with paused(harness, late, name, "C", moment):
                await harness.change(other, name, "C")
                if undone:
                    await harness.change(other, _OPPOSITE[name], "C")
                if last == "leave" and not (undone and moment == _BEFORE_ITS_WRITE):
                    harness.groups.silent = {"C"}
            harness.check(groups_after("AB", last, "C"))
            harness.groups.silent = set()
    await harness.change(other, "join", "C")
    async with paused(harness, late, "leave", "C", ("freeze_ok", True)):
        await harness.change(other, "leave", "C")
        harness.groups.silent, config = {"C"}, harness.check("AB")
        # A third controller has begun the next change and crashed.
        owners = (*"ABE",) * (SHARDS // 3)
        await harness.config_store.write(
            Config(config.number + 1, owners, harness.groups.members("ABE"), config)
        )
    await harness.change(other, "join", "E")
    harness.check("ABE")
    await _finish_late(harness, late, other)


async def _finish_late(harness: ControllerHarness, late: Member, other: Member) -> None:
    """Pause a controller in the `finish` of a crashed one's leave, which another then overtakes."""
    points = {f"finish is {label}": moment for label, moment in [*_PAUSE_POINTS.items()][2:]}
    harness.groups.silent = set()
    for moment in cases(harness.cluster, points):
        await harness.change(other, "join", "C")
        config = harness.check("ABCE")
        spare = cycle("ABE")
        owners = tuple(next(spare) if owner == "C" else owner for owner in config.owners)
        await harness.config_store.write(
            Config(config.number + 1, owners, harness.groups.members("ABE"), config)
        )
        async with paused(harness, late, "finish", "C", moment):
            await harness.change(other, "join", "D")
            harness.groups.silent = {"C"}
        harness.groups.silent = set()
        harness.check("ABDE")
        await harness.change(other, "leave", "D")


@points(1)
@enforces(7, 9)
@variants(doubtful={"no put raises Maybe": False, "puts raise Maybe": True})
async def test_late_mover_undoes_nothing(cluster: Cluster, doubtful: bool) -> None:
    """Wherever a controller is paused, it completes its change and preserves the changes of others."""
    harness = ControllerHarness(cluster)
    if doubtful:
        harness.groups.policy = maybe_at_first()
    late, other = await harness.start_controller(), await harness.start_controller("AB")
    groups = "AB"
    for moment, name in _late_changes(cluster):
        await harness.change(other, _OPPOSITE[name], "C")
        meanwhile = "leave" if "D" in groups else "join"
        async with paused(harness, late, name, "C", moment):
            await harness.change(other, meanwhile, "D")
        harness.check(groups := groups_after(groups_after(groups, meanwhile, "D"), name, "C"))
    for name in cases(
        cluster, {"two joins of one group": "join", "two leaves of one group": "leave"}
    ):
        await harness.change(other, _OPPOSITE[name], "C")
        async with AsyncExitStack() as stack:  # the winner of the race stays paused until the end
            async with paused(harness, late, name, "C", _BEFORE_ITS_WRITE):
                await stack.enter_async_context(
                    paused(harness, other, name, "C", ("freeze_ok", True))
                )
            harness.check(groups := groups_after(groups, name, "C"))
        harness.check(groups)


test_several_move_at_once_on_own_layers = on_own_layers(test_several_move_at_once)
test_mover_comes_back_late_on_own_layers = on_own_layers(test_mover_comes_back_late)
