"""Scenarios with late steps and late duplicates for a shard that has moved."""

from __future__ import annotations

from contextlib import suppress

from autograder.suites.shards import requirements as req
from autograder.suites.shards.harness.configs import key_in
from autograder.suites.shards.harness.scripted import NO_FAULTS, SAME_REPLY, Get, ShardGroup, Step
from autograder.suites.support.groups import scripted_group
from autograder.suites.support.operations.requests import (
    MISSING,
    OK,
    WRONG_GROUP,
    Outcome,
    RequestFailed,
)

_OTHER_CLIENTS = 1_050  # clients that write between a put and its duplicate


async def check_late_step(
    owner: ShardGroup, other: ShardGroup, step: Step, entry: Outcome, because: str
) -> None:
    """Require that a shard's key still has this entry after a late step.

    WrongGroup alone proves no loss. So if it follows a `Delete`, move the shard and look for the key.
    """
    await owner.step(step)
    moment, get = owner.cluster.engine.now, Get(key_in(step.shard))
    try:
        await owner.check(get, entry, because=because, wrong_result=req.IGNORES_OLD_STEP)
    except RequestFailed as error:
        if error.outcome == WRONG_GROUP:
            error.with_record(req.KEEPS_SERVING.record({}))
        if error.outcome == WRONG_GROUP and step.type == "delete" and owner.condition is NO_FAULTS:
            with suppress(RequestFailed):
                config = next(owner.clients.configs)
                await other.install(step.shard, config, await owner.freeze(step.shard, config))
                req.IGNORES_OLD_STEP.check(
                    await (await other.do(get)).outcome() != MISSING,
                    f"{error}\nThe key is lost: the test then moved the shard to group {other.name}, "
                    "where the same get ended with KeyDoesNotExist.",
                    at_fault=owner.leader.id,
                    moment=moment,
                )
        raise


async def check_old_clients(old: ShardGroup, new: ShardGroup, shard: int) -> None:
    """Require that groups still deduplicate a put after a long time and many other clients."""
    await old.create(shard)
    first = await old.write("eldest", key_in(shard), "a", 0)
    guests = [f"guest{n}" for n in range(_OTHER_CLIENTS)]
    crowd = [old.clients.put(name, key_in(shard, f"{name}-"), "a", 0) for name in guests]
    for start in range(0, len(crowd), 50):
        await old.finish(*[await old.send(put) for put in crowd[start : start + 50]])
    await scripted_group.pause(old)
    await old.write("ann", key_in(shard), "b", 1)
    because = f"{SAME_REPLY}, half an hour and {_OTHER_CLIENTS:,} other clients ago"
    await old.check(first, OK, because=because, wrong_result=req.PUT_ONCE)
    await old.give(shard, new)
    await scripted_group.install_snapshot(new)
    await new.check(first, OK, because=because, wrong_result=req.PUT_ONCE)
    for put in crowd[::-262]:
        because = "the key had that value before the move"
        await new.check(Get(put.key), ("a", 1), because=because, wrong_result=req.MOVES_DATA)
        await new.check_duplicate(put, OK)
