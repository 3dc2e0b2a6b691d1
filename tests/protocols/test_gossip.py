"""The gossip pages' claims about lost messages, and about catching up in `seq-kv`."""

import asyncio
from random import Random

import pytest

from autograder.maelstrom.stores import Sequential
from book.figures import run
from tests.protocols.search import every_run

NODES = ("n1", "n2", "n3")


def always_spreads(program, unreliable, **options):
    """Broadcast along a line, losing each subset of the first `unreliable` messages."""

    def trial(choose):
        delays, reads = [choose(([0], [])) for _ in range(unreliable)], []

        def lose(message, random):
            return delays.pop() if delays and {message.src, message.dest} <= set(NODES) else [0]

        async def scenario(cluster):
            for name in NODES:
                await cluster.start(f"broadcast/{program}", name, NODES, **options)
            line = {"n1": ["n2"], "n2": ["n1", "n3"], "n3": ["n2"]}
            for name in NODES:
                await cluster.call(name, {"type": "topology", "topology": line})
            with cluster.network.rule(lose):
                await cluster.call("n1", {"type": "broadcast", "message": 1})
                await asyncio.sleep(2)
            reads.extend([await cluster.call(name, {"type": "read"}) for name in NODES])

        run(scenario).must_pass()
        return all(read["messages"] == [1] for read in reads)

    return all(every_run(trial))


@pytest.mark.parametrize("variant", ["Push", "Pull", "PushAndPull"])
def test_gossip_repairs_losses(variant):
    assert always_spreads(f"rounds.py:{variant}", 4)


@pytest.mark.parametrize(
    ("program", "options"), [("flood.py:Once", {}), ("gathering.py:Batching", {"wait": 0.1})]
)
def test_flooding_needs_a_reliable_network(program, options):
    assert always_spreads(program, 0, **options)
    assert not always_spreads(program, 4, **options)


@pytest.mark.parametrize(("spares", "expected"), [("abc", True), ("aaa", False), ("aba", False)])
def test_only_a_new_value_always_catches_up(spares, expected):
    def trial(choose):
        store = Sequential(Random(0))
        store._draw = lambda oldest: choose(range(oldest, store._newest + 1))
        for count, spare in enumerate(spares):
            door = choose(("n1", "n2"))
            store.run(door, b"spare", lambda _, spare=spare: spare.encode(), 0)
            if int(store.run(door, b"total", lambda value: value, 0) or 0) != count:
                return False
            store.run(door, b"total", lambda _, count=count: b"%d" % (count + 1), 0)
        return True

    assert all(every_run(trial)) == expected
