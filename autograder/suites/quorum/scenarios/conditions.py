"""The conditions under which a clerk must keep every rule: its history, its load, faults and values.

`run_cases` runs one operation under a value of each dimension at a time, and the monitor checks it.
Only a clerk that several tasks share has a load or canceled operations, which are hardening.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from functools import partial
from itertools import cycle, product
from typing import NamedTuple

from autograder.suites.quorum.harness.fakes import EMPTY, Entry
from autograder.suites.quorum.harness.store import (
    FAST,
    MAX_RETRY_INTERVAL,
    RECOVERY_LIMIT,
    Clerk,
    Pending,
    Sizes,
    Store,
)
from autograder.testkit import cases, pairwise, rules

OWN = "own"  # the value of the clerk's earlier and concurrent puts
DAY = 86_400  # seconds
_RETRIES = 0.6  # seconds without a quorum, in which most clerks resend a request
_TASKS = 4  # that share the clerk


class Case(NamedTuple):
    """One run of an operation.

    Attributes:
        key: A key that no other case uses.
        ids: The replicas, in an order that varies from case to case.
        clerk: The task that runs the operation.
        others: Any other tasks that share its clerk. The first one's operations can be canceled.
    """

    store: Store
    key: str
    ids: list[str]
    clerk: Clerk
    others: list[Clerk]


def new_case(store: Store, tasks: Sequence[Clerk]) -> Case:
    """Return a case with a new key, for one plain clerk or for the tasks of `add_shared_clerk`."""
    number = len(store.cluster.history)
    ids = (2 * store.ids)[number % store.size.n :][: store.size.n]
    *others, clerk = tasks
    return Case(store, f"k{number}", ids, clerk, others)


async def add_shared_clerk(store: Store) -> list[Clerk]:
    """Start a clerk that several tasks share, and return the tasks."""
    return await store.add_tasks(_TASKS)


# ---- history: what the clerk has been through ----------------------------------------------------

History = Callable[[Case], Awaitable[None]]


async def _nothing(case: Case) -> None:
    pass


async def _put_and_get(case: Case) -> None:
    await case.clerk.put(case.key, OWN)
    await case.clerk.get(case.key)


async def _find_missing(case: Case) -> None:
    await case.clerk.get(case.key)


async def _outage(case: Case) -> None:
    with case.store.only([]):
        put = case.clerk.begin("put", case.key, OWN)
        await asyncio.sleep(MAX_RETRY_INTERVAL + FAST)
    with case.store.only(case.ids[: max(case.store.size.r, case.store.size.w)]):
        await put.result()


async def _cancel_put_and_get(case: Case) -> None:
    """Cancel a put and then a get, each while it lacks one reply for a quorum."""
    store, (_, r, w) = case.store, case.store.size
    for type, few, name, args in (("store", w - 1, "put", [OWN]), ("query", r - 1, "get", [])):
        with store.only(case.ids[:few], type):
            operation = case.others[0].begin(name, case.key, *args)
            await asyncio.sleep(FAST)
            await operation.cancel()


async def _clock_jumps_back(case: Case) -> None:
    await case.clerk.put(case.key, OWN)
    case.store.cluster.jump_wall_clock(case.clerk.member, -DAY)


HISTORIES: dict[str, History] = {
    "": _nothing,
    "after the clerk has put and read the key": _put_and_get,
    "after the clerk has found the key missing": _find_missing,
    "after the wall clock jumped back": _clock_jumps_back,
    "after an outage": _outage,
}
_SHARED_HISTORIES = HISTORIES | {"after a canceled put and get": _cancel_put_and_get}


# ---- values: an older and a newer entry of other writers, given the key's highest so far ---------

Update = Callable[[Entry], tuple[Entry, Entry]]


def _update(old: str, new: str, last: Entry, *, step: int = 1) -> tuple[Entry, Entry]:
    counter = max(last.timestamp[0] + 1, 9)  # as strings, 9 and 10 sort the other way
    return Entry((counter, "writer-q"), old), Entry((counter + step, "writer-p"), new)


def _tie(last: Entry) -> tuple[Entry, Entry]:
    old = Entry((1, "writer-p"), "old") if last == EMPTY else last
    counter, tag = old.timestamp
    return old, Entry((counter, f"{tag}z"), "new")


UPDATES: dict[str, Update] = {
    "another writer has replaced the value": partial(_update, "old", "new"),
    "another writer has put the same value again": partial(_update, "same", "same"),
    "another writer has made many puts": partial(_update, "old", "new", step=1_000),
    "another writer has used the same counter": _tie,
}


class Spread(NamedTuple):
    """The number of replicas that have the newer entry, and the position of the read quorum's first."""

    holders: int
    first_reader: int


# ---- load: what else the clerk is doing ----------------------------------------------------------

# A load starts before the other writers do, and returns its second half. That half runs once the
# operation has begun, and returns the other operations that must finish.
SecondHalf = Callable[[], Awaitable[list[Pending]]]
Load = Callable[[Case], Awaitable[SecondHalf]]


async def _alone(case: Case) -> SecondHalf:
    async def nothing() -> list[Pending]:
        return []

    return nothing


async def _behind(name: str, case: Case, *, cancel: bool = False) -> SecondHalf:
    """Keep an earlier operation on the key waiting for replies that are then out of date."""
    args, reply = ((), "query_ok") if name == "get" else ((OWN,), "store_ok")
    with case.store.cluster.network.hold(lambda message: message.type == reply) as replies:
        earlier = case.others[0].begin(name, case.key, *args)
        await asyncio.sleep(FAST)

    async def release() -> list[Pending]:
        await asyncio.sleep(0.0001)
        if cancel:
            await earlier.cancel()
        replies.release()
        return [] if cancel else [earlier]

    return release


async def _among_other_keys(case: Case) -> SecondHalf:
    canceled, getter, putter = case.others

    async def begin() -> list[Pending]:
        others = [getter.begin("get", f"{case.key}a"), putter.begin("put", f"{case.key}b", OWN)]
        await canceled.begin("get", f"{case.key}c").cancel()
        return others

    return begin


LOADS: dict[str, Load] = {
    "": _alone,
    "an earlier get of the key is running": partial(_behind, "get"),
    "an earlier put of the key is running": partial(_behind, "put"),
    "an earlier get of the key is canceled": partial(_behind, "get", cancel=True),
    "other keys are in use": _among_other_keys,
}


# ---- faults: each lasts for the block and somewhat longer, and leaves the given read quorum -------

Fault = Callable[[Case, list[str]], AbstractAsyncContextManager[None]]


@asynccontextmanager
async def _bare_quorums(order: int, case: Case, readers: list[str]) -> AsyncIterator[None]:
    store = case.store
    with store.only(case.ids[-store.size.w :], "store"), store.slow(readers[::order][:1]):
        yield
        await asyncio.sleep(FAST)


@asynccontextmanager
async def _one_too_few(case: Case, readers: list[str]) -> AsyncIterator[None]:
    store = case.store
    with store.only(case.ids[: store.size.w - 1], "store"):
        with store.only(readers[1:], "query"):
            yield
            await asyncio.sleep(_RETRIES)
        await asyncio.sleep(_RETRIES)


@asynccontextmanager
async def _replies_are_lost(case: Case, readers: list[str]) -> AsyncIterator[None]:
    with case.store.cluster.network.rule(
        lambda message, random: rules.LOST if message.type == "store_ok" else rules.PASS,
        what="acknowledgments are lost",
    ):
        yield
        await asyncio.sleep(_RETRIES)


@asynccontextmanager
async def _replies_arrive_together(case: Case, readers: list[str]) -> AsyncIterator[None]:
    cluster = case.store.cluster
    with cluster.network.hold(lambda message: message.type == "store_ok") as replies:
        yield
        await asyncio.sleep(FAST)
    replies.release()


FAULTS: dict[str, Fault] = {
    "the newest reply arrives last": partial(_bare_quorums, 1),
    "the newest reply arrives early": partial(_bare_quorums, -1),
    "each request first reaches one replica too few": _one_too_few,
    "the first acknowledgments are lost": _replies_are_lost,
    "all acknowledgments arrive at once": _replies_arrive_together,
}


async def run_cases(
    store: Store,
    tasks: Sequence[Clerk],
    sizes: Mapping[str, Sizes],
    spreads: Mapping[str, Callable[[Sizes], Spread]],
    calls: Mapping[str, Callable[[Entry], tuple[str, ...]]],
    rule: int,
) -> None:
    """Run an operation under every pair of conditions, and check `rule` and rule 3.

    The cases take turns with the combinations of `sizes`, `spreads` and `calls`.

    Args:
        store: A store with fake replicas.
        tasks: One plain clerk, or the tasks of `add_shared_clerk`.
        sizes: The variants of the test, which divide the cases among themselves.
        spreads: The ways in which the newer entry is spread over the replicas.
        calls: Functions from that entry to the operation's name and its arguments after the key.
        rule: The rule that the test enforces.
    """
    is_shared = len(tasks) > 1
    histories = _SHARED_HISTORIES if is_shared else HISTORIES
    loads: dict[str, Load] = LOADS if is_shared else {"": _alone}
    rows = pairwise(histories, UPDATES, loads, FAULTS).items()
    rotation = cycle(product(spreads.items(), calls.items(), sizes.values()))
    own = {
        "; ".join(filter(None, (label, where, what))): (*row, spread, call)
        for (label, row), ((where, spread), (what, call), size) in zip(rows, rotation, strict=False)
        if size == store.size
    }
    for history, update, load, fault, spread, call in cases(store.cluster, own):
        case = new_case(store, tasks)
        holders, first_reader = spread(store.size)
        readers = case.ids[first_reader:][: store.size.r]
        await history(case)
        meanwhile = await load(case)
        old, new = update(max(store.monitor.entries(case.key), default=EMPTY))
        store.seed(case.key, {id: new if n < holders else old for n, id in enumerate(case.ids)})
        name, *args = call(new)
        with store.only(readers, "query"):
            async with fault(case, readers):
                operation = case.clerk.begin(name, case.key, *args)
                others = await meanwhile()
            for each in (operation, *others):
                await each.result(len(tasks) * RECOVERY_LIMIT)
        store.check_messages(rule, key=case.key)
