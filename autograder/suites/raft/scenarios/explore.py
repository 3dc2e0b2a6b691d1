"""The scenario of this lab for `autograder explore`."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from autograder.suites.raft.harness.group import Group, start
from autograder.suites.raft.harness.timing import APPLY_LIMIT, LOSSY_ELECTION_LIMIT
from autograder.testkit import Cluster, Event, SessionLost, scenario, within

_SETTLING_TIME = 0.005  # seconds before each command, for the messages in flight to arrive


@scenario("drop", "delay", "duplicate", "crash", "timeout", "partition", faults=1)
async def two_commands(cluster: Cluster) -> None:
    """Three servers elect a leader and apply two commands. The invariants of Figure 3 must hold."""
    group = await start(cluster, 3, lenient=True)
    await within(LOSSY_ELECTION_LIMIT, _apply(group, 2), "all servers apply two commands")


async def _apply(group: Group, number: int) -> None:
    """Submit commands to each new leader, one at a time, until all servers have applied `number`.

    Unlike `Group.agree`, this never polls, so a run has few events and ends as early as it can.
    """
    invariants, changed = group.invariants, asyncio.Event()
    leader = submitted = None

    def watch(event: Event) -> None:
        if event.kind == "told" or invariants.latest_leader != leader:
            changed.set()

    group.cluster.trace.watchers.append(watch)
    while any(len(group.commands_of(server)) < number for server in group.servers):
        changed.clear()
        leader = invariants.latest_leader
        due = leader, min(number - 1, len(invariants.applied))
        if leader is not None and due != submitted:
            submitted = due
            await asyncio.sleep(_SETTLING_TIME)
            with suppress(SessionLost):
                await group.submit(group.cluster.members[leader[1]], group.command())
            continue
        try:
            await asyncio.wait_for(changed.wait(), APPLY_LIMIT)
        except TimeoutError:
            submitted = None
