"""Scenarios in which a clerk's put commits, although its first attempt may get no result.

A server may use one error for "not the leader" and "outcome unknown", and a clerk may treat Unavailable
as proof that an attempt had no effect. Each choice is safe alone, so only a run of both shows the bug.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress

from autograder.checkers import MAYBE
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.harness.group import FAILOVER_LIMIT, FIRST_LIMIT
from autograder.suites.replicated.harness.services import GIVE_UP_LIMIT, PADDING, KVGroup
from autograder.suites.replicated.harness.symptoms import GROUP_SYMPTOMS
from autograder.suites.support.groups.fake_raft import apply_after
from autograder.suites.support.operations.requests import OK, Request, invoke
from autograder.suites.support.operations.symptoms import Symptom, citing
from autograder.testkit import Session

Fault = Callable[[KVGroup], Awaitable[None]]  # it begins with the put's entry in the leader's log


async def _step_down(group: KVGroup) -> None:
    group.replicate()
    await group.elect_at_once(await group.follower())


async def _step_down_and_apply(group: KVGroup) -> None:
    group.replicate()
    await group.step_down(*group.leader.catch_up_orders(group.log))
    await group.elect_at_once(await group.follower())


async def _install_snapshot(group: KVGroup) -> None:
    """Give the old leader a snapshot that includes the put, and then an entry of the next term."""
    old = group.leader
    group.replicate()
    await group.elect_at_once(await group.follower(), announce=False)
    await group.take_snapshot()
    await group.read("x")
    saved = group.leader.saved
    await old.order(
        ("follow", group.term), ("restore", *saved), *apply_after(group.log, saved.last)
    )


async def _install_earlier_snapshot(group: KVGroup) -> None:
    """Give the old leader the snapshot that the next leader takes just before it applies the put."""
    old, new = group.leader, await group.follower()
    group.replicate()
    await group.elect_at_once(new, announce=False)
    await group.catch_up(new)
    restore = [("restore", *new.saved)] if new.saved.last > (old.applied or 0) else []
    await old.order(("follow", group.term), *restore)


async def _delay_commit(group: KVGroup) -> None:
    await asyncio.sleep(GIVE_UP_LIMIT)


FAULTS: dict[str, Fault] = {
    "the next leader commits the put": _step_down,
    "the put commits as the leader steps down": _step_down_and_apply,
    "the old leader installs a snapshot that includes the put": _install_snapshot,
    "the old leader installs a snapshot that precedes the put": _install_earlier_snapshot,
    f"the put commits after {GIVE_UP_LIMIT:g} s": _delay_commit,
}


async def check_doubtful_put(group: KVGroup, clerk: Session, fault: Fault) -> None:
    """Check that a put that takes effect despite a fault returns, or raises Maybe."""
    leader, key = group.leader, group.new_key()
    await group.do(
        "put", group.new_key(), "a", 0
    )  # a new leader may first commit a no-op of its own
    if fault is _install_earlier_snapshot:
        await group.send("put", group.new_key(), 3 * PADDING, 0)
    before = len(leader.appended)
    put = invoke(clerk, "put", key, "a", 0)
    put.task.add_done_callback(lambda _: group.cluster.notify())
    with citing(GROUP_SYMPTOMS | {Symptom.MISSING_MAYBE: req.NEVER_DENIES_PUT}):
        await _until_appended(group, put, before, FIRST_LIMIT)
        await put.expect_pending("its entry is not committed")
        await fault(group)
        end = group.cluster.now + FAILOVER_LIMIT
        while not put.task.done() and group.cluster.now < end:
            before = len(group.leader.appended)
            await group.commit()
            await _until_appended(group, put, before, end - group.cluster.now)
        await group.commit()
        await put.expect(OK, MAYBE, because="its first attempt has taken effect")
    await group.expect(("get", key), ("a", 1), because=f"{put.name} has taken effect")


async def _until_appended(group: KVGroup, put: Request, before: int, seconds: float) -> None:
    """Wait until the leader has appended more than `before` entries, or the put has ended."""
    with suppress(AssertionError):
        await group.cluster.until(
            lambda: len(group.leader.appended) > before or put.task.done(), seconds
        )
