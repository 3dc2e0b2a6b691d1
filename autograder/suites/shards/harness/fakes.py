"""The configuration store and fake groups, for testing a clerk or a shard controller alone."""

from __future__ import annotations

import asyncio
import math
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Collection
from functools import partial
from itertools import count
from typing import Any

import msgspec

from autograder.base.wording import format_call, join_names, short
from autograder.checkers import MAYBE
from autograder.cluster.runner.violation import add_rejected
from autograder.suites.shards import requirements as req
from autograder.suites.shards.checks.assignments import stored_configs
from autograder.suites.shards.explanations.config_history import diagnose_controllers
from autograder.suites.shards.harness.configs import KEY, SHARDS, Config, shard_of
from autograder.suites.support.operations.endpoints import error_body, send_reply
from autograder.suites.support.operations.requests import WRONG_GROUP
from autograder.suites.support.stores.fake_store import (
    FakeStore,
    Get,
    Policy,
    Put,
    decode_request,
    no_faults,
)
from autograder.testkit import Cluster, Message, Violation
from labs.node.messages import decode_envelope

_decode = msgspec.json.Decoder(dict[str, Any]).decode
_FAST_REQUESTS = 300  # that the configuration store answers at once, per process and second
_SLOW_REPLY = 50_000  # microseconds


class ConfigStore:
    """The configuration store, which the test can also read and write.

    It slows down a process that polls it without a pause, because each request costs CPU time.

    Attributes:
        execute: The function that handles a request without these faults.
        loses_put: A function that decides whether to reply Maybe to a put without executing it.
        slow_from: The time from which a process is slowed down at any rate of requests.
    """

    def __init__(self, cluster: Cluster, policy: Policy = no_faults) -> None:
        self.store = FakeStore(cluster, policy)
        self.is_contended = False  # whether controllers have run concurrently since the last check
        self._cluster = cluster
        cluster.trace.diagnoses.append(partial(diagnose_controllers, cluster, self.store))
        self.loses_put: Callable[[Message], bool] = lambda put: False
        self.slow_from: dict[str, float] = {}
        self._polls = Counter[tuple[str, int, int]]()
        self.execute = cluster.endpoints[self.store.id]
        cluster.attach(self.store.id, self._receive)

    def _receive(self, message: Message) -> None:
        engine = self._cluster.engine
        period = message.src, int(self._cluster.now), hash(self.store.contents())
        self._polls[period] += 1
        is_slow = self._cluster.now > self.slow_from.get(message.src, math.inf)
        if message.type == "put" and self.loses_put(message):
            send_reply(self._cluster, message, error_body(MAYBE, "the put may have been applied"))
        elif is_slow or self._polls[period] > _FAST_REQUESTS:
            engine.at(engine.now + _SLOW_REPLY, partial(self.execute, message))
        else:
            self.execute(message)

    @property
    def config(self) -> Config | None:
        """The current configuration, or None if there is none."""
        text = dict(self.store.contents()).get(KEY)
        try:
            return None if text is None else msgspec.json.decode(text, type=Config)
        except msgspec.DecodeError as error:
            problem = (
                f"the configuration store has {short(text)} under {KEY!r} ({error}); expected the "
                "result of `Config.text()`"
            )
            self._cluster.engine.fail(req.STORES_CONFIG.broken(problem, files=req.ASSIGNMENT_FILES))
            return None

    def check_groups(self, groups: Collection[str]) -> Config:
        """Require a configuration with exactly these groups and no move in progress, and return it."""
        config = self.config
        with req.MAKES_CHANGE.checking(files=req.CONTROLLER_FILES):
            assert config is not None, (
                "the configuration store is empty after the controller returned; expected a configuration"
            )
        req.AWAITS_SHARDS.check(
            config.before is None,
            f"configuration {config.number} still has `before` after the controller returned; "
            "expected the reconfiguration to be complete",
            files=req.CONTROLLER_FILES,
        )
        requirement = req.KEEPS_ALL_CHANGES if self.is_contended else req.MAKES_CHANGE
        self.is_contended = False
        requirement.check(
            {*config.groups} == {*groups},
            f"the configuration has the groups {', '.join(sorted(config.groups))}; expected "
            f"{', '.join(sorted(groups))}",
            files=req.CONTROLLER_FILES,
        )
        return config

    def check_that_shards_moved(self, joined: Collection[str]) -> None:
        """Require that a shard has changed groups if several have joined, or else nothing was tested."""
        owners = {owner for _, config in stored_configs(self.store) for owner in config.owners}
        req.BALANCED.check(
            len(joined) < 2 or len(owners - {""}) > 1,
            f"groups {join_names(sorted(joined))} joined, but no shard ever moved from one group to "
            "another; expected each group to receive its share",
            files=req.ASSIGNMENT_FILES,
        )

    async def write(self, config: Config) -> None:
        """Store a configuration, as a controller does."""
        store = self.store.id
        version = 0
        if self.config is not None:
            reply = await self._cluster.call(store, {"type": "get", "key": KEY})
            version = reply["version"]
        put = {"type": "put", "key": KEY, "value": config.text(), "version": version}
        await self._cluster.call(store, put)


class FakeGroupsBase(ABC):
    """The base class of fake groups, each with one server whose messages the test handles.

    Attributes:
        silent: The groups that ignore all messages.
        requests: The number of requests that have reached any group, silent or not.
        last_ignored: The time at which a group or a former server last ignored a request.
    """

    def __init__(self, cluster: Cluster, names: Collection[str]) -> None:
        self.servers: dict[str, tuple[str, ...]] = {}
        self.silent: set[str] = set()
        self.requests = 0
        self.last_ignored = -math.inf
        self._cluster = cluster
        self._handled: Message | None = None  # the request that a group is handling
        for name in names:
            self.replace_server(name)

    def replace_server(self, group: str) -> None:
        """Give a group a server with a new name. Its earlier servers never reply again."""
        id = next(id for n in count(1) if (id := f"{group}{n}") not in self._cluster.endpoints)

        def receive(message: Message) -> None:
            self.requests += 1
            if group in self.silent:
                self._cluster.injected(f"group {group} is down")
            elif id not in self.servers[group]:
                self._cluster.injected(f"{id} is down, because group {group} now has other servers")
            else:
                self._handled = message
                self._receive(group, message)
                self._handled = None
                return
            self.last_ignored = self._cluster.now

        self.servers[group] = (id,)
        self._cluster.attach(id, receive)
        self._cluster.trace.names[id] = f"scripted group {group}"

    async def await_lull(self, seconds: float) -> None:
        """Wait until no request has followed the next one for `seconds`, or for at most 20 times that.

        For a client that sleeps between its attempts, this is the worst time for an outage to end.
        """
        first = last = self.requests
        for _ in range(20):
            await asyncio.sleep(seconds)
            if first < last == self.requests:
                return
            last = self.requests

    def fail(self, violation: Violation) -> None:
        """End the test with a failure, which rejects the request that a group is handling."""
        self._cluster.engine.fail(add_rejected(violation, self._handled))

    @abstractmethod
    def _receive(self, group: str, message: Message) -> None:
        """Handle a request to a group that is not silent."""


class FakeGroups(FakeGroupsBase):
    """Fake groups for a clerk. They share one store and one deduplication table, so no data moves.

    Attributes:
        owners: The group that serves each shard, or "" if none does.
    """

    def __init__(self, cluster: Cluster, names: str = "ABC") -> None:
        super().__init__(cluster, names)
        self.owners = [""] * SHARDS
        self._data = SharedData(cluster, id="data")
        self._puts: dict[tuple[str, int], tuple[Put, dict[str, Any]]] = {}  # by client and number

    def config(self, number: int, before: Config | None = None) -> Config:
        """Return a configuration in which each group has the shards that it serves now."""
        return Config(number, tuple(self.owners), dict(self.servers), before)

    def create(self, key: str, value: str, version: int = 0) -> None:
        """Create or overwrite a key, as another client would."""
        self._data.execute(Put(key, value, version))

    def applied_puts(self) -> set[tuple[str, str, int]]:
        """Return the key, value and version of each clerk's put that has succeeded."""
        applied = (put for put, reply in self._puts.values() if reply["type"] == "put_ok")
        return {(put.key, put.value, put.version) for put in applied}

    def _receive(self, group: str, message: Message) -> None:
        body = decode_envelope(message.line).body
        request = decode_request(body)
        if self.owners[shard_of(request.key)] != group:
            reply = error_body(WRONG_GROUP, "this group does not have the shard")
        elif isinstance(request, Put):
            fields = _decode(body)
            reply = self._put(request, fields["client"], fields["number"])
        else:
            reply = self._data.execute(request)
        send_reply(self._cluster, message, reply)

    def _put(self, put: Put, client: str, number: int) -> dict[str, Any]:
        """Execute or deduplicate a put, and check that its client's request numbers increase."""
        if (client, number) not in self._puts:
            self._puts[client, number] = put, self._data.execute(put)
            highest = max(used for name, used in self._puts if name == client)
            if number < highest:
                self.fail(
                    req.NEW_NUMBER.broken(
                        f"the clerk {short(client)} sent a new put with the number {number} after one with "
                        f"{highest}; expected a higher number"
                    )
                )
        first, reply = self._puts[client, number]
        if first != put:
            self.fail(
                req.NEW_NUMBER.broken(
                    f"{_text(put)} and the earlier {_text(first)} both have the client {short(client)} and "
                    f"the number {number}; expected a different client name or a higher number",
                    subjects=[first.key, put.key],
                )
            )
        return reply


class SharedData(FakeStore):
    """The key/value data that all fake groups share: a `FakeStore` that is called without messages."""

    def execute(self, request: Get | Put) -> dict[str, Any]:
        """Execute a request, and return its reply."""
        return self._execute(request)[1]


def _text(put: Put) -> str:
    return format_call("put", put.key, put.value, put.version)
