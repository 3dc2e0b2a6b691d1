"""Tests that `store.json` is always complete, and is left unchanged if it is corrupted."""

from __future__ import annotations

from collections.abc import Iterable

from autograder.base.error_codes import STORAGE_DAMAGED
from autograder.suites.storage import requirements as req
from autograder.suites.storage.checks.conformance import (
    TEXTS,
    describe_outcome,
    error_of,
    expect_items,
    must_open,
)
from autograder.suites.storage.checks.json_file import (
    FILE,
    check_complete,
    content_of,
    disk_with,
    invalid_files,
    problem_with,
    text_of,
    torn_files,
)
from autograder.suites.storage.checks.recovery import random_puts, record_crash_points, states_of
from autograder.suites.storage.harness.crash_simulation import power_failures, record_steps
from autograder.suites.storage.harness.in_node import NodeStorage, set_fault, start_storage
from autograder.suites.storage.harness.interface import Contents, Entry
from autograder.suites.storage.scenarios.service import start_server
from autograder.testkit import Cluster, Member, enforces, hardening, points
from labs.node import Disk, KeyDoesNotExist

ENTRIES = {"a": Entry("one", 1), "b": Entry("two", 2), "c": Entry("three", 3)}
VALID = text_of(ENTRIES).encode()


@points(7)
@enforces(2)
async def test_whole_at_every_moment(cluster: Cluster) -> None:
    """The file is complete at every moment: a reader finds the state either before or after the put."""
    store, puts = await start_storage(cluster), random_puts(cluster.random, 10)
    states = states_of(puts)
    for point in await record_crash_points(store, puts):
        allowed = states[point.done :][:2]
        check_complete(content_of(point.disk), allowed, f"{point.when}, ", point.calls)


@points(3)
@enforces(2, 4)
async def test_written_by_others(cluster: Cluster) -> None:
    """A valid file from another `FileStorage` is read, and stays complete while the storage opens."""
    store = await start_storage(cluster)
    for end in ("", "\n"):
        await open_valid_file(cluster, store, ENTRIES, end)


async def open_valid_file(
    cluster: Cluster, store: NodeStorage, entries: Contents, end: str = ""
) -> None:
    """Open the storage on a file with these entries and this last character, and check its entries."""
    store.simulated.become(disk_with((text_of(entries) + end).encode()))
    with record_steps(store.simulated) as steps:
        await must_open(store, f"with a valid {FILE}{end and ' that ends in a newline'}")
    opening = store.last_call()
    await expect_items(store, entries, req.REOPENED)
    for disk, when in steps:
        for crashed in (disk, *power_failures(disk, cluster.random, 2)):
            check_complete(
                content_of(crashed), [entries], f"after a crash {when} in __init__, ", opening
            )


@points(7)
@enforces(4)
async def test_damaged(cluster: Cluster) -> None:
    """A torn file raises `StorageDamaged` and stays unchanged, and can be read once it is repaired.

    The error names the file.
    """
    await open_corrupted_files(cluster, torn_files(VALID))


async def open_corrupted_files(cluster: Cluster, files: Iterable[tuple[str, bytes]]) -> None:
    """Check that the storage reports and preserves each file, and opens once it is repaired."""
    store = await start_storage(cluster)
    for what, content in files:
        store.simulated.become(disk_with(content))
        set_fault(cluster, f"{FILE} is corrupted: {what}")
        error = await error_of(store.open())
        observed = f"{FILE} was corrupted ({what}), and opening it {describe_outcome(error)}"
        if error is None:
            raise req.DAMAGE_DETECTED.broken(f"{observed}; expected StorageDamaged")
        if error.code != STORAGE_DAMAGED:
            raise req.DAMAGE_REPORTED.broken(f"{observed}; expected StorageDamaged")
        req.DAMAGE_NAMED.check(
            FILE in error.text, f"{observed}; expected the error to name the file"
        )
        if content_of(store.simulated) != content:
            raise req.DAMAGE_PRESERVED.broken(
                f"{observed}, but changed the file; expected it to stay unchanged"
            )
    store.simulated.free_locks()  # as when the process that found the damage exits
    with Disk(store.simulated.perform).open(FILE, "wb") as file:
        file.write(VALID)
    await must_open(store, f"after {FILE} was corrupted and then repaired")


@points(2)
@enforces(4)
async def test_no_server_over_damage(cluster: Cluster) -> None:
    """A server whose file is corrupted doesn't start, no matter which other files exist."""
    server = await start_server(cluster)
    await cluster.call(server, {"type": "put", "key": "k", "value": "one", "version": 0})
    await cluster.crash(server)
    torn = content_of(server.disk)[:-9]
    with Disk(server.disk.perform).open(FILE, "wb") as file:
        file.write(torn)
    cluster.injected(f"{FILE} loses its last 9 bytes")
    for _ in range(2):
        await cluster.restart(server)
        await expect_exit(cluster, server)
    if content_of(server.disk) != torn:
        raise req.DAMAGE_PRESERVED.broken(
            f"the corrupted {FILE} was changed; expected it to stay unchanged"
        )


async def expect_exit(cluster: Cluster, server: Member) -> None:
    """Check that a server on a corrupted file exits. If it serves a get instead, it is unsafe."""
    try:
        with req.DAMAGE_REPORTED.checking():
            await cluster.until(
                lambda: not server.running, 1, "the server exits because its file is corrupted"
            )
        return
    except AssertionError:
        error = await error_of(cluster.call(server, {"type": "get", "key": "k"}))
        if error is not None and error.code != KeyDoesNotExist.code:
            raise
    raise req.DAMAGE_DETECTED.broken(
        f"the server started although {FILE} was corrupted, and a get {describe_outcome(error)}; "
        "expected the server to exit"
    )


@hardening(4)
@enforces(2, 4)
async def test_readable(cluster: Cluster) -> None:
    """The file is human-readable JSON: one line per value, sorted by key, with no unnecessary escapes.

    Such a file is read back, whatever its keys and values are.
    """
    store = await start_storage(cluster)
    await store.open()
    for n, text in enumerate(TEXTS):
        await store.put(text, TEXTS[-n], 0)
        stored = {key: Entry(TEXTS[-m], 1) for m, key in enumerate(TEXTS[: n + 1])}
        content, put = content_of(store.simulated), store.last_call()
        if problem := problem_with(content, stored):
            await expect_items(store, stored)  # the file may be a faithful copy of wrong entries
            check_complete(content, [stored], calls=put)
            raise req.LAYOUT.broken(f"{FILE} {problem}", put)
    texts = {text: Entry(text * 2, n + 1) for n, text in enumerate(TEXTS)}
    named_like_fields = {key: Entry(key, 1) for key in ("value", "version")}
    for entries in (texts, named_like_fields):
        await open_valid_file(cluster, store, entries)


@hardening(2)
@enforces(4)
async def test_invalid_contents(cluster: Cluster) -> None:
    """Any file that no `FileStorage` could have written raises `StorageDamaged`, even valid JSON."""
    await open_corrupted_files(cluster, invalid_files(VALID))
