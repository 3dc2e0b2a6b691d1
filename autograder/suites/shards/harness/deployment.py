"""The whole sharded store: replica groups, the configuration store, clients and shard controllers."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from random import Random
from typing import Any

from autograder.base.catalog import SUITES
from autograder.checkers import VersionedStore
from autograder.suites.shards import requirements as req
from autograder.suites.shards.explanations.causes import diagnose_store
from autograder.suites.shards.harness.configs import SHARDS, key_in
from autograder.suites.shards.harness.fakes import ConfigStore
from autograder.suites.shards.harness.groups import SERVER, start_group
from autograder.suites.support.clerks.versioned_clerk import Clerk, Result
from autograder.suites.support.groups.fake_log import FAKE_LOG, PATIENT_ASK
from autograder.suites.support.groups.group import Group, Workload
from autograder.suites.support.operations.requests import WRONG_GROUP
from autograder.suites.support.operations.stalls import end_after_stall
from autograder.suites.support.operations.symptoms import Symptom, declare_symptoms
from autograder.suites.support.own_layers.own_group import OWN_LOG, start_own_group
from autograder.suites.support.own_layers.repeats import MIN_OWN_SERVERS, uses_own_layers
from autograder.suites.support.stores.fake_store import Policy, no_faults
from autograder.testkit import (
    Cluster,
    Member,
    Message,
    assert_linearizable,
    rules,
    verify_at_end,
    within,
)

_USERS = SUITES / "shards" / "apps" / "users.py"
_CLIENT, _ADMINISTRATOR = f"{_USERS}:Client", f"{_USERS}:Administrator"
_KEYS = [key_in(shard) for shard in range(SHARDS)]
CHANGE_LIMIT = 300.0  # seconds within which a reconfiguration must complete
_FAULTY_TIME = 100.0  # seconds of a reconfiguration after which the random faults end
# A stuck store runs until its time limit. These make that cheap, and fail no program.
_BUSY_TIME = 10.0  # seconds of a reconfiguration after which clients pause and the store is slow
_STALL_TIME = 2.0  # seconds of an operation after which each WrongGroup is delayed
_REFUSAL_DELAY = 0.2  # seconds; less than the timeout of an attempt of `ask`
STORE_SYMPTOMS = {
    Symptom.OVERDUE: req.COMPLETES,
    Symptom.UNDOCUMENTED_ERROR: req.COMPLETES,
    Symptom.GAVE_UP: req.KEEPS_TRYING,
    Symptom.NEEDLESS_MAYBE: req.KEEPS_TRYING,
    Symptom.TOO_MANY_REQUESTS: req.CLERK_RATE,
    Symptom.WRONG_REJECTION: req.RIGHT_REJECTION,
    Symptom.MISSING_MAYBE: req.LINEARIZABLE,
    Symptom.WRONG_OUTCOME: req.LINEARIZABLE,
    Symptom.WRONG_VALUE: req.LINEARIZABLE,
}


class Deployment:
    """The groups and their configuration store, with methods that start clients and controllers."""

    def __init__(
        self, cluster: Cluster, board: ConfigStore, groups: Mapping[str, Group], **apps: Any
    ) -> None:
        self.cluster = cluster
        self.config_store = board
        self.groups = groups
        declare_symptoms(cluster, STORE_SYMPTOMS)
        cluster.trace.diagnoses.append(partial(diagnose_store, cluster))
        self.on_stall: list[Callable[[], None]] = []  # each ends a random fault
        self._apps = apps
        self._clerks: list[Clerk] = []
        self._workload: Workload | None = None
        self._joined: set[str] = set()
        verify_at_end(cluster, self._verify, is_audit=False)

    async def _verify(self) -> None:
        """Read every key that a client has used, so that a loss shows even after the last put."""
        self.check()
        for key in sorted({operation.args[0] for operation in self.cluster.history}):
            await self._clerks[0].get(key)
        self.check()
        self.config_store.check_that_shards_moved(self._joined)
        if self._workload:
            self._workload.must_overlap_faults()

    async def _slow_down_retries(self) -> None:
        cluster = self.cluster
        while True:
            pending = (each.invoked / 1e6 for each in cluster.history if each.returned is None)
            if cluster.now - min(pending, default=math.inf) < _STALL_TIME:
                await asyncio.sleep(1)
                continue
            with cluster.network.rule(_delay_refusals, what="each WrongGroup is delayed"):
                await asyncio.sleep(_STALL_TIME)

    async def _visit(self, clerk: Clerk, keys: Sequence[str]) -> None:
        if all(self.cluster.now < time for time in self.config_store.slow_from.values()):
            await _update_random_key(self.cluster, clerk, keys)

    async def start_controller(self) -> Member:
        """Start a shard controller on a new node."""
        name = f"m{len(self.cluster.members) + 1}"
        return await self.cluster.start(
            _ADMINISTRATOR, name, store=self.config_store.store.id, **self._apps
        )

    async def change(self, mover: Member, name: str, group: str = "") -> None:
        """Have a controller run `join`, `leave` or `finish`, which must return within the time limit."""
        args: list[Any] = [group] if group else []
        if name == "join":
            args.append(self.groups[group].names)
        what = (
            f"{mover.id}'s {name}({group!r}) returns" if group else f"{mover.id}'s {name}() returns"
        )
        self.config_store.slow_from[mover.id] = self.cluster.now + _BUSY_TIME
        timers = [asyncio.get_running_loop().call_later(_FAULTY_TIME, end) for end in self.on_stall]
        try:
            with req.COMPLETES.checking(involved=[mover.id]):
                await within(CHANGE_LIMIT, self.cluster.ask(mover, name, *args, type=None), what)
        finally:
            self.config_store.slow_from.pop(mover.id, None)
            for timer in timers:
                timer.cancel()
        if name == "join":
            self._joined.add(group)

    async def clients(self, number: int) -> list[Clerk]:
        """Start `number` of the student's clerks."""
        cluster = self.cluster
        sessions = await cluster.clients(
            number, _CLIENT, store=self.config_store.store.id, **self._apps
        )
        self._clerks = [*map(next(iter(self.groups.values())).clerk, sessions)]
        for clerk in self._clerks:
            clerk.tolerates_maybe = True
        return self._clerks

    async def start_workload(self, clients: int = 5, keys: Sequence[str] = _KEYS) -> Workload:
        """Start clients that read and update random keys."""
        clerks = await self.clients(clients)
        visits = [partial(self._visit, clerk, keys) for clerk in clerks]
        self._workload = Workload(next(iter(self.groups.values())), visits)
        self._watchdog = asyncio.create_task(self._slow_down_retries())
        return self._workload

    @property
    def servers(self) -> list[str]:
        """The servers of all groups."""
        return [name for group in self.groups.values() for name in group.names]

    def unreliable(self) -> None:
        """Drop and delay messages to and from the groups, but not those of the configuration store."""
        limit = min(group.operation_limit for group in self.groups.values())
        losses = self.cluster.network.unreliable(self.servers)
        end_after_stall(self.cluster, losses.remove, limit)
        self.on_stall.append(losses.remove)

    def owners(self) -> list[str]:
        """Return each shard's group in the stored configuration, or [] if there is none."""
        config = self.config_store.config
        return list(config.owners) if config else []

    def has_group(self, group: str) -> bool:
        """Return whether the current configuration includes a group."""
        config = self.config_store.config
        return config is not None and group in config.groups

    def unmoved_shard(self, group: str) -> int:
        """Return a shard that a group keeps during the reconfiguration in progress."""
        config = self.config_store.config
        assert config is not None and config.before is not None, (  # noqa: PT018
            "1 s after a reconfiguration began with a group down, the stored configuration has no "
            "`before`; expected the reconfiguration to be in progress"
        )
        both = zip(config.before.owners, config.owners, strict=False)
        kept = [shard for shard, owners in enumerate(both) if owners == (group, group)]
        assert kept, f"all shards of group {group} move; expected it to keep its share"
        return kept[0]

    def check(self) -> None:
        """Check that the clients' history is linearizable."""
        with req.LINEARIZABLE.checking():
            assert_linearizable(self.cluster.history, VersionedStore)


def _delay_refusals(message: Message, random: Random) -> Sequence[float]:
    is_refusal = message.type == "error" and message.body.get("code") == WRONG_GROUP
    return (_REFUSAL_DELAY,) if is_refusal else rules.PASS


async def _update_random_key(cluster: Cluster, clerk: Clerk, keys: Sequence[str]) -> None:
    """Get a random key and put a new value."""
    key = cluster.random.choice(keys)
    entry = await clerk.get(key)
    version = entry.version if entry else 0
    value = f"{clerk.id} at {cluster.now:.6f}"
    await clerk.must_put(key, value, version, Result.APPLIED, Result.REJECTED)


async def deploy(
    cluster: Cluster,
    groups: str = "ABC",
    servers: int = 1,
    policy: Policy = no_faults,
    log: dict[str, Any] = FAKE_LOG,
    **apps: Any,
) -> Deployment:
    """Start groups of `servers` servers each, without shards, and an empty configuration store."""

    async def start(name: str) -> Group:
        if not uses_own_layers(cluster):
            return await start_group(cluster, name, servers, log)
        names = [f"{name}{n + 1}" for n in range(max(servers, MIN_OWN_SERVERS))]
        group = await start_own_group(cluster, SERVER, names, log=OWN_LOG)
        await group.settle()
        return group

    started = await asyncio.gather(*map(start, groups))
    if uses_own_layers(cluster):
        apps["asks"] = PATIENT_ASK
    config_store = ConfigStore(cluster, policy)
    return Deployment(cluster, config_store, dict(zip(groups, started, strict=True)), **apps)
