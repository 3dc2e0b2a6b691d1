"""Tests that run the conformance checks on the student's storage."""

from __future__ import annotations

from autograder.suites.storage import requirements as req
from autograder.suites.storage.checks import conformance
from autograder.suites.storage.checks.json_file import disk_with, text_of
from autograder.suites.storage.harness.in_node import set_fault, start_storage
from autograder.suites.storage.harness.interface import Entry
from autograder.testkit import Cluster, enforces, hardening, points
from labs.node import Unavailable
from labs.node.disk import DiskOperation

LARGE_VALUE = 100_000 * "x"


@points(3)
@enforces(1)
async def test_puts_and_gets(cluster: Cluster) -> None:
    """A put with version 0 creates a key, and each put with the stored version increments it by one."""
    await conformance.puts_and_gets(await start_storage(cluster))


@points(4)
@enforces(1)
async def test_wrong_versions(cluster: Cluster) -> None:
    """A put with the wrong version is rejected, and a missing key raises `KeyDoesNotExist`."""
    await conformance.wrong_versions(await start_storage(cluster))


@points(4)
@enforces(1)
async def test_items(cluster: Cluster) -> None:
    """`items` returns the entries that match the prefix, in key order."""
    keys = "tea", "milk", "teapot", "mint", "steam", "coffee"
    await conformance.listing_of(await start_storage(cluster), keys, ("", "tea", "mi", "sugar"))


@points(3)
@enforces(1, 3)
async def test_large_values_and_many_keys(cluster: Cluster) -> None:
    """A value can have 100,000 characters, and the storage can hold hundreds of keys."""
    store = await start_storage(cluster)
    await store.open()
    await conformance.put(store, "k", LARGE_VALUE, 0)
    await conformance.expect(store, "k", LARGE_VALUE, 1)
    await conformance.many_keys(await start_storage(cluster))


@points(5)
@enforces(1, 3, 5)
async def test_opened_again(cluster: Cluster) -> None:
    """After any sequence of operations, a closed and reopened storage has the same entries."""
    await conformance.reopening_with(await start_storage(cluster), {"tea": "3", "milk": "2"})
    await conformance.random_operations(await start_storage(cluster))


@hardening(3)
@enforces(1, 3)
async def test_any_text(cluster: Cluster) -> None:
    """Any string, even an empty or very long one, can be a key, a prefix or a value."""
    for check in (
        conformance.any_text,
        conformance.long_keys,
        conformance.order_of_items,
        conformance.items_by_prefix,
        conformance.large_values,
        conformance.reopening,
    ):
        await check(await start_storage(cluster))


@hardening(1)
@enforces(1)
async def test_put_during_iteration(cluster: Cluster) -> None:
    """`items` returns the entries as of the time of the call, even if a put comes before the loop."""
    store = await start_storage(cluster)
    await store.open()
    for key in "ab":
        await conformance.put(store, key, "one", 0)
    actual = await store.items_before("b", "two", 1)
    if actual != [(key, Entry("one", 1)) for key in "ab"]:
        raise req.SNAPSHOT.broken(
            f"items() yielded {actual} when 'b' was put after the call but before the iteration; "
            "expected the entries as they were at the call"
        )


@hardening(4)
@enforces(5)
async def test_used_by_one(cluster: Cluster) -> None:
    """Opening a disk that is in use raises `Unavailable`, and its next user sees all earlier puts."""
    await conformance.exclusive_access(await start_storage(cluster))
    store = await start_storage(cluster)
    disk = store.simulated
    disk.become(disk_with(text_of({"k": Entry("one", 1)}).encode()))

    def put_by_another(operation: DiskOperation) -> None:
        """Simulate another storage that puts and closes just before this one locks the disk."""
        if operation.verb == "lock":
            cluster.injected("another storage puts 'two' and closes just before this one locks")
            disk.before = None
            disk.become(disk_with(text_of({"k": Entry("two", 2)}).encode()))

    disk.before = put_by_another
    await store.open()
    disk.before = None
    await conformance.expect(store, "k", "two", 2, req.LOCK_FIRST)
    free, taken = list[str](), list[str]()

    def take(operation: DiskOperation) -> None:
        """Simulate another process that locks the disk as soon as this one has unlocked it."""
        if operation.verb == "unlock":
            free.append(operation.name)
        elif free and not taken:
            set_fault(cluster, "another process locks the disk as soon as close unlocks it")
            taken.append(free[0])
            disk.perform(DiskOperation("lock", free[0]))

    disk.before = take
    await store.close()
    disk.before = None
    if taken:
        await conformance.expect_error(
            store.open(),
            Unavailable,
            "opening a storage on a disk that another process locked while the first one was being closed",
            req.ONE_USER,
        )
