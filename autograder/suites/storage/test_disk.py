"""Tests with a full or failing disk."""

from __future__ import annotations

from autograder.base.error_codes import STORAGE_FAILED
from autograder.suites.storage import requirements as req
from autograder.suites.storage.checks.conformance import (
    describe_outcome,
    error_of,
    expect,
    expect_error,
    expect_items,
    must_open,
    put,
)
from autograder.suites.storage.checks.json_file import (
    FILE,
    check_complete,
    content_of,
    disk_with,
    text_of,
)
from autograder.suites.storage.checks.recovery import describe_unsynced
from autograder.suites.storage.harness.crash_simulation import power_failures, record_steps
from autograder.suites.storage.harness.in_node import NodeStorage, set_fault, start_storage
from autograder.suites.storage.harness.interface import Entry
from autograder.testkit import Cluster, Requirement, SimulatedDisk, enforces, hardening, points
from labs.node import KeyDoesNotExist, RPCError, Unavailable

OLD, NEW = {"k": Entry("one", 1)}, {"k": Entry("two", 2)}


@points(8)
@enforces(6)
async def test_full(cluster: Cluster) -> None:
    """A put that doesn't fit on the disk raises `Unavailable` and changes nothing."""
    store = await start_storage(cluster)
    disk = store.simulated
    await store.open()
    await store.put("k", "one", 0)
    before = content_of(disk)
    usual_capacity = disk.capacity
    cluster.injected("the disk is almost full")
    context = "the puts of 'k' and 'new' raised Unavailable on a full disk, but now "
    for capacity in range(len(before), len(before) + 5000, 163):
        disk.capacity = capacity
        await expect_error(
            store.put("k", "x" * 5000, 1),
            Unavailable,
            "a put that doesn't fit on the disk",
            req.FULL_DISK,
        )
        await expect_error(
            store.put("new", "x" * 5000, 0),
            Unavailable,
            "a put that doesn't fit on the disk",
            req.FULL_DISK,
        )
        await expect_items(store, OLD, req.NO_EFFECT, context)
        if content_of(disk) != before:
            raise req.NO_EFFECT.broken(
                f"{FILE} was changed by a put that didn't fit on the disk; expected no change"
            )
    disk.capacity = usual_capacity
    await put(store, "k", "two", 1)
    await expect(store, "k", "two", 2)
    await store.kill()
    recovered = await store.recover()
    if recovered != NEW:
        raise req.CRASH_SAFE.broken(f"after a kill, the storage holds {recovered}; expected {NEW}")


@hardening(4)
@enforces(3, 5, 6)
async def test_failing(cluster: Cluster) -> None:
    """If the disk fails in a put, the put's outcome and later reads are accurate, even after a crash.

    A storage that opens despite a failed read or lock has all entries, and excludes other users.
    """
    store = await start_storage(cluster)
    disk = store.simulated
    verbs = "create", "append", "fsync", "replace", "sync"
    alone, no_cleanup = [(verb,) for verb in verbs], [(verb, "remove") for verb in verbs]
    always = [*alone, *no_cleanup, ("sync", "names")]
    for n, failing in enumerate([*always, ("fsync",), ("replace",), ("sync",)]):
        disk.become(SimulatedDisk())
        await store.open()
        await store.put("k", "one", 0)
        first_put = store.last_call()
        context = f"with a disk on which {' and '.join(map(repr, failing))} operations fail"
        set_fault(cluster, f"the disk fails at {' and '.join(map(repr, failing))} in a put")
        error = await put_on_failing_disk(store, failing, once=n >= len(always), context=context)
        context = f"{context}, a put {describe_outcome(error)}"
        read = await read_entry(store)
        disk.failing = ()
        after = [disk.copy(), *power_failures(disk, cluster.random, 20)]
        await store.close()
        await must_open(store, f"{context}; after the storage was closed and the disk was repaired")
        for copy in after:
            disk.become(copy)
            crash = "the process was killed" if copy is after[0] else "the power failed"
            unsynced = "" if copy is after[0] else describe_unsynced(after[0])
            set_fault(cluster, f"{crash} after the second put{unsynced}")
            cluster.injected(
                f"the disk had failed at {' and '.join(map(repr, failing))} in that put"
            )
            recovered = await store.recover()
            if "k" not in recovered:
                set_fault(cluster, crash + unsynced)
                raise req.CRASH_SAFE.broken(
                    f"when {crash}, the first put of 'k' was lost, although it had been "
                    "acknowledged while the disk was working",
                    first_put,
                )
            allowed = allowed_states(error, read)
            expected = " or ".join(map(str, allowed)) or (
                "the put to raise StorageFailed, or Unavailable with nothing changed"
            )
            if recovered not in allowed:
                raise broken_by(recovered, error).broken(
                    f"{context}, then a get {f'found {read}' if read else 'failed'}, and after a crash "
                    f"the storage had {recovered}; expected {expected}",
                    subjects=["k"],
                )
    await open_on_failing_disk(cluster, store)


async def open_on_failing_disk(cluster: Cluster, store: NodeStorage) -> None:
    """Check that a storage that opens despite a failed read or lock has its entries and its lock."""
    disk = store.simulated
    disk.become(disk_with(text_of(OLD).encode()))
    disk.failing = ("read",)
    set_fault(cluster, "reading a file raises OSError in __init__")
    opened = await store.opens()
    disk.failing = ()
    if opened:
        await expect_items(
            store, OLD, req.READ_ERROR, "the storage opened despite a failed read, and "
        )
        await store.close()
    disk.free_locks()  # a storage that failed to open may hold its lock until its process exits
    disk.failing = ("lock",)
    set_fault(cluster, "locking a file raises OSError in __init__")
    opened = await store.opens()
    disk.failing = ()
    if opened:
        await expect_error(
            store.open(),
            Unavailable,
            "opening a second storage on a disk that is in use",
            req.ONE_USER,
        )


@hardening(2)
@enforces(3, 6)
async def test_after_a_failure(cluster: Cluster) -> None:
    """A put or a get that succeeds after a disk failure, in a put or in `__init__`, is durable."""
    store = await start_storage(cluster)
    disk = store.simulated
    for verb in ("fsync", "replace", "sync"):
        disk.become(SimulatedDisk())
        await store.open()
        await store.put("k", "one", 0)
        disk.failing = (verb,)
        set_fault(cluster, f"the disk fails at {verb!r} in a put")
        await error_of(store.put("k", "two", 1))
        disk.failing, failed_put = (), store.last_call()
        later = await error_of(store.put("later", "three", 0))
        await read_entry(store)
        await store.close()
        recovered = await store.recover()
        is_new = await read_entry(store) == NEW
        after = [*power_failures(disk, cluster.random, 10)] if is_new else []
        await store.close()
        if later is None and "later" not in recovered:
            raise req.DURABLE_PUT.broken(
                f"the disk failed at {verb!r} and was repaired; the next put succeeded, "
                "but its entry was missing after the storage was reopened"
            )
        for crashed in after:
            disk.become(crashed)
            cluster.injected("the power fails")
            recovered = await store.recover()
            if recovered.get("k") != NEW["k"]:
                raise req.DURABLE_READ.broken(
                    f"the disk failed at {verb!r} in a put, the storage was closed and reopened, and a get "
                    f"found {NEW}; after a power failure it had {recovered}; "
                    "expected that entry to survive",
                    failed_put,
                    subjects=["k"],
                )
    disk.become(disk_with(text_of(OLD).encode()))
    await store.open()
    with record_steps(disk) as steps:
        await store.put("k", "two", 1)
    for copy, when in steps:
        disk.become(copy)
        disk.failing = ("sync",)
        set_fault(cluster, "the directory sync raises OSError in __init__")
        read = await read_entry(store) if await store.opens() else {}
        disk.failing = ()
        for crashed in power_failures(disk, cluster.random, 10) if read else ():
            disk.become(crashed)
            cluster.injected("the power fails")
            recovered = await store.recover()
            if recovered != read:
                raise req.DURABLE_READ.broken(
                    f"the process was killed {when} in a put, the storage was reopened while directory "
                    f"syncs failed, and a get found {read}; after a power failure it had {recovered}; "
                    f"expected {read}",
                    subjects=["k"],
                )


async def put_on_failing_disk(
    store: NodeStorage, failing: tuple[str, ...], once: bool, context: str
) -> RPCError | None:
    """Run a put while disk operations fail, always or only `once`, and return its error or None.

    The file must be complete at every step.
    """
    disk = store.simulated

    def repair() -> None:
        if once and any(when.operation.verb == failing[0] for _, when in steps[:-1]):
            disk.failing = ()

    disk.failing = failing
    with record_steps(disk, repair) as steps:
        error = await error_of(store.put("k", "two", 1))
    for copy, when in steps:
        check_complete(content_of(copy), (OLD, NEW), f"{context}, {when}, ", store.last_call())
    return error


async def read_entry(store: NodeStorage) -> dict[str, Entry]:
    """Return the entry of "k", or {} if the storage rejects the get, as it may after a failure."""
    try:
        return {"k": await store.get("k")}
    except KeyDoesNotExist:
        raise req.DURABLE_PUT.broken(
            "get('k') raised KeyDoesNotExist; expected the entry of an acknowledged put"
        ) from None
    except RPCError as error:
        if error.code in (STORAGE_FAILED, Unavailable.code):
            return {}
        raise


def allowed_states(error: RPCError | None, read: dict[str, Entry]) -> list[dict[str, Entry]]:
    """Return the states allowed after a put that ended with `error` and a get that returned `read`."""
    if error is None or read == NEW:
        return [NEW] if error is None or error.code == STORAGE_FAILED else []
    if error.code == STORAGE_FAILED:
        return [OLD, NEW]
    return [OLD] if error.code == Unavailable.code else []


def broken_by(recovered: dict[str, Entry], error: RPCError | None) -> Requirement:
    """Return the requirement that forbids a recovered state after a put that ended with `error`."""
    if recovered not in (OLD, NEW):
        return req.CRASH_SAFE
    if error is None:
        return req.DURABLE_PUT
    return {STORAGE_FAILED: req.DURABLE_READ, Unavailable.code: req.NO_EFFECT}.get(
        error.code, req.ERROR_TYPE
    )
