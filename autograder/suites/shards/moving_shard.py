"""Scenarios that move a shard between groups and replay earlier requests for it."""

from __future__ import annotations

from contextlib import suppress

from autograder.suites.shards import requirements as req
from autograder.suites.shards.configs import key_in
from autograder.suites.shards.scripted import NO_FAULTS, Get, Put, ShardGroup, Step, state_of
from autograder.suites.support.requests import (
    MISMATCH,
    MISSING,
    OK,
    WRONG_GROUP,
    Outcome,
    RequestFailed,
)


class MovingShard:
    """A driver that writes one key, moves its shard, and checks that replayed requests change nothing."""

    def __init__(self, shard: int) -> None:
        self._shard = shard
        self._key = key_in(shard)
        self._version = 0
        self._owner: ShardGroup | None = None
        self._steps: list[tuple[ShardGroup, Step]] = []
        self._last_puts: dict[str, tuple[Put, Outcome]] = {}  # by client

    async def begin(self, group: ShardGroup) -> None:
        """Create the shard, with a put by a client that never writes to it again."""
        self._owner = group
        await self._step(group, Step("install", self._shard, next(group.clients.configs), ""))
        await self._write(group, "eldest")
        await self._write(group, "ann")

    async def move(
        self, source: ShardGroup, target: ShardGroup, *, late_delete: bool = False
    ) -> None:
        """Move the shard, and repeat all earlier requests after each of the three steps.

        If `late_delete` is true, the `Delete` first arrives after the shard has returned to `source`.
        """
        shard, config = self._shard, next(source.clients.configs)
        # This put is rejected now, but its version would match after the move.
        early = source.clients.put("bob", self._key, "early", self._version + 1)
        await source.check(early, MISMATCH, because=f"the key has version {self._version}")
        self._last_puts["bob"] = early, MISMATCH

        self._owner = None
        await self._step(source, Step("freeze", shard, config))
        await self._repeat_steps(source)
        await self._repeat_puts(source)

        self._owner = target
        state = await source.freeze(shard, config)
        await self._step(target, Step("install", shard, config, state))
        await self._check(target, "the key had that value when its shard was frozen")
        await self._repeat_puts(target)
        await self._write(target, "ann")
        await self._repeat_steps(target)
        await self._repeat_puts(target)

        self._steps.append((source, Step("delete", shard, config)))
        if not late_delete:
            await source.delete(shard, config)
            await self._repeat_steps(source)

    async def _write(self, group: ShardGroup, client: str) -> None:
        put = await group.write(client, self._key, f"v{self._version + 1}", self._version)
        self._last_puts[client] = put, OK
        self._version += 1

    async def _step(self, group: ShardGroup, step: Step) -> None:
        self._steps.append((group, step))
        await self._send(group, step)

    async def _send(self, group: ShardGroup, step: Step) -> None:
        request = await group.do(step)
        await (state_of(request) if step.type == "freeze" else request.expect(OK))

    async def _repeat_steps(self, group: ShardGroup) -> None:
        for receiver, step in self._steps:
            if receiver is group:
                await self._send(group, step)
                what = f"a late or duplicate {step.type} for configuration {step.config}"
                await self._check(group, f"{what} must change nothing")

    async def _repeat_puts(self, group: ShardGroup) -> None:
        for put, outcome in self._last_puts.values():
            if group is self._owner:
                await group.check(put, outcome, because="that was the reply to the original")
            else:
                await group.check(put, outcome, WRONG_GROUP, because="the shard is frozen")
        await self._check(group, "duplicates of puts must change nothing")

    async def _check(self, group: ShardGroup, because: str) -> None:
        entry = f"v{self._version}", self._version
        await group.check(
            Get(self._key), entry if group is self._owner else WRONG_GROUP, because=because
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
