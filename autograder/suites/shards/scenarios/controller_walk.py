"""Random joins, leaves and finishes by concurrent controllers, which are paused at any message.

To the others, a paused controller looks like a crashed one, so the walk needs no crashes.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from random import Random

from autograder.suites.shards import requirements as req
from autograder.suites.shards.harness.configs import KEY, Config
from autograder.suites.shards.harness.controllers import CHANGE_LIMIT, STEPS, ControllerHarness
from autograder.suites.support.groups.scripted_group import skip_time
from autograder.suites.support.operations.requests import Request
from autograder.suites.support.scenarios.pauses import PausePoint
from autograder.suites.support.scenarios.walks import Walk, action
from autograder.suites.support.stores.fake_store import HandledRequest, ReplyMode
from autograder.testkit import Member

GROUPS = "A", "B", "C", "D", "E"  # A never leaves
OPPOSITE = {"join": "leave", "leave": "join"}
_OUTAGE = 1.1  # seconds; enough for a timeout
_LONG_PAUSE = 3_000  # seconds; less than the timeout of the configuration store's clerk
# A call may complete the reconfigurations before and after its own, and meet an outage.
_LIMIT = 2 * CHANGE_LIMIT
_RETRY_MESSAGES = 40  # enough for a controller that has lost a race to read and write again


@dataclass
class _Call:
    request: Request
    name: str
    group: str
    # The number of the first configuration with its change that it could have seen.
    fulfilled_by: int | None = None
    may_write: bool = True
    pause: AsyncExitStack = field(default_factory=AsyncExitStack)


class ControllerWalk(Walk):
    """Calls of several controllers, each of which must make its own change.

    Args:
        harness: The harness.
        controllers: Three controllers.
        has_maybe: Whether puts to the configuration store raise `Maybe`.
        is_hardened: Whether such a put may also be lost, a group that has left is shut down, and a
            change that was undone must stay undone.
    """

    def __init__(
        self,
        harness: ControllerHarness,
        controllers: Sequence[Member],
        has_maybe: bool,
        is_hardened: bool = False,
    ) -> None:
        super().__init__(harness.cluster)
        self._harness, self._controllers, self._has_maybe = harness, controllers, has_maybe
        self._is_hardened = is_hardened
        self._calls: dict[str, _Call] = {}  # by controller
        self._changed_in: dict[str, int] = {}  # the configuration in which a group joined or left
        self._shut_down_in: dict[str, int] = {}
        self._stored = harness.config
        self._maybes = 0  # the number of upcoming puts that raise Maybe
        self._outage_at = ""
        self._has_waited = False

    async def start(self, random: Random) -> None:
        """Store a configuration of random groups, and choose those that will join and leave."""
        harness = self._harness
        groups = sorted(["A", *random.sample(GROUPS[1:], random.randint(1, 4))])
        self._targets = random.sample(GROUPS[1:], random.choice((1, 2, 2)))
        harness.groups.policy = self._on_request
        await harness.reset(groups, random)

    @action(weight=2, always=True)
    async def complete(self, random: Random) -> None:
        """Let a controller run until its current call, or a new one, returns."""
        await self._run(random.choice(self._controllers).id, random, None)

    @action(weight=3, always=True)
    async def pause(self, random: Random) -> None:
        """Let a controller run for a few messages."""
        messages = random.choice((1, 2, 3, random.randint(4, 9)))
        await self._run(random.choice(self._controllers[1:]).id, random, messages)

    @action(weight=2, always=True)
    async def interfere(self, random: Random) -> None:
        """Make or undo changes while a controller is paused, at several points of the same call."""
        rival, id = self._controllers[0].id, random.choice(self._controllers[1:]).id
        for _ in range(3):
            await self._run(id, random, random.choice((1, 2, 3, 4)))
            if (call := self._calls.get(id)) is None:
                return
            is_fulfilled = call.fulfilled_by is not None
            group = (
                call.group if is_fulfilled and random.random() < 0.6 else random.choice(GROUPS[1:])
            )
            for _ in range(random.choice((1, 1, 2))):
                self._begin(rival, random, group)
                await self._run(rival, random, None)
                await self.shut_down(random)

    @action(weight=1.5)
    async def plan_outage(self, random: Random) -> None:
        """Make a group go down at one of the next controller's steps."""
        self._outage_at = random.choice(STEPS)

    @action(weight=0.5)
    async def wait(self, random: Random) -> None:
        """Keep the paused controllers waiting for a long time."""
        if self._calls and not self._has_waited:
            self._has_waited = True
            self.log(f"{_LONG_PAUSE:,} s pass")
            self.cluster.allow(self.cluster.now + 2 * _LONG_PAUSE)
            idle = (each for each in self._controllers if not each.paused)
            await skip_time(self.cluster, _LONG_PAUSE, *idle)

    @action(weight=2)
    async def shut_down(self, random: Random) -> None:
        """Shut down the groups that have left, unless a pending `join` may still add them."""
        if not self._is_hardened:
            return
        needed = {*self._stored.groups, *(self._stored.before or self._stored).groups}
        needed |= {
            call.group
            for call in self._calls.values()
            if call.name == "join" and (call.may_write or self._has_maybe)
        }
        for group in sorted({*self._changed_in} - needed):
            if self._shut_down_in.get(group) == self._changed_in[group]:
                continue
            self._shut_down_in[group] = self._changed_in[group]
            self.log(f"group {group}, which has left, is shut down")
            self._harness.groups.replace_server(group)

    async def undo_after_lost_race(self, random: Random) -> None:
        """Let a controller lose a race, and undo its change as soon as its retry has stored it.

        This is scripted, because about one run in forty has no walk that gets this far.
        """
        rival, late = (controller.id for controller in self._controllers[:2])
        own, other = random.sample(GROUPS[1:], 2)
        call = self._call(late, self._change_of(own), own)
        await self._run(late, random, 1)
        self._call(rival, self._change_of(other), other)
        await self._run(rival, random, None)
        for _ in range(_RETRY_MESSAGES):
            if call.fulfilled_by is None:
                await self._run(late, random, 1)
        self._call(rival, self._change_of(own), own)
        await self._run(rival, random, None)

    async def verify(self) -> None:
        """Let all calls return, and check the configuration."""
        for id in [*self._calls]:
            await self._run(id, Random(0), None)
        self._harness.check(self._stored.groups)
        await self._harness.check_balance()

    def _begin(self, id: str, random: Random, group: str = "") -> _Call:
        group = group or random.choice(self._targets)
        useful = self._change_of(group)
        [name] = random.choices((useful, OPPOSITE[useful], "finish"), (8, 2, 1))
        return self._call(id, name, group)

    def _change_of(self, group: str) -> str:
        return "leave" if group in self._stored.groups else "join"

    def _call(self, id: str, name: str, group: str) -> _Call:
        self.log(f"{id} calls {name}({'' if name == 'finish' else repr(group)})")
        request = self._harness.begin(self.cluster.members[id], name, group)
        call = self._calls[id] = _Call(request, name, group)
        self._note_progress(call)
        return call

    async def _run(self, id: str, random: Random, messages: int | None) -> None:
        harness, step, self._outage_at = self._harness, self._outage_at, ""
        call = self._calls.get(id) or self._begin(id, random)
        if self._has_maybe:
            self._maybes, loss = random.choice(((0, 0), (0, 0), (1, 0), (2, 0), (2, 0.5), (5, 1)))
            harness.config_store.loses_put = lambda _: (
                self._is_hardened and random.random() < loss and self._lose_put(call)
            )
        harness.config_store.is_contended = True
        with harness.down_at(step, 2 * _OUTAGE if messages else _OUTAGE):
            await call.pause.aclose()
            if step and messages:  # pause it between two retries
                messages = 0 if await call.request.ends_within(_OUTAGE) else 1
            if messages:
                point = PausePoint(self.cluster, messages)
                await call.pause.enter_async_context(harness.paused(point, call.request, _LIMIT))
            if not self.cluster.members[id].paused:
                await call.pause.aclose()
                requirement = req.LATE_RETURNS if self._shut_down_in else None
                await harness.await_return(call.request, _LIMIT, requirement)
                self._check_return(id, self._calls.pop(id))
        self._maybes = 0
        await asyncio.sleep(2 * _OUTAGE if harness.groups.silent else 0)

    def _lose_put(self, call: _Call) -> bool:
        if self._maybes:
            self._maybes, call.may_write = self._maybes - 1, True
            self.log("its put is lost, and raises Maybe")
            return True
        return False

    def _check_return(self, id: str, call: _Call) -> None:
        config, serving = self._stored, self._harness.groups.owners()
        if call.fulfilled_by is None:
            raise call.request.failure(
                f"returned, although no configuration that it read or wrote had that change; expected "
                f"it to change the groups {', '.join(sorted(config.groups))}",
                req.MAKES_CHANGE,
                at_fault=id,
            )
        if call.fulfilled_by == config.number and serving != config.owners:
            raise call.request.failure(
                f"returned while shards of configuration {config.number} were still moving; "
                "expected it to wait until every shard is at its new owner",
                req.FINISHES if call.name == "finish" else req.AWAITS_SHARDS,
                at_fault=id,
            )

    def _note_progress(self, call: _Call) -> None:
        if call.fulfilled_by is not None:
            return
        if call.name == "finish":
            call.fulfilled_by = self._stored.number
        elif (call.group in self._stored.groups) == (call.name == "join"):
            call.fulfilled_by = self._changed_in.get(call.group, 0)

    def _on_request(self, handled: HandledRequest) -> ReplyMode:
        call = self._calls.get(handled.client)
        is_write = handled.applied and handled.request.key == KEY
        if is_write and (new := self._harness.config_store.config):
            if call:
                self._check_write(handled, call, new)
            self._stored = new
        if call:
            self._note_progress(call)
            if self._maybes and handled.allows_maybe:
                self._maybes, call.may_write = self._maybes - 1, True
                self.log(f"its put is {'applied' if is_write else 'rejected'}, and raises Maybe")
                return ReplyMode(maybe=True)
        return ReplyMode()

    def _check_write(self, put: HandledRequest, call: _Call, new: Config) -> None:
        old = self._stored
        for group in sorted(old.groups.keys() ^ new.groups.keys()):
            name, verb = ("join", "added") if group in new.groups else ("leave", "removed")
            is_own = (name, group) == (call.name, call.group)
            if not is_own or (self._is_hardened and not call.may_write):
                failure = call.request.failure(
                    f"{verb} group {group}{' again' * is_own} in configuration {new.number}; "
                    f"expected it to make {'its change once' if is_own else 'no other change'}",
                    req.NOT_REDONE if is_own else req.KEEPS_ALL_CHANGES,
                    at_fault=put.client,
                    rejected=put.message,
                )
                self.cluster.engine.fail(failure)
            call.may_write, call.fulfilled_by = False, new.number
            self._changed_in[group] = new.number
