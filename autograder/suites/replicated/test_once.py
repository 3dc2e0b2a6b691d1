"""The second step: operations that are done exactly once, whichever server is asked again."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from itertools import count
from pathlib import Path
from typing import Any

from autograder.checkers import KeyValue
from autograder.cluster import Cluster
from autograder.cluster.client import Client
from autograder.points import points
from autograder.suites.exactly_once.appends import check_appends, unique
from autograder.suites.exactly_once.store import Clerk
from autograder.suites.replicated.group import Shop, start_group
from autograder.suites.replicated.stage import SOON, Entry, Server, start
from autograder.suites.replicated.test_groups import MAX_LOG, all_faults
from autograder.violation import assert_linearizable
from labs.node import RPCError

SERVER = "replicated/once.py:OnceServer"
CLERK = "replicated/once.py:OnceClerk"
CALLER = f"{Path(__file__).parent / 'apps' / 'callers.py'}:Caller"


async def ask(cluster: Cluster, server: Server, **request: Any) -> tuple[asyncio.Task[Any], Entry]:
    """Ask a server that leads, and wait until it has put the command into the log."""
    had = len(server.taken)
    client = Client(cluster, f"c{len(cluster.endpoints)}")
    cluster.attach(client.id, client.receive)
    asking = asyncio.ensure_future(client.call(server.member.id, request, 2 * SOON))
    what = f"{server.member.id} submits a command for {request}"
    await cluster.until(lambda: len(server.taken) > had, SOON, what)
    return asking, server.taken[had]


async def answer(cluster: Cluster, servers: list[Server], **request: Any) -> Any:
    """What the first server answers when all have committed the request."""
    asking, entry = await ask(cluster, servers[0], **request)
    for each in servers:
        await each.commit(entry)
    return await asking


def must_be(found: str, right: str, what: str) -> None:
    """What an operation gave must be this."""
    assert found == right, f"{what} gave {found!r}; right was {right!r}"


@points(3)
async def test_next_leader_knows_what_was_answered(cluster: Cluster) -> None:
    """An append that is sent again, to the next leader, is not done again, and has the same answer."""
    first, second = (await start(cluster, 2, program=SERVER)).servers
    both = [first, second]
    await first.lead()
    append = {"type": "append", "key": "x", "client": "ann"}
    found = await answer(cluster, both, **append, value="a", number=1)
    must_be(found["old"], "", "ann's append of 'a'")
    found = await answer(cluster, both, **append, value="a", number=1)
    must_be(found["old"], "", "a copy of ann's append of 'a'")
    get = {"type": "get", "key": "x", "client": "ann", "number": 2}
    must_be((await answer(cluster, both, **get))["value"], "a", "ann's get")
    with suppress(RPCError):  # an old copy, which need not be answered
        await answer(cluster, both, **append, value="a", number=1)
    found = await answer(cluster, both, **append, value="b", number=3)
    must_be(found["old"], "a", "ann's append of 'b'")
    with suppress(RPCError):
        await answer(cluster, both, **get)
    with suppress(RPCError):
        found = await answer(cluster, both, **append, value="a", number=1)
        must_be(found["old"], "", "a copy of ann's append of 'a', which came after that of 'b',")
    other = {"type": "append", "key": "x", "client": "bob"}
    found = await answer(cluster, both, **other, value="b", number=1)
    must_be(found["old"], "ab", "after old copies of what ann had asked for, bob's append of 'b'")
    await asyncio.sleep(60)  # a copy may come much later
    await first.follow(2)
    await second.lead(2, len(first.taken))
    again = await answer(cluster, both[::-1], **append, value="b", number=3)
    assert again["old"] == "a", (
        f"the copy was answered with {again['old']!r}, and the first with 'a'"
    )
    seen = await answer(cluster, both[::-1], type="get", key="x", client="cat", number=1)
    assert seen["value"] == "abb", f"x is {seen['value']!r} after appends of 'a', 'b' and 'b'"


@points(3)
async def test_snapshot_knows_what_was_answered(cluster: Cluster) -> None:
    """What a server must know of its clients is in the snapshot, too."""
    [server] = (await start(cluster, 1, program=SERVER, max_log=MAX_LOG)).servers
    await server.lead()
    await answer(cluster, [server], type="put", key="x", value="a", client="dan", number=1)
    append = {"type": "append", "key": "x", "client": "ann", "value": "b", "number": 1}
    await answer(cluster, [server], **append)
    n = 0
    while not server.snapshots:
        n += 1
        assert n < 100, "n1 takes no snapshot"
        await answer(cluster, [server], type="put", key="y", value=f"{n}", client="bob", number=n)
    await cluster.restart(server.member)
    await server.lead(2, server.applied or 0)
    again = await answer(cluster, [server], **append)
    assert again["old"] == "a", (
        f"the copy was answered with {again['old']!r}, and the first with 'a'"
    )
    seen = await answer(cluster, [server], type="get", key="x", client="cat", number=1)
    assert seen["value"] == "ab", (
        f"after a crash x is {seen['value']!r}, where 'b' was appended to 'a' once"
    )


@points(3)
async def test_clerks_of_a_restarted_process(cluster: Cluster) -> None:
    """A client process that is started again has new clerks: no server takes them for the old ones."""
    group = await start_group(cluster, 3, program=SERVER)
    [session] = await cluster.clients(1, CLERK, servers=group.names)
    clerk = Clerk(cluster, session)
    for n in range(3):
        await clerk.put("k", str(n), 10 * SOON)
        await clerk.must_append("k", "!", str(n), 10 * SOON)
        await cluster.restart(session.member)


@points(2)
async def test_given_up(cluster: Cluster) -> None:
    """An append that its caller has given up is done once or never; the next one is another."""
    group = await start_group(cluster, 3, program=SERVER)
    [session] = await cluster.clients(1, CALLER, servers=group.names)
    caller = Clerk(cluster, session)
    await caller.put("k", "a", 10 * SOON)
    with cluster.network.cut({*group.names}, {session.member.id}):
        await session.invoke("append_in_vain", "k", "b")
    await caller.must_append("k", "b", "ab", 10 * SOON)
    await caller.must_get("k", "abb", 10 * SOON)


@points(3)
async def test_each_append_is_done_once(cluster: Cluster) -> None:
    """While servers crash, lose each other and take snapshots, each append is done exactly once."""
    group = await start_group(cluster, 5, MAX_LOG, SERVER)
    sessions = await cluster.clients(5, CLERK, servers=group.names)
    clerks = [Clerk(cluster, session) for session in sessions]
    shop = Shop(group, [partial(append, clerk, count()) for clerk in clerks])
    cluster.network.unreliable()
    await shop.trade(all_faults(shop))
    check_appends(cluster.history, "x", await clerks[0].get("x"))
    assert_linearizable(cluster.history, KeyValue)
    shop.must_have_met_faults()


async def append(clerk: Clerk, numbers: Iterator[int]) -> None:
    """Append a value that nobody else appends, and look sometimes."""
    number = next(numbers)
    await clerk.append("x", unique(clerk.id, number))
    if number % 3 == 0:
        await clerk.get("x")
