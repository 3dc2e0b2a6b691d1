"""Tests with kills and power failures at every step of a put and of the recovery from a crash."""

from __future__ import annotations

from autograder.suites.storage.checks import crash_checks
from autograder.suites.storage.harness.in_node import start_storage
from autograder.suites.storage.scenarios.crash_loop import CrashLoop
from autograder.testkit import Cluster, enforces, hardening, points


@points(11)
@enforces(2, 3)
async def test_killed_at_every_moment(cluster: Cluster) -> None:
    """After a kill at any moment, all acknowledged puts survive, and an interrupted put is atomic."""
    await crash_checks.killed_at_every_moment(await start_storage(cluster), cluster.random)


@points(14)
@enforces(2, 3)
async def test_power_lost_at_every_moment(cluster: Cluster) -> None:
    """After a power failure at any moment, acknowledged puts survive, and an interrupted put is atomic."""
    await crash_checks.power_lost_at_every_moment(await start_storage(cluster), cluster.random)


@points(6)
@enforces(2, 3)
async def test_power_lost_while_it_opens(cluster: Cluster) -> None:
    """A power failure while the storage is being reopened after a crash loses no acknowledged put."""
    await crash_checks.power_lost_while_it_opens(await start_storage(cluster), cluster.random)


@points(5)
@enforces(3)
async def test_what_was_read_stays(cluster: Cluster) -> None:
    """An entry that was read after a kill survives a power failure, even if its put never returned."""
    await crash_checks.reads_are_durable(await start_storage(cluster), cluster.random)


@points(7)
@enforces(2, 3)
async def test_killed_again_and_again(cluster: Cluster) -> None:
    """A series of 120 kills and power failures loses no acknowledged put."""
    await CrashLoop(cluster, await start_storage(cluster)).run(120)


@hardening(1)
@enforces(2)
async def test_no_leftovers(cluster: Cluster) -> None:
    """A series of 120 kills and power failures leaves at most ten files."""
    crashes = CrashLoop(cluster, await start_storage(cluster))
    await crashes.run(120)
    crashes.check_leftovers()
