"""Scenarios in which a snapshot could lose or repeat a command, with the counter in `apps/`."""

from __future__ import annotations

import asyncio
from functools import partial
from typing import Any

from autograder.base.catalog import SUITES
from autograder.cluster.runner.violation import explained
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.harness.services import (
    MAX_LOG,
    PADDING,
    RETRY_LIMIT,
    ServiceGroup,
)
from autograder.suites.replicated.harness.symptoms import wrong_results_break
from autograder.suites.support.groups import rsm_requirements as rsm
from autograder.suites.support.groups.fake_raft import Server, apply_after
from autograder.suites.support.groups.scripted_group import restart
from autograder.suites.support.operations.requests import (
    MISMATCH,
    OK,
    Outcome,
    Request,
    RequestFailed,
)
from autograder.testkit import Cluster, Violation, cases, pairwise

_COUNTER = f"{SUITES}/replicated/apps/counter.py:CounterServer"

# The number of commands that are submitted before any commits, and how many commit in each step.
_LOADS = {
    "commands commit one at a time": (1, 1),
    "commands commit together": (5, 5),
    "later commands wait in the log": (5, 1),
}
# The result that a command asks for, and its padding.
_COMMANDS = {
    "": ("count", len(PADDING)),
    "the commands return None": ("none", len(PADDING)),
    "the commands are rejected": ("error", len(PADDING)),
    "each command exceeds max_log": ("count", MAX_LOG + 1),
}


class CounterGroup(ServiceGroup):
    """A scripted group of counters, whose requests are given as in `_COMMANDS`."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster, _COUNTER, MAX_LOG)
        self._count = 0
        cluster.trace.diagnoses.append(self._diagnose)

    def _diagnose(self, error: Exception) -> Violation | None:
        if not isinstance(error, RequestFailed):
            return None
        return explained(error, str(error), at_fault=self.leader.id)

    def request(self, server: Server, *args: Any) -> Request:
        """Have a server submit an increment to its `Rsm`."""
        self._count += 1
        name = f"increment number {self._count} of a counter on {server.id}'s Rsm"
        return Request(name, self.cluster.ask(server.member, "increment", *args))

    async def pad(self) -> None:
        """Fill the log with one large increment."""
        await self.increment(_COMMANDS[""])

    async def increment(
        self, command: tuple[str, int], load: tuple[int, int] = (1, 1), after: str = ""
    ) -> None:
        """Execute increments with one of the `_LOADS`, and check their results."""
        (number, at_once), first = load, self._count + 1
        requests = [await self.send(*command) for _ in range(number)]
        for _ in range(0, number - at_once, at_once):
            await self.commit(at_once)
        await self.finish(*requests)
        for count, request in enumerate(requests, first):
            results: dict[str, Outcome] = {"count": f"{count}", "none": OK, "error": MISMATCH}
            because = f"each command must be executed once{after}"
            with wrong_results_break(req.RESTORES_STATE if after else rsm.OWN_RESULT):
                await request.expect(results[command[0]], because=because)


async def _install(group: CounterGroup, *, behind_entries: bool) -> None:
    """Elect a follower that has installed the leader's snapshot, perhaps right after some entries."""
    follower, (last, data) = await group.follower(), group.leader.saved
    covered = apply_after(
        [entry for entry in group.log if entry.index < last], follower.applied or 0
    )
    await follower.order(*covered[: 2 * behind_entries], ("restore", last, data))
    await group.elect(follower)


_RECOVERIES = {
    "the leader restarts": restart,
    "a follower installs the snapshot": lambda group: _install(group, behind_entries=False),
    "a follower applies entries and installs the snapshot in one step": lambda group: _install(
        group, behind_entries=True
    ),
}


async def check_counter(cluster: Cluster, full_disks: bool = False) -> None:
    """Check the count on a server that continues from a snapshot, however that came about.

    An `Rsm` may depend on the student's own state machines, for example on the format of their
    commands. It is then exempt. With `full_disks`, each snapshot first fails for lack of space.
    """
    group = CounterGroup(cluster)
    first = await group.add_server()
    if not await cluster.ask(first.member, "supports_counter", type=bool):
        return
    await group.elect(first)
    for command, load, recover in cases(cluster, pairwise(_COMMANDS, _LOADS, _RECOVERIES)):
        server, last = group.leader, group.last
        if full_disks:
            await server.order(("fill", True))
            await group.increment(command, (3, 1))
            await server.order(("fill", False))
            end = cluster.now + RETRY_LIMIT
            while server.saved.last <= last and cluster.now < end:
                await asyncio.sleep(RETRY_LIMIT / 10)
                await group.increment((command[0], 0))
        await group.until_snapshot(last, partial(group.increment, command, load))
        after = f", and the snapshot was saved with the index {server.saved.last}"
        await recover(group)
        await group.increment(("count", 0), after=after)
