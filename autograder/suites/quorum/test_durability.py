"""Tests of replicas that crash or lose power."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import pairwise
from random import Random
from typing import NamedTuple

from autograder.suites.quorum import requirements as req
from autograder.suites.quorum.harness.fakes import EMPTY, Entry
from autograder.suites.quorum.harness.replica import PAIRS, Replica, start_replica
from autograder.suites.quorum.harness.store import start
from autograder.suites.quorum.scenarios.workload import check_final_values, run_during
from autograder.testkit import (
    Cluster,
    Member,
    Message,
    SimulatedDisk,
    cases,
    enforces,
    hardening,
    points,
    rules,
)

OLD, NEW, NEWER = Entry((9, "p"), "old"), Entry((10, "p"), "new"), Entry((10, "q"), "newer")
MAX_CRASH_POINTS = 8  # of one Store; a random sample if it has more
MAX_RARE_POINTS = 4  # the same for a restart, and for the first Store of a key
STREAM, STREAM_VALUE = 130, 600 * "v"  # enough stores to reach a likely threshold for compaction
FAILURES = {"a crash": False, "a power failure": True}  # whether unsynced data is torn
# The key of a Store of `NEW`; the key and entry of a second Store, or None for a Query; and their gap.
CONCURRENT = {
    "a Store and its duplicate": ("a", "a", NEW, 0),
    "a Store and a Query": ("b", "b", None, 0),
    "a Store and a lower one": ("c", "c", OLD, 1),
    "Store requests for two keys": ("d", "e", NEW, 2),
}


class CrashPoint(NamedTuple):
    """The moment before a disk operation: its number, its verb, and a copy of the disk."""

    number: int
    verb: str
    disk: SimulatedDisk


class _Losses(Random):
    """The choices of a power failure that keeps a fixed share of the unsynced data and renames."""

    share = 0.0

    def randint(self, a: int, b: int) -> int:
        return a + int(self.share * (b - a) + 0.5)

    def random(self) -> float:
        return self.share


async def lose_power(cluster: Cluster, member: Member, keep: float = 0.0) -> None:
    """Cut a replica's power, keep the share `keep` of its unsynced data, and restart it."""
    if not member.running:
        cluster.note("power", f"fails at {member.id} too")
    cluster.terminate(member, "crash", "in a power failure")
    losses = _Losses()
    losses.share = keep
    member.disk.lose_power(losses)
    await cluster.restart(member)


@points(4)
@enforces(8)
async def test_restart(cluster: Cluster) -> None:
    """A restarted replica has all of its entries, and still ignores lower timestamps."""
    replica = await start_replica(cluster)
    entries: dict[str, Entry] = {}
    orders = {  # by key; a restart follows each half
        f"{label} {number}": order
        for label, (low, high) in PAIRS.items()
        for number, order in enumerate(
            (((low, high), (low,)), ((high, low), (EMPTY,)), ((low,), (high,)))
        )
    }
    for half, after in enumerate(("a restart", "two restarts")):
        for key, order in orders.items():
            for entry in order[half]:
                await replica.store(key, entry)
                entries[key] = max(entry, entries.get(key, EMPTY))
            if half:
                await replica.must_have(key, entries[key], after="a restart and another Store")
        await (lose_power(cluster, replica.member) if half else cluster.restart(replica.member))
        for key in orders:
            await replica.must_have(key, entries[key], after=after)


@points(4)
@enforces(8)
async def test_power_failure_after_a_reply(cluster: Cluster) -> None:
    """An entry survives a power failure that comes right after any reply that depends on it."""
    replica = await start_replica(cluster)
    after = "a power failure that followed its reply"
    stores = {
        "the first Store": OLD,
        "a Store that replaces an entry": NEW,
        "a Store that changes only the tag": NEW._replace(timestamp=NEWER.timestamp),
    }
    for entry in cases(cluster, stores):
        cluster.crash_sending(replica.member, "store_ok")
        await replica.store("x", entry)
        await lose_power(cluster, replica.member)
        await replica.must_have("x", entry, after=after)
    for key, other, second_entry, gap in cases(cluster, CONCURRENT):
        cluster.crash_sending(replica.member, partial(is_reply_to, cluster.client.asked() + 2))
        first, second = await replica.send_together(
            gap,
            replica.store(key, NEW),
            replica.store(other, second_entry) if second_entry else replica.query(other),
        )
        await second
        await asyncio.sleep(0.001)  # the reply to the first request arrives, if it was sent
        promised = {key: NEW if first.done() else EMPTY}
        promised[other] = max(second.result() or second_entry or EMPTY, promised.get(other, EMPTY))
        first.cancel()
        await lose_power(cluster, replica.member)
        for each, least in promised.items():
            possible = {EMPTY, NEW, second_entry or EMPTY}
            await replica.must_have(each, *sorted(e for e in possible if e >= least), after=after)


def is_reply_to(msg_id: int, message: Message) -> bool:
    """Return whether a message answers the test's request with this ID."""
    return message.in_reply_to == msg_id


@points(4)
@enforces(8)
async def test_crash_during_a_store(cluster: Cluster) -> None:
    """A replica has the old or the new entry after a failure during a `Store`.

    The other keys keep their entries, and the replica can store more.
    """
    replica = await start_replica(cluster)
    member = replica.member
    await replica.store("y", OLD)
    with crash_points(member) as in_first:
        await replica.store("x", OLD)
    with crash_points(member) as in_store:
        await replica.store("x", NEW)
    if not in_store:
        raise req.DURABLE.broken(
            f"{member.id} acknowledged a key's second Store without using the files of its disk "
            f"(the first Store {'used them' if in_first else 'did not use them either'}); expected the "
            "entry to be durable first"
        )
    await check_rare_stores(cluster, replica, usual=(in_first, in_store))
    for disk in cases(
        cluster, choose(cluster, in_first[1:], MAX_RARE_POINTS, "a key's first Store")
    ):
        await recover(cluster, replica, disk, True, "a Store", EMPTY, OLD)
    for disk in cases(cluster, choose(cluster, in_store, MAX_CRASH_POINTS, "a Store")):
        for is_torn in cases(cluster, FAILURES):
            await recover(cluster, replica, disk, is_torn, "a Store", OLD, NEW)
            await replica.store("z", NEW)
            await cluster.restart(member)
            await replica.must_have("z", NEW, after="another Store and another restart")


def stream_entry(number: int) -> Entry:
    """Return an entry of a stream of stores, which is long enough for a replica to compact its files."""
    return Entry((100 + number, "p"), f"{number} {STREAM_VALUE}")


async def check_rare_stores(
    cluster: Cluster, replica: Replica, usual: Iterable[list[CrashPoint]]
) -> None:
    """Send a stream of stores, and interrupt the first that uses the disk unusually, as to compact."""
    member, last = replica.member, NEW
    patterns = [[point.verb for point in points] for points in usual]
    for number in range(1, STREAM + 1):
        entry = stream_entry(number)
        with crash_points(member) as points:
            await replica.store("x", entry)
        if number == STREAM or [point.verb for point in points] not in patterns:
            await interrupt_store(cluster, replica, points, last, entry, number)
            return
        last = entry


async def interrupt_store(
    cluster: Cluster,
    replica: Replica,
    points: list[CrashPoint],
    old: Entry,
    new: Entry,
    number: int,
) -> None:
    """Cut the power during the stream's latest `Store`, after it, and after one more."""
    member, stream = replica.member, f"{number} Store requests for one key"
    acknowledged = member.disk.copy()
    await replica.store("z", NEW)
    await lose_power(cluster, member)
    await replica.must_have("z", NEW, after=f"{stream}, one for another key, and a power failure")
    await cluster.crash(member)
    member.disk.become(acknowledged)
    await lose_power(cluster, member)
    for key, entry in (("x", new), ("y", OLD)):
        await replica.must_have(key, entry, after=f"{stream} and a power failure")
    if number < STREAM:
        for disk in cases(
            cluster, choose(cluster, points, MAX_CRASH_POINTS, f"the last of {stream}")
        ):
            await recover(cluster, replica, disk, False, "a Store", old, new)


@contextmanager
def crash_points(member: Member) -> Iterator[list[CrashPoint]]:
    """Record the moment before each disk operation that a replica performs in the block."""
    disk, found = member.disk, list[CrashPoint]()
    disk.before = lambda each: found.append(CrashPoint(len(found) + 1, each.verb, disk.copy()))
    try:
        yield found
    finally:
        disk.before = None


def choose(
    cluster: Cluster, found: list[CrashPoint], limit: int, during: str
) -> dict[str, SimulatedDisk]:
    """Label the disks of at most `limit` random crash points for `cases`."""
    return {
        f"before disk operation {point.number} ({point.verb}) of {during}": point.disk
        for point in sorted(cluster.random.sample(found, min(len(found), limit)))
    }


async def recover(
    cluster: Cluster,
    replica: Replica,
    disk: SimulatedDisk,
    is_torn: bool,
    interrupted: str,
    *allowed: Entry,
) -> Entry:
    """Restart a replica from the disk of a crash point, check both keys, and return the entry of x."""
    member = replica.member
    await cluster.crash(member)
    member.disk.become(disk)
    await (lose_power(cluster, member, keep=0.5) if is_torn else cluster.restart(member))
    after = f"{interrupted} was interrupted"
    found = await replica.must_have("x", *allowed, after=after)
    await replica.must_have("y", OLD, after=after)
    return found


@points(3)
@enforces(7, 8)
@enforces(section="What must always hold")
async def test_power_failures_under_load(cluster: Cluster) -> None:
    """The store is linearizable although replicas, and sometimes all of them, lose power."""
    store = await start(cluster, clerks=4)

    async def fail_power() -> None:
        for number in (1, 3, 2):
            await asyncio.sleep(cluster.random.uniform(0.1, 0.3))
            down = cluster.random.sample(store.replicas, number)
            await cluster.lose_power(*down)
            await asyncio.sleep(0.05)
            await cluster.restart(*down)

    cluster.network.rule(rules.delay(0, 0.02))
    await run_during(store, fail_power(), seconds=10.0, times=16)
    await cluster.lose_power(*store.replicas)
    await cluster.restart(*store.replicas)
    await check_final_values(store)


@hardening(2)
@enforces(8)
async def test_failures_in_a_row(cluster: Cluster) -> None:
    """An entry that a replica has reported after a crash survives a power failure.

    A replica also recovers from a failure during its restart.
    """
    replica = await start_replica(cluster)
    member = replica.member
    await replica.store("y", OLD)
    await replica.store("x", OLD)
    with crash_points(member) as in_store:
        await replica.store("x", NEW)
    await interrupt_compacting_restart(cluster, replica)
    restarts = []
    for disk in cases(cluster, choose(cluster, in_store, MAX_CRASH_POINTS, "a Store")):
        for is_torn in cases(cluster, FAILURES):
            with crash_points(member) as in_restart:
                found = await recover(cluster, replica, disk, is_torn, "a Store", OLD, NEW)
            restarts.append(in_restart)
            await lose_power(cluster, member)
            after = f"it had reported {found.value!r} and then lost power"
            await replica.must_have("x", *sorted({found, NEW}), after=after)
    longest = max(restarts, key=len, default=[])  # it repairs a torn write, if any does
    changed = [point for last, point in pairwise(longest) if last.verb not in ("read", "names")]
    restart = "the restart after an interrupted Store"
    for disk in cases(cluster, choose(cluster, changed, MAX_RARE_POINTS, restart)):
        for is_torn in cases(cluster, FAILURES):
            await recover(cluster, replica, disk, is_torn, "its restart", OLD, NEW)


async def interrupt_compacting_restart(cluster: Cluster, replica: Replica) -> None:
    """Send a stream of stores, and cut the power during any writes of the next restart."""
    for number in range(1, STREAM + 1):
        await replica.store("x", stream_entry(number))
    with crash_points(replica.member) as in_restart:
        await lose_power(cluster, replica.member)
    written = [point for last, point in pairwise(in_restart) if last.verb == "append"]
    restart = f"the restart after {STREAM} Store requests for one key"
    for disk in cases(cluster, choose(cluster, written, MAX_RARE_POINTS, restart)):
        await recover(cluster, replica, disk, True, "its restart", stream_entry(STREAM))
