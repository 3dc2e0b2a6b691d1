"""The shard controller against fake groups, which check each of its steps."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from functools import partial
from string import ascii_uppercase

from autograder.suites.shards import requirements as req
from autograder.suites.shards.harness.configs import SHARDS, Config
from autograder.suites.shards.harness.controllers import CHANGE_LIMIT, STEPS, ControllerHarness
from autograder.suites.shards.harness.outages import await_backoff, outlast
from autograder.suites.shards.scenarios.reconfigurations import (
    change_with_outages,
    change_without_faults,
    recover,
)
from autograder.suites.support.operations.requests import OK
from autograder.suites.support.stores.fake_store import (
    HandledRequest,
    Policy,
    ReplyMode,
    no_faults,
    unreliable,
)
from autograder.testkit import Cluster, Member, Message, cases, enforces, pairwise, points, variants

_MANY_GROUPS = ascii_uppercase[: SHARDS + 1]  # one more group than there are shards
_LONG_OUTAGE = 20.0  # seconds for which a group is down
_SHORT_OUTAGE = 6.5  # seconds for which a group is down at one step; enough for several timeouts
_RECOVERY_OUTAGE = 2.5  # the same while a controller completes another's reconfiguration
_MAX_RATE = 100  # limit on the requests per second while a group is down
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
    harness = ControllerHarness(cluster, _MANY_GROUPS)
    controller, groups = await harness.start_controller(), "AB"
    harness.deviations.enforce(req.BALANCED, req.DELETES)
    await change_without_faults(harness, controller)

    async def change(name: str, group: str) -> None:
        nonlocal groups
        earlier, before = {*groups}, harness.config_store.config
        groups = groups_after(groups, name, group)
        if group not in earlier:  # a group that returns may have other servers
            harness.groups.replace_server(group)
        await harness.change(controller, name, group)
        before = before if earlier != {*groups} else None
        harness.check(groups, before)
        await harness.check_balance()

    for step in ("+C", "+C", "-A", "+D", "+A", "-B", "-B"):
        await change("join" if step[0] == "+" else "leave", step[1])
    for group in _MANY_GROUPS:
        await change("join", group)
    owners = harness.config.owners
    idle = min({*_MANY_GROUPS} - {*owners})
    for name, group in (("leave", idle), ("join", idle), ("leave", owners[0])):
        await change(name, group)


@points(2)
@enforces(7)
async def test_dead_group_is_awaited(cluster: Cluster) -> None:
    """If a shard's old or new group is down, the controller waits, and continues when the group is back.

    It retries at a limited rate, and also waits for a slow configuration store.
    """
    harness = ControllerHarness(cluster)
    controller = await harness.start_controller("AB")
    groups, store = harness.groups, harness.config_store.store
    for name, step in zip(("join", "leave", "join"), STEPS, strict=True):
        before, requests, reads = harness.config, groups.requests, len(store.requests)
        with harness.down_at(step):
            changing = harness.begin(controller, name, "C")
            await asyncio.sleep(_LONG_OUTAGE)
        for down in sorted(groups.silent):  # none, if an unbalanced `spread` has moved no shard
            sent = max(groups.requests - requests, len(store.requests) - reads) / _LONG_OUTAGE
            if sent > _MAX_RATE:
                raise changing.failure(
                    f"sent {sent:.0f} requests per second; expected at most {_MAX_RATE}",
                    req.CONTROLLER_RATE,
                )
            if step != "delete":  # the next test requires that the controller waits for a delete
                await outlast(cluster, controller, changing)
                await changing.expect_pending(f"group {down} is down")
            await groups.await_lull(0.5)
        groups.silent = set()
        await changing.expect(OK, within=CHANGE_LIMIT)
        harness.check(groups_after("AB", name, "C"), before)
    for type in cases(cluster, {f"the store's {t} is late": t for t in ("get_ok", "put_ok")}):
        await _change_with_late_reply(harness, controller, type)
    harness.config_store.check_that_shards_moved("ABC")


async def _change_with_late_reply(
    harness: ControllerHarness, controller: Member, type: str
) -> None:
    name = "leave" if "C" in harness.config.groups else "join"
    with harness.cluster.network.hold(lambda reply: reply.type == type) as hold:
        await (changing := harness.begin(controller, name, "C")).ends_within(_LONG_OUTAGE)
    hold.release()
    await changing.expect(OK, within=2 * _LONG_OUTAGE)
    harness.check(groups_after("AB", name, "C"))


@points(1)
@enforces(7)
async def test_no_step_is_left_out(cluster: Cluster) -> None:
    """The controller retries a `Freeze`, `Install` or `Delete` until the group replies."""
    harness = ControllerHarness(cluster)
    first, controller = await harness.start_controller(), await harness.start_controller()
    with harness.down_at("install", _SHORT_OUTAGE):
        await harness.begin(first, "join", "A").expect(OK, within=_SHORT_OUTAGE + CHANGE_LIMIT)
    harness.check("A")
    await change_without_faults(harness, controller)
    harness.deviations.enforce(req.DELETES)
    for step in cases(cluster, {f"down at {rpc}": rpc for rpc in STEPS}):
        await change_with_outages(harness, controller, step, _SHORT_OUTAGE)
    await harness.change(controller, "join", "C")
    with harness.down_at("delete"):
        leaving = harness.begin(controller, "leave", "C")
        await leaving.ends_within(CHANGE_LIMIT)
    await outlast(cluster, controller, leaving)
    harness.groups.silent = set()
    await await_backoff(cluster, controller, leaving)
    await leaving.expect(OK, within=CHANGE_LIMIT)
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


_MAYBE_FAULTS: dict[str, Callable[[ControllerHarness], None]] = {
    "each put is executed and raises Maybe": lambda scene: setattr(
        scene.groups, "policy", maybe_at_first()
    ),
    "each first put is lost and raises Maybe": partial(_intercept_first_puts, arrive=False),
    "each first put raises Maybe and is executed later": partial(
        _intercept_first_puts, arrive=True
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
    controller, groups = await harness.start_controller("A"), "A"
    harness.check(groups)
    for _ in cluster.rounds(2):
        for name, group in (("join", "B"), ("join", "C"), ("leave", "B"), ("leave", "C")):
            await harness.change(controller, name, group)
            harness.check(groups := groups_after(groups, name, group))


@points(1)
@enforces(7, 8)
async def test_first_move_is_finished(cluster: Cluster) -> None:
    """`finish` completes even the first reconfiguration, and changes nothing if none is in progress.

    A `join` of a group that is already a member changes nothing either.
    """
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
    cluster.injected("join('A') is called with other servers, although A is already a member")
    await harness.begin(controller, "join", "A", servers_of="B").expect(OK, within=CHANGE_LIMIT)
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
            await harness.begin(controller, name, group).expect(
                OK, within=_RECOVERY_OUTAGE + 2 * CHANGE_LIMIT
            )
        harness.groups.policy = no_faults
        harness.check(groups if name == "finish" else groups_after(groups, name, group))
