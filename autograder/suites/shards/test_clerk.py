"""The clerk against fake groups, between which the test moves shards."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from functools import partial
from itertools import count
from pathlib import Path
from typing import Any, NamedTuple

from autograder.suites.shards import requirements as req
from autograder.suites.shards.configs import SHARDS, Config, key_in, shard_of
from autograder.suites.shards.diagnosis import diagnose_clerk
from autograder.suites.shards.fakes import ConfigStore, FakeGroups
from autograder.suites.support.rates import BURST_FACTOR
from autograder.suites.support.requests import (
    MISMATCH,
    MISSING,
    OK,
    WRONG_GROUP,
    Outcome,
    Request,
    invoke,
)
from autograder.suites.support.scripted_group import skip_time
from autograder.testing import GAPS, Cluster, Session, cases, enforces, pairwise, points, rules

_CLIENT = f"{Path(__file__).parent / 'apps' / 'users.py'}:Client"
_FIND_LIMIT = 1.0  # seconds for an operation if the shard can be found
FAILOVER_LIMIT = 3.0  # seconds for an operation if one of two groups is down
_MAX_RATE = 100  # limit on the requests per second for one operation
_LONG_WAIT = 25.0  # seconds for which a shard is unavailable
_PAUSE_TIME = 600  # further seconds, which pass while the clerk is paused
_IN_FLIGHT = 0.01  # seconds after which all requests of a finished operation have arrived
_CLERKS = 20  # in one process; enough for a new one in each case of a test


class Kind(NamedTuple):
    """A clerk operation to test: if its key exists, its method, arguments after the key, and outcome."""

    exists: bool
    name: str
    args: tuple[Any, ...]
    outcome: Outcome


GET, _PUT = Kind(True, "get", (), ("a", 1)), Kind(True, "put", ("b", 1), OK)
_KINDS = {
    "a get": GET,
    "a put": _PUT,
    "a get of an absent key": Kind(False, "get", (), MISSING),
    "a put with an old version": Kind(True, "put", ("b", 0), MISMATCH),
}


class ClerkHarness:
    """Three fake groups, the configuration store and the student's clerks."""

    def __init__(self, cluster: Cluster, board: ConfigStore, clerks: list[Session]) -> None:
        self.cluster, self.config_store, self.groups = cluster, board, FakeGroups(cluster)
        self.clerks = iter(clerks)
        self.clerk = next(self.clerks)
        self.key = ""  # the key of the last operation
        self._keys = count(1)

    def begin(self, kind: Kind, shard: int) -> Request:
        """Start an operation on a new key of a shard."""
        self.key = key_in(shard, f"k{next(self._keys)}-")
        if kind.exists:
            self.groups.create(self.key, "a")
        return invoke(self.clerk, kind.name, self.key, *kind.args)

    async def run(self, kind: Kind, shard: int, seconds: float = _FIND_LIMIT) -> None:
        """Run an operation, which must end with the reply of the group that has the shard."""
        await self.end(self.begin(kind, shard), kind, seconds)

    async def end(self, operation: Request, kind: Kind, seconds: float = _FIND_LIMIT) -> None:
        """Wait up to `seconds` for an operation, which must end with `kind.outcome`."""
        because = f"group {self.groups.owners[shard_of(self.key)]} has the shard"
        await operation.expect(kind.outcome, because=because, within=seconds)

    async def run_directly(self, kind: Kind, shard: int) -> None:
        """Run an operation on a shard that the clerk has found, which must take one request."""
        await asyncio.sleep(_IN_FLIGHT)
        requests, config_reads = self.groups.requests, len(self.config_store.store.requests)
        operation = self.begin(kind, shard)
        await self.end(operation, kind)
        requests, config_reads = (
            self.groups.requests - requests,
            len(self.config_store.store.requests) - config_reads,
        )
        if (requests, config_reads) != (1, 0):
            raise operation.failure(
                f"sent {requests} group and {config_reads} configuration store requests; expected 1 "
                "and 0, because the clerk had found the shard and the shard has not moved since",
                req.ONE_REQUEST,
                at_fault=self.clerk.id,
            )

    async def wait(self, operation: Request, seconds: float, because: str) -> None:
        """Require that a blocked operation keeps waiting for `seconds`, and retries at a limited rate."""
        earlier = self.groups.requests
        await asyncio.sleep(seconds)
        if (sent := self.groups.requests - earlier) > _MAX_RATE * max(seconds, BURST_FACTOR):
            raise operation.failure(
                f"sent {sent} requests in {seconds:g} s; expected at most {_MAX_RATE} per second",
                req.CLERK_RATE,
                at_fault=self.clerk.id,
            )
        await operation.expect_pending(because)

    async def wait_long(self, operation: Request, because: str) -> None:
        """Require that a blocked operation outlasts any likely deadline or limit on its attempts."""
        await self.wait(operation, _LONG_WAIT, because)
        await skip_time(self.cluster, _PAUSE_TIME, self.clerk.member)
        await asyncio.sleep(FAILOVER_LIMIT)  # the pause may have caused a timeout
        await operation.expect_pending(because)

    async def announce(self, *shards: int) -> list[tuple[str, str]]:
        """Store a configuration that moves these shards, and return the old and new group of each."""
        before, owner = self.config_store.config, self.groups.owners
        assert before is not None
        owners = [*owner]
        for shard in shards:
            owners[shard] = self.cluster.random.choice(
                [name for name in "ABC" if name != owner[shard]]
            )
            self.cluster.injected(
                f"shard {shard} is reassigned from group {owner[shard]} to {owners[shard]}"
            )
        await self.config_store.write(
            Config(before.number + 1, tuple(owners), {**self.groups.servers}, before)
        )
        return [(owner[shard], owners[shard]) for shard in shards]

    async def settle(self) -> None:
        """Hand the shards to the new owners that `announce` chose, and store the finished configuration."""
        config = self.config_store.config
        assert config is not None
        self.groups.owners = [*config.owners]
        await self.config_store.write(self.groups.config(config.number))


async def start(cluster: Cluster, *, configured: bool = True) -> ClerkHarness:
    """Start clerks, and give each of three groups four shards."""
    cluster.trace.diagnoses.append(partial(diagnose_clerk, cluster))
    config_store = ConfigStore(cluster)
    clerks = await cluster.clients(_CLERKS, _CLIENT, processes=1, store=config_store.store.id)
    harness = ClerkHarness(cluster, config_store, clerks)
    if configured:
        harness.groups.owners = [*"ABC"] * (SHARDS // 3)
        await config_store.write(harness.groups.config(1))
    return harness


async def _is_new(harness: ClerkHarness, shard: int) -> None:
    harness.clerk = next(harness.clerks)


async def _has_found(harness: ClerkHarness, shard: int) -> None:
    await harness.run(_PUT, shard)


async def _saw_a_move(harness: ClerkHarness, shard: int) -> None:
    [(_, harness.groups.owners[shard])] = await harness.announce(shard)
    await harness.run(GET, shard)
    await harness.settle()


async def _missed_moves(harness: ClerkHarness, shard: int) -> None:
    await _saw_a_move(harness, shard)
    for _ in range(2):
        await _move(harness, shard)


async def _saw_a_timeout(harness: ClerkHarness, shard: int) -> None:
    await harness.run(GET, shard)
    operation = harness.begin(_PUT, shard)
    await _time_out(harness, shard)
    await harness.end(operation, _PUT, FAILOVER_LIMIT)


_STATES: dict[str, Callable[[ClerkHarness, int], Awaitable[None]]] = {
    "a clerk that has found the shard": _has_found,
    "a new clerk": _is_new,
    "a clerk that last saw the shard during a move": _saw_a_move,
    "a clerk that has had a timeout": _saw_a_timeout,
    "a clerk that has missed two reconfigurations": _missed_moves,
}


def _every_case(harness: ClerkHarness) -> Iterator[tuple[Awaitable[None], Kind, int]]:
    """Yield `(setup, kind, shard)` for each clerk state and kind of operation, with a random shard.

    Awaiting `setup` puts the clerk into the state, such as having seen a timeout.
    """
    for enter in cases(harness.cluster, _STATES):
        for kind in cases(harness.cluster, _KINDS):
            shard = harness.cluster.random.randrange(SHARDS)
            yield enter(harness, shard), kind, shard


@points(3)
@enforces(6)
async def test_each_key_has_its_group(cluster: Cluster) -> None:
    """A clerk sends each request to the key's group, and needs only one request while no shard moves."""
    harness = await start(cluster)
    first = harness.clerk
    for shard in range(SHARDS):
        await harness.run(_PUT, shard)
    for shard in range(SHARDS):
        for kind in _KINDS.values():
            await harness.run_directly(kind, shard)
    await invoke(first, "put", "", "", 0).expect(OK, because="the key did not exist")
    await invoke(first, "get", "").expect(("", 1), because="the clerk has just written that value")
    because = "a put is a new operation even if it equals an earlier one"
    for version, outcome in ((2, MISMATCH), (1, OK), (2, OK), (2, MISMATCH)):
        await invoke(first, "put", "", "", version).expect(outcome, because=because)
    # A new clerk has found a shard after any reply other than WrongGroup.
    for kind in cases(cluster, _KINDS):
        harness.clerk = next(harness.clerks)
        await harness.run(kind, 0)
        await harness.run_directly(_PUT, 0)
        await harness.run_directly(Kind(False, "put", ("b", 1), MISSING), 0)
    await cluster.restart(first.member)  # its clerks are new, so their puts are not duplicates
    harness.clerk = first
    await harness.run(_PUT, 0)


@points(1)
@enforces(6)
async def test_before_the_first_group(cluster: Cluster) -> None:
    """A clerk waits until the first group has joined, and then finds the shard there."""
    harness = await start(cluster, configured=False)
    operations = []
    for kind in _KINDS.values():
        harness.clerk = next(harness.clerks)
        operations.append((harness.begin(kind, 0), kind))
    await asyncio.sleep(0.5)
    nothing = Config(0, ("",) * SHARDS, {})
    await harness.config_store.write(
        Config(1, ("A",) * SHARDS, {"A": harness.groups.servers["A"]}, nothing)
    )
    await asyncio.sleep(0.5)
    for operation, _ in operations:
        await operation.expect_pending("no group has the shard")
    harness.groups.owners = ["A"] * SHARDS
    await asyncio.gather(*(harness.end(*item) for item in operations))


@points(3)
@enforces(6)
async def test_clerk_follows_a_shard(cluster: Cluster) -> None:
    """During a reconfiguration, a clerk finds a shard at either its old or its new group."""
    harness = await start(cluster)
    for enter, kind, shard in _every_case(harness):
        await enter
        other = (shard + 1) % SHARDS
        (_, new), (_, harness.groups.owners[other]) = await harness.announce(shard, other)
        await harness.run(kind, shard)  # this one is still at its old group
        await harness.run(kind, other)  # this one has arrived
        await harness.run(kind, shard)
        harness.groups.owners[shard] = ""
        operation = harness.begin(kind, shard)
        await harness.wait(operation, 1.0, "no group has the shard")
        harness.groups.owners[shard] = new
        await harness.end(operation, kind)
        await harness.settle()
        await harness.run(kind, shard)
        await harness.run_directly(kind, shard)
    for gap, kind in cases(cluster, pairwise(GAPS, {"a get": GET, "a put": _PUT})):
        await _answer_from_both_groups(harness, kind, gap)


async def _answer_from_both_groups(harness: ClerkHarness, kind: Kind, gap: int) -> None:
    """Move a shard between the requests of a clerk that asks both groups, and reply in one step."""
    cluster, harness.clerk = harness.cluster, next(harness.clerks)
    [(old, new)] = await harness.announce(0)
    with cluster.network.hold(lambda sent: sent.dest[0] in (old, new)) as requests:
        operation = harness.begin(kind, 0)
        await asyncio.sleep(_IN_FLIGHT)
    async with cluster.one_step(harness.clerk.member, gap):
        for group in (old, new):
            harness.groups.owners[0] = group
            for request in [sent for sent in requests.messages if sent.dest[0] == group]:
                requests.release(request)
            await asyncio.sleep(_IN_FLIGHT)
    await harness.end(operation, kind)
    await harness.settle()


async def _time_out(harness: ClerkHarness, shard: int) -> None:
    harness.groups.silent = {harness.groups.owners[shard]}
    await asyncio.sleep(1.5)
    harness.groups.silent = set()


async def _time_out_and_move(harness: ClerkHarness, shard: int) -> None:
    await _time_out(harness, shard)
    await _move(harness, shard)


async def _move(harness: ClerkHarness, shard: int) -> None:
    await harness.announce(shard)
    await harness.settle()


async def _move_twice(harness: ClerkHarness, shard: int) -> None:
    await _move(harness, shard)
    [(_, harness.groups.owners[shard])] = await harness.announce(shard)


# What happens to a shard between an operation's execution and its retry.
_MOVES: dict[str, Callable[[ClerkHarness, int], Awaitable[None]]] = {
    "the shard moves": _move,
    "the shard moves, and its next move is unfinished": _move_twice,
    "the request times out, and the shard moves": _time_out_and_move,
}


@points(3)
@enforces(3, 6)
async def test_put_across_a_move(cluster: Cluster) -> None:
    """An operation whose reply is lost while its shard moves is executed once, and does not raise Maybe."""
    harness = await start(cluster)
    servers = {id for group in harness.groups.servers.values() for id in group}
    rejected = f'"code":{WRONG_GROUP}'.encode()
    unmoved = {"a put times out, and its shard stays": (_is_new, _PUT, _time_out)}
    for enter, kind, move in cases(cluster, pairwise(_STATES, _KINDS, _MOVES) | unmoved):
        await enter(harness, shard := cluster.random.randrange(SHARDS))
        await asyncio.sleep(_IN_FLIGHT)
        with cluster.network.hold(
            lambda item: item.src in servers and rejected not in bytes(item.line), limit=1
        ) as hold:
            operation = harness.begin(kind, shard)
            with req.FINDS_SHARD.checking(at_fault=harness.clerk.id):
                await hold.wait(
                    _FIND_LIMIT, f"{operation.name} reaches the group that has its shard"
                )
        cluster.injected(f"the reply to {operation.name} is lost")
        await move(harness, shard)
        await harness.end(operation, kind, FAILOVER_LIMIT)
        await harness.settle()
        if kind.exists:
            value = ("b", 2) if kind is _PUT else ("a", 1)
            await invoke(harness.clerk, "get", harness.key).expect(
                value, because="it must be executed once"
            )


@points(2)
@enforces(6)
async def test_dead_group_is_left(cluster: Cluster) -> None:
    """When a shard's previous group is down, a clerk reads the configuration and finds the new group."""
    harness = await start(cluster)
    for enter, kind, shard in _every_case(harness):
        await enter
        [(old, _)] = await harness.announce(shard)
        await harness.settle()
        harness.groups.silent = {old}
        await harness.run(kind, shard, FAILOVER_LIMIT)
        harness.groups.silent = set()
    for kind in cases(cluster, _KINDS):  # a group leaves, and joins again with other servers
        harness.clerk = next(harness.clerks)
        await harness.run(GET, 0)
        harness.groups.replace_server(harness.groups.owners[0])
        await harness.announce()
        await harness.settle()
        await harness.run(kind, 0, FAILOVER_LIMIT)
        await harness.run_directly(kind, 0)
    await harness.run(_PUT, 0)  # a group leaves for good, and the numbers of puts keep rising
    groups, gone, config = harness.groups, harness.groups.owners[0], harness.config_store.config
    assert config is not None
    rest = {name: servers for name, servers in groups.servers.items() if name != gone}
    groups.owners = [min(rest) if name == gone else name for name in groups.owners]
    groups.silent = {gone}
    await harness.config_store.write(Config(config.number + 1, tuple(groups.owners), rest))
    await harness.run(GET, 0, FAILOVER_LIMIT)
    await harness.run_directly(_PUT, 0)


@points(1)
@enforces(6)
async def test_one_of_two_groups_is_dead(cluster: Cluster) -> None:
    """While a shard moves, a clerk finds it even if the other group is down or replies first."""
    harness = await start(cluster)
    groups, before = harness.groups, harness.groups.config(1)
    owners = tuple("B" if owner == "A" else owner for owner in before.owners)
    await harness.config_store.write(
        Config(2, owners, {name: groups.servers[name] for name in "BC"}, before)
    )
    for kind in cases(cluster, _KINDS):
        cluster.injected("the stored configuration shows the shard moving from group A to B")
        for has in "AB":
            harness.clerk, groups.owners[0] = next(harness.clerks), has
            with cluster.network.rule(rules.delay(0.02, 0.03), among=groups.servers[has]):
                await harness.run(kind, 0)
        harness.clerk = next(harness.clerks)
        for has, down in ("AB", "BA"):
            groups.owners[0], groups.silent = has, {down}
            await harness.run(kind, 0, FAILOVER_LIMIT)
        groups.silent = set()


@points(1)
@enforces(6)
async def test_clerk_never_gives_up(cluster: Cluster) -> None:
    """A clerk keeps waiting, however long a shard is in transit or its group is down."""
    harness = await start(cluster)
    groups = harness.groups
    for kind in cases(cluster, {"a put": _PUT, "a get": GET}):
        [(_, new)] = await harness.announce(0)
        groups.owners[0] = ""
        operation = harness.begin(kind, 0)
        await harness.wait_long(operation, "no group has the shard")
        groups.owners[0] = new
        await harness.end(operation, kind)
        await harness.settle()
        groups.silent = {new}
        operation = harness.begin(kind, 0)
        await harness.wait_long(operation, "the group that has the shard is down")
        groups.silent = set()
        await harness.end(operation, kind, _LONG_WAIT)
