"""Crash-safety checks for backends that keep their files on the node's disk.

They work like the checks in `conformance.py`, but take a storage on a simulated disk and explore
its crash points (`recovery.py`). `random` chooses the puts and the effect of each power
failure.
"""

from __future__ import annotations

from collections.abc import Callable, Coroutine
from random import Random
from typing import Any

from autograder.suites.storage import requirements as req
from autograder.suites.storage.checks.conformance import describe_difference
from autograder.suites.storage.checks.recovery import (
    RecoveryChecker,
    random_puts,
    record_crash_points,
)
from autograder.suites.storage.harness.crash_simulation import power_failures, record_steps
from autograder.suites.storage.harness.interface import CrashStore

LONG = 70_000 * "x"  # larger than a typical write buffer

CrashCheck = Callable[[CrashStore, Random], Coroutine[Any, Any, None]]


async def killed_at_every_moment(store: CrashStore, random: Random) -> None:
    """After a kill at any moment, all acknowledged puts survive, and an interrupted put is atomic."""
    puts = random_puts(random, 40)
    checker = RecoveryChecker(store, puts)
    for point in await record_crash_points(store, puts):
        await checker.check(point.disk, point, "the process was killed")


async def power_lost_at_every_moment(store: CrashStore, random: Random) -> None:
    """After a power failure at any moment, acknowledged puts survive, and an interrupted put is atomic."""
    puts = random_puts(random, 12)
    puts[-1] = puts[-1]._replace(value=LONG)
    checker = RecoveryChecker(store, puts)
    for point in await record_crash_points(store, puts):
        for disk in power_failures(point.disk, random, 10):
            await checker.check_power_loss(disk, point, "the power failed")


async def power_lost_while_it_opens(store: CrashStore, random: Random) -> None:
    """A power failure while the storage is being reopened after a crash loses no acknowledged put."""
    puts = random_puts(random, 4)
    checker = RecoveryChecker(store, puts)
    for point in await record_crash_points(store, puts):
        for before in [point.disk, *power_failures(point.disk, random, 2)]:
            with record_steps(store.simulated) as steps:
                await checker.check(before, point, "the node crashed")
            second = point._replace(calls=point.calls + store.last_call())
            for disk, when in steps:
                [again] = power_failures(disk, random, 1)
                await checker.check_power_loss(
                    again, second, f"the power failed {when} in the recovery from a crash"
                )


async def reads_are_durable(store: CrashStore, random: Random) -> None:
    """An entry that was read after a kill survives a power failure, even if its put never returned."""
    puts = random_puts(random, 12)
    checker = RecoveryChecker(store, puts)
    for point in await record_crash_points(store, puts):
        read = await checker.check(point.disk, point, "the process was killed")
        for disk in power_failures(store.simulated, random, 6):
            recovered = await checker.check_power_loss(
                disk, point, "the power failed following a kill"
            )
            if recovered != read:
                raise req.DURABLE_READ.broken(
                    f"the process was killed {point.when}, and the storage was reopened and read; "
                    "after a power failure it "
                    f"{describe_difference(recovered, read)}",
                    point.calls,
                )


CRASH_CHECKS: tuple[CrashCheck, ...] = (
    killed_at_every_moment,
    power_lost_at_every_moment,
    power_lost_while_it_opens,
    reads_are_durable,
)
