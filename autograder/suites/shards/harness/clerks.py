"""The student's clerks, with fake groups between which the test moves shards."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from itertools import count
from operator import length_hint
from typing import Any, NamedTuple

from autograder.base.catalog import SUITES
from autograder.checkers import MAYBE
from autograder.suites.shards import requirements as req
from autograder.suites.shards.checks.deviations import Deviations
from autograder.suites.shards.explanations.causes import diagnose_clerk
from autograder.suites.shards.harness.configs import SHARDS, Config, key_in, shard_of
from autograder.suites.shards.harness.fakes import ConfigStore, FakeGroups
from autograder.suites.support.clerks.versioned_clerk import is_harmless_maybe
from autograder.suites.support.groups.scripted_group import skip_time
from autograder.suites.support.operations.requests import Outcome, Request, RequestFailed, invoke
from autograder.suites.support.operations.symptoms import Symptom, declare_symptoms
from autograder.testkit import Cluster, Requirement, Session, verify_at_end

_CLIENT = f"{SUITES}/shards/apps/users.py:Client"
# Only hardening tests have these two limits. Other tests add `_MARGIN`.
FIND_LIMIT = 1.0  # seconds for an operation if the shard can be found
FAILOVER_LIMIT = 3.0  # seconds for an operation if one of two groups is down
_MARGIN = 10.0  # seconds
_MAX_RATE = 250  # requests per second for one operation; only a busy loop sends more
LONG_WAIT = 25.0  # seconds for which a shard is unavailable
_PAUSE_TIME = 600  # further seconds, which pass while the clerk is paused
IN_FLIGHT = 0.01  # seconds after which all requests of a finished operation have arrived
_CLERKS = 24  # in one process; enough for a new one in each case of a test
_ACTIVE_CLERKS = 5  # that walks leave behind; each may poll in the background


class OperationKind(NamedTuple):
    """A clerk operation to test: if its key exists, its method, arguments after the key, and outcome."""

    exists: bool
    name: str
    args: tuple[Any, ...]
    outcome: Outcome


class ClerkHarness:
    """Three fake groups, the configuration store and the student's clerks.

    Attributes:
        is_hardened: Whether the time limits are tight, and apply during a reconfiguration too.
    """

    def __init__(
        self, cluster: Cluster, config_store: ConfigStore, clerks: list[Session], is_hardened: bool
    ) -> None:
        self.is_hardened = is_hardened
        self.cluster, self.config_store, self.groups = cluster, config_store, FakeGroups(cluster)
        self._sessions, self.clerks = clerks, iter(clerks)
        self.clerk = next(self.clerks)
        self.key = ""  # the key of the last operation
        self.deviations = Deviations()
        self._keys = count(1)
        self._used: set[str] = set()  # keys
        verify_at_end(cluster, self._verify)

    async def _verify(self) -> None:
        """Require that the groups have applied exactly the puts that returned, even after a wait."""
        self.groups.silent = set()
        await asyncio.sleep(FAILOVER_LIMIT)
        puts = [e for e in self.cluster.history if e.name == "put" and e.args[0] in self._used]
        returned = {put.args for put in puts if put.error is None}
        in_doubt = {put.args for put in puts if put.error == MAYBE}
        wrong = (self.groups.applied_puts() ^ returned) - in_doubt
        for put in (put for put in puts if put.args in wrong):
            problem = "returned, but no" if put.args in returned else "was rejected, but a"
            raise req.RETURNS_REPLY.broken(
                f"{put.client}'s {put} {problem} group has applied it; expected the group's reply",
                [put],
                at_fault=put.client,
            )

    async def renew_clerk(self) -> None:
        """Switch to an unused clerk, and restart the process if it has many used ones."""
        if length_hint(self.clerks) <= _CLERKS - _ACTIVE_CLERKS:
            await self.cluster.restart(self.clerk.member)
            self.clerks = iter(self._sessions)
        self.clerk = next(self.clerks)

    def begin(self, kind: OperationKind, shard: int, key: str | None = None) -> Request:
        """Start an operation, by default on a new key of a shard."""
        self.key = key_in(shard, f"k{next(self._keys)}-") if key is None else key
        self._used.add(self.key)
        if kind.exists:
            self.groups.create(self.key, "a")
        return invoke(self.clerk, kind.name, self.key, *kind.args)

    async def run(self, kind: OperationKind, shard: int, seconds: float = FIND_LIMIT) -> None:
        """Run an operation, which must end with the reply of the group that has the shard."""
        await self.end(self.begin(kind, shard), kind, seconds)

    async def end(
        self, operation: Request, kind: OperationKind, seconds: float = FIND_LIMIT
    ) -> None:
        """Wait for an operation, which must end with `kind.outcome` within `seconds` and the margin."""
        owner = self.groups.owners[shard_of(self.key)]
        because = owner and f"group {owner} has the shard"
        try:
            await operation.expect(kind.outcome, because=because, within=self._with_margin(seconds))
        except RequestFailed:
            is_harmless = is_harmless_maybe(self.cluster, self.clerk.last)
            if not is_harmless or self.deviations.is_failure(req.KEEPS_TRYING):
                raise

    def _with_margin(self, seconds: float) -> float:
        return seconds if self.is_hardened else seconds + _MARGIN

    async def lose_replies(self, operation: Request, within: float, seconds: float = 0) -> None:
        """Drop the reply of the group that executes an operation, and its replies for `seconds` more."""
        servers = self.groups.servers[self.groups.owners[shard_of(self.key)]]
        with self.cluster.network.hold(lambda reply: reply.src in servers) as hold:
            with req.FINDS_SHARD.checking(at_fault=self.clerk.id):
                arrival = f"{operation.name} reaches the group that has its shard"
                await hold.wait(self._with_margin(within), arrival)
            self.cluster.injected(f"the reply to {operation.name} is lost")
            await asyncio.sleep(seconds)

    async def run_directly(self, kind: OperationKind, shard: int) -> None:
        """Run an operation on a shard that the clerk has found, which must take one request."""
        await asyncio.sleep(IN_FLIGHT)
        with self.one_request(operation := self.begin(kind, shard)):
            await self.end(operation, kind)

    @contextmanager
    def one_request(self, operation: Request) -> Iterator[None]:
        """Require that the clerk sends one request to a group during a block, and no other."""
        requests, first = self.groups.requests, len(self.cluster.trace.events)
        yield
        requests, config_reads = self.groups.requests - requests, self._config_reads(first)
        if (requests, config_reads) != (1, 0) and self.deviations.is_failure(req.ONE_REQUEST):
            raise operation.failure(
                f"sent {requests} group and {config_reads} configuration store requests; expected 1 "
                "and 0, because the clerk had found the shard and the shard has not moved since",
                req.ONE_REQUEST,
                at_fault=self.clerk.id,
            )

    def _config_reads(self, first_event: int) -> int:
        """Count the latest operation's requests to the configuration store, but no background polls."""
        number, invoked = len(self.cluster.history) - 1, self.clerk.last.invoked
        return sum(
            event.message.operation == number or event.now == invoked
            for event in self.cluster.trace.events[first_event:]
            if event.kind == "send"
            and event.message
            and event.message.dest == self.config_store.store.id
        )

    async def wait(self, operation: Request, seconds: float, because: str) -> None:
        """Require that a blocked operation keeps waiting for `seconds`, and retries at a limited rate."""
        earlier, first = self.groups.requests, len(self.cluster.trace.events)
        await asyncio.sleep(seconds)
        sent = max(self.groups.requests - earlier, self._config_reads(first))
        if sent > _MAX_RATE * seconds:
            raise operation.failure(
                f"sent {sent} requests in {seconds:g} s; expected at most {_MAX_RATE} per second",
                req.CLERK_RATE,
                at_fault=self.clerk.id,
            )
        await operation.expect_pending(because)

    async def wait_long(self, operation: Request, because: str) -> None:
        """Require that a blocked operation outlasts any likely deadline or limit on its attempts."""
        for _ in range(5):  # in parts, so that a flood of requests fails early
            await self.wait(operation, LONG_WAIT / 5, because)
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


async def start(
    cluster: Cluster, *, configured: bool = True, hardening: Requirement | None = None
) -> ClerkHarness:
    """Start clerks, and give each of three groups four shards.

    Args:
        cluster: The cluster.
        configured: Whether the groups have joined.
        hardening: In a hardening test, the requirement that a clerk breaks if it is late or gives up.
    """
    keeps_trying = hardening or req.KEEPS_TRYING
    symptoms = {
        Symptom.OVERDUE: hardening or req.FINDS_SHARD,
        Symptom.GAVE_UP: keeps_trying,
        Symptom.UNDOCUMENTED_ERROR: keeps_trying,
        Symptom.PREMATURE_RESULT: keeps_trying,
        Symptom.NEEDLESS_MAYBE: req.KEEPS_TRYING,
        Symptom.WRONG_REJECTION: req.RIGHT_REJECTION,
        Symptom.WRONG_VALUE: req.RETURNS_REPLY,
    }
    declare_symptoms(cluster, symptoms)
    cluster.trace.diagnoses.append(partial(diagnose_clerk, cluster))
    config_store = ConfigStore(cluster)
    clerks = await cluster.clients(_CLERKS, _CLIENT, processes=1, store=config_store.store.id)
    harness = ClerkHarness(cluster, config_store, clerks, is_hardened=hardening is not None)
    if configured:
        harness.groups.owners = [*"ABC"] * (SHARDS // 3)
        await config_store.write(harness.groups.config(1))
    return harness
