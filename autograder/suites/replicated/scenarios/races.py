"""Scenarios in which Raft calls `Rsm` between two turns of a server's tasks.

A task that is spawned, woken or timed out runs only in a later turn of the event loop. By then, the
server may have lost its leadership or applied the command. Each scenario begins and ends with a leader.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from functools import partial
from typing import Any, TypeVar

from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.harness.services import KVGroup
from autograder.suites.replicated.scenarios.reply_rules import SLOW_COMMIT
from autograder.suites.support.groups.fake_raft import Server, Step
from autograder.suites.support.operations.requests import (
    MISSING,
    OK,
    REPLY_LIMIT,
    Outcome,
    Request,
    describe,
)
from autograder.suites.support.scenarios.races import closing_unstarted
from autograder.testkit import GAPS, cases
from labs.node import RPCError

ResultT = TypeVar("ResultT")
Race = Callable[[KVGroup, int], Awaitable[None]]

_ARRIVAL = 0.001  # seconds within which a request arrives
# seconds within which the timer is due with which a server checks its leadership
_POLL = REPLY_LIMIT


async def race(
    group: KVGroup, server: Server, gap: int, wait: float, last: Coroutine[Any, Any, ResultT]
) -> ResultT:
    """Give a server the requests and timers of `wait` seconds in one step, and `last` after `gap`."""
    with closing_unstarted(last):
        async with group.cluster.one_step(server.member, gap):
            await asyncio.sleep(wait)
            task = asyncio.create_task(last)
            await asyncio.sleep(_ARRIVAL)
    return await task


async def _check_put(group: KVGroup, put: Request, key: str, because: str) -> None:
    """Require that a put ends, and that its outcome agrees with the store."""
    await group.expect_deposed(put, OK, because=because)
    outcome = await put.outcome()
    error = await put.end()
    allowed: list[Outcome] = [("a", 1)] if outcome == OK else [MISSING]
    if isinstance(error, RPCError) and not (error.definite and group.exact_errors):
        allowed.append(("a", 1))
    await group.expect(("get", key), *allowed, because=f"{put.name} ended with {describe(outcome)}")


async def _deposed_at_a_request(group: KVGroup, gap: int) -> None:
    key = group.new_key()
    put = group.request(group.leader, "put", key, "a", 0)
    await race(group, group.leader, gap, _ARRIVAL, group.step_down(within_term=group.exact_errors))
    group.replicate()
    because = "the server stepped down as the request arrived"
    await group.expect_deposed(put, because=because)
    await group.elect(group.leader)
    await _check_put(group, put, key, because)


async def _reelected_at_a_request(group: KVGroup, gap: int) -> None:
    key = group.new_key()
    put = group.request(group.leader, "put", key, "a", 0)
    await race(group, group.leader, gap, _ARRIVAL, group.elect_at_once(group.leader))
    await asyncio.wait([put.task], timeout=REPLY_LIMIT / 2)
    with req.DEPOSED_PROMPTLY.checking():
        await group.finish(put)  # it may be submitted in the new term
    await _check_put(group, put, key, "the server was reelected as the request arrived")


async def _commit_at_a_timer(group: KVGroup, gap: int) -> None:
    began = group.cluster.now
    put = await group.send("put", group.new_key(), "a", 0)
    await race(group, group.leader, gap, SLOW_COMMIT, group.commit())
    await group.finish(put)
    because = "the server is the leader, and the key did not exist"
    await put.expect(OK, *group.excuses(began), because=because)


async def _commit_as_it_notices(group: KVGroup, gap: int) -> None:
    key = group.new_key()
    put = await group.send("put", key, "a", 0)
    group.replicate()
    await group.step_down()
    await race(group, group.leader, gap, _POLL, group.catch_up(group.leader))
    because = "the server's entries committed after it stepped down"
    await group.expect_deposed(put, OK, because=because)
    await group.elect(group.leader)
    await _check_put(group, put, key, because)


async def _request_as_the_last_ends(group: KVGroup, gap: int) -> None:
    """Send a request just when a task that watches the leadership may find nothing to watch."""
    await group.do("get", group.new_key())
    put = await race(group, group.leader, gap, _POLL, group.send("put", group.new_key(), "a", 0))
    await group.step_down()
    await group.expect_deposed(
        put, because="the server stepped down before the entry was committed"
    )
    await group.elect(group.leader)


async def _snapshot_arrives(group: KVGroup, gap: int, *, knows: bool) -> None:
    """Give a replaced leader a snapshot as a request arrives or, if it knows, as it notices."""
    old, key, other = group.leader, group.new_key(), group.new_key()
    waiting = await group.send("put", key, "a", 0)
    group.replicate()
    await group.elect(await group.follower(), announce=False)
    await group.take_snapshot()
    steps: list[Step] = [("follow", group.term), ("restore", *group.leader.saved)]
    if knows:
        await old.order(steps.pop(0))
    late = group.request(old, "put", other, "a", 0)
    await race(group, old, gap, _POLL, old.order(*steps))
    because = "the server has installed a later leader's snapshot"
    for put in (waiting, late):
        await group.expect_deposed(put, because=because)
    await group.elect(old)
    await _check_put(group, waiting, key, because)
    await group.expect(("get", other), MISSING, because="its put was never committed")


LOG_RACES: dict[str, Race] = {
    "a request arrives, and the leader steps down": _deposed_at_a_request,
    "the server's timers fire, and an entry commits": _commit_at_a_timer,
    "a deposed leader's timers fire, and its entry commits": _commit_as_it_notices,
    "an idle leader's timers fire, and a request arrives": _request_as_the_last_ends,
}
# A real election takes long enough for any timer to notice, so this race is a hardening input.
REELECTION_RACES: dict[str, Race] = {
    "a request arrives, and the leader is reelected": _reelected_at_a_request,
}
SNAPSHOT_RACES: dict[str, Race] = {
    "a request reaches a replaced leader, and a snapshot arrives": partial(
        _snapshot_arrives, knows=False
    ),
    "a deposed leader's timers fire, and a snapshot arrives": partial(
        _snapshot_arrives, knows=True
    ),
}


async def run_races(group: KVGroup, races: dict[str, Race]) -> None:
    """Run each race with each gap."""
    for run in cases(group.cluster, races):
        for gap in cases(group.cluster, GAPS):
            await run(group, gap)
