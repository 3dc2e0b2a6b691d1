"""The check of a late step for a shard that has returned to its group."""

from __future__ import annotations

from contextlib import suppress

from autograder.suites.shards import requirements as req
from autograder.suites.shards.configs import key_in
from autograder.suites.shards.scripted import NO_FAULTS, Get, ShardGroup, Step
from autograder.suites.support.requests import (
    MISSING,
    WRONG_GROUP,
    Outcome,
    RequestFailed,
)


async def check_late_step(
    owner: ShardGroup, other: ShardGroup, step: Step, entry: Outcome, because: str
) -> None:
    """Require that a shard's key still has this entry after a late step.

    WrongGroup alone proves no loss. So if it follows a `Delete`, move the shard and look for the key.
    """
    await owner.do(step)
    moment, get = owner.cluster.engine.now, Get(key_in(step.shard))
    try:
        await owner.check(get, entry, because=because)
    except RequestFailed as error:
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
