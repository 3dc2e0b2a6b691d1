"""Released helpers that the suite no longer calls. `autograder/_compat.py` has their old paths."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from autograder.suites.shards.configs import key_in
from autograder.suites.shards.controller_harness import _IN_FLIGHT, CHANGE_LIMIT, ControllerHarness
from autograder.suites.shards.scripted import Get, Put, ShardGroup, Step, state_of
from autograder.suites.support.requests import MISMATCH, OK, WRONG_GROUP, Outcome
from autograder.testing import Member, Message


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
                what = f"the {step.type} for configuration {step.config}"
                await self._check(group, f"{what}, which arrived late, must change nothing")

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
        await hold.wait(CHANGE_LIMIT, f"{changing.name} leads to a {type} message")
    await cluster.pause(mover)
    await asyncio.sleep(_IN_FLIGHT)
    yield
    await cluster.resume(mover)
    hold.release()
    await changing.expect(OK, within=CHANGE_LIMIT)
