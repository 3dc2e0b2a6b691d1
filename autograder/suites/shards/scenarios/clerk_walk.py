"""Random operations of one clerk, while shards move, groups go down and replies are lost."""

from __future__ import annotations

import asyncio
from random import Random

from msgspec.structs import replace

from autograder.base.wording import format_call
from autograder.suites.shards import requirements as req
from autograder.suites.shards.harness.clerks import (
    FAILOVER_LIMIT,
    FIND_LIMIT,
    IN_FLIGHT,
    ClerkHarness,
    OperationKind,
)
from autograder.suites.shards.harness.configs import SHARDS, Config, key_in, shard_of
from autograder.suites.support.clerks.contract import Breach, ClerkContract
from autograder.suites.support.clerks.walk import ClerkWalk, run_clerk_walks
from autograder.suites.support.groups.scripted_group import skip_time
from autograder.suites.support.operations.requests import (
    MISMATCH,
    MISSING,
    OK,
    WRONG_GROUP,
    Request,
)
from autograder.suites.support.scenarios.walks import Walk, action

_IDLE_TIME = 3_000  # seconds; less than the timeout of the configuration store's clerk
_CONTRACT = ClerkContract(
    {
        Breach.OVERDUE: req.FINDS_SHARD,
        Breach.REUSED_ID: req.NEW_NUMBER,
        Breach.CHANGED_ID: req.SAME_NUMBER,
        Breach.WRONG_REJECTION: req.RIGHT_REJECTION,
        **dict.fromkeys(
            (Breach.GAVE_UP, Breach.WRONG_ERROR, Breach.MAYBE_DESPITE_ID), req.KEEPS_TRYING
        ),
        **dict.fromkeys(
            (Breach.WRONG_READ, Breach.WRONG_OUTCOME, Breach.CHANGED_REQUEST), req.RETURNS_REPLY
        ),
    },
    deduplicates=True,
    refusal=WRONG_GROUP,
    max_rate=10,  # not checked; it keeps outages short, because the handout does not limit backoff
)


class _BriefFaultsWalk(ClerkWalk):
    """The walk of all clerks, without the actions that keep an operation waiting for long."""

    async def outage(self, random: Random) -> None:
        """Leave out this action, which can outlast a clerk's backoff."""

    async def pause(self, random: Random) -> None:
        """Leave out this action, which can outlast a clerk's deadline."""


async def check_clerk_contract(harness: ClerkHarness) -> None:
    """Run the walks that all clerks must pass, against a new group that has every shard."""
    config = harness.config_store.config
    assert config is not None
    await harness.config_store.write(Config(config.number + 1, ("D",) * SHARDS, {"D": ("D1",)}))
    clerks = [next(harness.clerks) for _ in range(3)]
    if harness.cluster.engine.virtual:
        walk = ClerkWalk if harness.is_hardened else _BriefFaultsWalk
        await run_clerk_walks(harness.cluster, _CONTRACT, clerks, ["D1"], walks=15, walk=walk)


class RoutingWalk(Walk):
    """A new clerk with keys in two shards. Its operation may stay pending during other actions.

    The clerk may wait for the end of a reconfiguration, unless the harness is hardened. Only then do
    groups change their servers, and does the clerk stay idle for long.
    """

    def __init__(self, harness: ClerkHarness, number: int) -> None:
        super().__init__(harness.cluster)
        self._harness, self._groups, self._number = harness, harness.groups, number
        self._entries: dict[str, tuple[str, int]] = {}
        self._pending: tuple[Request, OperationKind] | None = None
        self._found: set[int] = set()  # the shards that have not moved since an operation began
        # A clerk that has seen a shard leave a group may try that group second if the shard returns.
        self._seen_leaving: set[tuple[int, str]] = set()
        self._shutdowns = 0
        self._outages: set[str] = set()  # the groups that were down during the pending operation
        self._began, self._first_config = 0.0, 0  # of the pending operation

    async def start(self, random: Random) -> None:
        """Give each group four shards, and choose the keys."""
        await self._harness.renew_clerk()
        self._shards = random.sample(range(SHARDS), 2)
        self._keys = [key_in(shard, f"w{self._number}k") for shard in self._shards]
        self._groups.owners = [*"ABC"] * (SHARDS // 3)
        await self._harness.config_store.write(self._groups.config(self._config.number + 1))

    @action(weight=4, always=True)
    async def operate(self, random: Random) -> None:
        """Run a get or a put, or let the pending operation continue."""
        await self._operate(*self._choose(random))

    @action(weight=2)
    async def lose_replies(self, random: Random) -> None:
        """Have a group execute an operation, and lose its replies, sometimes until `ask` times out."""
        key, kind = self._choose(random)
        if self._pending or not self._must_complete(key):
            return
        await asyncio.sleep(IN_FLIGHT)
        owner, seconds = self._groups.owners[shard_of(key)], random.choice((0.1, 1.1, 2.1))
        operation = self._begin(key, kind)
        self.log(f"group {owner} executes it, and its replies are lost for {seconds:g} s")
        await self._harness.lose_replies(operation, self._limit(), seconds)
        self._outages.add(owner)
        if kind.name == "put" and random.random() < 0.5:
            self._write(key, random)

    @action()
    async def write(self, random: Random) -> None:
        """Have another client write a key."""
        if not self._pending:
            self._write(random.choice(self._keys), random)

    @action(weight=4, always=True)
    async def reconfigure(self, random: Random) -> None:
        """Perform the next steps of a reconfiguration, or all of them."""
        for _ in range(random.choice((1, 1, 2, 4))):
            await (self._advance(random) if self._config.before else self._announce(random))
        if not self._groups.silent and random.random() < 0.3:
            await self._complete()

    @action()
    async def toggle_outage(self, random: Random) -> None:
        """Take a group down, or bring it back."""
        if self._groups.silent:
            self._end_outage()
        else:
            self._groups.silent = {group := random.choice("ABC")}
            self._outages.add(group)
            self.log(f"group {group} goes down")

    @action()
    async def shut_down(self, random: Random) -> None:
        """Shut down a group that has left. It may join again with another server."""
        if not self._harness.is_hardened:
            return
        config = self._config
        for group in sorted({*"ABC"} - {*config.groups, *(config.before or config).groups})[:1]:
            self.log(f"group {group}, which has left, is shut down")
            self._groups.replace_server(group)
            self._shutdowns += 1

    @action(weight=0.7, always=True)
    async def idle(self, random: Random) -> None:
        """Let a long time pass between two operations."""
        if not self._harness.is_hardened:
            return
        await self._read_calmly(key := random.choice(self._keys))
        self.log(f"{_IDLE_TIME:,} s pass")
        self.cluster.allow(self.cluster.now + 2 * _IDLE_TIME)
        await skip_time(self.cluster, _IDLE_TIME, self._harness.clerk.member)
        await self._operate(key, self._get(key))

    @action(weight=0.7, always=True)
    async def rejoin(self, random: Random) -> None:
        """Let a group leave, and join again with another server and the same shards."""
        if not self._harness.is_hardened:
            return
        key = random.choice(self._keys)
        if self._config.before or self._groups.silent or not self._pending:
            await self._read_calmly(key)
        config = self._config
        group = config.owners[shard_of(key)]
        self.log(f"group {group} leaves, joins with another server, and gets its shards back")
        self._groups.replace_server(group)
        self._shutdowns += 1
        self._found -= {*config.shards_of(group)}
        groups = {name: self._groups.servers[name] for name in config.groups}
        await self._harness.config_store.write(Config(config.number + 2, config.owners, groups))
        await self._operate(key, self._get(key))

    async def verify(self) -> None:
        """Read each key twice, because the second get must take only one request."""
        for key in 2 * self._keys:
            await self._read_calmly(key)

    async def _read_calmly(self, key: str) -> None:
        """End the outage, the reconfiguration and the pending operation, and read a key."""
        self._end_outage()
        await self._complete()
        await self._continue()
        await self._operate(key, self._get(key))

    @property
    def _config(self) -> Config:
        config = self._harness.config_store.config
        assert config is not None
        return config

    def _get(self, key: str) -> OperationKind:
        return OperationKind(False, "get", (), self._entries.get(key, MISSING))

    def _choose(self, random: Random) -> tuple[str, OperationKind]:
        key = random.choice(self._keys)
        if random.random() < 0.35:
            return key, self._get(key)
        _, current = self._entries.get(key, ("", 0))
        version = random.choice((current, current, current + 1, max(current - 1, 0)))
        outcome = OK if version == current else MISMATCH if current else MISSING
        return key, OperationKind(False, "put", (random.choice("ab"), version), outcome)

    def _must_complete(self, key: str) -> bool:
        if self._config.before and not self._harness.is_hardened:
            return False
        return self._groups.owners[shard_of(key)] not in {"", *self._groups.silent}

    def _begin(self, key: str, kind: OperationKind) -> Request:
        harness = self._harness
        call = format_call(kind.name, key, *kind.args)
        self.log(f"{harness.clerk.id} calls {call}, in shard {shard_of(key)}")
        if kind.outcome == OK:
            self._entries[key] = kind.args[0], kind.args[1] + 1
        self._outages, self._began = {*self._groups.silent}, self.cluster.now
        self._first_config = self._config.number
        self._pending = harness.begin(kind, shard_of(key), key), kind
        self._found.add(shard_of(key))
        self._note_moves()
        return self._pending[0]

    async def _operate(self, key: str, kind: OperationKind) -> None:
        if self._pending:
            await self._continue()
            return
        shard = shard_of(key)
        is_known = shard in self._found and self._must_complete(key)
        # An abandoned `ask` keeps retrying a group that is down, for up to a second.
        await asyncio.sleep(
            IN_FLIGHT + (is_known and self.cluster.now - self._groups.last_ignored < 1)
        )
        operation = self._begin(key, kind)
        if is_known and (shard, self._groups.owners[shard]) not in self._seen_leaving:
            with self._harness.one_request(operation):
                await self._continue()
        else:
            await self._continue()

    async def _continue(self) -> None:
        """Wait for the pending operation's result, or only for a moment if the clerk may still wait."""
        if not self._pending:
            return
        (operation, kind), key = self._pending, self._harness.key
        if self._must_complete(key) or await operation.ends_within(
            1.1 if self._groups.silent else 0.15
        ):
            await self._harness.end(operation, kind, self._limit())
            self._pending = None
            place = shard_of(key), self._groups.owners[shard_of(key)]
            if place in self._seen_leaving or self._outages:
                self._found.clear()  # a clerk may postpone a reload until its next operation

    def _limit(self) -> float:
        """Return the seconds in which the clerk must find the shard, which a group now serves."""
        down = len(self._outages) + self._shutdowns
        waited = self.cluster.now - self._began  # a clerk may back off after timeouts
        if down or not self._harness.is_hardened:
            return round(max(down, 1) * FAILOVER_LIMIT + 2 * waited, 1)
        # A clerk may complete its search for an earlier move before it notices the latest one.
        return FIND_LIMIT * (1 if self._config.number == self._first_config else 2)

    def _note_moves(self) -> None:
        """Excuse extra requests for a moving shard, and in the operation that follows one on it."""
        config = self._config
        old = (config.before or config).owners
        moving = {shard for shard in self._shards if old[shard] != config.owners[shard]}
        self._found -= moving
        if self._pending:
            self._seen_leaving |= {(shard, old[shard]) for shard in moving}
            if shard_of(self._harness.key) in moving:
                self._found.clear()

    def _write(self, key: str, random: Random) -> None:
        value, (_, version) = random.choice("ab"), self._entries.get(key, ("", 0))
        self.log(f"another client's {format_call('put', key, value, version)} succeeds")
        self._groups.create(key, value, version)
        self._entries[key] = value, version + 1

    def _end_outage(self) -> None:
        if self._groups.silent:
            self.log(f"group {self._groups.silent.pop()} is back")

    async def _announce(self, random: Random) -> None:
        before, names = self._config, sorted(random.sample("ABC", random.choice((1, 2, 2, 3))))
        owners = tuple(random.choices(names, k=SHARDS))
        moves = (
            f"shard {shard} " + (f"stays at {old}" if old == new else f"moves from {old} to {new}")
            for shard, (old, new) in enumerate(zip(before.owners, owners, strict=True))
            if shard in self._shards
        )
        self.log(f"configuration {before.number + 1} is stored: {', '.join(moves)}")
        groups = {name: self._groups.servers[name] for name in names}
        await self._harness.config_store.write(Config(before.number + 1, owners, groups, before))
        self._note_moves()

    async def _advance(self, random: Random) -> None:
        config, owners = self._config, self._groups.owners
        if moving := [shard for shard in self._shards if owners[shard] != config.owners[shard]]:
            shard = random.choice(moving)
            group = owners[shard] or config.owners[shard]
            if group in self._groups.silent:
                return
            self.log(f"group {group} {'freezes' if owners[shard] else 'installs'} shard {shard}")
            owners[shard] = "" if owners[shard] else group
        else:
            await self._complete()

    async def _complete(self) -> None:
        if (config := self._config).before:
            self.log(f"all moves end, and configuration {config.number} is stored without `before`")
            self._groups.owners = [*config.owners]
            await self._harness.config_store.write(replace(config, before=None))
