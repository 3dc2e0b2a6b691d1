"""The student's servers, with the test as their clerk and their shard controller.

Most tests run under each of `scripted.conditions`, such as a restart after each change.
"""

from __future__ import annotations

from functools import partial

from autograder.suites.shards import requirements as req
from autograder.suites.shards.checks.replies import check_reply, check_uncommitted
from autograder.suites.shards.harness.configs import SHARDS, key_in
from autograder.suites.shards.harness.scripted import (
    NO_FAULTS,
    RETRYABLE,
    Get,
    ShardGroup,
    ShardOperation,
    Step,
    commit_together,
    conditions,
    start_groups,
)
from autograder.suites.shards.scenarios.moving_shard import check_late_step, check_old_clients
from autograder.suites.shards.scenarios.server_walk import WALKS, Faults, StoreWalk, walk_shards
from autograder.suites.support.explanations.raft_calls import excerpt
from autograder.suites.support.groups import scripted_group
from autograder.suites.support.operations.requests import (
    MISMATCH,
    MISSING,
    OK,
    WRONG_GROUP,
    Outcome,
)
from autograder.suites.support.scenarios.walks import run_walks
from autograder.suites.support.stores import store_models
from autograder.testkit import Cluster, Requirement, cases, enforces, hardening, points, variants

_LONG_STRING = 20_000  # characters of a key or a value
_MAX_SNAPSHOT = 5_000  # limit on a snapshot's characters once the long keys and values are deleted
_BASKETS = {"ann": "tea", "bob": "tea and honey", "cat": "milk", "dan": "bread", "eve": ""}
_UNUSUAL_STRINGS = *store_models.TEXTS, " a ", "A", "a", "config", "ann"
_INVARIANTS = "What must always hold"


@points(2)
@enforces(2)
@enforces(section=_INVARIANTS)
async def test_only_shards_that_are_here(cluster: Cluster) -> None:
    """A group serves only its installed shards, and replies with WrongGroup for all others.

    On those shards, any sequence of gets and puts has the same results as in lab `kv`.
    """
    [group] = await start_groups(cluster, "A")
    missing = {*range(SHARDS)}
    put = group.clients.put
    for shard, other in conditions(group):
        here, elsewhere = key_in(shard), key_in(other)
        for operation in (put("ann", here, "a", 0), Get(here)):
            await group.check(operation, WRONG_GROUP, because="the group never had the shard")
        await group.create(shard)
        missing.remove(shard)
        await group.check(Get(here), MISSING, because="the group has the shard, which is empty")
        await group.write("ann", here, "a", 0)
        await group.check(put("ann", here, "b", 0), MISMATCH, because="the key has version 1")
        await group.check(Get(here), ("a", 1), because="one put of that key has succeeded")
        await group.write("ann", here, "a", 1)
        await group.check(Get(here), ("a", 2), because="two puts of that value have succeeded")
        for operation in (put("ann", elsewhere, "a", 0), Get(elsewhere)):
            await group.check(operation, WRONG_GROUP, because="the group never had that shard")
    group.condition = NO_FAULTS
    await group.create(*sorted(missing))
    await run_walks(cluster, partial(StoreWalk, group), walks=12, steps=12)


@points(4)
@enforces(2)
async def test_log_says_when_a_shard_leaves(cluster: Cluster) -> None:
    """A put before a `Freeze` in the log moves with the shard, and a put after it is not executed."""
    old, new = await start_groups(cluster, "A", "B")
    put = old.clients.put
    for shard, other in conditions(old, new):
        key, absent, stays = key_in(shard), key_in(shard, "absent"), key_in(other)
        await old.create(shard, other)
        await old.check(Get(key), MISSING, because="the group has the shard, which is empty")
        freeze = Step("freeze", shard, next(old.clients.configs))
        late = put("bob", key, "late", 2)
        [state] = await commit_together(
            old,
            (put("ann", key, "first", 0), OK),
            # A get may read the state when its handler resumes, after later entries are applied.
            (Get(key), ("first", 1), ("early", 2), WRONG_GROUP),
            (put("cat", key, "early", 1), OK),
            (freeze,),
            (late, WRONG_GROUP),
            (Get(key), WRONG_GROUP),
            (Get(absent), WRONG_GROUP),  # the frozen data must not decide on a rejection either
            (put("eve", absent, "late", 1), WRONG_GROUP),
            (put("fay", key, "late", 0), WRONG_GROUP),
            (put("dan", stays, "a", 0), OK),
        )
        await new.check(late, WRONG_GROUP, because="the group has not installed the shard")
        await new.install(shard, freeze.config, state)
        because = "the key had that value at the freeze"
        await new.check(Get(key), ("early", 2), because=because, wrong_result=req.MOVES_DATA)
        await new.check(late, OK, because="every earlier attempt got WrongGroup")
        if shard % 4:
            await old.delete(shard, freeze.config)
        await new.give(shard, old)
        await old.write("ann", key, "back", 3)


@points(1)
@enforces(2)
async def test_only_the_log_knows(cluster: Cluster) -> None:
    """A request that reaches a follower, or whose entry is lost, fails and changes nothing.

    So does a put with the wrong version, or for a shard that the log has not installed.
    """
    [group] = await start_groups(cluster, "A")
    # A server may refuse a request early, because WrongGroup has no effect and the clerk retries.
    await _send_without_committing(group, *RETRYABLE, WRONG_GROUP)


async def _send_without_committing(group: ShardGroup, *errors: Outcome) -> None:
    """Send requests to a follower and to a leader that loses them. Each must end with one of `errors`."""
    cluster = group.cluster
    follower, key, absent = await group.follower(), key_in(5), key_in(6)
    await group.create(5)
    await _create_among_rejections(group, key, absent)
    config = next(group.clients.configs)
    operations: dict[str, ShardOperation] = {
        "a get": Get(key),
        "a put": group.clients.put("ann", key, "b", 1),
        "a freeze": Step("freeze", 5, config),
        "an install": Step("install", 6, config, ""),
    }
    for informed in cases(cluster, {"the follower lags": False, "it is up to date": True}):
        for operation in cases(cluster, operations):
            if informed:
                await group.catch_up(follower)
            request = group.request(follower, operation)
            await check_uncommitted(request, *errors, because="that server is not the leader")
            request = await group.send(operation)
            await group.elect(group.leader, no_op=False)
            await check_uncommitted(request, *errors, because="its entry was never committed")
            because = f"{request.name} was never committed"
            await group.check(Get(key), ("a", 1), because=because, wrong_result=req.RESULT_FROM_LOG)
            await group.check(
                Get(absent), WRONG_GROUP, because="no install of that shard was committed"
            )


async def _create_among_rejections(group: ShardGroup, key: str, absent: str) -> None:
    """Create `key` in an empty shard. This must pass before freezes and the table are written."""
    put = group.clients.put
    await group.check(Get(key), MISSING, because="the group has the shard, which is empty")
    await group.check(
        put("bob", absent, "b", 0), WRONG_GROUP, because="the group never had that shard"
    )
    await group.reject(put("bob", key, "b", 1), because="the key does not exist")
    await group.write("ann", key, "a", 0)
    await group.reject(put("bob", key, "b", 0), because="the key has version 1")


@points(4)
@enforces(3)
async def test_everything_travels(cluster: Cluster) -> None:
    """A shard moves with its values, their versions and the deduplication table.

    The table keeps a client's reply even after half an hour and many other clients.
    """
    old, new = await start_groups(cluster, "A", "B")
    for shard, _ in conditions(old, new, duplicates_puts=True):
        x, y = key_in(shard), key_in(shard, "other")
        await old.create(shard)
        puts = [await old.write("ann", x, f"v{n}", n) for n in range(3)]
        await old.give(shard, new)
        await new.check(
            Get(x),
            ("v2", 3),
            because="group A had that value when it froze the shard",
            wrong_result=req.MOVES_DATA,
        )
        await new.check(
            Get(y), MISSING, because="group A had no such key", wrong_result=req.MOVES_DATA
        )
        await new.check_duplicate(puts[2], OK)
        await new.check(
            Get(x),
            ("v2", 3),
            because="only duplicates have arrived since the move",
            wrong_result=req.PUT_ONCE,
        )
        await new.write("ann", x, "v3", 3)
    old.condition = new.condition = NO_FAULTS
    await check_old_clients(old, new, shard=1)


@points(2)
@enforces(3)
async def test_last_answer_is_kept(cluster: Cluster) -> None:
    """A duplicate of a client's last put gets the original reply, whichever shards have moved since."""
    a, b = await start_groups(cluster, "A", "B")
    put = a.clients.put
    for first, second in conditions(a, b, duplicates_puts=True):
        x, y = key_in(first), key_in(second)
        await a.create(first)
        await b.create(second)
        await a.write("bob", x, "b", 0)
        await a.write("ann", x, "a", 1)
        last = await b.write("ann", y, "a", 0)
        stale = put("bob", y, "b", 0)
        await b.check(stale, MISMATCH, because="the key has version 1")
        for source, target in ((a, b), (b, a)):  # it carries older puts of both clients
            await source.give(first, target)
            await b.check_duplicate(last, OK)
            await b.check_duplicate(stale, MISMATCH)
        await b.give(second, a)  # A knows older puts of both clients
        await a.check_duplicate(last, OK)
        await a.check_duplicate(stale, MISMATCH)
        duplicate, new = await a.send(last), await a.send(put("ann", y, "b", 1))
        await a.finish(duplicate, new)
        await check_reply(new, OK, because="the key has version 1")
        because = "ann's new put succeeded while a duplicate of her last one was pending"
        await a.check(Get(y), ("b", 2), because=because, wrong_result=req.PUT_ONCE)


@points(1)
@enforces(section=_INVARIANTS)
async def test_any_text_travels(cluster: Cluster) -> None:
    """The keys and values of all twelve shards are preserved by moves and snapshots.

    A frozen shard is not served, but it keeps its data until it is deleted.
    """
    await _move_all_shards(cluster, _BASKETS, req.LATEST_DATA)


async def _move_all_shards(
    cluster: Cluster, values: dict[str, str], requirement: Requirement
) -> None:
    """Write these values, move all shards, restart the new group, and read the values there."""
    old, new = await start_groups(cluster, "A", "B")
    for shard in range(SHARDS):
        await old.install(shard, 9)
    for key, value in values.items():
        await old.write("ann", key, value, 0)
    await _move_after_a_snapshot(old, new, shard=0, config=10)
    for shard in range(1, SHARDS):
        await new.install(shard, 10, await old.freeze(shard, 10))
    await scripted_group.restart_from_snapshot(new)
    for key, value in values.items():
        because = "the key had that value before the move and the restart"
        await new.check(Get(key), (value, 1), because=because, wrong_result=requirement)
        stale = new.clients.put("ann", key, "b", 0)
        await new.check(stale, MISMATCH, because="the key has version 1", wrong_result=requirement)
        await old.check(Get(key), WRONG_GROUP, because="its shard is frozen")


async def _move_after_a_snapshot(old: ShardGroup, new: ShardGroup, shard: int, config: int) -> None:
    """Repeat a freeze at a server that knows the first one only from a snapshot, and install the shard.

    This must pass before deletes and configuration numbers are written.
    """
    key = key_in(shard)
    await old.write("ann", key, "a", 0)
    await old.catch_up(await old.follower())
    await old.freeze(shard, config)
    await scripted_group.install_snapshot(old)
    await old.check(Get(key), WRONG_GROUP, because="its shard was frozen before the snapshot")
    await new.install(shard, config, await old.freeze(shard, config))
    await new.check(
        Get(key),
        ("a", 1),
        because="the key had that value at both freezes",
        wrong_result=req.KEEPS_FROZEN_DATA,
    )


@points(3)
@enforces(3)
async def test_refused_stays_refused(cluster: Cluster) -> None:
    """A rejected put is never executed, even if a duplicate of it arrives later or at another group."""
    old, new = await start_groups(cluster, "A", "B")
    for shard, _ in conditions(old, new, duplicates_puts=True):
        key = key_in(shard)
        await old.create(shard)
        rejected, outdated = {}, []
        for version, client in enumerate(("bob", "cat")):
            earlier, last = (old.clients.put(client, key, f"{client}'s", 2) for _ in range(2))
            for put in (earlier, last):
                rejected[last] = await old.reject(put, because=f"the key has had {version} puts")
            await old.write("ann", key, "ann's", version)
            outdated.append(earlier)
        for group in (old, new):
            if group is new:
                await old.give(shard, new)
            for put, error in rejected.items():
                await group.check_duplicate(put, error)
            for put in outdated:  # their clients no longer wait for them, so any reply will do
                await group.do(put)
            await group.check(
                Get(key),
                ("ann's", 2),
                because="the other puts were rejected",
                wrong_result=req.PUT_ONCE,
            )


@points(2)
@enforces(2, 3)
async def test_wrong_group_is_no_answer(cluster: Cluster) -> None:
    """A put that got WrongGroup is executed when it is sent again to a group that has the shard."""
    a, b = await start_groups(cluster, "A", "B")
    retried = "every earlier attempt got WrongGroup"
    for shard, _ in conditions(a, b, duplicates_puts=True):
        key = key_in(shard)
        put = a.clients.put("ann", key, "a", 0)
        await a.check(put, WRONG_GROUP, because="no group has the shard yet")
        await a.create(shard)
        await a.check(put, OK, because=retried, wrong_result=req.PUT_ONCE)
        config, put = next(a.clients.configs), a.clients.put("ann", key, "b", 1)
        await a.freeze(shard, config)
        for group in (a, b):
            await group.check(put, WRONG_GROUP, because="the shard is frozen and not installed")
        await b.install(shard, config, await a.freeze(shard, config))
        await a.delete(shard, config)
        await b.check(put, OK, because=retried, wrong_result=req.PUT_ONCE)
        put = a.clients.put("ann", key, "c", 2)
        await a.check(put, WRONG_GROUP, because="the shard has left")
        await b.give(shard, a)
        await a.check(put, OK, because=retried, wrong_result=req.PUT_ONCE)
        await a.check(
            Get(key),
            ("c", 3),
            because="three puts of that key have succeeded",
            wrong_result=req.PUT_ONCE,
        )


@points(3)
@enforces(4)
async def test_steps_are_repeated(cluster: Cluster) -> None:
    """A duplicate `Freeze`, `Install` or `Delete` from another controller changes nothing."""
    old, new = await start_groups(cluster, "A", "B")
    for shard, _ in conditions(old, new):
        key, config = key_in(shard), await old.create(shard)
        await old.write("ann", key, "a", 0)
        await old.install(shard, config)
        await old.check(
            Get(key),
            ("a", 1),
            because="the second install was a duplicate",
            wrong_result=req.IGNORES_OLD_STEP,
        )
        config = next(old.clients.configs)
        first = await old.freeze(shard, config)
        await new.install(shard, config, await old.freeze(shard, config))
        await new.check(
            Get(key),
            ("a", 1),
            because="the key had that value at both freezes",
            wrong_result=req.KEEPS_FROZEN_DATA,
        )
        await new.write("bob", key, "b", 1)
        await new.install(shard, config, first)
        await new.check(
            Get(key),
            ("b", 2),
            because="the second install was a duplicate",
            wrong_result=req.IGNORES_OLD_STEP,
        )
        for _ in range(2):
            await old.delete(shard, config)
        await new.install(shard, config, await old.freeze(shard, config))
        await new.check(
            Get(key),
            ("b", 2),
            because="the third install was a duplicate",
            wrong_result=req.IGNORES_OLD_STEP,
        )


@points(3)
@enforces(4)
async def test_late_steps(cluster: Cluster) -> None:
    """A `Freeze`, `Install` or `Delete` of an old configuration is ignored, even if the shard is back."""
    a, b = await start_groups(cluster, "A", "B")
    for shard, _ in conditions(a, b):
        key = key_in(shard)
        created = await a.create(shard)
        await a.write("ann", key, "a", 0)
        left = await a.give(shard, b)
        await b.write("bob", key, "b", 1)
        returned = await b.give(shard, a)
        await a.write("ann", key, "c", 2)
        delete, freeze = Step("delete", shard, left), Step("freeze", shard, left)
        for step in (delete, freeze, delete, Step("install", shard, created, "")):
            because = (
                f"the shard returned in configuration {returned}, and the {step.type} for "
                f"configuration {step.config} was late"
            )
            await check_late_step(a, b, step, ("c", 3), because)
        await b.install(shard, left, await a.freeze(shard, left))
        await b.check(
            Get(key),
            WRONG_GROUP,
            because=f"the install for configuration {left} was late",
            wrong_result=req.IGNORES_OLD_STEP,
        )
        config = next(a.clients.configs)
        await a.freeze(shard, config)
        await a.delete(shard, left)
        await b.install(shard, config, await a.freeze(shard, config))
        because = f"group A froze the shard for configuration {config}, and the delete for {left} was late"
        await b.check(Get(key), ("c", 3), because=because, wrong_result=req.KEEPS_FROZEN_DATA)


@points(3)
@enforces(2, 3, 4)
@variants(kind=WALKS)
async def test_shard_travels_back_and_forth(cluster: Cluster, kind: tuple[int, Faults]) -> None:
    """While shards move at random, no duplicate of any earlier step or put changes anything.

    The groups reply correctly throughout, despite failovers, snapshots and restarts.
    """
    await walk_shards(await start_groups(cluster, "A", "B", "C"), *kind)


@points(2)
@enforces(5)
async def test_deleted_is_gone(cluster: Cluster) -> None:
    """Deleted keys and values take no space in a group's snapshots."""
    a, b = await start_groups(cluster, "A", "B")
    for shard, other in conditions(a, b):
        await a.create(shard, other)
        await a.write("bob", key_in(other), _MAX_SNAPSHOT * "b", 0)
        await a.write("ann", key_in(shard, _LONG_STRING * "k"), "a", 0)
        await a.write("ann", key_in(shard), _LONG_STRING * "a", 0)
        await a.do(Get(key_in(shard)))
        moved = next(a.clients.configs)
        await a.freeze(other, moved)
        state = await a.freeze(shard, moved)
        await b.install(shard, moved, state)
        await a.delete(shard, moved)
        await a.delete(other, moved)
        await _check_snapshot_size(a)
        gone = next(a.clients.configs)  # to a group that the test does not start
        await b.freeze(shard, gone)
        await b.install(shard, moved, state)
        await b.freeze(shard, gone)
        await b.delete(shard, gone)
        cluster.injected(f"a late Install of the deleted shard {shard} reaches group B")
        await b.install(shard, moved, state)
        await _check_snapshot_size(b)


async def _check_snapshot_size(group: ShardGroup) -> None:
    await group.take_snapshot()
    size = len(data := group.leader.snapshots[-1].data)
    if size > _MAX_SNAPSHOT:
        raise req.FREES_SPACE.broken(
            f"{group.leader.id}'s snapshot has {size:,} characters; expected at most "
            f"{_MAX_SNAPSHOT:,}, because its group has acknowledged a Freeze and a Delete for every "
            f"shard with a long key or value\nThe snapshot: {excerpt(data)}",
            at_fault=group.leader.id,
        )


@points(3)
@enforces(3, 4)
async def test_snapshot_holds_all(cluster: Cluster) -> None:
    """A snapshot preserves the shards, the deduplication table and the configuration numbers."""
    [group] = await start_groups(cluster, "A")
    here, frozen, gone = (key_in(shard) for shard in (1, 2, 3))
    await group.create(1, 2, 3)
    *_, last = [await group.write("ann", key, "a", 0) for key in (frozen, gone, here)]
    for shard in (2, 3):
        await group.freeze(shard, 4)
    await group.delete(3, 4)
    for _ in range(2):  # the second snapshot is of restored state
        await scripted_group.restart_from_snapshot(group)
    await group.check(Get(here), ("a", 1), because="the key had that value before the restart")
    await group.check_duplicate(last, OK)
    for shard, key in ((2, frozen), (3, gone)):
        await group.check(Get(key), WRONG_GROUP, because="its shard was frozen before the restart")
        await group.install(shard, 1)
        because = "the shard was frozen for configuration 4, and the install for 1 was late"
        await group.check(Get(key), WRONG_GROUP, because=because, wrong_result=req.IGNORES_OLD_STEP)
    await group.install(2, 5, await group.freeze(2, 4))
    await group.check(
        Get(frozen),
        ("a", 1),
        because="the key had that value when its shard was frozen and reinstalled",
        wrong_result=req.KEEPS_FROZEN_DATA,
    )


@points(1)
@enforces(2, 5)
async def test_snapshot_replaces_all(cluster: Cluster) -> None:
    """A lagging server that installs a snapshot while it runs keeps nothing of its earlier state."""
    [group] = await start_groups(cluster, "A")
    gone, frozen, new = (key_in(shard) for shard in (1, 2, 3))
    await group.create(1, 2)
    await group.write("ann", gone, _LONG_STRING * "a", 0)
    await group.write("ann", frozen, "a", 0)
    await group.catch_up(await group.follower())
    await group.freeze(1, 2)
    await group.delete(1, 2)
    await group.freeze(2, 2)
    await group.install(3, 2)
    await group.write("ann", new, "b", 0)
    await scripted_group.install_snapshot(group)
    await _check_snapshot_size(group)
    for key in (gone, frozen):
        await group.check(Get(key), WRONG_GROUP, because="the shard had left before the snapshot")
    await group.check(Get(new), ("b", 1), because="the key had that value before the snapshot")


@hardening(1)
@enforces(3)
async def test_unusual_strings_travel(cluster: Cluster) -> None:
    """Any string, even the empty one, works as a key or a value and survives moves and snapshots."""
    values = dict(zip(_UNUSUAL_STRINGS, reversed(_UNUSUAL_STRINGS), strict=True))
    values["large"] = "".join(_UNUSUAL_STRINGS) * 500
    await _move_all_shards(cluster, values, req.ANY_STRING)


@hardening(1)
@enforces(2)
async def test_no_early_refusal(cluster: Cluster) -> None:
    """A server replies with WrongGroup only if the group lacks the shard at that point in the log."""
    [group] = await start_groups(cluster, "A")
    await _send_without_committing(group, *RETRYABLE)
    key = key_in(7)
    await commit_together(
        group,
        (Step("install", 7, next(group.clients.configs), ""),),
        (group.clients.put("ann", key, "a", 0), OK),
        (Get(key), ("a", 1)),
    )
