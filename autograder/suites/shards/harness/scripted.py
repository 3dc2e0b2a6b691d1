"""Scripted groups of the student's servers. The test acts as their clerks and their shard controller."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import asdict, dataclass, field
from functools import partial
from itertools import count
from typing import Any, NamedTuple

from autograder.base.wording import format_call
from autograder.cluster.client import Client
from autograder.suites.shards import requirements as req
from autograder.suites.shards.checks.replies import SERVER_SYMPTOMS, check_reply, check_step
from autograder.suites.shards.explanations.causes import diagnose_server
from autograder.suites.shards.harness.configs import shard_of
from autograder.suites.shards.harness.groups import SERVER
from autograder.suites.support.groups import scripted_group
from autograder.suites.support.groups.fake_log import FAKE_LOG
from autograder.suites.support.groups.fake_raft import Server
from autograder.suites.support.groups.scripted_group import ScriptedGroup, Transition
from autograder.suites.support.operations.endpoints import attach_client
from autograder.suites.support.operations.requests import (
    DEPOSED,
    MISMATCH,
    MISSING,
    OK,
    UNAVAILABLE,
    WRONG_GROUP,
    Outcome,
    Request,
    call,
    is_result,
)
from autograder.suites.support.operations.symptoms import declare_symptoms
from autograder.testkit import Cluster, Requirement, cases, verify_at_end

RETRYABLE = UNAVAILABLE, DEPOSED  # errors after which a client tries another server
SAME_REPLY = "that was the reply to the original"
_FINAL_KEYS, _LONG_KEY = 40, 1_000  # the final checks skip further and longer keys, to save time


@dataclass(frozen=True)
class Get:
    """A get request (see `shards/messages.py`), and the client that sends it."""

    key: str
    client: str = "reader"


@dataclass(frozen=True)
class Put:
    """A put request (see `shards/messages.py`). Sending it again makes a duplicate."""

    key: str
    value: str
    version: int
    client: str
    number: int


@dataclass(frozen=True)
class Step:
    """One of the controller's three requests that move a shard: a `freeze`, `install` or `delete`.

    Only an install has a `state`, the shard's data.
    """

    type: str
    shard: int
    config: int
    state: str | None = field(default=None, compare=False)  # a duplicate may have another one


ShardOperation = Get | Put | Step


class Clients:
    """The scripted clients and shard controller, shared by all groups of a cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self.configs = count(1)  # the numbers of configurations
        self.outdated: set[Request] = set()  # the steps that were sent after their move had ended
        self._cluster = cluster
        self._clients: dict[str, Client] = {}
        self._numbers: dict[str, int] = {}
        self._sent: set[ShardOperation] = set()
        self._changes: list[tuple[str, Put | Step, Request]] = []  # with the names of their groups
        self._scripted: set[Put] = set()  # a walk makes its own puts, and verifies them itself

    def put(self, client: str, key: str, value: str, version: int) -> Put:
        """Return a client's next put. Sequence numbers have gaps: 1, 2, 3, 5, 7, 10, 14, and so on."""
        last = self._numbers.get(client, 0)
        self._numbers[client] = last + 1 + min(last // 3, 5)
        self._scripted.add(put := Put(key, value, version, client, self._numbers[client]))
        return put

    def is_new_change(self, operation: ShardOperation) -> bool:
        """Return whether an operation is a write (a `Put` or a `Step`) that has not been sent before."""
        return not isinstance(operation, Get) and operation not in self._sent

    def _is_outdated(self, step: Step) -> bool:
        """Return whether a step's move has ended: its `Delete` or a later move's step has been sent."""
        sent = (each for each in self._sent if isinstance(each, Step) and each.shard == step.shard)
        return any(
            each.config > step.config or (each.config == step.config and each.type == "delete")
            for each in sent
        )

    def send(self, server: Server, operation: ShardOperation) -> Request:
        """Send an operation to a server."""
        body = {name: value for name, value in asdict(operation).items() if value is not None}
        match operation:
            case Get(key, sender):
                body, text = {"type": "get", "key": key}, format_call("get", key)
            case Put(key, value, version, sender, number):
                body["type"] = "put"
                text = f"request {number}, {format_call('put', key, value, version)},"
            case step:
                sender = "mover"
                text = f"{step.type} of shard {step.shard} for configuration {step.config}"
        subject = "the controller" if isinstance(operation, Step) else sender
        name = f"{subject}'s {text} at {server.id}"
        if operation in self._sent and not isinstance(operation, Get):
            name = f"the duplicate of {name}"
        request = Request(name, call(self._client(sender), server.id, body))
        if isinstance(operation, Step) and self._is_outdated(operation):
            self.outdated.add(request)
        self._sent.add(operation)
        if not isinstance(operation, Get):
            self._changes.append((server.id[0], operation, request))
        return request.between(self._cluster, sender, server.id)

    async def verify(self, groups: list[ShardGroup]) -> None:
        """Read the keys at every group, and compare them with the changes that were acknowledged."""
        entries, moves = dict[str, Outcome](), defaultdict[int, list[tuple[int, str]]](list)
        for name, change, request in self._changes:
            if not (request.task.done() and is_result(outcome := await request.outcome())):
                continue
            if isinstance(change, Step):
                moves[change.shard].append((change.config, name * (change.type == "install")))
            elif change in self._scripted:
                self._scripted.remove(change)  # a late duplicate may get any reply
                entry = change.value, change.version + 1
                entries[change.key] = entry if outcome == OK else entries.get(change.key, MISSING)
        for group in groups:
            group.condition = NO_FAULTS
            for key in [key for key in entries if len(key) < _LONG_KEY][:_FINAL_KEYS]:
                _, owner = max(moves[shard_of(key)], default=(0, ""))
                expected = entries[key] if owner == group.name else WRONG_GROUP
                because = "of the acknowledged puts and steps"
                await group.check(Get(key), expected, because=because, wrong_result=req.LATEST_DATA)

    def _client(self, id: str) -> Client:
        if id not in self._clients:
            label = "shard controller" if id == "mover" else "client"
            self._clients[id] = attach_client(self._cluster, id, label)
        return self._clients[id]


class ShardGroup(ScriptedGroup):
    """A group of `ShardServer`s named `A1`, `A2` and so on. A request is one `ShardOperation`.

    Attributes:
        condition: The way `do` delivers each request, and the transition after each change.
    """

    def __init__(self, cluster: Cluster, name: str, clients: Clients) -> None:
        super().__init__(cluster, SERVER, tuple(f"{name}{n}" for n in (1, 2, 3)), log=FAKE_LOG)
        self.name = name
        self.clients = clients
        self.condition = NO_FAULTS

    def request(self, server: Server, *args: Any) -> Request:
        """Send an operation to a server."""
        return self.clients.send(server, *args)

    async def take_snapshot(self) -> None:
        """Order the leader's log to take a snapshot."""
        await self.leader.order(*self.leader.catch_up_orders(self.log), ("save",))

    async def do(self, *args: Any) -> Request:
        """Execute an operation with the faults of `self.condition`, and return its last attempt."""
        [operation] = args
        is_change = self.clients.is_new_change(operation)
        request = await self.condition.deliver(self, operation)
        if is_change:
            await self.condition.after_change(self)
        return request

    async def check(
        self,
        operation: Get | Put,
        *allowed: Outcome,
        because: str = "",
        wrong_result: Requirement | None = None,
    ) -> None:
        """Execute a get or a put, which must end with an allowed outcome; see `check_reply`."""
        request = await self.do(operation)
        await check_reply(request, *allowed, because=because, wrong_result=wrong_result)

    async def check_duplicate(self, put: Put, original: Outcome) -> None:
        """Send a client's last put again, which must get the reply to the original."""
        await self.check(put, original, because=SAME_REPLY, wrong_result=req.PUT_ONCE)

    async def step(self, step: Step) -> str:
        """Execute a step, which must succeed. Return the shard's state if it is a freeze."""
        is_duplicate = not self.clients.is_new_change(step)
        request = await self.do(step)
        return await check_step(request, step.type, is_duplicate, request in self.clients.outdated)

    async def reject(self, put: Put, because: str) -> Outcome:
        """Execute a put, which must get either of the two rejections, and return that error."""
        return await check_reply(await self.do(put), MISSING, MISMATCH, because=because)

    async def write(self, client: str, key: str, value: str, version: int) -> Put:
        """Execute a client's next put, which must succeed, and return it."""
        put = self.clients.put(client, key, value, version)
        has = f"has version {version}" if version else "does not exist"
        await self.check(put, OK, because=f"the group has the shard, and the key {has}")
        return put

    async def freeze(self, shard: int, config: int) -> str:
        """Freeze a shard, and return its state."""
        return await self.step(Step("freeze", shard, config))

    async def install(self, shard: int, config: int, state: str = "") -> None:
        """Install a shard."""
        await self.step(Step("install", shard, config, state))

    async def delete(self, shard: int, config: int) -> None:
        """Delete a shard."""
        await self.step(Step("delete", shard, config))

    async def create(self, *shards: int) -> int:
        """Install new, empty shards, and return the number of their configuration."""
        config = next(self.clients.configs)
        for shard in shards:
            await self.install(shard, config)
        return config

    async def give(self, shard: int, to: ShardGroup) -> int:
        """Move a shard to another group in all three steps, and return the configuration's number."""
        config = next(self.clients.configs)
        self.cluster.injected(f"shard {shard} moves from group {self.name} to {to.name}")
        await to.install(shard, config, await self.freeze(shard, config))
        await self.delete(shard, config)
        return config


async def commit_together(
    group: ShardGroup, *plan: tuple[ShardOperation, *tuple[Outcome, ...]]
) -> list[str]:
    """Commit operations in one step and check their outcomes; return the steps' replies."""
    requests = [await group.send(operation) for operation, *_ in plan]
    await group.finish(*requests)
    states = []
    for request, (operation, *allowed) in zip(requests, plan, strict=True):
        if not isinstance(operation, Step):
            await check_reply(
                request, *allowed, because="of the order in which the requests arrived"
            )
        else:
            is_outdated = request in group.clients.outdated
            states.append(await check_step(request, operation.type, is_outdated=is_outdated))
    return states


async def start_groups(cluster: Cluster, *names: str) -> list[ShardGroup]:
    """Start groups without shards, each with one server as its leader."""
    declare_symptoms(cluster, SERVER_SYMPTOMS)
    cluster.trace.diagnoses.append(partial(diagnose_server, cluster))
    clients = Clients(cluster)
    groups = [ShardGroup(cluster, name, clients) for name in names]
    for group in groups:
        await group.elect(await group.add_server())
    verify_at_end(cluster, partial(clients.verify, groups))
    return groups


# ---- conditions: none of them may change the outcome of any operation ----------------------------


async def _once(group: ShardGroup, operation: ShardOperation) -> Request:
    is_behind = bool(group.leader.catch_up_orders(group.log))
    request = await group.send(operation)
    await group.finish(request)
    if is_behind and await _is_early_refusal(request):
        await group.finish(request := await group.send(operation))
    return request


async def _is_early_refusal(request: Request) -> bool:
    """Return whether a server replied WrongGroup without the log. A clerk would simply retry."""
    return request.index is None and await request.outcome() == WRONG_GROUP


async def _is_retried(request: Request) -> bool:
    return await request.outcome() in (*RETRYABLE, WRONG_GROUP)  # a clerk retries after WrongGroup


async def _twice(group: ShardGroup, operation: ShardOperation) -> Request:
    """Send an operation twice before either attempt commits, and return the second attempt."""
    group.cluster.injected("each request arrives twice")
    first, second = await group.send(operation), await group.send(operation)
    await group.finish(first, second)
    return await _once(group, operation) if await _is_early_refusal(second) else second


async def _twice_unless_put(group: ShardGroup, operation: ShardOperation) -> Request:
    return await (_once if isinstance(operation, Put) else _twice)(group, operation)


async def _after_failed_attempts(group: ShardGroup, operation: ShardOperation) -> Request:
    """Try an operation at a lagging follower, a leader that loses the entry, and the next leader.

    Return the first attempt that a client would not retry, or else the last one.
    """
    request = group.request(await group.follower(), operation)
    if not await _is_retried(request):
        return request
    # The second attempt must not be acknowledged on the strength of the first.
    attempts = await group.send(operation), await group.send(operation)
    await group.elect(group.leader, no_op=False)
    await group.finish(*attempts)
    results = [request for request in attempts if not await _is_retried(request)]
    return results[0] if results else await _once(group, operation)


class Condition(NamedTuple):
    """A pattern of faults under which a test is repeated.

    Attributes:
        deliver: The function that sends each request, for example once or twice.
        after_change: The event, such as a failover, that follows each new `Put` or `Step`.
    """

    deliver: Callable[[ShardGroup, ShardOperation], Awaitable[Request]]
    after_change: Transition


DELIVERIES = {
    "": _once,
    " twice": _twice,
    ", after attempts at a follower and a deposed leader": _after_failed_attempts,
}
NO_FAULTS = Condition(_once, scripted_group.stay)
CONDITIONS = {
    "under one leader": NO_FAULTS,
    "with a failover after each change": Condition(_once, scripted_group.fail_over),
    "with each request retried after a follower and a deposed leader": Condition(
        _after_failed_attempts, scripted_group.fail_over_to_laggard
    ),
    "with a snapshot installed after each change": Condition(
        _once, scripted_group.install_snapshot
    ),
    "with a restart from a snapshot after each change": Condition(
        _once, scripted_group.restart_from_snapshot
    ),
}
_DUPLICATES = {"with each request sent twice": Condition(_twice, scripted_group.stay)}
_DUPLICATES_EXCEPT_PUTS = {
    "with each get and each step sent twice": Condition(_twice_unless_put, scripted_group.stay)
}


def conditions(*groups: ShardGroup, duplicates_puts: bool = False) -> Iterator[tuple[int, int]]:
    """Apply each fault pattern to the groups in turn, and yield two unused shards.

    No put is committed twice unless `duplicates_puts` is true, so that a server needs its deduplication
    table only in the tests of that rule.
    """
    patterns = CONDITIONS | (_DUPLICATES if duplicates_puts else _DUPLICATES_EXCEPT_PUTS)
    numbered = {label: (n, value) for n, (label, value) in enumerate(patterns.items())}
    for number, condition in cases(groups[0].cluster, numbered):
        for group in groups:
            group.condition = condition
        yield 2 * number, 2 * number + 1
