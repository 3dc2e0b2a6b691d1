"""Searches over the fencing of `book/lease.md`. The lab's suite covers the lease itself."""

import asyncio
from typing import NamedTuple

import pytest

from autograder.testing import REPOSITORY, lock, rules
from book.figures import run
from labs.node import PreconditionFailed
from tests.protocols.detached import load, nodes
from tests.protocols.search import every_run, reachable

[DOCKS] = load("fencing.docks")
LEASE = {"$class": f"{REPOSITORY / 'solutions/lease/lease.py'}:Lease"}


@pytest.mark.parametrize("program", ["FencedDock", "WriteFencedDock", "LeasingDock"])
def test_only_a_token_on_every_request_prevents_lost_updates(program):
    """Each of the first four requests to the shelf is prompt, or outlasts one or two leases."""

    def trial(choose):
        delays, totals = [choose([0, 0.15, 0.3]) for _ in range(4)], []

        async def scenario(cluster):
            store, shelf = (
                lock.FakeStore(cluster),
                await cluster.start("fencing/docks.py:FencedShelf"),
            )
            options = {"shelf": shelf.id, "store": store.id, "clerk": {"$class": lock.CLERK}}
            docks = await cluster.clients(
                2, f"fencing/docks.py:{program}", lease=LEASE, seconds=0.1, **options
            )
            cluster.network.rule(
                lambda m, _: (delays.pop(),) if m.dest == shelf.id and delays else rules.PASS
            )
            await asyncio.gather(*(dock.invoke("add", 1) for dock in docks))
            totals.append(await docks[0].invoke("read"))

        run(scenario).must_pass()
        return totals == [2]

    assert all(every_run(trial)) == (program == "FencedDock")


class Yard(NamedTuple):
    """A shelf whose card is durable, and docks that each read the card and then add one pallet."""

    number: int = 0
    highest: int = 0
    saved: int = 0  # the highest token on disk
    added: int = 0  # acknowledged writes
    requests: frozenset = frozenset(DOCKS.FencedRead(token) for token in (1, 2, 3, 4))


def deliver(yard, request, saves_before):
    shelf = nodes(DOCKS.FencedShelf, ["shelf"])[0]["shelf"]
    shelf.number, shelf.highest = yard.number, yard.highest
    is_read, requests = isinstance(request, DOCKS.FencedRead), yard.requests - {request}
    try:
        (shelf.fenced_read if is_read else shelf.fenced_write)(request).send(None)
    except PreconditionFailed:
        return yard._replace(requests=requests)
    except StopIteration as reply:
        if is_read:
            requests |= {DOCKS.FencedWrite(reply.value.number + 1, request.token)}
    saved = shelf.highest if ("read" if is_read else "write") in saves_before else yard.saved
    return Yard(shelf.number, shelf.highest, saved, yard.added + (not is_read), requests)


@pytest.mark.parametrize("saves_before", [("read", "write"), ("write",), ()], ids=str)
def test_a_shelf_must_save_its_token_before_every_reply(saves_before):
    """Four successive holders' requests arrive in any order, with restarts at any moments."""

    def successors(yard):
        yield yard._replace(saved=yard.highest)  # a save in the background
        yield yard._replace(highest=yard.saved)  # a restart
        yield from (deliver(yard, request, saves_before) for request in yard.requests)

    outcomes = {(yard.number, yard.added) for yard in reachable(Yard(), successors)}
    assert (4, 4) in outcomes
    assert all(number == added for number, added in outcomes) == ("read" in saves_before)
