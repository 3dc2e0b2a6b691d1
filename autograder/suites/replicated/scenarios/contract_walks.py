"""Walks that hold a clerk and a server to the shared contracts, as far as this handout states them."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from random import Random
from typing import Any

from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.harness.group import FAILOVER_LIMIT
from autograder.suites.replicated.harness.services import KVGroup
from autograder.suites.support.clerks.cancellation import CANCELABLE
from autograder.suites.support.clerks.contract import Breach, ClerkContract
from autograder.suites.support.clerks.walk import LOST_REPLY, ClerkWalk, run_clerk_walks
from autograder.suites.support.groups.scripted_group import skip_time
from autograder.suites.support.operations.requests import Request
from autograder.suites.support.scenarios.walks import action, run_walks
from autograder.suites.support.stores.server_walk import Sent, ServerWalk
from autograder.suites.support.stores.store_models import AppendModel
from autograder.testkit import Cluster

_SERIOUS = {
    Breach.OVERDUE: req.KEEPS_TRYING,
    Breach.GAVE_UP: req.KEEPS_TRYING,
    Breach.WRONG_ERROR: req.FINDS_LEADER,
    Breach.WRONG_READ: req.RETURNS_REPLY,
    Breach.WRONG_OUTCOME: req.RETURNS_REPLY,
    Breach.CHANGED_REQUEST: req.LINEARIZABLE,
    Breach.MISSING_MAYBE: req.RAISES_MAYBE,
    Breach.REUSED_ID: req.OPERATION_ONCE,
    Breach.CHANGED_ID: req.OPERATION_ONCE,
}
_HARMLESS = {
    Breach.WRONG_REJECTION: req.RIGHT_REJECTION,
    Breach.MAYBE_AFTER_SUCCESS: req.NO_NEEDLESS_MAYBE,
    Breach.MAYBE_WITHOUT_RETRY: req.NO_NEEDLESS_MAYBE,
}
_ANY_CLERK = ClerkContract(_SERIOUS, deposes=True, max_rate=100, patience=FAILOVER_LIMIT)
VERSIONED_CLERK = replace(_ANY_CLERK, requirements=_SERIOUS | _HARMLESS)
ONCE_CLERK = replace(_ANY_CLERK, store=AppendModel, deduplicates=True)

# For hardening tests:
EXACT_CLERK = replace(
    _ANY_CLERK, requirements=_SERIOUS | {Breach.MAYBE_AFTER_REFUSALS: req.REFUSAL_IS_NO_DOUBT}
)
SHARED_CLERK = replace(_ANY_CLERK, overlaps=True, cancels=True)
CANCELED_ONCE_CLERK = replace(ONCE_CLERK, cancels=True)


class _FailoverWalk(ClerkWalk):
    @action(0.7, always=True)
    async def fail_over(self, random: Random) -> None:
        """Run a write that meets a fault, and then finds no leader for several rounds."""
        command = self.store.model.write(random, self.keys[0], random.choice(self.values))
        fates = [*self._faults(random), *self._refusals() * random.choice((16, 16, 40, 70))]
        await self.store.finish(self.begin(command, fates))

    @action(always=True)
    async def write_during_search(self, random: Random) -> None:
        """Run a write while another one, which has been executed, searches for the leader."""
        first, second = (self.store.model.write(random, key, "a") for key in self.keys[1:])
        fates = [LOST_REPLY, *self._refusals() * 7]
        task = self.begin(first, fates)
        await self._await_attempts(task, 2)
        neighbor = next(clerk for clerk in self.clerks if clerk is not self.clerk)
        clerk = self.clerk if self.contract.overlaps else neighbor
        await self.store.finish(task, self.begin(second, (), clerk, is_concurrent=True))


async def walk_clerks(cluster: Cluster, program: str, contract: ClerkContract, walks: int) -> None:
    """Check new clerks against scripted servers of their own, unless the clock is the real one."""
    if cluster.engine.virtual:
        servers = ["s1", "s2", "s3"]
        options: dict[str, Any] = {"clerk": program} if contract.cancels else {}
        program = CANCELABLE if contract.cancels else program
        clerks = await cluster.clients(2, program, 1, servers=servers, **options)
        await run_clerk_walks(cluster, contract, clerks, servers, walks, walk=_FailoverWalk)


class _LeaderWalk(ServerWalk):
    """Requests to a stable leader."""

    exact_errors = True

    def __init__(self, group: KVGroup, number: int) -> None:
        super().__init__(group.cluster, number)
        self._group = group
        self.clients = "ann", "bob", "cat", "dan"

    async def start(self, random: Random) -> None:
        await super().start(random)
        self.keys = [f"w{key}" for key in self.keys]  # unlike those of `new_key`

    async def send(self, sent: Sent) -> Request:
        return await self._group.do(*sent.command)

    async def send_together(self, batch: list[Sent], random: Random) -> list[Request]:
        requests = await self._group.send_together([sent.command for sent in batch])
        await self._group.finish(*requests)
        return requests

    async def pass_time(self, seconds: float) -> None:
        await skip_time(self.cluster, seconds, *(each.member for each in self._group.servers))


async def check_store_contract(group: KVGroup) -> None:
    """Check that the leader replies as the server of lab `kv` does."""
    await run_walks(group.cluster, partial(_LeaderWalk, group), walks=8, steps=10)
