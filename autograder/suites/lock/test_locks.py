"""Tests of mutual exclusion and progress, on a store without faults."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from autograder.base.wording import short
from autograder.suites.lock import requirements as req
from autograder.suites.lock.harness.clients import NAMES, Client
from autograder.suites.lock.harness.critical_sections import CriticalSections, start
from autograder.suites.support.stores.fake_store import FakeStore, ThrottlingStore
from autograder.testkit import Cluster, enforces, points, within

HOLDERS = 350
AWAITED = NAMES[-70:]  # locks for which one client waits at the same time


@points(4)
@enforces(2)
async def test_acquire_and_release(cluster: Cluster) -> None:
    """A free lock can be acquired, and a released lock can be acquired again."""
    sections = await start(cluster, ThrottlingStore(cluster), clients=2)
    one, two = sections.clients
    for client in (one, two, two, one):
        await sections.must_enter(client, "a")
        await sections.leave(client, "a")


@points(3)
@enforces(2)
async def test_one_client(cluster: Cluster) -> None:
    """A single client can acquire and release a lock repeatedly."""
    sections = await start(cluster, ThrottlingStore(cluster))
    [client] = sections.clients
    for _ in cluster.rounds(40):
        await sections.must_enter(client, "a")
        await sections.leave(client, "a")


@points(7)
@enforces(1)
async def test_many_clients(cluster: Cluster) -> None:
    """When ten clients compete for a lock, at most one holds it at a time."""
    sections = await start(cluster, ThrottlingStore(cluster), clients=10, processes=5)
    await sections.all_visit("a", seconds=0.5)


@points(4)
@enforces(1, 2)
async def test_nested(cluster: Cluster) -> None:
    """A client can hold two locks at once, and releasing one doesn't release the other.

    Four clients that take both locks in the same order all finish.
    """
    sections = await start(cluster, ThrottlingStore(cluster), clients=4)
    one, two = sections.clients[:2]
    await sections.must_enter(one, "a")
    await sections.must_enter(one, "b")
    entering = await sections.must_wait(two, "a", 0.5)
    await sections.leave(one, "b")
    await sections.still_waits(two, "a", entering, 0.5)
    await sections.leave(one, "a")
    await sections.must_get(two, "a", entering)
    await sections.leave(two, "a")
    both = (visit_both(sections, client) for client in sections.clients)
    await sections.must_finish("b", both, 2 * sections.timeout)


async def visit_both(sections: CriticalSections, client: Client) -> None:
    """Hold the locks "a" and "b" together, five times."""
    for _ in range(5):
        await sections.enter(client, "a")
        await sections.visit(client, "b")
        await sections.leave(client, "a")


@points(3)
@enforces(1)
@enforces(section="What must always hold")
async def test_the_store_says_who_holds_a_lock(cluster: Cluster) -> None:
    """The store's contents identify the holder: they differ for any two clients that hold the lock.

    Even two `Lock` objects of one task exclude each other.
    """
    store = ThrottlingStore(cluster)
    sections = await start(cluster, store, clients=HOLDERS)
    stored: dict[frozenset[tuple[str, str]], Client] = {}
    for client in sections.clients:
        await sections.must_enter(client, "a")
        other = stored.setdefault(store.contents(), client)
        if other is not client:
            raise req.STORES_ID.broken(
                f"the store held {short(dict(store.contents()))} both while {other.id} (in process "
                f"{other.member.id}) held the lock 'a' and while {client.id} (in {client.member.id}) "
                "did; expected the contents to identify the holder",
                involved=[other.id],
                at_fault=client.id,
                moment=cluster.history[-1].invoked,
                rejected=cluster.history[-1],
            )
        await sections.leave(client, "a")
        if len(stored) > HOLDERS - 100:  # a later object must not inherit the ID
            await client.invoke("discard", "a")
    with suppress(TimeoutError):
        await asyncio.wait_for(client.invoke("acquire_two_objects", "b"), 0.5)
        raise req.ONE_HOLDER.broken(
            f"one task of {client.id} acquired two Lock objects with the name 'b' without a release; "
            "expected the second object to wait",
            at_fault=client.id,
            rejected=cluster.history[-1],
        )


@points(3)
@enforces(1, 2)
async def test_names_are_independent(cluster: Cluster) -> None:
    """A held or awaited lock doesn't block locks with other names, however similar the names are."""
    store = ThrottlingStore(cluster)
    sections = await start(cluster, store, clients=3)
    one, two, three = sections.clients
    await sections.must_enter(one, "a")
    await sections.leave(one, "a")
    await sections.must_enter(one, "a")
    names = [*NAMES, *sorted({key for key, _ in store.contents()} - {"a", *NAMES})]
    for name in names:
        await sections.must_enter(two, name)
    entering = await sections.must_wait(three, "a", 0.5)
    for name in names:
        if name not in AWAITED:
            await sections.leave(two, name)
    await sections.must_enter(one, "b")  # in the process of the waiting client
    await sections.still_waits(three, "a", entering, 0.0)
    await sections.leave(one, "a")
    await sections.must_get(three, "a", entering)
    for name in AWAITED:
        await sections.must_wait(three, name, 0.001)
    await sections.must_enter(one, "c")


@points(1)
@enforces(2)
async def test_stores_are_independent(cluster: Cluster) -> None:
    """A held lock blocks a lock with the same name in its own store, but not in another."""
    sections = await start(cluster, ThrottlingStore(cluster), clients=3, processes=1)
    one, two, three = sections.clients
    await two.invoke("switch_store", FakeStore(cluster, id="store2").id)
    await sections.must_enter(one, "a")
    await sections.must_wait(three, "a", 0.1)
    with req.INDEPENDENT_STORES.checking(at_fault=two.id):
        what = f"{two.id} acquires the free lock 'a' in store2, while {one.id} holds 'a' in store"
        await within(sections.timeout, two.invoke("acquire", "a"), what)
