"""Snapshots bound the log, contain the whole store, and leave all other rules in force."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Awaitable, Callable, Sequence
from functools import partial

from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.harness.services import (
    MAX_LOG,
    PADDING,
    RETRY_LIMIT,
    KVGroup,
    start_kv,
)
from autograder.suites.replicated.harness.symptoms import wrong_results_break
from autograder.suites.replicated.scenarios.counting import check_counter
from autograder.suites.replicated.scenarios.races import SNAPSHOT_RACES, run_races
from autograder.suites.replicated.scenarios.reply_rules import (
    SCENARIOS,
    backlog_commits,
    create_key,
)
from autograder.suites.replicated.scenarios.store_walks import walk_servers
from autograder.suites.support.groups.fake_raft import Server
from autograder.suites.support.groups.scripted_group import (
    LOG_STATES,
    SNAPSHOT_STATES,
    hand_over,
    install_snapshot,
    restart_from_snapshot,
    stay,
)
from autograder.suites.support.operations.requests import (
    MISMATCH,
    MISSING,
    OK,
    REPLY_LIMIT,
    UNAVAILABLE,
    Request,
)
from autograder.suites.support.operations.symptoms import Symptom, citing
from autograder.testkit import Cluster, cases, enforces, hardening, points, variants

# keys and values
_UNUSUAL_STRINGS = ("", "a\nb", "a\tb", " a", '"a"', "a: b, c", "1", "null", "\u00e4\u2028")
_OPERATIONS, _MAX_GROWTH = 200, 100  # of rule 6; the growth is in characters


async def _fill_log(group: KVGroup, requests: Sequence[tuple[object, ...]]) -> None:
    """Execute requests on all servers, whose logs must stay short."""
    for args in requests:
        await group.do(*args)
        for server in group.servers:
            await group.catch_up(server)
            await group.check_log_size(server)


@points(4)
@enforces(6)
async def test_log_stays_short(cluster: Cluster) -> None:
    """Every server takes a snapshot soon after its log exceeds `max_log` bytes.

    This holds for all kinds of commands, and after restarts and elections.
    """
    group = await start_kv(cluster, MAX_LOG)
    await group.add_server()
    await _fill_log(group, [("put", PADDING, "v", n) for n in range(12)])
    unchanging = {"gets": ("get", PADDING), "rejected puts": ("put", PADDING, "a", 1)}
    for args in cases(cluster, unchanging):
        await _fill_log(group, 12 * [args])
    for enter in cases(cluster, LOG_STATES | SNAPSHOT_STATES):
        await enter(group)
        key = group.new_key()
        await _fill_log(group, [("put", key, 2 * PADDING, n) for n in range(6)])


async def _check_log_sizes(cluster: Cluster) -> None:
    group = await start_kv(cluster, MAX_LOG)
    group.tight_log = True
    await group.add_server()
    await _count_snapshots(group, [("put", "small", f"v{n}", n) for n in range(70)])
    for args in cases(cluster, {"characters of four bytes": ("put", "k", 50 * "\U0001f511", 1)}):
        await _count_snapshots(group, 18 * [args])
    for enter in cases(cluster, LOG_STATES | SNAPSHOT_STATES):
        await enter(group)
        key = group.new_key()
        await _count_snapshots(group, [("put", key, 150 * "v", n) for n in range(13)])


async def _walk_with_short_logs(cluster: Cluster) -> None:
    group = await start_kv(cluster, MAX_LOG // 2)
    group.tight_log = True
    await walk_servers(group, 6, short_logs=True)
    loads = {
        "sixty puts wait in the log": [20] * 60,
        "the store is large": [70_000, *[200] * 11],
        "each put exceeds max_log": [1_200] * 4,
    }
    for sizes in cases(cluster, loads):
        puts = await group.send_together([("put", group.new_key(), n * "v", 0) for n in sizes])
        for _ in range(4):
            await group.commit(len(sizes) // 4)
            await group.check_log_size(group.leader)
        await group.finish(*puts)
        await group.take_snapshot()


@hardening(1)
@enforces(6)
@variants(check={"steady requests": _check_log_sizes, "random requests": _walk_with_short_logs})
async def test_log_size_is_tight(
    cluster: Cluster, check: Callable[[Cluster], Awaitable[None]]
) -> None:
    """A log never exceeds twice `max_log` bytes, and a server takes no snapshot after every command.

    This holds for commands of any size, and in any sequence of restarts and elections.
    """
    await check(cluster)


async def _count_snapshots(group: KVGroup, requests: Sequence[tuple[object, ...]]) -> None:
    """Execute requests on all servers, whose logs must stay short without too many snapshots."""
    for server in group.servers:
        await group.catch_up(server)
    first, earlier = len(group.log), [len(server.snapshots) for server in group.servers]
    await _fill_log(group, requests)
    size = sum(entry.size for entry in group.log[first:])
    allowed = math.ceil(2.5 * size / MAX_LOG) + 1
    for server, before in zip(group.servers, earlier, strict=True):
        taken = len(server.snapshots) - before
        req.FEW_SNAPSHOTS.check(
            taken <= allowed,
            f"{server.id} took {taken} snapshots for {len(requests)} commands of {size:,} bytes in "
            f"all; expected about one for every {MAX_LOG:,} bytes",
            at_fault=server.id,
            files=["replicated/rsm.py"],
        )


@points(1)
@enforces(6)
async def test_no_snapshots_are_wanted(cluster: Cluster) -> None:
    """A server takes no snapshot if `max_log` is 0."""
    group = await start_kv(cluster)
    for n in range(60):
        await group.expect(("put", "x", 1_000 * "v", n), OK, because=f"the key has version {n}")
    await asyncio.sleep(REPLY_LIMIT)  # for a timer
    taken = len(group.leader.snapshots)
    req.NO_SNAPSHOTS.check(
        not taken,
        f"n1 took {taken} snapshots; expected none, because max_log is 0",
        files=["replicated/rsm.py"],
    )


@hardening(1)
@enforces(6)
async def test_snapshot_stays_small(cluster: Cluster) -> None:
    """A snapshot's size depends on the keys and values, and not on the number of operations."""
    group = await start_kv(cluster, MAX_LOG)
    await group.expect(("put", "x", "v", 0), OK, because="the key did not exist")
    await group.take_snapshot()
    before = len(group.leader.saved.data)
    for version in range(1, _OPERATIONS // 2 + 1):
        await group.do("put", "x", "v", version)
        await group.do("get", "x")
    await group.take_snapshot()
    after = len(group.leader.saved.data)
    req.SMALL_SNAPSHOT.check(
        after - before <= _MAX_GROWTH,
        f"n1's snapshot grew from {before:,} to {after:,} characters during {_OPERATIONS} gets and "
        f"puts of one key; expected it to grow by at most {_MAX_GROWTH}",
    )


async def _check_store(cluster: Cluster) -> None:
    group = await start_kv(cluster, MAX_LOG)
    for enter in cases(cluster, {"on a fresh server": stay} | SNAPSHOT_STATES):
        await enter(group)
        key, last = group.new_key(), group.last
        # Later entries wait in the log, so the snapshot's index is not the last one.
        puts = [await group.send("put", key, f"{PADDING}{n}", n) for n in range(7)]
        appended = len(group.leader.appended)
        for _ in puts:
            await group.commit(1)
        await group.finish(*puts)
        indexes_are_known = len(group.leader.appended) == appended  # no put waited for a no-op
        if group.leader.saved.last <= last:
            await group.take_snapshot()
        if indexes_are_known:
            await _check_snapshot(group, key, puts)
    await backlog_commits(group)  # the final check reads some of its keys
    await restart_from_snapshot(group)


@hardening(1)
@enforces(1, 6)
async def test_any_text(cluster: Cluster) -> None:
    """Keys and values may be any strings, however long, and snapshots preserve them."""
    group = await start_kv(cluster, MAX_LOG)
    contents = {key: key for key in _UNUSUAL_STRINGS} | {"large": 70_000 * "v"}
    for key, value in contents.items():
        await group.expect(("put", key, value, 0), OK, because="the key did not exist")
    await restart_from_snapshot(group)
    for key, value in contents.items():
        with wrong_results_break(req.READS_RESTORED_STATE):
            because = "`do` and snapshots must handle any string"
            await group.expect(("get", key), (value, 1), because=because)
    await walk_servers(group, 6, odd_text=True)


@points(5)
@enforces(6)
@variants(check={"your Store": _check_store, "the suite's counter": check_counter})
async def test_snapshot_is_the_whole_store(
    cluster: Cluster, check: Callable[[Cluster], Awaitable[None]]
) -> None:
    """A server continues from exactly the state at its snapshot's index, and repeats no command."""
    await check(cluster)


async def _check_snapshot(group: KVGroup, key: str, puts: list[Request]) -> None:
    """Restart the leader from its snapshot alone, and check that it has the puts up to that index.

    `puts` wrote the versions of `key` in order, each with a value that ends in its position.
    """
    last = group.leader.saved.last
    held = sum(last >= (put.index or 0) for put in puts)
    if not held or any(put.index is None for put in puts):  # their entries are unknown
        return
    group.log = [entry for entry in group.log if entry.index <= last]
    group.last = last
    await group.restart()
    await group.elect(group.leader)
    because = f"it restarted from its snapshot of index {last}, at which the key had version {held}"
    with wrong_results_break(req.RESTORES_STATE):
        await group.expect(("get", key), (f"{PADDING}{held - 1}", held), because=because)
        await group.expect(("put", key, "old", held - 1), MISMATCH, because=because)
        await group.expect(("put", key, "new", held), OK, because=because)


@points(5)
@enforces(4, 6)
async def test_snapshot_takes_the_place_of_all(cluster: Cluster) -> None:
    """An installed snapshot replaces the store, and the clients that were waiting get an error."""
    group = await start_kv(cluster, MAX_LOG)
    for kept in cases(cluster, {"the entries committed": True, "the entries were lost": False}):
        behind, key, old = group.leader, group.new_key(), await create_key(group)
        put, get = await group.send("put", key, "a", 0), await group.send("get", key)
        if kept:
            group.replicate()
        await group.elect(await group.follower(), announce=False)
        await group.expect(("put", old, "b", 1), OK, because="the key has version 1")
        await group.take_snapshot()
        after, (last, data) = await create_key(group), group.leader.saved
        tail = [entry.applied for entry in group.log if entry.index > last]
        await behind.order(("follow", group.term), ("restore", last, data), *tail)
        because = (
            f"the server installed a snapshot that {'includes' if kept else 'lacks'} the entry"
        )
        await group.expect_deposed(put, because=because)
        await group.expect_deposed(get, because=because)
        await group.elect(behind)
        because = "that is the state after the installed snapshot and the later entries"
        with wrong_results_break(req.RESTORES_STATE):
            await group.expect(("get", key), ("a", 1) if kept else MISSING, because=because)
            await group.expect(("get", old), ("b", 2), because=because)
        await group.expect(("get", after), ("a", 1), because=because)
        await group.pad()
    await run_races(group, SNAPSHOT_RACES)


@points(2)
@enforces(1, 2, 3, 4, 5, 6)
async def test_rules_hold_after_snapshots(cluster: Cluster) -> None:
    """A server that has taken, restored or installed a snapshot replies as a fresh one does.

    This holds in any sequence of requests, elections and restarts.
    """
    group = await start_kv(cluster, MAX_LOG)
    for scenario in cases(cluster, SCENARIOS):
        await install_snapshot(group)
        await scenario(group)
    await _relay_snapshot(group)
    await walk_servers(group, 24)


async def _relay_snapshot(group: KVGroup) -> None:
    """Pass a key through a server that restores a snapshot, and takes its next one before any put."""
    await install_snapshot(group)
    key = await create_key(group)
    await install_snapshot(group)
    await group.catch_up(group.leader)
    last = group.last
    for _ in range(3):
        if group.leader.saved.last <= last:
            await group.read(MAX_LOG * "k")
            await group.await_timed_snapshot()
    await hand_over(group)
    with wrong_results_break(req.RESTORES_STATE):
        await group.expect(("get", key), ("a", 1), because="it was written before the snapshots")


async def _refuse_later_entry(group: KVGroup) -> None:
    """Have a full disk refuse a put's entry, while an earlier put waits in the log."""
    key = group.new_key()
    earlier = await group.send("put", key, "a", 0)
    await group.leader.order(("fill", True, True))
    later = await group.send("put", group.new_key(), "a", 0)
    await group.leader.order(("fill", False))
    await later.ends_within(REPLY_LIMIT)  # a server may also retry until there is space
    await group.finish(earlier, later)
    if await earlier.outcome() == UNAVAILABLE:
        because = f"{earlier.name} ended with Unavailable"
        with wrong_results_break(req.FULL_DISK_IS_FINAL):
            await group.expect(("get", key), MISSING, because=because)


async def _check_store_on_full_disks(cluster: Cluster) -> None:
    group = await start_kv(cluster, MAX_LOG)
    states = dict([*SNAPSHOT_STATES.items()][:3])  # the others repeat these transitions
    for enter in cases(cluster, {"on a fresh server": stay} | states):
        await enter(group)
        await _disk_full_for_snapshots(group)
        await _disk_full_for_commands(group)
    for outage in cases(cluster, {"the disk is full for a long time": 3 * RETRY_LIMIT}):
        await _disk_full_for_snapshots(group, outage)
    await _disk_full_at_a_follower(group)
    await _refuse_later_entry(group)
    await walk_servers(group, 6, full_disks=True)


@hardening(2)
@enforces(6)
@variants(
    check={
        "your Store": _check_store_on_full_disks,
        "the suite's counter": partial(check_counter, full_disks=True),
    }
)
async def test_disk_is_full(cluster: Cluster, check: Callable[[Cluster], Awaitable[None]]) -> None:
    """A server survives a full disk, and takes a snapshot soon after there is space again.

    A put that fails because the log has no space is never executed.
    """
    await check(cluster)


async def _disk_full_at_a_follower(group: KVGroup) -> None:
    follower = await group.follower()
    was_eager = await _snapshots_every_command(group, follower)  # another test reports that
    await follower.order(("follow", group.term), ("fill", True))
    for _ in range(12):
        await group.do("get", PADDING)
    await group.catch_up(follower)
    await follower.order(("fill", False))
    for _ in range(11):
        await asyncio.sleep(RETRY_LIMIT / 10)
        await group.do("get", "x")
        await group.catch_up(follower)
    await group.check_log_size(follower)
    req.FEW_SNAPSHOTS.check(
        was_eager or not await _snapshots_every_command(group, follower),
        f"since its disk was full, {follower.id} takes a snapshot after every command; expected about "
        f"one for every {MAX_LOG:,} bytes",
        at_fault=follower.id,
    )


async def _snapshots_every_command(group: KVGroup, server: Server) -> bool:
    await group.catch_up(server)
    earlier, commands = len(server.snapshots), 12
    for _ in range(commands):
        await group.read(MAX_LOG // 5 * "k")
        await group.catch_up(server)
        await group.check_log_size(server)
    return len(server.snapshots) - earlier >= commands


async def _disk_full_for_snapshots(group: KVGroup, outage: float = 0.0) -> None:
    cluster, server = group.cluster, group.leader
    key, puts = group.new_key(), list[Request]()

    async def put_next() -> None:
        args = "put", key, f"{PADDING}{len(puts)}", len(puts)
        with citing({Symptom.NO_REPLY: req.SURVIVES_FULL_DISK}):
            puts.append(await group.expect(args, OK, because=f"the key has version {len(puts)}"))
        await group.await_timed_snapshot()

    await group.catch_up(server)
    await server.order(("fill", True))
    server.disk_was_full = False
    while not server.disk_was_full and len(puts) < 10:
        await put_next()
    await put_next()  # a snapshot that was prepared before does not include this put
    begin = cluster.now
    # The outage ends soon after a failed attempt, the worst moment for a server that backs off.
    while cluster.now < begin + (outage if server.disk_was_full else 3 * outage):
        server.disk_was_full = False
        await group.do("get", "x")
        await asyncio.sleep(1.5)
    earlier, end = len(server.snapshots), cluster.now + RETRY_LIMIT
    await server.order(("fill", False))
    await asyncio.sleep(1.5)  # it may retry after some time, or with one of the next commands
    while len(server.snapshots) == earlier and cluster.now < end:
        await group.do("get", "x")  # so small that these alone need no snapshot
        await asyncio.sleep(1.5 if outage else 0.5)
    req.RETRIES_SNAPSHOT.check(
        len(server.snapshots) > earlier,
        f"{server.id} took no snapshot in the {RETRY_LIMIT:g} s after its disk had space again; expected "
        f"one, because its log exceeds max_log",
        at_fault=server.id,
    )
    await _check_snapshot(group, key, puts)


async def _disk_full_for_commands(group: KVGroup) -> None:
    server, key = group.leader, await create_key(group)
    await server.order(("fill", True, True))
    put, get = await group.send("put", key, "b", 1), await group.send("get", key)
    await asyncio.sleep(REPLY_LIMIT)
    rejected = put.task.done()  # a server may also retry until there is space
    for request in (put, get):
        if request.task.done():
            await request.expect_error(because="the disk has no space for an entry")
    await server.order(("fill", False))
    await asyncio.sleep(REPLY_LIMIT)
    await group.finish(put, get)
    if rejected:
        with wrong_results_break(req.FULL_DISK_IS_FINAL):
            await group.expect(("get", key), ("a", 1), because="the later put ended with an error")
        await group.expect(("put", key, "b", 1), OK, because="the disk has space again")
    else:
        await put.expect_error(OK, because="the disk has space again")
        await create_key(group)
