"""Random requests to scripted groups, with repeats of earlier ones, against a model."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from random import Random

from autograder.checkers.history import format_call
from autograder.suites.shards.configs import SHARDS, key_in, shard_of
from autograder.suites.shards.scripted import (
    DELIVERIES,
    Get,
    Operation,
    Put,
    ShardGroup,
    Step,
    state_of,
)
from autograder.suites.support import scripted_group
from autograder.suites.support.requests import (
    MISMATCH,
    MISSING,
    OK,
    WRONG_GROUP,
    Outcome,
    Request,
    RequestFailed,
)
from autograder.suites.support.scripted_group import ScriptedGroup, Transition
from autograder.suites.support.server_walk import Sent, ServerWalk
from autograder.suites.support.store_models import draw_values
from autograder.suites.support.walks import Walk, action, run_walks

_KEY_PREFIXES = "k", "K ", "", "a:b/", '"\\', "\xe9", "_"
_NUMBER_GAPS = 1, 1, 1, 7, 1_000  # a clerk's other puts go to other shards
_LAST_STEPS = 12  # of a script, which are listed even if they seem unrelated to the failure


async def _relay_snapshot(group: ScriptedGroup) -> None:
    await scripted_group.install_snapshot(group)
    await group.do(Get("unused"))
    await scripted_group.install_snapshot(group)


Faults = Mapping[str, Transition]  # by description
_FAILOVERS: Faults = {
    "elects another leader": scripted_group.fail_over,
    "elects a lagging server": scripted_group.fail_over_to_laggard,
    "is idle for half an hour": scripted_group.pause,
}
_SNAPSHOTS: Faults = {
    "takes a snapshot": scripted_group.compact,
    "installs a snapshot at a follower, and elects it": scripted_group.install_snapshot,
    "passes a snapshot to a new leader, and that leader's snapshot back": _relay_snapshot,
}
# The number of steps and the faults of each kind of walk. Short walks give short reports.
WALKS: dict[str, tuple[int, Faults]] = {
    "with few moves": (5, {}),
    "under one leader": (40, {}),
    "with failovers": (35, _FAILOVERS),
    "with snapshots": (50, _SNAPSHOTS),
    "with restarts": (
        45,
        {**_FAILOVERS, **_SNAPSHOTS, "restarts its leader": scripted_group.restart},
    ),
}


class StoreWalk(ServerWalk):
    """The walk that all stores must pass, at a group that has every shard."""

    deduplicates = exact_errors = True

    def __init__(self, group: ShardGroup, number: int) -> None:
        super().__init__(group.cluster, number)
        self._group = group
        self.clients = [f"{name}-{number}" for name in ("ann", "bob", "cat", "dan")]

    async def send(self, sent: Sent) -> Request:
        return await self._group.do(_operation(sent))

    async def send_together(self, batch: list[Sent], random: Random) -> list[Request]:
        requests = [await self._group.send(_operation(sent)) for sent in batch]
        await self._group.finish(*requests)
        return requests

    async def pass_time(self, seconds: float) -> None:
        await scripted_group.skip_time(self.cluster, seconds, self._group.leader.member)


def _operation(sent: Sent) -> Operation:
    _, key, *args = sent.command
    return Put(key, args[0], args[1], sent.client, sent.number) if args else Get(key, sent.client)


@dataclass
class _Shard:
    number: int
    keys: list[str]
    owner: ShardGroup | None = None
    state: str = ""  # from the latest reply to the freeze of its current move
    remaining: list[tuple[ShardGroup, Step]] = field(default_factory=list)
    done: list[tuple[ShardGroup, Step]] = field(default_factory=list)


class MovingShardsWalk(Walk):
    """The clerks and controllers of two unused shards."""

    def __init__(self, groups: Sequence[ShardGroup], shards: Sequence[int], faults: Faults) -> None:
        super().__init__(groups[0].cluster)
        self._groups, self._faults = groups, faults
        self._shards = {number: _Shard(number, []) for number in shards}
        self._clients = [f"{name}-{shards[0]}" for name in ("ann", "bob", "cat")]
        self._entries: dict[str, tuple[str, int]] = {}
        self._last_puts: dict[str, Put] = {}  # by client
        self._replies: dict[Put, Outcome] = {}
        self._last_group = groups[0]  # the group that has changed its state last
        self._random = Random(0)  # for the final checks
        self._logged: dict[int, Operation] = {}  # by position in the script

    async def start(self, random: Random) -> None:
        """Choose the groups and keys, and begin the first reconfiguration."""
        self._groups = self._groups[: random.choice((2, 2, 3))]
        self._values = draw_values(random)
        config = next(self._groups[0].clients.configs)
        for shard in self._shards.values():
            prefixes = random.sample(_KEY_PREFIXES, random.choice((1, 2)))
            shard.keys = [key_in(shard.number, prefix) for prefix in prefixes]
            shard.remaining = [(random.choice(self._groups), Step("install", shard.number, config))]
        # No put of this shard succeeds at first, so that it has a table but no keys.
        self._empty_shard, self._empty_steps = shard, random.choice((0, 4, 10))
        await self._advance(shard, random)

    @action(weight=4, always=True)
    async def put(self, random: Random) -> None:
        """Send a client's next put, or retry a put that has only got WrongGroup."""
        [client] = random.choices(self._clients, (5, 3, 1))
        put = self._last_puts.get(client)
        if put is None or put in self._replies:
            shard = self._choose_shard(random)
            key = random.choice(shard.keys)
            _, current = self._entries.get(key, ("", 0))
            version = random.choice((current, current, current, current + 1, current + 1, 0))
            version += self._is_kept_empty(shard)
            number = (put.number if put else 0) + random.choice(_NUMBER_GAPS)
            if put and random.random() < 0.15:
                put = replace(put, number=number)
            else:
                put = Put(key, random.choice(self._values), version, client, number)
            self._last_puts[client] = put
        await self._put(self._choose_group(put.key, random), put, random)

    @action()
    async def retry(self, random: Random) -> None:
        """Repeat each client's last put."""
        for put in self._regular_puts():
            await self._put(self._choose_group(put.key, random), put, random)

    @action()
    async def repeat_old_put(self, random: Random) -> None:
        """Deliver a late duplicate of a put, preferably of one whose version now matches."""
        matching = [put for put in self._replies if self._matches(put)]
        if self._replies:
            put = random.choice(matching or [*self._replies])
            group = self._choose_group(put.key, random)
            await self._put(group, put, random)
            await self._get(group, put.key, random)

    @action()
    async def get(self, random: Random) -> None:
        """Read a key."""
        key = random.choice(self._choose_shard(random).keys)
        await self._get(self._choose_group(key, random), key, random)

    @action(weight=4, always=True)
    async def move(self, random: Random) -> None:
        """Send the next steps of a reconfiguration, which moves one shard or both."""
        shards = [*self._shards.values()]
        if not any(shard.remaining for shard in shards):
            skipped = random.choice((0, 0, 0, 120))  # reconfigurations of other shards
            config = next(islice(self._groups[0].clients.configs, skipped, None))
            for shard in random.sample(shards, random.choice((1, 2))):
                old = shard.owner
                assert old is not None
                new = random.choice([group for group in self._groups if group is not old])
                steps = (old, "freeze"), (new, "install"), (old, "delete")
                shard.remaining = [(to, Step(type, shard.number, config)) for to, type in steps]
        shard = random.choice([shard for shard in shards if shard.remaining])
        for _ in shard.remaining[: random.choice((1, 2, 3))]:
            await self._advance(shard, random)

    @action(weight=2, always=True)
    async def repeat_steps(self, random: Random) -> None:
        """Repeat a shard's latest steps, as a new controller does, or any earlier ones."""
        shard = self._choose_shard(random)
        steps = shard.done[-3:]
        if shard.done and random.random() < 0.6:
            group, _ = random.choice(shard.done)
            own = [each for each in shard.done if each[0] is group]
            # A late step can make a group forget that it has seen a later one.
            steps = [*random.sample(own, min(2, len(own))), *own[-3:]]
        for group, step in steps[: random.choice((1, 5, 5))]:
            await self._step(group, step, random)
            await self._get(group, shard.keys[0], random)

    @action(weight=2)
    async def disturb(self, random: Random) -> None:
        """Put a group through one of the faults."""
        await self._disturb(random.choice((self._last_group, random.choice(self._groups))), random)

    async def _disturb(self, group: ShardGroup, random: Random) -> None:
        if self._faults:
            label = random.choice([*self._faults])
            self.log(f"group {group.name} {label}")
            self.cluster.allow(self.cluster.now + 3_600)
            await self._faults[label](group)

    async def verify(self) -> None:
        """Complete the reconfiguration, repeat puts and old steps, and read every key at every group."""
        for shard in self._shards.values():
            while shard.remaining:
                await self._advance(shard, self._random)
            await self._put_as_guest(shard, self._random)
        for group in self._groups:
            for put in self._last_puts.values():
                if self._owner(put.key) is group:
                    await self._put(group, put, self._random)
            for shard in self._shards.values():
                own = [step for to, step in shard.done if to is group]
                for type, part in (("delete", slice(1)), ("install", slice(-1, None))):
                    for step in [step for step in own if step.type == type][part]:
                        await self._step(group, step, self._random)
                for key in shard.keys:
                    await self._get(group, key, self._random)

    def shorten_script(self) -> None:
        """Omit the earlier requests that are least likely to explain the failure of the last one."""
        script, last = self.cluster.trace.script, self._logged[max(self._logged)]
        firsts = {operation: position for position, operation in reversed(self._logged.items())}
        omitted = {
            position
            for position, operation in self._logged.items()
            if position < len(script) - _LAST_STEPS
            and not (
                _is_related(operation, last)
                and (position == firsts[operation] or operation == last)
            )
        }
        if len(omitted) > 1:
            script[:] = [
                f"(not listed: {len(omitted)} earlier gets, duplicates and requests for other data)",
                *(step for position, step in enumerate(script) if position not in omitted),
            ]

    def _choose_shard(self, random: Random) -> _Shard:
        return random.choice([*self._shards.values()])

    def _choose_group(self, key: str, random: Random) -> ShardGroup:
        other = random.choice(self._groups)
        return other if random.random() < 0.3 else self._owner(key) or other

    def _owner(self, key: str) -> ShardGroup | None:
        return self._shards[shard_of(key)].owner

    def _matches(self, put: Put) -> bool:
        return put.version == self._entries.get(put.key, ("", 0))[1]

    async def _advance(self, shard: _Shard, random: Random) -> None:
        group, step = shard.remaining.pop(0)
        if step.type == "install":
            if shard.done and random.random() < 0.5:  # another controller takes over
                await self._step(*shard.done[-1], random)
            step = replace(step, state=shard.state)
        await self._step(group, step, random)
        shard.done.append((group, step))
        self._last_group = group
        if random.random() < 0.4:
            await self._disturb(group, random)
        if step.type != "delete":
            shard.owner = group if step.type == "install" else None
            await self._get(group, shard.keys[0], random)
            for put in self._regular_puts():
                if put.key in shard.keys and random.random() < 0.5:
                    await self._put(group, put, random)
        if step.type == "install":
            await self._put_as_guest(
                shard, random, self._is_kept_empty(shard) or random.random() < 0.5
            )
            if random.random() < 0.3:
                await self._step(group, step, random)

    async def _put_as_guest(self, shard: _Shard, random: Random, is_early: bool = False) -> None:
        """Send a new client's only put. It is repeated late, since a retry can repair a lost entry."""
        key, client = shard.keys[0], f"guest{len(self._last_puts)}-{shard.number}"
        _, version = self._entries.get(key, ("", 0))
        put = self._last_puts[client] = Put(key, client, version + is_early, client, 1)
        assert shard.owner is not None
        await self._put(shard.owner, put, random)

    def _regular_puts(self) -> list[Put]:
        return [put for client, put in self._last_puts.items() if client in self._clients]

    def _is_kept_empty(self, shard: _Shard) -> bool:
        return shard is self._empty_shard and len(shard.done) <= self._empty_steps

    async def _step(self, group: ShardGroup, step: Step, random: Random) -> None:
        request, shard = await self._send(group, step, random), self._shards[step.shard]
        if step.type != "freeze":
            await request.expect(OK)
            return
        state = await state_of(request)
        if not shard.done or step.config >= shard.done[-1][1].config:
            shard.state = state

    async def _get(self, group: ShardGroup, key: str, random: Random) -> None:
        request = await self._send(group, Get(key), random)
        if group is self._owner(key):
            await request.expect(self._entries.get(key, MISSING), because=self._describe(key))
        else:
            await request.expect(WRONG_GROUP, because=self._describe_owner(key))

    async def _put(self, group: ShardGroup, put: Put, random: Random) -> None:
        request = await self._send(group, put, random)
        original = [self._replies[put]] if put in self._replies else []
        if put != self._last_puts[put.client]:
            return  # its client no longer waits for it, so any reply will do
        if group is not self._owner(put.key):
            await request.expect(WRONG_GROUP, *original, because=self._describe_owner(put.key))
        elif original:
            await request.expect(*original, because="that was the reply to the original")
        else:
            allowed = (OK,) if self._matches(put) else (MISSING, MISMATCH)
            self._replies[put] = await request.expect(*allowed, because=self._describe(put.key))
            self._last_group = group
            if self._matches(put):
                self._entries[put.key] = put.value, put.version + 1
                # If the group has forgotten one of these rejections, it now executes that put.
                for other in self._last_puts.values():
                    if other.key == put.key and other in self._replies and self._matches(other):
                        await self._put(group, other, random)

    async def _send(self, group: ShardGroup, operation: Operation, random: Random) -> Request:
        """Execute a request, sometimes with a fault or while an earlier one's duplicate is pending."""
        [label] = random.choices([*DELIVERIES], (12, 1, bool(self._faults)))
        overlapping = []
        if random.random() < 0.2 and (similar := self._similar(group, operation)):
            other = random.choice(similar)
            self._logged[len(self.cluster.trace.script)] = other
            self.log(f"{self._name(group, other)}, and is committed with the next request")
            overlapping.append(await group.send(other))
        self._logged[len(self.cluster.trace.script)] = operation
        self.log(f"{self._name(group, operation)}{label}")
        request = await DELIVERIES[label](group, operation)
        await group.finish(*overlapping)
        return request

    def _similar(self, group: ShardGroup, operation: Operation) -> Sequence[Operation]:
        """Return requests of the same type that must have no effect."""
        shards = self._shards.values()
        if isinstance(operation, Get):
            return [Get(key) for key in self._shards[shard_of(operation.key)].keys[1:]]
        if isinstance(operation, Put):
            return [*self._replies][-4:]
        steps = (step for shard in shards for to, step in shard.done if to is group)
        return [step for step in steps if step.type == operation.type][-3:]

    def _name(self, group: ShardGroup, operation: Operation) -> str:
        match operation:
            case Get(key):
                return f"{format_call('get', key)} reaches {group.name}"
            case Put(key, value, version, client, number):
                name = f"{client}'s request {number}, {format_call('put', key, value, version)},"
            case step:
                name = f"{step.type.title()}(shard={step.shard}, config={step.config})"
        is_new = group.clients.is_new_change(operation)
        return f"{'' if is_new else 'a duplicate of '}{name} reaches {group.name}"

    def _describe(self, key: str) -> str:
        _, version = self._entries.get(key, ("", 0))
        puts = f"{version} puts of the key have" if version != 1 else "1 put of the key has"
        return f"{self._describe_owner(key)}, and {puts} succeeded"

    def _describe_owner(self, key: str) -> str:
        owner = self._owner(key)
        return f"{f'group {owner.name}' if owner else 'no group'} has shard {shard_of(key)}"


def _is_related(earlier: Operation, failed: Operation) -> bool:
    if isinstance(failed, Step):
        return isinstance(earlier, Step) and earlier.shard == failed.shard
    if isinstance(earlier, Step):
        return earlier.shard == shard_of(failed.key)
    return isinstance(earlier, Put) and (
        earlier.key == failed.key or earlier.client == failed.client
    )


async def walk_shards(groups: Sequence[ShardGroup], steps: int, faults: Faults) -> None:
    """Run a walk for each pair of shards, on groups that have none."""
    cluster, number = groups[0].cluster, SHARDS // 2
    shards, walks = cluster.random.sample(range(SHARDS), SHARDS), list[MovingShardsWalk]()

    def new_walk(n: int) -> Walk:
        walks.append(MovingShardsWalk(groups, shards[n - 1 :: number], faults))
        return walks[-1]

    try:
        await run_walks(cluster, new_walk, number, steps)
    except RequestFailed:
        walks[-1].shorten_script()
        raise
