"""The base class of a challenge's contract, which all programs of that challenge share.

A contract also generates the requests of a random walk, because its checks can judge only certain
requests. For example, `check_serial` allows transactions to overlap only if they write new keys.
"""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Iterable
from random import Random

from autograder.suites.gossip.harness.calls import JsonBody
from autograder.testkit import Cluster, Violation
from labs.node import RPCError

# Twice the handout's deadline, which the scripts enforce. A run verifies its state many times, and
# gossip with random peers should not risk the deadline each time.
PATIENCE = 20.0  # seconds


class Contract(ABC):
    """The requests that clients may send, and the checks of all replies in the trace.

    Attributes:
        timeout: The seconds for which a walk waits for a reply.
        allows_overlap: Whether the checks can judge concurrent requests, apart from a burst.
        has_edge_cases: Whether the requests and faults include the handout's hardening cases.
        patience: The seconds after which the state is overdue.
        earlier_steps: In a minimized run, the steps of the scenarios that passed. A failure's script
            includes them, because all scenarios share the nodes' state.
    """

    timeout = 0.5
    allows_overlap = True
    has_edge_cases = False

    def __init__(self, cluster: Cluster, patience: float = PATIENCE) -> None:
        self.cluster = cluster
        self.patience = patience
        self.earlier_steps: list[str] = []

    async def prepare(self, random: Random) -> None:  # noqa: B027 - optional
        """Prepare new nodes for generated requests."""

    def begin_scenario(self, number: int, random: Random) -> None:  # noqa: B027 - optional
        """Choose the keys or values of a scenario."""

    @abstractmethod
    def update(self, random: Random) -> JsonBody:
        """Generate a request that may change the state."""

    def query(self, random: Random) -> JsonBody:
        """Generate a request that reads the state."""
        return {"type": "read"}

    @abstractmethod
    def burst(self, random: Random, size: int) -> list[JsonBody]:
        """Generate small updates, of which none hides the loss of another."""

    def plain_update(self, random: Random) -> JsonBody:
        """Generate an update whose loss would show."""
        return self.burst(random, 1)[0]

    def read_back(self, update: JsonBody) -> JsonBody:
        """Return a query that may show the effect of an update."""
        return self.query(Random(0))

    def related_updates(self, random: Random) -> list[JsonBody]:
        """Generate a series in which later updates may seem to make earlier ones redundant."""
        return [self.update(random) for _ in range(3)]

    def boundary_updates(self, node: str) -> Iterable[JsonBody]:
        """Return updates for a node that cover the rare keys and values, in case no walk drew them."""
        return []

    def may_fail(self, body: JsonBody, error: RPCError) -> bool:
        """Return whether a request to a running node may end with this error during a walk."""
        return True

    def check_replies(self) -> None:  # noqa: B027 - optional
        """Check the rules that hold at all times."""

    async def check_state(self, overdue: bool) -> None:  # noqa: B027 - optional
        """Query every node, and check the rules that hold eventually.

        A failure is final only if the state is `overdue`.
        """

    async def end_scenario(self) -> None:
        """Verify a generated scenario whose faults have ended."""
        await self.verify()

    async def verify(self) -> None:
        """Wait until a healed cluster has converged, if all its nodes are up, and check all replies."""
        if all(node.running for node in self.cluster.members.values()):
            await self.eventually(self.check_state)
        self.check_replies()

    async def verify_at_deadline(self, *steps: str) -> None:
        """Check the state once, when it is overdue. A failure's script lists the `steps` that led to it."""
        script = self.cluster.trace.script
        script += steps
        await asyncio.sleep(self.patience)
        try:
            await self.check_state(overdue=True)
        except (Violation, RPCError):
            self.check_replies()  # a wrong reply is closer to the cause
            raise
        self.check_replies()
        del script[len(script) - len(steps) :]

    async def eventually(self, check: Callable[[bool], Awaitable[None]]) -> None:
        """Repeat a check until it passes, or fails when it is overdue."""
        cluster = self.cluster
        deadline, delay = cluster.now + self.patience, 0.25
        while True:
            overdue = cluster.now >= deadline
            try:
                return await check(overdue)
            except (Violation, RPCError):
                if overdue:
                    self.check_replies()  # a wrong reply is closer to the cause
                    raise
            await asyncio.sleep(min(delay, max(0.001, deadline - cluster.now)))
            delay *= 2
