"""One group, alone: the test is its client, and moves its shards."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable
from typing import Any

from autograder.checkers.history import short
from autograder.cluster import Cluster
from autograder.points import points
from autograder.suites.marks import needs_processes
from autograder.suites.replicated.stage import Server
from autograder.suites.shards.configs import SHARDS, key_in
from autograder.suites.shards.stage import (
    DONE,
    ELSEWHERE,
    LOG,
    MISMATCH,
    MISSING,
    PATIENCE,
    SERVER,
    Caller,
    Found,
    client,
    said,
    start_group,
)
from labs.node import RPCError, Unavailable

LONG = 20_000  # characters of a value
SHORT = 5_000  # characters that a snapshot may take without it
LARGE = 400_000  # characters of a value whose memory shows
TEXTS = (
    "",
    "0",
    "1",
    "null",
    " a ",
    "A",
    "a",
    "a:b",
    "a,b|c=d;",
    '"\n\\',
    "{}",
    "\0",
    "\xe9\U0001f600",
)


@points(2)
async def test_only_shards_that_are_here(cluster: Cluster) -> None:
    """A group serves the shards that it was given, and answers WrongGroup for all others."""
    ann = Caller(cluster, await start_group(cluster))
    here, elsewhere = key_in(3), key_in(4)
    for key in (here, elsewhere):
        await ann.must_put(key, "a", 0, ELSEWHERE, "the group was not given the shard yet")
        await ann.must_get(key, ELSEWHERE, "the group was not given the shard yet")
    await ann.install(3, 1)
    await ann.must_get(here, MISSING, "the shard is here, and empty")
    await ann.must_put(here, "a", 0, DONE, "the shard is here")
    await ann.must_put(here, "b", 7, MISMATCH, "the key has version 1")
    await ann.must_get(here, ("a", 1), "one put of it was done")
    await ann.must_get(elsewhere, ELSEWHERE, "only the shard next to it was installed")


@points(4)
async def test_log_says_when_a_shard_leaves(cluster: Cluster) -> None:
    """What stands in the log before a freeze travels with the shard; what comes after it is not done."""
    server = await start_server(cluster)
    key = key_in(5)
    ann = {"key": key, "client": "ann"}
    await submitted(cluster, server, type="install", shard=5, config=1, state="")
    asked = [
        await submit(cluster, server, type="put", **ann, value="early", version=0, number=1),
        await submit(cluster, server, type="freeze", shard=5, config=2),
        await submit(cluster, server, type="put", **ann, value="late", version=1, number=2),
        await submit(cluster, server, type="get", key=key),
    ]
    await server.commit(*server.taken[1:])
    early, frozen, late, get = asked
    state = (await frozen)["state"]
    found = await ended(early)
    assert found == DONE, f"a put {said(found)}, and stands in the log before the freeze"
    for what, asking in (("put", late), ("get", get)):
        found = await ended(asking)
        assert found == ELSEWHERE, (
            f"the late {what} of {key!r} {said(found)}, and stands in the log after the freeze: another "
            "group may have newer values by then"
        )
    await submitted(cluster, server, type="install", shard=5, config=3, state=state)
    look = await submit(cluster, server, type="get", key=key)
    await server.commit(server.taken[-1])
    assert (found := await ended(look)) == ("early", 1), (
        f"where the shard came, a get {said(found)}; the put that was done before the freeze is missing"
    )


@points(1)
async def test_only_the_log_knows(cluster: Cluster) -> None:
    """A server that does not lead never says WrongGroup: its group may have got the shard since."""
    server = await start_server(cluster)
    await server.follow(2)
    ann = client(cluster, "ann")
    put = {"type": "put", "value": "a", "version": 0, "client": "ann", "number": 1}
    for body in ({"type": "get"}, put):
        found = await ended(ann.call(server.member.id, {**body, "key": key_in(5)}, PATIENCE))
        assert found == Unavailable.code, (
            f"A1 does not lead, and a {body['type']} {said(found)}; after Unavailable, the client "
            "would have asked another server"
        )


@points(4)
async def test_everything_travels(cluster: Cluster) -> None:
    """With a shard travel its values, their versions, and what the group knows of its clients."""
    old, new = [Caller(cluster, await start_group(cluster, name)) for name in "AB"]
    x, y = key_in(3), key_in(3, "other")
    await old.install(3, 1)
    for n in range(3):
        await old.must_put(x, f"v{n}", n, DONE, "the key had this version")
    await new.install(3, 2, await old.freeze(3, 2))
    await old.delete(3, 2)
    await new.must_get(x, ("v2", 3), "that was not what the other group had")
    await new.must_get(y, MISSING, "the other group had no such key")
    new.number = old.number - 1
    await new.put(x, "v1", 1, copy=True)  # which nobody awaits any more
    new.number = old.number
    await new.must_put(
        x, "v2", 2, DONE, "the group that had the shard before has done this very put", copy=True
    )
    await new.must_get(x, ("v2", 3), "a copy of a put that was done changed it")
    await new.must_put(x, "v3", 3, DONE, "the key had this version")


@points(2)
async def test_last_answer_is_kept(cluster: Cluster) -> None:
    """A copy of a client's last put gets the same answer, whichever shards have come since."""
    old, new = [Caller(cluster, await start_group(cluster, name)) for name in "AB"]
    x, y, z = (key_in(shard) for shard in (1, 2, 3))
    for group, shard in ((old, 1), (new, 2), (old, 3)):
        await group.install(shard, 1)
    await old.must_put(x, "a", 0, DONE, "there was no such key")
    new.number = old.number
    await new.must_put(y, "b", 0, DONE, "there was no such key")
    await new.install(1, 2, await old.freeze(1, 2))
    why = "B has done this very put; a shard that came since had an older one of ann's"
    await new.must_put(y, "b", 0, DONE, why, copy=True)
    await new.must_put(y, "c", 2, MISMATCH, "the key has version 1")
    await new.must_put(y, "c", 2, MISMATCH, "B had answered this very put so", copy=True)
    old.number = new.number
    await old.must_put(z, "d", 1, MISSING, "there was no such key")
    await new.install(3, 3, await old.freeze(3, 3))  # it has no key, but a refusal
    await Caller(cluster, new.group, "bob").must_put(z, "e", 0, DONE, "there was no such key")
    new.number = old.number
    await new.must_put(z, "d", 1, MISSING, "A had answered this very put so", copy=True)


@points(1)
async def test_any_text_travels(cluster: Cluster) -> None:
    """Any text is a key or a value, the empty one too, and stays the same in moves and snapshots."""
    old, new = [Caller(cluster, await start_group(cluster, name)) for name in "AB"]
    values = dict(zip(TEXTS, reversed(TEXTS), strict=True))
    for shard in range(SHARDS):
        await old.install(shard, 9)
    for key, value in values.items():
        await old.must_put(key, value, 0, DONE, "there was no such key")
    for shard in range(SHARDS):
        await new.install(shard, 10, await old.freeze(shard, 10))
    [server] = new.group.servers
    await server.order(("save",))
    await new.group.crash(server)
    await new.group.restart(server)
    new.number = old.number
    for key, value in values.items():
        await new.must_get(key, (value, 1), f"its value was {short(value)} before it moved")
        await new.must_put(key, "b", 0, MISMATCH, "the key has version 1")
        await old.must_get(key, ELSEWHERE, "its shard was frozen")


@points(3)
async def test_refused_stays_refused(cluster: Cluster) -> None:
    """A put that was refused is never done, even if a copy of it comes late, and to another group."""
    old, new = [Caller(cluster, await start_group(cluster, name)) for name in "AB"]
    bob, late = Caller(cluster, old.group, "bob"), Caller(cluster, new.group, "bob")
    key = key_in(7)
    await old.install(7, 1)
    await bob.must_put(key, "bob's", 1, MISSING, "there was no such key")
    await old.must_put(key, "ann's", 0, DONE, "there was no such key")
    await bob.put(key, "bob's", 1, copy=True)
    await old.must_get(key, ("ann's", 1), "bob's put had been refused")
    await new.install(7, 2, await old.freeze(7, 2))
    late.number = bob.number
    await late.must_put(
        key, "bob's", 1, MISSING, "the other group had answered this very put so", copy=True
    )
    await new.must_get(key, ("ann's", 1), "bob's put had been refused, by the other group")


@points(2)
async def test_wrong_group_is_no_answer(cluster: Cluster) -> None:
    """A put that was answered with WrongGroup is done when it is sent again and the shard has come."""
    ann = Caller(cluster, await start_group(cluster))
    key = key_in(2)
    await ann.install(2, 1)
    await ann.must_put(key, "a", 0, DONE, "there was no such key")
    await ann.freeze(2, 2)
    await ann.must_put(key, "b", 1, ELSEWHERE, "the shard was frozen")
    await ann.install(2, 3, await ann.freeze(2, 2))
    await ann.must_put(key, "b", 1, DONE, "it had not been done: the shard was away", copy=True)
    await ann.must_get(key, ("b", 2), "two puts of it were done")


@points(4)
async def test_steps_are_repeated(cluster: Cluster) -> None:
    """Freeze, install and delete may come again, from another mover, and harm nothing then."""
    old, new = [
        Caller(cluster, await start_group(cluster, name), id)
        for name, id in (("A", "ann"), ("B", "bob"))
    ]
    key = key_in(9)
    await old.install(9, 1)
    await old.must_put(key, "a", 0, DONE, "there was no such key")
    await old.install(9, 1)
    await old.must_get(
        key, ("a", 1), "the shard was installed a second time for the same configuration"
    )
    first = await old.freeze(9, 2)
    second = await old.freeze(9, 2)
    await new.install(9, 2, second)
    await new.must_get(
        key, ("a", 1), "that is what the shard held when it was frozen a second time"
    )
    await new.must_put(key, "b", 1, DONE, "the shard was here")
    await new.install(9, 2, first)
    await new.must_get(key, ("b", 2), "a second mover installed the shard late")
    for _ in range(2):
        await old.delete(9, 2)
    await new.install(9, 2, await old.freeze(9, 2))
    await new.must_get(
        key, ("b", 2), "a third mover did everything again, after the other group had deleted it"
    )


@points(4)
async def test_late_steps(cluster: Cluster) -> None:
    """A step for an older configuration changes nothing, when the shard has come back since."""
    a, b = [
        Caller(cluster, await start_group(cluster, name), id)
        for name, id in (("A", "ann"), ("B", "bob"))
    ]
    key = key_in(0)
    await a.install(0, 1)
    await a.must_put(key, "a", 0, DONE, "there was no such key")
    away = await a.freeze(0, 2)
    await b.install(0, 2, away)
    await a.delete(0, 2)
    await b.must_put(key, "b", 1, DONE, "the shard was here")
    await a.install(0, 5, await b.freeze(0, 5))
    await b.delete(0, 5)
    await a.must_put(key, "c", 2, DONE, "the shard had come back")
    for step in ("delete", "freeze", "delete", "install"):
        if step == "install":
            await a.install(0, 2, away)
        else:
            await (a.delete if step == "delete" else a.freeze)(0, 2)
        await a.must_get(
            key,
            ("c", 3),
            f"a late {step} for configuration 2 came; the shard came with configuration 5",
        )
    await b.install(0, 2, away)
    await b.must_get(key, ELSEWHERE, "the shard has left since a mover wanted to install it here")
    await a.freeze(0, 6)
    await a.delete(0, 2)
    await b.install(0, 6, await a.freeze(0, 6))
    await b.must_get(
        key, ("c", 3), "a late delete for configuration 2 came while it was frozen for 6"
    )


@points(2)
async def test_deleted_is_gone(cluster: Cluster) -> None:
    """What a group has deleted takes no room in its snapshots."""
    ann = Caller(cluster, await start_group(cluster))
    [server] = ann.group.servers
    key = key_in(1)
    await ann.install(1, 1)
    await ann.must_put(key, LONG * "a", 0, DONE, "there was no such key")
    await ann.freeze(1, 2)
    await ann.delete(1, 2)
    await server.order(("save",))
    _, snapshot = server.snapshots[-1]
    assert isinstance(snapshot, str), f"the snapshot of A1 is {snapshot!r:.80}, which is no text"
    assert len(snapshot) <= SHORT, (
        f"after all was deleted, the snapshot of A1 has {len(snapshot):,} characters"
    )


@points(1)
@needs_processes
async def test_memory_is_freed(cluster: Cluster) -> None:
    """What a group has deleted takes no room in the memory of its servers."""
    ann = Caller(cluster, await start_group(cluster))
    [server], sizes = ann.group.servers, []
    for shard in range(SHARDS):
        await ann.install(shard, 1)
        await ann.must_put(key_in(shard), LARGE * "a", 0, DONE, "there was no such key")
        await ann.freeze(shard, 2)
        await ann.delete(shard, 2)
        sizes.append(cluster.memory(server.member))
    kept, deleted = sizes[-1] - sizes[0], (SHARDS - 1) * LARGE
    assert kept <= deleted / 2, (
        f"A1 has deleted values of {deleted:,} bytes, and keeps {kept:,} bytes more than before"
    )


@points(3)
async def test_snapshot_holds_all(cluster: Cluster) -> None:
    """After a crash, a server goes on from its snapshot: with shards, clients, and numbers."""
    ann = Caller(cluster, await start_group(cluster))
    [server] = ann.group.servers
    here, frozen, gone = (key_in(shard) for shard in (1, 2, 3))
    for shard in (1, 2, 3):
        await ann.install(shard, 1)
    for key in (frozen, gone, here):
        await ann.must_put(key, "a", 0, DONE, "there was no such key")
    await ann.freeze(2, 4)
    await ann.freeze(3, 4)
    await ann.delete(3, 4)
    await server.order(("save",))
    await ann.group.crash(server)
    await ann.group.restart(server)
    why = "that is what its snapshot should say"
    await ann.must_get(here, ("a", 1), why)
    await ann.must_put(here, "a", 0, DONE, "a copy of what was done before the crash", copy=True)
    await ann.must_get(frozen, ELSEWHERE, "the shard was frozen before the crash")
    await ann.install(2, 1)
    await ann.must_get(
        frozen, ELSEWHERE, "a late install for configuration 1 came; it was frozen for 4"
    )
    await ann.install(2, 5, await ann.freeze(2, 4))
    await ann.must_get(frozen, ("a", 1), "the shard was frozen before the crash, and came back")
    await ann.install(3, 1)
    await ann.must_get(
        gone, ELSEWHERE, "a late install for configuration 1 came; it was deleted for 4"
    )


@points(1)
async def test_snapshot_replaces_all(cluster: Cluster) -> None:
    """A server that has fallen behind, and gets a snapshot while it runs, keeps nothing of what it had."""
    ahead, behind = [Caller(cluster, await start_group(cluster, name)) for name in "AB"]
    gone, new = key_in(1), key_in(2)
    for each in (ahead, behind):  # two servers with the same log, up to here
        await each.install(1, 1)
        await each.must_put(gone, LONG * "a", 0, DONE, "there was no such key")
    await ahead.freeze(1, 2)
    await ahead.delete(1, 2)
    await ahead.install(2, 3)
    await ahead.must_put(new, "b", 0, DONE, "there was no such key")
    [leader], [follower] = ahead.group.servers, behind.group.servers
    await leader.order(("save",))
    await follower.order(("restore", follower.taken[-1].index, leader.snapshots[-1][1]), ("save",))
    await behind.must_get(gone, ELSEWHERE, "B1 got a snapshot in which the shard had left")
    await behind.must_get(new, ("b", 1), "B1 got a snapshot that has this key")
    size = len(follower.snapshots[-1][1])
    assert size <= SHORT, (
        f"B1 got a snapshot in which a long value was deleted, and its own has {size:,} characters"
    )


async def start_server(cluster: Cluster) -> Server:
    """One server that leads, and waits for the test to commit what it submits."""
    member = await cluster.start(SERVER, "A1", ("A1", "A2", "A3"), log=LOG)
    server = Server(cluster, member)
    await server.lead()
    return server


async def submit(cluster: Cluster, server: Server, **body: Any) -> asyncio.Task[dict[str, Any]]:
    """Ask a server for something, and wait until its command is in the log, or it has answered."""
    had, asker = len(server.taken), client(cluster, f"c{len(cluster.endpoints)}")
    asking = asyncio.ensure_future(asker.call(server.member.id, body, PATIENCE))
    await cluster.until(
        lambda: len(server.taken) > had or asking.done(),
        1.0,
        f"{server.member.id} submits a command for a {body['type']}",
    )
    return asking


async def submitted(cluster: Cluster, server: Server, **body: Any) -> None:
    """Ask a server for something, and commit it."""
    asking = await submit(cluster, server, **body)
    await server.commit(server.taken[-1])
    await asking


async def ended(asking: Awaitable[dict[str, Any]]) -> Found:
    """What became of a client's request."""
    try:
        found = await asking
    except RPCError as error:
        return error.code
    return (found["value"], found["version"]) if "version" in found else DONE
