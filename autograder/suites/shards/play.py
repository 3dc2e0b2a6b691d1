"""The game of the `shards` lab."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from autograder.checkers.labels import format_value
from autograder.play.picture import Button, Chip, Row, color
from autograder.suites.shards.configs import SHARDS, shard_of
from autograder.suites.shards.deployment import deploy
from autograder.suites.support.games import StoreGame
from autograder.suites.support.requests import WRONG_GROUP
from autograder.testing import Event, Message

_GROUPS = "ABC"
_MOVER = "mover"
_PHASES = "freeze", "install", "delete"


class Game(StoreGame):
    """Your groups `A` to `C`, of which `A` has joined, your mover, and your clerks `c1` and `c2`."""

    MOVES = "get", "put", "join", "leave", "crash_mover", "restart_mover"
    EXAMPLE = ("put", "c1", "x", "a"), ("wait", 1), ("join", "B"), ("wait", 0.04)
    LEGEND = "Shards, as inferred from messages, show their number, your keys, and ❄ if frozen."

    async def _set_up(self) -> None:
        self._requests: dict[tuple[str, int | None], Any] = {}
        # By server and shard, the configuration and phase of the latest request that it has executed.
        self._steps: dict[tuple[str, int], tuple[int, int]] = {}
        self._work = ""
        self._has_refused = self._has_recovered = False
        self.cluster.trace.watchers.append(self._on_event)
        self._store = await deploy(self.cluster, _GROUPS)
        self._mover = await self._store.start_controller()
        await self._store.change(self._mover, "join", "A")
        self._add_clerks(await self._store.clients(2))

    async def join(self, group: str) -> None:
        """Have the mover add a group."""
        await self._call(_MOVER, lambda: self._ask("join", group, self._store.groups[group].names))

    async def leave(self, group: str) -> None:
        """Have the mover remove a group, unless it is the last one."""

        async def call() -> None:
            if self._may_leave(group):
                await self._ask("leave", group)

        await self._call(_MOVER, call)

    async def crash_mover(self) -> None:
        """Crash the mover."""
        await self.cluster.crash(self._mover)
        await self._react()

    async def restart_mover(self) -> None:
        """Restart the mover, and have it call `finish`."""

        async def call() -> None:
            was_moving = bool((config := self._store.config_store.config) and config.before)
            await self._ask("finish")
            self._has_recovered |= was_moving

        await self.cluster.restart(self._mover)
        await self._call(_MOVER, call)

    async def _ask(self, method: str, *arguments: object) -> None:
        self._work = f"{method}({', '.join(map(repr, arguments[:1]))})"
        await self.cluster.ask(self._mover, method, *arguments, type=None)

    def _may_leave(self, group: str) -> bool:
        return any(self._store.has_group(other) for other in _GROUPS if other != group)

    def _check(self) -> None:
        self._store.check()

    def _on_event(self, event: Event) -> None:
        if event.kind != "send" or (message := event.message) is None:
            return
        self._has_refused |= _is_wrong_group(message)
        if message.type in _PHASES:
            self._requests[message.src, message.msg_id] = message.body
        elif message.type.endswith("_ok"):
            match self._requests.get((message.dest, message.in_reply_to)):
                case {"type": phase, "shard": int(shard), "config": int(config)}:
                    key, step = (message.src, shard), (config, _PHASES.index(phase))
                    self._steps[key] = max(step, self._steps.get(key, step))

    def _phase(self, group: str, shard: int) -> str:
        """Return the last request for a shard that a group has executed."""
        step = self._steps.get((self._store.groups[group].names[0], shard))
        return _PHASES[step[1]] if step else "delete"

    def rows(self) -> Iterator[Row]:
        config, is_up = self._store.config_store.config, self._mover.running
        is_ready = is_up and self._is_idle(_MOVER)
        yield self._client_row("c1")
        yield self._client_row("c2")
        for group in _GROUPS:
            shards = [
                self._shard(group, n) for n in range(SHARDS) if self._phase(group, n) != "delete"
            ]
            status, button = "not in the configuration", Button("Join", "join", is_ready)
            if self._store.has_group(group):
                status, button = (
                    "member",
                    Button("Leave", "leave", is_ready and self._may_leave(group)),
                )
            yield Row(
                group, status, shards, [button], _color(group), self._store.groups[group].names[0]
            )
        in_transit = [
            Chip(f"{shard}→{owner}", f"{_color(owner)} open")
            for shard, owner in enumerate(self._store.owners())
            if owner in self._store.groups and self._phase(owner, shard) != "install"
        ]
        status = "idle" if is_ready else f"running {self._work}" if is_up else "crashed"
        status += f"; configuration {config.number if config else 0}"
        status += " has shards in transit" if in_transit else ""
        label = "Crash" if is_up else "Restart"
        button = Button(label, f"{label.lower()}_mover", takes_id=False)
        yield Row(
            _MOVER,
            status,
            in_transit,
            [button],
            "client" if is_up else "client down",
            self._mover.id,
        )

    def _shard(self, group: str, shard: int) -> Chip:
        keys = dict.fromkeys(each.args[0] for each in self.cluster.history)
        text = " ".join([str(shard), *(format_value(k) for k in keys if shard_of(k) == shard)][:3])
        is_frozen = self._phase(group, shard) == "freeze"
        return Chip(f"{text}❄", "open") if is_frozen else Chip(text, _color(group))

    def goals(self) -> dict[str, bool]:
        return {
            "put a key, move its shard, and watch a get recover from WrongGroup.": self._has_refused,
            "crash the mover while shards are in transit, and restart it.": self._has_recovered,
        }


def _color(group: str) -> str:
    return color(_GROUPS.index(group) + 1)


def _is_wrong_group(message: Message) -> bool:
    return message.type == "error" and message.body.get("code") == WRONG_GROUP
