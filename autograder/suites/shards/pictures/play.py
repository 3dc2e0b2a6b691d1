"""The game of the `shards` lab."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator

from autograder.base.wording import counted
from autograder.checkers import Operation
from autograder.play.goals import Goal
from autograder.report.viewer.picture import Actor, Button, Label, Place, Row
from autograder.report.viewer.recording import Pace
from autograder.suites.shards.harness.configs import Config
from autograder.suites.shards.harness.deployment import deploy
from autograder.suites.shards.pictures import grid
from autograder.suites.shards.pictures.observer import Observer, group_of
from autograder.suites.support.operations.requests import WRONG_GROUP
from autograder.suites.support.operations.wire import decode_body
from autograder.suites.support.pictures.store_game import StoreGame
from autograder.testkit import Event, Message

_GROUPS = "ABC"
_MOVER = "mover"
_PLACES = {
    "c1": Place(0, 27, "left"),
    "c2": Place(0, 75, "left"),
    _MOVER: Place(42, 0, "left"),
    "store": Place(42, 100, "left"),
    "A": Place(100, 20, "right"),
    "B": Place(100, 56, "right"),
    "C": Place(100, 92, "right"),
}


class Game(StoreGame):
    """Your groups `A` to `C`, of which `A` has joined, your mover, and your clerks `c1` and `c2`."""

    MOVES = "get", "put", "join", "leave", "crash_mover", "restart_mover"
    GOALS = (
        Goal(
            "wrong-group",
            "Follow a shard",
            "Put a key with c1, let B join, and watch c1's get find it at its new group.",
            "Get the key after its shard has moved. If the shard stays with A, let A leave.",
        ),
        Goal(
            "mover-crash",
            "Crash the mover",
            "Crash the mover while shards are in transit, and restart it.",
            "Let a group join, and press Next event until the config row shows arrows.",
        ),
    )
    KEY = "z"  # in the last shard, which most assignments give to the first group that joins A
    EXAMPLE = (
        ("put", "c1", KEY, "a"),
        ("wait", 0.1),
        ("join", "B"),
        ("wait", 0.2),
        ("get", "c1", KEY),
        ("wait", 0.2),
    )
    LEGEND = (
        "Shards and keys, as the groups' replies report them. ❄: frozen. ?: moved, unconfirmed."
    )
    PACE = Pace(idle=0.5)
    HEIGHT = 270

    async def _set_up(self) -> None:
        self._observer = Observer(self._say)
        self._work = ""
        self._refused: set[tuple[str, int]] = (
            set()
        )  # the client and start of calls that got WrongGroup
        self._used_before_move: set[tuple[str, str]] = set()  # clients and their keys
        self._was_interrupted = False  # whether the mover has crashed with shards in transit
        self._store = await deploy(self.cluster, _GROUPS)
        self.cluster.trace.watchers.append(self._on_event)
        self._mover = await self._store.start_controller()
        self.addresses = {group: self._store.groups[group].names[0] for group in _GROUPS}
        self.addresses |= {_MOVER: self._mover.id, "store": self._store.config_store.store.id}
        await self._store.change(self._mover, "join", "A")
        self._add_clerks(await self._store.clients(2))
        self.update()
        self.narration.clear()
        # The messages of A's join precede the game.
        self._prologue = {each.message.number for each in self.cluster.trace.events if each.message}

    async def join(self, group: str) -> None:
        """Have the mover add a group."""
        servers = self._store.groups[group].names
        await self._call_mover(lambda: self._ask("join", group, servers))

    async def leave(self, group: str) -> None:
        """Have the mover remove a group, unless it is the last one."""

        async def call() -> None:
            if self._may_leave(group):
                await self._ask("leave", group)
            else:
                self._say(f"{group} cannot leave, because no other group is a member")

        await self._call_mover(call)

    async def crash_mover(self) -> None:
        """Crash the mover."""
        if not self._mover.running:
            self._say("The mover is already down")
        elif moves := grid.moves_in(self._config):
            self._was_interrupted = True
            self._say(f"The mover crashes with {counted(len(moves), 'shard')} in transit", "bad")
        else:
            self._say("The mover crashes", "bad")
        await self.cluster.crash(self._mover)
        await self._react()

    async def restart_mover(self) -> None:
        """Restart the mover, and have it call `finish`."""

        async def call() -> None:
            await self._ask("finish")
            if self._was_interrupted and self._config and self._config.before is None:
                self._reach("mover-crash")

        self._say("The mover restarts")
        await self.cluster.restart(self._mover)
        await self._call(_MOVER, call)

    async def _call_mover(self, call: Callable[[], Awaitable[None]]) -> None:
        if not self._is_idle(_MOVER):
            self._say("This change waits for the mover's earlier call")
        await self._call(_MOVER, call)

    async def _ask(self, method: str, *arguments: object) -> None:
        work = self._work = f"{method}({', '.join(map(str, arguments[:1]))})"
        is_up = self._mover.running
        self._say(f"The mover starts {work}" if is_up else f"The mover is down and misses {work}")
        await self.cluster.ask(self._mover, method, *arguments, type=None)
        self._say(f"The mover's {work} returns", "good")

    @property
    def _config(self) -> Config | None:
        return self._observer.config

    def _is_member(self, group: str) -> bool:
        return self._config is not None and group in self._config.groups

    def _may_leave(self, group: str) -> bool:
        return any(self._is_member(other) for other in _GROUPS if other != group)

    def _check(self) -> None:
        self._store.check()

    def _after_call(self, call: Operation) -> None:
        was_refused = (call.client, call.invoked) in self._refused
        has_value = call.name == "get" and call.error is None
        use = call.client, call.args[0]
        if call.args[0] not in self._observer.holdings.moved:
            if call.error is None:
                self._used_before_move.add(use)
        # A clerk that reads the configuration for each operation gets no WrongGroup.
        elif has_value and (was_refused or use in self._used_before_move):
            self._reach("wrong-group")

    def _on_event(self, event: Event) -> None:
        self._observer.follow(event)
        reply = event.message if event.kind == "send" else None
        if reply and reply.type == "error" and decode_body(reply).code == WRONG_GROUP:
            self._note_refusal(group_of(reply.src), reply.dest)

    def _note_refusal(self, group: str, address: str) -> None:
        for client, clerk in self._clerks.items():
            call = self._last_call(client)
            if clerk.address == address and call and (client, call.invoked) not in self._refused:
                self._refused.add((client, call.invoked))
                self._say(
                    f"{group} does not serve the shard, and rejects {client}'s {call.name}", "bad"
                )

    def update(self) -> None:
        self._observer.update()

    def picture(self) -> Iterator[Actor | Row]:
        is_ready = self._mover.running and self._is_idle(_MOVER)
        yield from (self._client(client, _PLACES[client]) for client in self._clerks)
        yield self._mover_actor()
        yield from (self._group_actor(group, is_ready) for group in _GROUPS)
        yield self._store_actor()
        yield self._observer.config_row
        yield from map(self._observer.row_of, _GROUPS)

    def _mover_actor(self) -> Actor:
        status = "idle" if self._is_idle(_MOVER) else f"running {self._work}"
        button, look = Button("Crash", "crash_mover", takes_id=False), "client"
        if not self._mover.running:
            status, look = "crashed", "client down"
            button = Button("Restart", "restart_mover", takes_id=False)
        return Actor(_MOVER, status, _PLACES[_MOVER], (), [button], look, address=self._mover.id)

    def _group_actor(self, group: str, is_ready: bool) -> Actor:
        status, look, button = "not a member", "", Button("Join", "join", is_ready)
        if self._is_member(group):
            status, look = "member", grid.color_of(group)
            button = Button("Leave", "leave", is_ready and self._may_leave(group))
        address = self.addresses[group]
        return Actor(group, status, _PLACES[group], (), [button], look, "group", address)

    def _store_actor(self) -> Actor:
        status = "no configuration"
        if config := self._config:
            status = f"config {config.number}{', in progress' if config.before else ''}"
        return Actor("store", status, _PLACES["store"], address=self.addresses["store"])

    def describe(self, message: Message) -> Label | None:
        if message.number in self._prologue:
            return Label("setup", "a message of join(A), before the game", is_routine=True)
        return self._observer.label(message)
