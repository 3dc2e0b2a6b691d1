"""The choice of the tests that a coordinator's harmless deviation fails, such as an `Abort` too many.

Each stage of the protocol has a *probe*, a few plain transactions, and one test that always runs it.
Any other test that has seen a deviation restarts the coordinator, and runs the probes too. If one of
them shows a deviation, that stage's test reports it. Otherwise the deviation needs this test's
scenario, so this test fails if it declares the rule, and reports a finding if not.
"""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Callable
from contextlib import suppress
from enum import IntEnum
from functools import cached_property

from autograder.cluster.client import Client
from autograder.cluster.runner.audits import audit
from autograder.cluster.runner.final_checks import heal
from autograder.cluster.runner.violation import record_of
from autograder.suites.support.operations.endpoints import attach_client
from autograder.suites.twopc.checks.coordinator_monitor import RELEASE_LIMIT, Monitor
from autograder.suites.twopc.checks.ledger import DECISIONS, Transaction, TransactionBody
from autograder.suites.twopc.harness.group import SteeredGroup
from autograder.suites.twopc.harness.nodes import lose
from autograder.suites.twopc.harness.scripted_coordinator import request
from autograder.testkit import Cluster

_SHAPES = ("ab", "ab"), ("a", "b"), ("ab", ""), ("", "b")  # the first letters of checks and writes


class Stage(IntEnum):
    """A part of the protocol, in the order of the tests."""

    COMMIT = 0
    ABORT = 1
    RECOVERY = 2


class Deviations:
    """The final check of a run for harmless deviations.

    Args:
        cluster: The cluster.
        monitor: The run's monitor.
        coordinator: The student's coordinator.
        refuse: A function that makes a scripted group B vote no on a transaction.
    """

    def __init__(
        self,
        cluster: Cluster,
        monitor: Monitor,
        coordinator: SteeredGroup,
        refuse: Callable[[Transaction], object] = lambda _: None,
    ) -> None:
        self._cluster, self._monitor, self._coordinator = cluster, monitor, coordinator
        self._refuse = refuse
        self._numbers = itertools.count(1)
        self._excuses = [*Stage]  # the stages whose tests take precedence over this one
        cluster.trace.final_checks.append(self._check)

    async def report(self, stage: Stage) -> None:
        """Make this the test that reports a stage's deviations. Call it at the end of the test."""
        if not self._monitor.deviations:
            await self._probe(stage)
        # The earlier stages' tests have no restart, so they can miss a deviation that follows one.
        crashes = [event.now for event in self._cluster.trace.events if event.kind == "crash"]
        records = filter(None, map(record_of, self._monitor.deviations.values()))
        needs_restart = crashes and all((each.moment or 0) > crashes[0] for each in records)
        self._excuses = [each for each in Stage if each < stage and not needs_restart]

    async def _check(self) -> None:
        first = next(iter(self._monitor.deviations.values()), None)
        if first is None:
            return
        if self._excuses:
            await heal(self._cluster)
            await self._coordinator.restart_all()  # discards the scenario's effects on its memory
        for stage in self._excuses:
            if await self._probe(stage):
                return
        trace = self._cluster.trace
        trace.labels = self._monitor.deviation_cases
        trace.faults_since = self._cluster.engine.now  # the latest faults came after the mistake
        with audit(self._cluster):
            raise first

    async def _probe(self, stage: Stage) -> bool:
        """Run a stage's transactions, and return whether the coordinator deviates in one of them."""
        sent = await self._begin(is_stale=stage is Stage.ABORT)
        if stage is Stage.ABORT:
            await self._finish(sent)
            with lose(self._cluster, "B", "prepare_ok"):
                sent += await self._begin()
                await self._finish(sent)
        elif stage is Stage.RECOVERY:
            with lose(self._cluster, "B", *DECISIONS):
                sent += await self._begin()
                with lose(self._cluster, "B", "prepare_ok"):
                    sent += await self._begin()
                    await self._coordinator.restart_all()
            await self._send(sent[::2])  # the other clients never retry
        await self._finish(sent)
        return any(each in self._monitor.deviations for each in sent)

    async def _begin(self, is_stale: bool = False) -> list[Transaction]:
        transactions = []
        for reads, writes in _SHAPES:
            name = f"probe{next(self._numbers)}"
            checks = {f"{letter}-{name}": 0 for letter in reads}
            if is_stale:
                checks[f"b-{name}"] = 1
            body = TransactionBody(name, 1, checks, {f"{letter}-{name}": "1" for letter in writes})
            transactions.append(self._monitor.ledger.find(body))
            if is_stale:
                self._refuse(transactions[-1])
        await self._send(transactions)
        return transactions

    @cached_property
    def _client(self) -> Client:
        return attach_client(self._cluster, "d", "scripted clients")

    async def _send(self, transactions: list[Transaction]) -> None:
        leader = await self._coordinator.wait_for_leader()
        calls = (self._client.call(leader.id, request("transact", t), 0.25) for t in transactions)
        await asyncio.gather(*calls, return_exceptions=True)

    async def _finish(self, transactions: list[Transaction]) -> None:
        """Wait for both phases, without requiring them: the program may have no recovery yet."""

        def is_over() -> bool:
            return all(t in self._monitor.decisions and not t.waiting for t in transactions)

        with suppress(AssertionError):
            await self._cluster.until(is_over, RELEASE_LIMIT)
        await asyncio.sleep(0.05)  # it may contact another group after the last acknowledgment
