"""Random requests to scripted groups, with repeats of earlier ones, against a model."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import count, islice
from random import Random

from autograder.base.wording import format_call
from autograder.suites.shards import requirements as req
from autograder.suites.shards.checks.replies import check_reply, check_step
from autograder.suites.shards.explanations.walk_script import OVERLAPS, Logged, shorten
from autograder.suites.shards.harness.configs import SHARDS, key_in, shard_of
from autograder.suites.shards.harness.groups import BYSTANDER
from autograder.suites.shards.harness.scripted import (
    DELIVERIES,
    SAME_REPLY,
    Get,
    Put,
    ShardGroup,
    ShardOperation,
    Step,
)
from autograder.suites.support.groups import scripted_group
from autograder.suites.support.groups.scripted_group import ScriptedGroup, Transition
from autograder.suites.support.operations.requests import (
    MISMATCH,
    MISSING,
    OK,
    WRONG_GROUP,
    Outcome,
    Request,
    RequestFailed,
)
from autograder.suites.support.scenarios.walks import Walk, action, run_walks
from autograder.suites.support.stores.server_walk import Sent, ServerWalk
from autograder.suites.support.stores.store_models import draw_values

_KEY_PREFIXES = "k", "x", "y"
_NUMBER_GAPS = 1, 1, 1, 7, 1_000  # a clerk's other puts go to other shards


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

    exact_errors = True

    def __init__(self, group: ShardGroup, number: int) -> None:
        super().__init__(group.cluster, number)
        self._group = group
        self.clients = [f"{name}-{number}" for name in ("ann", "bob", "cat", "dan")]

    async def resend(self, random: Random) -> None:
        """Leave out this action, because only the tests of the deduplication table repeat a put."""

    async def send(self, sent: Sent) -> Request:
        return await self._group.do(_operation(sent))

    async def send_together(self, batch: list[Sent], random: Random) -> list[Request]:
        requests = [await self._group.send(_operation(sent)) for sent in batch]
        await self._group.finish(*requests)
        return requests

    async def pass_time(self, seconds: float) -> None:
        await scripted_group.skip_time(self.cluster, seconds, self._group.leader.member)


def _operation(sent: Sent) -> ShardOperation:
    _, key, *args = sent.command
    return Put(key, args[0], args[1], sent.client, sent.number) if args else Get(key, sent.client)


@dataclass
class _Shard:
    number: int
    keys: list[str]
    owner: ShardGroup | None = None
    states: dict[int, str] = field(default_factory=dict)  # each freeze's latest reply, by `config`
    remaining: list[tuple[ShardGroup, Step]] = field(default_factory=list)
    done: list[tuple[ShardGroup, Step]] = field(default_factory=list)


class MovingShardsWalk(Walk):
    """The clerks and controllers of two unused shards."""

    def __init__(
        self,
        groups: Sequence[ShardGroup],
        shards: Sequence[int],
        faults: Faults,
        names: Iterator[str],
    ) -> None:
        super().__init__(groups[0].cluster)
        self._groups, self._faults, self._names = groups, faults, names
        self._shards = {number: _Shard(number, []) for number in shards}
        self._clients = [next(names) for _ in range(3)]
        self._entries: dict[str, tuple[str, int]] = {}
        self._last_puts: dict[str, Put] = {}  # by client
        self._replies: dict[Put, Outcome] = {}
        self._last_group = groups[0]  # the group that has changed its state last
        self._random = Random(0)  # for the final checks
        self._logged: list[Logged] = []

    async def start(self, random: Random) -> None:
        """Choose the groups and keys, and begin the first reconfiguration."""
        self._groups = self._groups[: random.choice((2, 2, 3))]
        self._values = draw_values(random)
        config = next(self._groups[0].clients.configs)
        for shard in self._shards.values():
            prefixes = random.sample(_KEY_PREFIXES, random.choice((1, 2)))
            shard.keys = [key_in(shard.number, prefix) for prefix in prefixes]
            shard.remaining = [(random.choice(self._groups), Step("install", shard.number, config))]
        # No put of this shard succeeds at first, so that it has no keys, and perhaps no table either.
        self._empty_shard, self._empty_steps = shard, random.choice((0, 4, 10))
        self._has_table = random.random() < 0.5
        await self._advance(shard, random)

    @action(weight=4, always=True)
    async def put(self, random: Random) -> None:
        """Send a client's next put, or retry a put that has only got WrongGroup."""
        [client] = random.choices(self._clients, (5, 3, 1))
        put = self._last_puts.get(client)
        if put is None or put in self._replies:
            shard = self._choose_shard(random)
            if self._is_unused(shard):
                return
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
            await self._verify_group(group)
        if 0 in self._shards:  # in one walk of each run
            await self._return_before_delete(self._shards[0])

    async def _verify_group(self, group: ShardGroup) -> None:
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

    async def _return_before_delete(self, shard: _Shard) -> None:
        """Move a shard away, change it, and move it back to a group that still has its old data."""
        home = shard.owner
        assert home is not None
        away = next(group for group in self._groups if group is not home)
        for old, new in ((home, away), (away, home)):
            config = next(old.clients.configs)
            steps = (old, "freeze"), (new, "install")
            shard.remaining = [(to, Step(type, shard.number, config)) for to, type in steps]
            while shard.remaining:
                await self._advance(shard, self._random)
            await self._put_as_guest(shard, self._random)

    def shorten_script(self) -> None:
        """Omit the lines that are least likely to explain the failure of the last request."""
        script = self.cluster.trace.script
        script[:] = shorten(script, self._logged, self._replies)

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
            step = replace(step, state=shard.states.get(step.config, ""))
        if step.type != "delete" or random.random() < 0.85:  # or else it arrives late, if at all
            await self._step(group, step, random)
        shard.done.append((group, step))
        self._last_group = group
        if random.random() < 0.4:
            await self._disturb(group, random)
        await self._probe(group, step, random)

    async def _probe(self, group: ShardGroup, step: Step, random: Random) -> None:
        """Send the requests that a group is most likely to get wrong just after a step."""
        shard = self._shards[step.shard]
        if step.type != "install" and random.random() < (1 if self._is_unused(shard) else 0.1):
            arrivals = [each for to, each in shard.done if to is group and each.type == "install"]
            await self._step(group, arrivals[-1], random)
        if step.type != "delete":
            shard.owner = group if step.type == "install" else None
            await self._get(group, shard.keys[0], random)
            for put in self._regular_puts():
                if put.key in shard.keys and random.random() < 0.5:
                    await self._put(group, put, random)
        if step.type == "install" and not self._is_unused(shard):
            await self._put_as_guest(
                shard, random, self._is_kept_empty(shard) or random.random() < 0.5
            )
            if random.random() < 0.3:
                await self._step(group, step, random)

    async def _put_as_guest(self, shard: _Shard, random: Random, is_early: bool = False) -> None:
        """Send a new client's only put. It is repeated late, since a retry can repair a lost entry."""
        key, client = shard.keys[0], next(self._names)
        _, version = self._entries.get(key, ("", 0))
        put = self._last_puts[client] = Put(key, client, version + is_early, client, 1)
        assert shard.owner is not None
        await self._put(shard.owner, put, random)

    def _regular_puts(self) -> list[Put]:
        return [put for client, put in self._last_puts.items() if client in self._clients]

    def _is_kept_empty(self, shard: _Shard) -> bool:
        return shard is self._empty_shard and len(shard.done) <= self._empty_steps

    def _is_unused(self, shard: _Shard) -> bool:
        return self._is_kept_empty(shard) and not self._has_table

    async def _step(self, group: ShardGroup, step: Step, random: Random) -> None:
        states = self._shards[step.shard].states
        if step.type == "install" and random.random() < 0.5:  # from a late controller's own freeze
            step = replace(step, state=states.get(step.config, ""))
        is_duplicate = not group.clients.is_new_change(step)
        request = await self._send(group, step, random)
        is_outdated = request in group.clients.outdated
        state = await check_step(request, step.type, is_duplicate, is_outdated)
        if step.type == "freeze":
            states[step.config] = state

    async def _get(self, group: ShardGroup, key: str, random: Random) -> None:
        request = await self._send(group, Get(key), random)
        if group is self._owner(key):
            await self._check_result(request, key, self._entries.get(key, MISSING))
        else:
            await check_reply(request, WRONG_GROUP, because=self._describe_owner(key))

    async def _put(self, group: ShardGroup, put: Put, random: Random) -> None:
        request = await self._send(group, put, random)
        original: tuple[Outcome, ...] = ()
        if put in self._replies:
            # The other rejection is harmless, and must not hide a later execution of the put.
            original = (OK,) if self._replies[put] == OK else (MISSING, MISMATCH)
        if put != self._last_puts[put.client]:
            return  # its client no longer waits for it, so any reply will do
        if group is not self._owner(put.key):
            because = self._describe_owner(put.key)
            await check_reply(
                request, WRONG_GROUP, *original, because=because, wrong_result=req.REFUSES
            )
        elif original:
            await check_reply(request, *original, because=SAME_REPLY, wrong_result=req.PUT_ONCE)
        else:
            allowed = (OK,) if self._matches(put) else (MISSING, MISMATCH)
            self._replies[put] = await self._check_result(request, put.key, *allowed)
            self._last_group = group
            if self._matches(put):
                self._entries[put.key] = put.value, put.version + 1
                # If the group has forgotten one of these rejections, it now executes that put.
                for other in [*self._replies]:
                    if other.key == put.key and self._matches(other):
                        await self._put(group, other, random)

    async def _check_result(self, request: Request, key: str, *allowed: Outcome) -> Outcome:
        because = self._describe(key)
        return await check_reply(request, *allowed, because=because, wrong_result=req.LATEST_DATA)

    async def _send(self, group: ShardGroup, operation: ShardOperation, random: Random) -> Request:
        """Execute a request, sometimes with a fault or while an earlier one's duplicate is pending."""
        [label] = random.choices([*DELIVERIES], (12, 1, bool(self._faults)))
        overlapping = []
        if random.random() < 0.2 and (similar := self._similar(group, operation)):
            other = random.choice(similar)
            self._log_request(group, other, OVERLAPS)
            overlapping.append(await group.send(other))
        self._log_request(group, operation, label)
        request = await DELIVERIES[label](group, operation)
        await group.finish(*overlapping)
        return request

    def _similar(self, group: ShardGroup, operation: ShardOperation) -> Sequence[ShardOperation]:
        """Return requests of the same type that must have no effect."""
        shards = self._shards.values()
        if isinstance(operation, Get):
            return [Get(key, BYSTANDER) for key in self._shards[shard_of(operation.key)].keys[1:]]
        if isinstance(operation, Put):
            return [*self._replies][-4:]
        steps = (step for shard in shards for to, step in shard.done if to is group)
        return [step for step in steps if step.type == operation.type][-3:]

    def _log_request(self, group: ShardGroup, operation: ShardOperation, suffix: str) -> None:
        match operation:
            case Get(key):
                name = format_call("get", key)
            case Put(key, value, version, client, number):
                name = f"{client}'s request {number}, {format_call('put', key, value, version)},"
            case step:
                name = f"{step.type.title()}(shard={step.shard}, config={step.config})"
        shard = operation.shard if isinstance(operation, Step) else shard_of(operation.key)
        position, is_owner = len(self.cluster.trace.script), self._shards[shard].owner is group
        self._logged.append(Logged(position, operation, shard, group.name, is_owner))
        is_new = isinstance(operation, Get) or group.clients.is_new_change(operation)
        self.log(f"{'' if is_new else 'a duplicate of '}{name} reaches {group.name}{suffix}")

    def _describe(self, key: str) -> str:
        _, version = self._entries.get(key, ("", 0))
        return f"{self._describe_owner(key)}, where the key has version {version}"

    def _describe_owner(self, key: str) -> str:
        owner = self._owner(key)
        return f"{f'group {owner.name}' if owner else 'no group'} has shard {shard_of(key)}"


async def walk_shards(groups: Sequence[ShardGroup], steps: int, faults: Faults) -> None:
    """Run a walk for each pair of shards, on groups that have none."""
    cluster, number = groups[0].cluster, SHARDS // 2
    shards, walks = cluster.random.sample(range(SHARDS), SHARDS), list[MovingShardsWalk]()
    names = (f"c{n}" for n in count(1))

    def new_walk(n: int) -> Walk:
        walks.append(MovingShardsWalk(groups, shards[n - 1 :: number], faults, names))
        return walks[-1]

    try:
        await run_walks(cluster, new_walk, number, steps)
    except RequestFailed:
        walks[-1].shorten_script()
        raise
