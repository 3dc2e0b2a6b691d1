"""Scenarios that check rules 1 to 5 of the handout: when and how a server replies to a request.

They work on a group in any state, such as after a restart. Each begins and ends with a leader.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from typing import Any, NamedTuple

from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.harness.services import TIMER_PERIOD, KVGroup
from autograder.suites.replicated.harness.symptoms import wrong_results_break
from autograder.suites.support.groups.scripted_group import fail_over, pause
from autograder.suites.support.operations.requests import (
    MISMATCH,
    MISSING,
    OK,
    REPLY_LIMIT,
    UNAVAILABLE,
    Outcome,
    Request,
    call,
)
from autograder.suites.support.operations.traffic import HOP
from autograder.testkit import cases

SLOW_COMMIT = 0.9  # seconds, after which the leader may have given up
QUICK_COMMIT = 0.05  # seconds, after which it must still be waiting
_UNCOMMITTED = "its entry is not committed"
_IN_ORDER = "that is its result if requests execute in order of arrival"
_STREAM, _BACKLOG = 24, 50  # requests


class Planned(NamedTuple):
    """A request in a list of requests to send, with its expected outcome if they execute in order."""

    args: tuple[Any, ...]
    outcome: Outcome

    @property
    def allowed(self) -> tuple[Outcome, ...]:
        """The outcomes that pass. `rejections_change_nothing` checks the error for an absent key."""
        is_absent = self.args[0] == "put" and self.outcome == MISSING
        return (MISSING, MISMATCH) if is_absent else (self.outcome,)


def _allowed(plan: list[Planned], position: int) -> list[Outcome]:
    """Return a request's allowed outcomes. A get is also linearizable if it sees a concurrent later put."""
    planned = plan[position]
    if planned.args[0] != "get":
        return [*planned.allowed]
    puts = (each.args for each in plan[position:] if each.outcome == OK)
    later = [(value, version + 1) for _, key, value, version in puts if key == planned.args[1]]
    return [planned.outcome, *later]


def _step_downs(group: KVGroup) -> Iterable[bool]:
    """Yield the values of `within_term` to test. Only hardening has a step-down within a term."""
    if not group.exact_errors:
        return [False]
    ways = {"a later term begins": False, "the leader steps down within its term": True}
    return cases(group.cluster, ways)


def every_kind(key: str, absent: str) -> list[Planned]:
    """Return gets and puts, with expected outcomes, that cover success, wrong version and missing key.

    `key` must have the value "a" at version 1, and the key `absent` must not exist.
    """
    return [
        Planned(("get", key), ("a", 1)),
        Planned(("put", key, "b", 1), OK),
        Planned(("put", key, "c", 0), MISMATCH),
        Planned(("put", absent, "d", 1), MISSING),
        Planned(("get", absent), MISSING),
    ]


async def create_key(group: KVGroup) -> str:
    """Create a new key with the value "a", and return it."""
    key = group.new_key()
    await group.expect(("put", key, "a", 0), OK, because="the key did not exist")
    return key


async def wait_for_entries(group: KVGroup, plan: list[Planned], seconds: float) -> None:
    """Send the requests in `plan`, and require that none is answered until its own entry commits.

    Older entries are applied while they wait for `seconds`. Each must then get its planned outcome,
    unless it has waited for so long that the server may give up.
    """
    began = group.cluster.now
    requests = []
    for planned in plan:
        requests.append(await group.send(*planned.args))
        await asyncio.sleep(HOP)  # a queued request's entry can end `send` before this one arrives
    await group.catch_up(group.leader)
    await asyncio.wait([item.task for item in requests], timeout=seconds)
    for request in requests:
        because = _UNCOMMITTED if request.index else "it is not in the log"
        await request.expect_pending(because, *group.excuses(began))
    excuses = group.excuses(began)
    await group.finish(*requests)
    for position, request in enumerate(requests):
        await request.expect(*_allowed(plan, position), *excuses, because=_IN_ORDER)


async def puts_wait(group: KVGroup) -> None:
    """Check that a put waits for its entry, even if the server's current state would reject it."""
    key = group.new_key()
    first = [Planned(("put", key, "a", 0), OK), Planned(("put", key, "b", 1), OK)]
    await wait_for_entries(group, first, QUICK_COMMIT)
    second = [Planned(("put", key, "c", 3), MISMATCH), Planned(("put", key, "c", 2), OK)]
    await wait_for_entries(group, [*second, Planned(("put", key, "d", 3), OK)], QUICK_COMMIT)


async def gets_wait(group: KVGroup, seconds: float = QUICK_COMMIT) -> None:
    """Check that a get waits for its entry, even if the key is absent or was just read."""
    key = group.new_key()
    missing, get = Planned(("get", key), MISSING), Planned(("get", key), ("a", 1))
    await wait_for_entries(group, [missing, Planned(("put", key, "a", 0), OK), get], QUICK_COMMIT)
    await wait_for_entries(group, [get], seconds)


async def follower_rejects(group: KVGroup) -> None:
    """Check that a former leader rejects every request, and executes none when it is reelected."""
    for within_term in _step_downs(group):
        key = await create_key(group)
        await group.step_down(within_term=within_term)
        for planned in every_kind(key, group.new_key()):
            request = group.request(group.leader, *planned.args)
            await group.expect_refusal(request, "that server is not the leader")
        await group.elect(group.leader)
        await group.expect(("get", key), ("a", 1), because="only its first put reached a leader")


async def entries_are_replaced(group: KVGroup) -> None:
    """Check that waiting requests fail if the next leader commits other commands at their indexes."""
    key = group.new_key()
    await _replace(group, key, ("put", key, "lost", 0), ("put", key, "other", 0))
    key = group.new_key()
    await _replace(group, key, ("get", key))


async def _replace(group: KVGroup, key: str, *plan: tuple[Any, ...]) -> None:
    old, began = group.leader, group.cluster.now
    waiting = [await group.send(*args) for args in plan]
    for request in waiting:
        await request.expect_pending(_UNCOMMITTED, *group.excuses(began))
    await group.elect_at_once(await group.follower(), no_op=False, announce=False)
    replacing = [await group.send("put", key, "other", 0) for _ in plan]
    group.replicate()
    await old.order(("follow", group.term), *old.catch_up_orders(group.log))
    for request in waiting:
        with wrong_results_break(req.MATCHES_TERM):
            await group.expect_deposed(request, because="a new leader replaced its entry")
    await group.finish(*replacing)
    await group.elect(old)
    await group.expect(
        ("get", key), ("other", 1), because="only the new leader's entries committed"
    )


async def leader_is_deposed(group: KVGroup, seconds: float = 0.0) -> None:
    """Check that waiting requests end with an error, and take effect if their entries commit later."""
    for within_term in _step_downs(group):
        key = await create_key(group)
        plan = every_kind(key, group.new_key())
        requests = [await group.send(*item.args) for item in plan]
        # A server that queues requests may give up on one and submit the next at any time.
        is_queued = any(request.index is None for request in requests)
        await asyncio.sleep(seconds)
        group.replicate()
        await group.step_down(within_term=within_term)
        await asyncio.gather(
            *(
                group.expect_deposed(
                    request,
                    because="the server stepped down before it knew whether the entry would commit",
                    may_commit=planned.args[0] == "put" and not is_queued,
                )
                for request, planned in zip(requests, plan, strict=True)
            )
        )
        await group.catch_up(group.leader)
        await group.elect(group.leader)
        values = [("a", 1), ("b", 2)] if is_queued else [("b", 2)]
        if group.exact_errors and await requests[1].outcome() == UNAVAILABLE:
            values = [("a", 1)]
        await group.expect(("get", key), *values, because="all entries in the log were committed")


async def _send_stream(group: KVGroup) -> list[Request]:
    puts = [group.request(group.leader, "put", group.new_key(), "a", 0) for _ in range(_STREAM)]
    await asyncio.sleep(0.1)
    return puts


async def deposed_under_load(group: KVGroup) -> None:
    """Check that many waiting requests end in time, although requests and entries keep arriving."""
    old = group.leader
    await group.elect(await group.follower())
    await group.finish(*await _send_stream(group))  # entries that the old leader has yet to apply
    await group.elect(old)
    waiting = await _send_stream(group)
    steps = old.catch_up_orders(group.log)
    await group.step_down(*steps[:1])
    replies = asyncio.gather(
        *(
            group.expect_deposed(request, because="the server has stepped down")
            for request in waiting
        )
    )
    for step in steps[1:]:
        await asyncio.wait([replies], timeout=1.1 * REPLY_LIMIT / _STREAM)
        if not replies.done():
            await old.order(step)
            await group.expect_refusal(group.request(old, "get", "x"), "it is not the leader")
    await replies
    await group.elect(old)


async def deposed_after_an_outage(group: KVGroup) -> None:
    """Check that an entry that has waited for half an hour is not reported as unexecuted."""
    server, body = group.leader.id, {"type": "put", "key": "late", "value": "a", "version": 0}
    put = Request(f"put('late', 'a', 0) at {server}", call(group.cluster.client, server, body))
    put.between(group.cluster, group.cluster.client.id, server)
    await put.expect_pending(_UNCOMMITTED)
    await pause(group)
    await asyncio.wait([put.task], timeout=REPLY_LIMIT)
    is_absent = not group.uncommitted
    group.replicate()
    await group.step_down()
    because = "any entry that it has may still commit"
    await group.expect_deposed(put, because=because, may_commit=not is_absent)
    await group.elect(group.leader)


async def entries_outlive_the_term(group: KVGroup) -> None:
    """Check that an entry that commits as the leader steps down gets its own result, or an error."""
    key = await create_key(group)
    plan = every_kind(key, group.new_key())[:3]
    requests = [await group.send(*item.args) for item in plan]
    group.replicate()
    await group.step_down(*group.leader.catch_up_orders(group.log))
    for position, request in enumerate(requests):
        await group.expect_deposed(
            request,
            *_allowed(plan, position),
            because="the server's entries committed as it stepped down",
            may_commit=plan[position].args[0] == "put" and request.index is not None,
        )
    await group.elect(group.leader)


async def leader_is_reelected(group: KVGroup) -> None:
    """Check that a request of an earlier term fails, and does not affect the next one at its index."""
    commits = {
        "a new put waits at the same index": False,
        "a new put commits at the same index": True,
    }
    for at_once in cases(group.cluster, commits):
        key = group.new_key()
        for args in (("put", key, "lost", 0), ("get", key)):
            lost = await group.send(*args)
            await group.elect_at_once(group.leader, no_op=False, skip=args[0] == "put")
            new = await group.send("put", group.new_key(), "b", 0)
            if at_once:
                await group.commit()
            await lost.ends_within(TIMER_PERIOD)
            if group.exact_errors:
                await group.expect_end(lost)
            await group.finish(new)
            # A server that notices the new term only now may fail all of its waiting requests.
            await new.expect_error(OK, because="its entry has committed, and the key did not exist")
            if not lost.task.done():  # a server that polls only `leads` has had nothing to notice
                await group.step_down()
                await group.expect_end(lost)
                await group.elect(group.leader)
            with wrong_results_break(req.MATCHES_TERM):
                await group.expect_deposed(
                    lost,
                    because="the server has lost leadership since the request arrived",
                    may_commit=not at_once and args[0] == "put",
                )
        await group.expect(("get", key), MISSING, because="no put of that key was committed")


async def each_gets_its_result(group: KVGroup) -> None:
    """Check that requests that commit together get their own results, even if they are equal."""
    key, other = group.new_key(), group.new_key()
    plan = [
        Planned(("put", key, "a", 0), OK),
        Planned(("put", key, "a", 0), MISMATCH),
        Planned(("put", other, "z", 0), OK),
        *every_kind(key, group.new_key()),
        Planned(("get", key), ("b", 2)),
        Planned(("get", other), ("z", 1)),
    ]
    await wait_for_entries(group, plan, 0)


async def backlog_commits(group: KVGroup) -> None:
    """Check that many requests can wait at once, and commit in one step."""
    group.cluster.injected(f"{_BACKLOG} puts wait in the log")
    puts = await group.send_together([("put", group.new_key(), "a", 0) for _ in range(_BACKLOG)])
    await group.finish(*puts)
    for put in puts:
        await put.expect(OK, because="the server is the leader, and the key did not exist")


async def rejections_change_nothing(group: KVGroup) -> None:
    """Check that a rejected put leaves the store unchanged, on the leader and on its successor."""
    key, absent = await create_key(group), group.new_key()
    for version in (0, 2):
        await group.expect(("put", key, "b", version), MISMATCH, because="the key has version 1")
    for version in (1, 2):
        await group.expect(("put", absent, "b", version), MISSING, because="the key does not exist")
    for _ in range(2):
        await group.expect(("get", absent), MISSING, because="its only put was rejected")
        await group.expect(("get", key), ("a", 1), because="only its first put succeeded")
        await fail_over(group)


Scenario = Callable[[KVGroup], Awaitable[None]]

SCENARIOS: dict[str, Scenario] = {
    "puts arrive while commits are delayed": puts_wait,
    "gets arrive while commits are delayed": gets_wait,
    "requests reach a former leader": follower_rejects,
    "a new leader replaces uncommitted entries": entries_are_replaced,
    "the leader is deposed": leader_is_deposed,
    "entries commit as the leader steps down": entries_outlive_the_term,
    "the leader is reelected": leader_is_reelected,
    "entries commit together": each_gets_its_result,
    "puts have wrong versions": rejections_change_nothing,
}
