"""The states in which the scripted scenarios begin, grouped by the lab step that introduces them.

A student must be able to pass a step's tests before beginning the next step. The tests of step 2
therefore use no disk, and steps 3 and 4 repeat the earlier scenarios in their own states.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import NamedTuple

from autograder.suites.raft.harness.one_server import Harness, start
from autograder.suites.raft.harness.scripted_peers import agree
from autograder.suites.raft.harness.timing import REACTION_TIME
from autograder.suites.raft.harness.wire import Entry
from autograder.testkit import Cluster

Step = Callable[[Harness], Awaitable[None]]
Check = Callable[[Harness, Step], Awaitable[None]]  # the second argument is the state's `interlude`
Scenario = Callable[[Cluster], Awaitable[None]]


async def nothing(harness: Harness) -> None:
    """Leave the server as it is."""


class State(NamedTuple):
    """A starting state for a check, given as the events that bring a fresh server into it.

    After those events, all of `Harness.log` is committed.

    Attributes:
        steps: The events before the check.
        interlude: An event, such as a restart, that the check runs between making a change and
            verifying it.
        servers: The size of the group. With five, the server and one follower are not a majority.
    """

    steps: tuple[Step, ...] = ()
    interlude: Step = nothing
    servers: int = 5

    async def run(self, cluster: Cluster, check: Check) -> None:
        """Start a server, bring it into this state, and run a check on it."""
        harness = await start(cluster, self.servers)
        with harness.relabeled():
            for step in self.steps:
                await step(harness)
        await check(harness, self.interlude)


def scenarios(check: Check, states: Mapping[str, State]) -> dict[str, Scenario]:
    """Return, for each state's label, a function that runs `check` on a server in that state.

    This is for tests whose variants have different checks.
    """
    return {label: partial(state.run, check=check) for label, state in states.items()}


async def _append_doomed_entries(harness: Harness) -> None:
    entries = Entry(1, 1), Entry(1, 2), *[Entry(2, "lost")] * 5
    await harness.must_accept("n2", 2, *entries, after=(0, 0), commit=2)


async def _overwrite(harness: Harness) -> None:
    term = harness.next_term()
    await harness.must_accept("n3", term, Entry(term, 3), Entry(term, 4), after=(2, 1), commit=4)


async def _lead_a_minority(harness: Harness) -> None:
    await harness.elect(lambda asked: agree(asked) if asked.peer == "n2" else None)
    for _ in range(3):
        await harness.submit("lost")
    await asyncio.sleep(3 * REACTION_TIME)
    harness.stop_following()


async def _install(harness: Harness) -> None:
    term = harness.next_term()
    await harness.install(term, (4, term))


async def _compact_and_restart(harness: Harness) -> None:
    await harness.compact()
    await harness.restart()


_TRUNCATED = _append_doomed_entries, _overwrite
_DEPOSED = _append_doomed_entries, _lead_a_minority, _overwrite

FRESH = {"on a fresh server": State()}
TRUNCATED = {"after its log was truncated": State(_TRUNCATED)}
DEPOSED = {"after it was the leader": State(_DEPOSED)}
IN_MEMORY = {**FRESH, **TRUNCATED, **DEPOSED}
RESTARTED = {"after a restart": State((*_DEPOSED, Harness.restart), Harness.restart)}
COMPACTED = {
    "after a compaction": State((*_DEPOSED, Harness.compact), Harness.compact),
    "after it installed a snapshot": State((_append_doomed_entries, _install)),
    "after a snapshot and a restart": State(
        (_append_doomed_entries, _install, Harness.restart), _compact_and_restart
    ),
}
