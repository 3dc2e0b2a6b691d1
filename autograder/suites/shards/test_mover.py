"""The shard controller against fake groups, which check each of its steps."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from string import ascii_uppercase

from autograder.suites.shards import requirements as req
from autograder.suites.shards.harness.configs import SHARDS, Config
from autograder.suites.shards.harness.controllers import CHANGE_LIMIT, STEPS, ControllerHarness
from autograder.suites.shards.harness.outages import outlast
from autograder.suites.shards.scenarios.reconfigurations import (
    change_with_outages,
    change_without_faults,
    recover,
)
from autograder.suites.support.stores.fake_store import (
    HandledRequest,
    Policy,
    ReplyMode,
    no_faults,
    unreliable,
)
from autograder.testkit import (
    Cluster,
    Member,
    Message,
    cases,
    enforces,
    hardening,
    pairwise,
    points,
    variants,
)

_MANY_GROUPS = ascii_uppercase[: SHARDS + 1]  # one more group than there are shards
_LONG_OUTAGE = 20.0  # seconds for which a group is down
_SHORT_OUTAGE = 6.5  # seconds for which a group is down at one step; enough for several timeouts
_RECOVERY_OUTAGE = 2.5  # the same while a controller completes another's reconfiguration
_RESUME_LIMIT = 5.0  # seconds in which a hardened controller returns after an outage
_MOVE = "How a shard moves"


def groups_after(groups: str, name: str, group: str) -> str:
    """Return the names of the groups after a `join` or a `leave`."""
    return groups.replace(group, "") + (group if name == "join" else "")


@points(4)
@enforces(1, 7)
@enforces(section=_MOVE)
async def test_groups_join_and_leave(cluster: Cluster) -> None:
    """The controller stores the new configuration, and then freezes, installs and deletes each shard.

    It keeps the shards balanced with few moves, and a repeated `join` or `leave` changes no group.
    """
    harness = ControllerHarness(cluster, "ABCDE")
    controller = await harness.start_controller()
    harness.deviations.enforce(req.BALANCED, req.DELETES)
    await change_without_faults(harness, controller)
    for step in ("+C", "+C", "-A", "+D", "+A", "+E", "-B", "-B"):
        await _change(harness, controller, "join" if step[0] == "+" else "leave", step[1])


async def _change(harness: ControllerHarness, controller: Member, name: str, group: str) -> None:
    """Run a `join` or a `leave`, which may have nothing to change, and check the result."""
    before = harness.config
    groups = groups_after("".join(before.groups), name, group)
    await harness.change(controller, name, group)
    harness.check(groups, None if {*groups} == {*before.groups} else before)
    await harness.check_balance()


@points(2)
@enforces(7)
async def test_dead_group_is_awaited(cluster: Cluster) -> None:
    """If a shard's old or new group is down, the controller waits, and continues when it is back."""
    harness = ControllerHarness(cluster)
    controller = await harness.start_controller("AB")
    for name, step in zip(("join", "leave", "join"), STEPS, strict=True):
        before = harness.config
        with harness.down_at(step):
            changing = harness.begin(controller, name, "C")
            await asyncio.sleep(_LONG_OUTAGE)
        # No group is down if an unbalanced `spread` has moved no shard.
        if harness.groups.silent and step != "delete":  # the next test covers a skipped delete
            await harness.check_waiting(changing, f"group {min(harness.groups.silent)} is down")
        harness.groups.silent = set()
        await harness.await_return(changing)
        harness.check(groups_after("AB", name, "C"), before)
    harness.config_store.check_that_shards_moved("ABC")


@points(1)
@enforces(7)
async def test_no_step_is_left_out(cluster: Cluster) -> None:
    """The controller retries a `Freeze`, `Install` or `Delete` until the group replies."""
    harness = ControllerHarness(cluster)
    first, controller = await harness.start_controller(), await harness.start_controller()
    with harness.down_at("install", _SHORT_OUTAGE):
        await harness.await_return(harness.begin(first, "join", "A"), _SHORT_OUTAGE + CHANGE_LIMIT)
    harness.check("A")
    await change_without_faults(harness, controller)
    harness.deviations.enforce(req.DELETES)
    for step in cases(cluster, {f"down at {rpc}": rpc for rpc in STEPS}):
        await change_with_outages(harness, controller, step, _SHORT_OUTAGE)
    harness.config_store.check_that_shards_moved("ABCD")


def maybe_at_first() -> Policy:
    """Return a policy that replies Maybe to each put, unless the same client repeats it."""
    seen: set[str] = set()

    def policy(asked: HandledRequest) -> ReplyMode:
        put = f"{asked.client} {asked.request}"
        is_new = put not in seen
        seen.add(put)
        return ReplyMode(maybe=is_new)

    return policy


_MAYBE_FAULTS: dict[str, Callable[[ControllerHarness], None]] = {
    "each put is executed and raises Maybe": lambda scene: setattr(
        scene.groups, "policy", maybe_at_first()
    ),
    "some puts raise Maybe": lambda scene: setattr(
        scene.groups, "policy", unreliable(scene.cluster.random)
    ),
}


@points(3)
@enforces(7, 9)
@variants(doubt=_MAYBE_FAULTS)
async def test_configuration_in_doubt(
    cluster: Cluster, doubt: Callable[[ControllerHarness], None]
) -> None:
    """The controller completes its change even if a put to the configuration store raises Maybe."""
    harness = ControllerHarness(cluster)
    doubt(harness)
    await _join_and_leave(harness)


async def _join_and_leave(harness: ControllerHarness) -> None:
    controller, groups = await harness.start_controller("A"), "A"
    harness.check(groups)
    for _ in harness.cluster.rounds(2):
        for name, group in (("join", "B"), ("join", "C"), ("leave", "B"), ("leave", "C")):
            await harness.change(controller, name, group)
            harness.check(groups := groups_after(groups, name, group))


@points(1)
@enforces(8)
async def test_first_move_is_finished(cluster: Cluster) -> None:
    """`finish` completes even the first reconfiguration, and changes nothing if none is in progress."""
    harness = ControllerHarness(cluster)
    controller = await harness.start_controller()
    await harness.change(controller, "finish")
    nothing = Config(0, ("",) * SHARDS, {})
    await harness.config_store.write(
        Config(1, ("A",) * SHARDS, harness.groups.members("A"), nothing)
    )
    harness.groups.do("A", "install", 0, 1)
    for _ in range(2):
        await harness.change(controller, "finish")
        harness.check("A")


@points(3)
@enforces(7, 8)
async def test_work_is_finished(cluster: Cluster) -> None:
    """A controller completes a crashed controller's reconfiguration, from any step, before its own."""
    harness = ControllerHarness(cluster, "ABCDE")
    controller = await harness.start_controller()
    await change_without_faults(harness, controller)
    await change_with_outages(harness, controller, "delete", _RECOVERY_OUTAGE)
    harness.deviations.enforce(req.DELETES)
    await recover(harness, controller)
    progress: dict[str, Callable[[int], int]] = {
        "no step was done": lambda shard: 0,
        "some steps were done": lambda shard: shard % 4,
        "all but the deletes were done": lambda shard: 2,
        "all steps were done": lambda shard: 3,
    }
    # each method, and its group's position in the order joining, leaving, staying, other
    actions = {
        "finish": ("finish", 0),
        "join of another group": ("join", 3),
        "join of the group that was joining": ("join", 0),
        "leave of the group that was leaving": ("leave", 1),
        "leave of another group": ("leave", 2),
    }
    faults = {
        "": "",
        "puts raise Maybe": "maybe",
        **{f"a group is down at {rpc}": rpc for rpc in STEPS},
    }
    for steps, (name, position), fault in cases(cluster, pairwise(progress, actions, faults)):
        joining, leaving = "DC" if "C" in harness.config.groups else "CD"
        await harness.begin_and_crash(groups := f"AB{joining}", steps, cluster.random)
        if fault == "freeze":  # in the other cases, the controller has seen older configurations
            controller = await harness.start_controller()
        group = f"{joining}{leaving}AE"[position]
        harness.groups.policy = maybe_at_first() if fault == "maybe" else no_faults
        with harness.down_at(fault, _RECOVERY_OUTAGE):
            call = harness.begin(controller, name, group)
            await harness.await_return(call, _RECOVERY_OUTAGE + 2 * CHANGE_LIMIT)
        harness.groups.policy = no_faults
        harness.check(groups if name == "finish" else groups_after(groups, name, group))


@hardening(1)
@enforces(1, 7)
async def test_unusual_members(cluster: Cluster) -> None:
    """A group may return with other servers, or own no shard. A member's second `join` changes nothing."""
    harness = ControllerHarness(cluster, _MANY_GROUPS)
    controller = await harness.start_controller("AB")
    cluster.injected("join('A') is called with other servers, although A is already a member")
    await harness.await_return(harness.begin(controller, "join", "A", servers_of="C"))
    harness.check("AB")
    await _change(harness, controller, "leave", "A")
    harness.groups.replace_server("A")
    harness.deviations.enforce(req.BALANCED)
    for group in _MANY_GROUPS:
        await _change(harness, controller, "join", group)
    owners = harness.config.owners
    idle = min({*_MANY_GROUPS} - {*owners})
    for name, group in (("leave", idle), ("join", idle), ("leave", owners[0])):
        await _change(harness, controller, name, group)


@hardening(1)
@enforces(7)
async def test_mover_never_gives_up(cluster: Cluster) -> None:
    """The controller waits as long as it takes for a group or the store, and then continues promptly."""
    harness = ControllerHarness(cluster)
    controller, groups = await harness.start_controller("AB"), harness.groups
    for name, step in zip(("join", "leave", "join"), STEPS, strict=True):
        with harness.down_at(step):
            changing = harness.begin(controller, name, "C")
            await asyncio.sleep(_LONG_OUTAGE)
        for down in sorted(groups.silent):
            await outlast(cluster, controller, changing)
            await harness.check_waiting(changing, f"group {down} is down", req.OUTLASTS_OUTAGE)
            await groups.await_lull(0.5)
        groups.silent = set()
        await harness.await_return(changing, _RESUME_LIMIT, req.OUTLASTS_OUTAGE)
        harness.check(groups_after("AB", name, "C"))
    for type in cases(cluster, {f"the store's {t} is late": t for t in ("get_ok", "put_ok")}):
        await _change_with_late_reply(harness, controller, type)


async def _change_with_late_reply(
    harness: ControllerHarness, controller: Member, type: str
) -> None:
    name = "leave" if "C" in harness.config.groups else "join"
    with harness.cluster.network.hold(lambda reply: reply.type == type) as hold:
        await (changing := harness.begin(controller, name, "C")).ends_within(_LONG_OUTAGE)
    hold.release()
    await harness.await_return(changing, 2 * _LONG_OUTAGE)
    harness.check(groups_after("AB", name, "C"))


def _intercept_first_puts(harness: ControllerHarness, *, arrive: bool) -> None:
    """Make the configuration store reply Maybe to the first put of each version without applying it.

    If `arrive` is true, that put reaches the store just before the next put of the same version.
    Otherwise it is lost.
    """
    first = dict[str, Message]()

    def is_first(put: Message) -> bool:
        original = first.setdefault(repr(put.body.get("version")), put)
        if original is put:
            fate = "delayed" if arrive else "lost"
            harness.cluster.injected(f"a put of {put.src} raises Maybe, and is {fate}")
        elif arrive:
            harness.config_store.execute(original)
        return original is put

    harness.config_store.loses_put = is_first


@hardening(1)
@enforces(7)
@variants(arrive={"each first put is lost": False, "each first put is executed later": True})
async def test_configuration_put_is_lost(cluster: Cluster, arrive: bool) -> None:
    """The controller completes its change even if a put that raised Maybe is lost or arrives late."""
    harness = ControllerHarness(cluster)
    _intercept_first_puts(harness, arrive=arrive)
    await _join_and_leave(harness)
