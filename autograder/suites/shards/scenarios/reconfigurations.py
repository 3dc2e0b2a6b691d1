"""The controller's basic scenarios, which later tests repeat; see `checks/deviations.py`."""

from __future__ import annotations

from random import Random

from autograder.suites.shards.harness.controllers import CHANGE_LIMIT, ControllerHarness
from autograder.testkit import Member

_FIRST_CHANGES = (
    *(("join", groups[-1], groups) for groups in ("A", "AB", "ABC", "ABCD")),
    ("leave", "C", "ABD"),
    ("leave", "D", "AB"),
)


async def change_without_faults(harness: ControllerHarness, controller: Member) -> None:
    """Add the groups A to D, and remove two of them. A and B remain."""
    for name, group, groups in _FIRST_CHANGES:
        await harness.change(controller, name, group)
        harness.check(groups)
        await harness.check_balance()


async def change_with_outages(
    harness: ControllerHarness, controller: Member, step: str, seconds: float
) -> None:
    """Add group C to A and B, and remove it. Each time, a group goes down at `step`."""
    for name, groups in (("join", "ABC"), ("leave", "AB")):
        before = harness.config
        with harness.down_at(step, seconds):
            await harness.await_return(harness.begin(controller, name, "C"), seconds + CHANGE_LIMIT)
        harness.check(groups, before)


async def recover(harness: ControllerHarness, controller: Member) -> None:
    """Have a controller complete a crashed one's reconfiguration, which has shards at every step."""
    await harness.begin_and_crash("ABD", lambda shard: shard % 4, Random(0))
    await harness.change(controller, "finish")
    harness.check("ABD")
