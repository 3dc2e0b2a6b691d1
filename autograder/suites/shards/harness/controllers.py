"""The student's shard controllers, with fake groups that check each of their steps."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Collection, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager
from functools import partial
from random import Random
from string import digits
from typing import Any

from msgspec.structs import replace

from autograder.base.catalog import SUITES
from autograder.checkers import Operation
from autograder.cluster.runner.violation import add_rejected
from autograder.suites.shards import requirements as req
from autograder.suites.shards.checks.assignments import Change, stored_configs
from autograder.suites.shards.checks.move_checking_groups import MoveCheckingGroups
from autograder.suites.shards.explanations.controller_calls import add_requests
from autograder.suites.shards.harness.configs import SHARDS, Config
from autograder.suites.shards.harness.fakes import ConfigStore
from autograder.suites.shards.harness.spreader import random_changes
from autograder.suites.support.operations.requests import OK, Request
from autograder.suites.support.scenarios.pauses import PausePoint
from autograder.suites.support.scenarios.scripts import log_step
from autograder.testkit import Cluster, Event, Member, Message, Requirement, verify_at_end

_ADMINISTRATOR = f"{SUITES}/shards/apps/users.py:Administrator"
CHANGE_LIMIT = 30.0  # seconds for a reconfiguration if all groups reply
_FINAL_WAIT = 5.0  # seconds in which a task that a controller has left behind would act
STEPS = "freeze", "install", "delete"
_IN_FLIGHT = 0.002  # seconds after which all messages of a paused controller have arrived


class ControllerHarness:
    """The configuration store, fake groups without shards, and the student's controllers."""

    def __init__(self, cluster: Cluster, names: Collection[str] = "ABCD") -> None:
        self.cluster = cluster
        self.config_store = ConfigStore(cluster)
        self.groups = MoveCheckingGroups(cluster, self.config_store, names)
        self._calls: dict[Request, Operation] = {}
        cluster.trace.diagnoses.append(partial(add_requests, cluster, self._calls))
        self.deviations = self.groups.deviations
        self._balanced = 0  # the number of the last configuration whose balance was checked
        self._is_spread_wrong = False
        verify_at_end(cluster, self._verify)

    @property
    def config(self) -> Config:
        """The stored configuration, once a controller has returned from a `join`."""
        return self.config_store.config or self.config_store.check_groups("")

    async def _verify(self) -> None:
        """Require that no task which a controller has left behind changes the groups."""
        groups = self.config.groups
        await asyncio.sleep(_FINAL_WAIT)
        self.check(groups)

    async def start_controller(self, joined: str = "") -> Member:
        """Start a controller on a new node, and have it add the groups in `joined`."""
        name = f"m{len(self.cluster.members) + 1}"
        controller = await self.cluster.start(
            _ADMINISTRATOR, name, store=self.config_store.store.id
        )
        for group in joined:
            await self.change(controller, "join", group)
        return controller

    def begin(self, mover: Member, name: str, group: str = "", servers_of: str = "") -> Request:
        """Have a controller start a `join`, a `leave` or a `finish`."""
        args: list[Any] = [] if name == "finish" else [group]
        call = Operation(mover.id, name, tuple(args), self.cluster.engine.now, node=mover.id)
        if name == "join":
            args.append(self.groups.servers[servers_of or group])
        request = Request(f"{mover.id}'s {call}", self.cluster.ask(mover, name, *args, type=None))
        self._calls[request] = call
        return request

    async def change(self, mover: Member, name: str, group: str = "") -> None:
        """Have a controller run a `join`, a `leave` or a `finish`, which must return in time."""
        await self.await_return(self.begin(mover, name, group))

    async def await_return(
        self, call: Request, within: float = CHANGE_LIMIT, requirement: Requirement | None = None
    ) -> None:
        """Require that a call returns in time and without an error, by default as its method must."""
        operation = self._calls[call]
        requirement = requirement or (req.FINISHES if operation.name == "finish" else req.RETURNS)
        with requirement.checking(at_fault=operation.node, files=req.CONTROLLER_FILES):
            await call.expect(OK, within=within)

    async def check_waiting(
        self, call: Request, because: str, requirement: Requirement = req.AWAITS_SHARDS
    ) -> None:
        """Require that a call has not ended."""
        with requirement.checking(at_fault=self._calls[call].node, files=req.CONTROLLER_FILES):
            await call.expect_pending(because)

    def check(self, groups: Collection[str], before: Config | None = None) -> Config:
        """Require a complete configuration of exactly these groups, and return it.

        Every shard must be at the group that the configuration names.

        Args:
            groups: The names of the groups.
            before: The previous configuration, if exactly one change has been made since.
        """
        current, members = self.config_store.check_groups(groups), self.groups.members(groups)
        req.MAKES_CHANGE.check(
            current.groups == members,
            f"the configuration has the servers {current.groups}; expected {members}",
        )
        for shard, (stored, serving) in enumerate(
            zip(current.owners, self.groups.owners(), strict=False)
        ):
            where = f"group {serving}" if serving else "no group"
            req.AWAITS_SHARDS.check(
                stored == serving,
                f"{where} serves shard {shard} after the controller returned; expected group "
                f"{stored}, as in the configuration",
                details={"shard": shard},
            )
        req.BALANCED.check(
            sum(map(current.owners.count, groups)) == SHARDS,
            f"the shards have the owners {current.owners}; expected {SHARDS} from the groups {[*groups]}",
        )
        if before is not None:
            req.STORES_CONFIG.check(
                current.number > before.number,
                f"the new configuration has the number {current.number}; "
                f"expected more than {before.number}",
            )
        leftover = self.groups.leftover()
        req.DELETES.check(
            not (leftover and self.deviations.is_failure(req.DELETES)),
            f"{leftover} after the controller returned; expected it to send Delete first",
        )
        return current

    async def check_balance(self) -> None:
        """Check the controllers' new assignments, unless `spread` fails its own tests."""
        for put, new in stored_configs(self.config_store.store):
            if not (
                new.before and new.number > self._balanced and put.client in self.cluster.members
            ):
                continue
            self._balanced = new.number
            change = Change([*new.before.owners], [*new.groups], [*new.owners])
            failure = change.imbalance(put.client) or change.needless_moves(put.client)
            if failure and self.deviations.is_failure(req.BALANCED) and not self._is_spread_wrong:
                calls = await random_changes(self.cluster, only_fixed=True)
                if not any(
                    call.imbalance("spread") or call.needless_moves("spread") for call in calls
                ):
                    raise add_rejected(failure, put.message)
                self._is_spread_wrong = True

    # ---- faults ----------------------------------------------------------------------------------

    @contextmanager
    def down_at(self, step: str, seconds: float | None = None) -> Iterator[None]:
        """Cause an outage of the first group that is sent `step`, such as "freeze", in the block."""
        cluster, engine, triggered = self.cluster, self.cluster.engine, False

        def on_event(event: Event) -> None:
            nonlocal triggered
            if (
                not triggered
                and event.kind == "send"
                and event.message
                and event.message.type == step
            ):
                group = event.message.dest.rstrip(digits)
                triggered, self.groups.silent = True, {group}
                if seconds:
                    engine.at(engine.now + int(seconds * 1e6), self.groups.silent.clear)
                if cluster.trace.script:
                    log_step(cluster, f"group {group} goes down for {seconds} s, before its {step}")

        cluster.trace.watchers.append(on_event)
        yield
        cluster.trace.watchers.remove(on_event)

    async def begin_and_crash(
        self,
        groups: Sequence[str],
        steps: Callable[[int], int] = lambda shard: 0,
        random: Random | None = None,
    ) -> None:
        """Store a configuration of these groups, and perform the first `steps(shard)` of each move."""
        before = self.check(self.config.groups)
        owners = _assign(before, groups, random)
        config = Config(before.number + 1, owners, self.groups.members(groups), before)
        self.cluster.injected(
            f"a controller crashes after it has stored configuration {config.number}"
        )
        await self.config_store.write(config)
        for shard, (old, new) in enumerate(zip(before.owners, owners, strict=True)):
            state, done = "", STEPS[: steps(shard) if old != new else 0]
            for group, step in zip((old, new, old), done, strict=False):
                state = self.groups.do(group, step, shard, config.number, state).get("state", "")

    async def reset(self, groups: Sequence[str], random: Random) -> None:
        """Perform a whole reconfiguration, so that a scenario does not depend on the earlier ones."""
        log_step(self.cluster, f"the groups are {', '.join(sorted(groups))}")
        await self.begin_and_crash(groups, lambda shard: len(STEPS), random)
        await self.config_store.write(replace(self.config, before=None))
        self.cluster.trace.faults_since = self.cluster.engine.now

    @asynccontextmanager
    async def paused(
        self, point: PausePoint, call: Request, within: float = CHANGE_LIMIT, only: str = ""
    ) -> AsyncIterator[None]:
        """Pause a call's controller at a put or a reply, or at a message of the type `only`.

        All shards move alike, so each type counts once for each stored configuration.
        """
        seen, node = set[object](), self._calls[call].node

        def counts(message: Message) -> bool:
            kind = message.type, self.config_store.store.contents()
            is_new = kind not in seen
            seen.add(kind)
            return is_new and (
                message.type == (only or "put") or (not only and message.dest == node)
            )

        ending = asyncio.ensure_future(call.ends_within(within))
        async with point.paused(node, ending, within, counts):
            if point.message is None:
                await self.await_return(call, within)
            await asyncio.sleep(_IN_FLIGHT)
            yield
            self.config_store.is_contended = True


def _assign(before: Config, groups: Sequence[str], random: Random | None) -> tuple[str, ...]:
    """Deal all shards at random, or else only those of the groups that leave."""
    if random:
        return tuple(groups[n % len(groups)] for n in random.sample(range(SHARDS), SHARDS))
    owners = [*before.owners]
    for shard, owner in enumerate(before.owners):
        owners[shard] = owner if owner in groups else min(groups, key=owners.count)
    return tuple(owners)
