"""Tests of mutual exclusion and progress, on a store without faults."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress

from autograder.base.wording import short
from autograder.suites.lock import requirements as req
from autograder.suites.lock.harness.clients import SIMILAR_NAMES, Client
from autograder.suites.lock.harness.critical_sections import CriticalSections, start
from autograder.suites.support.stores.fake_store import FakeStore, ThrottlingStore
from autograder.testkit import Cluster, Requirement, enforces, hardening, points, within

MANY_OBJECTS = 350
AWAITED = SIMILAR_NAMES[-70:]  # locks for which one client waits at the same time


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


@points(8)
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
    """The store's contents identify the holder, whether two clients share a process or not."""
    store = ThrottlingStore(cluster)
    await check_stored_ids(await start(cluster, store, clients=4), store, req.STORES_ID)


async def check_stored_ids(
    sections: CriticalSections, store: FakeStore, requirement: Requirement, discarded: int = 0
) -> None:
    """Let each client hold the lock once, and check that no two leave the same contents in the store.

    The last `discarded` clients then drop their objects, whose IDs no later object may inherit.
    """
    history = sections.cluster.history
    stored: dict[frozenset[tuple[str, str]], Client] = {}
    for client in sections.clients:
        await sections.must_enter(client, "a")
        other = stored.setdefault(store.contents(), client)
        if other is not client:
            raise requirement.broken(
                f"the store held {short(dict(store.contents()))} both while {other.id} (in process "
                f"{other.member.id}) held the lock 'a' and while {client.id} (in {client.member.id}) "
                "did; expected the contents to identify the holder",
                involved=[other.id],
                at_fault=client.id,
                moment=history[-1].invoked,
                rejected=history[-1],
            )
        await sections.leave(client, "a")
        if len(stored) > len(sections.clients) - discarded:
            await client.invoke("discard", "a")


@points(3)
@enforces(1, 2)
async def test_names_are_independent(cluster: Cluster) -> None:
    """A held or awaited lock doesn't block locks with other names."""
    sections = await start(cluster, ThrottlingStore(cluster), clients=3)
    one, two, three = sections.clients
    await sections.must_enter(one, "a")
    await enter_others(sections, two, ["b"], req.INDEPENDENT_NAMES)
    entering = await sections.must_wait(three, "a", 0.5)
    await sections.leave(two, "b")
    # This client is in the process of the waiting one.
    await enter_others(sections, one, ["b", "c"], req.INDEPENDENT_NAMES)
    await sections.still_waits(three, "a", entering, 0.0)
    await sections.leave(one, "a")
    await sections.must_get(three, "a", entering)


async def enter_others(
    sections: CriticalSections, client: Client, names: Sequence[str], requirement: Requirement
) -> None:
    """Acquire free locks while locks with other names are held."""
    for name in names:
        what = f"{client.id} acquires the lock {short(name)}, which no client holds"
        with requirement.checking():
            await within(sections.timeout, sections.enter(client, name), what)


@hardening(1)
@enforces(1, 2)
async def test_similar_names(cluster: Cluster) -> None:
    """Locks don't block each other, however similar their names are and however many are awaited."""
    store = ThrottlingStore(cluster)
    sections = await start(cluster, store, clients=3)
    one, two, three = sections.clients
    await sections.must_enter(one, "a")
    await sections.leave(one, "a")
    await sections.must_enter(one, "a")
    keys = {key for key, _ in store.contents()}
    names = [*SIMILAR_NAMES, *sorted(keys - {"a", *SIMILAR_NAMES})]
    await enter_others(sections, two, names, req.SIMILAR_NAMES)
    entering = await sections.must_wait(three, "a", 0.5)
    for name in names:
        if name not in AWAITED:
            await sections.leave(two, name)
    await sections.leave(one, "a")
    await sections.must_get(three, "a", entering)
    for name in AWAITED:
        await sections.must_wait(three, name, 0.001)
    await enter_others(sections, one, ["c"], req.SIMILAR_NAMES)


@hardening(1)
@enforces(1)
async def test_many_objects(cluster: Cluster) -> None:
    """Hundreds of `Lock` objects have distinct IDs, and even two of one task exclude each other.

    A lock stays held if its holder discards the object.
    """
    store = ThrottlingStore(cluster)
    sections = await start(cluster, store, clients=MANY_OBJECTS)
    await check_stored_ids(sections, store, req.MANY_IDS, discarded=100)
    one, two, three = sections.clients[:3]
    await sections.must_enter(one, "b")
    await one.invoke("forget", "b")
    await sections.must_wait(two, "b", 1.0)
    with suppress(TimeoutError):
        await asyncio.wait_for(three.invoke("acquire_two_objects", "c"), 0.5)
        raise req.ONE_HOLDER.broken(
            f"one task of {three.id} acquired two Lock objects with the name 'c' without a release; "
            "expected the second object to wait",
            at_fault=three.id,
            rejected=cluster.history[-1],
        )
