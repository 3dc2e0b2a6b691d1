"""One microsecond decides nothing: operations keep their true order, and timers fire late."""

import asyncio
from itertools import combinations
from random import Random

import pytest

from autograder.checkers import Operation, Register, check
from autograder.cluster.history import OrderedHistory
from autograder.testing import Verdict, assert_linearizable
from tests.helpers import run_on, write_root

PROGRAMS = """
import asyncio, time
from labs.node import Node

class Forgetful:
    def __init__(self, node): pass
    async def write(self, value): pass
    async def read(self): pass
    async def now(self): return asyncio.get_running_loop().now

class Napper(Node):
    async def count_punctual_sleeps(self, seconds):
        count = 0
        for now in (asyncio.get_running_loop().time, time.monotonic, time.time):
            for _ in range(100):
                other = self.spawn(asyncio.sleep(seconds - 5e-6))  # its step may begin on time
                since = now()
                await asyncio.sleep(seconds)
                count += not now() - since > seconds
                await other
            since = now()
            time.sleep(seconds)
            count += not now() - since > seconds
        return count
"""
HOSTS = ("process", "virtual"), ("inline", "virtual"), ("process", "wall"), ("thread", "wall")


@pytest.fixture
def root(tmp_path):
    return write_root(tmp_path, {"lab/programs.py": PROGRAMS})


@pytest.mark.parametrize(("host", "clock"), HOSTS)
def test_a_read_right_after_another_clients_write_must_see_it(root, host, clock):
    async def test(cluster):
        writer, reader = await cluster.clients(2, "lab/programs.py:Forgetful")
        await writer.invoke("write", "new")
        await reader.invoke("read")
        assert_linearizable(cluster.history, Register)

    outcome = run_on(root, test, host=host, clock=clock)
    assert outcome.verdict is Verdict.FAIL
    assert "right after" in outcome.seen or clock == "wall"


def test_operations_that_begin_together_stay_concurrent(root):
    async def test(cluster):
        writer, reader = await cluster.clients(2, "lab/programs.py:Forgetful")
        await reader.invoke("read")
        await asyncio.gather(writer.invoke("write", "new"), reader.invoke("read"))
        assert_linearizable(cluster.history, Register)

    assert [run_on(root, test, seed, "inline").seen for seed in range(20)] == [""] * 20


def test_no_client_acts_before_its_recorded_invocation(root):
    async def keep_asking(client):
        for _ in range(5):
            assert await client.invoke("now") >= client.last.invoked

    async def test(cluster):  # the responses of one process share a microsecond
        clients = await cluster.clients(40, "lab/programs.py:Forgetful", processes=1)
        await asyncio.gather(*map(keep_asking, clients))

    assert run_on(root, test, host="inline").seen == ""


def test_equal_times_from_outside_stay_concurrent():
    history = Operation("ann", "write", (1,), 0, 5), Operation("bob", "read", (), 5, 9)
    assert check(history, Register).verdict is Verdict.PASS


@pytest.mark.parametrize("seed", range(20))
def test_recorded_times_give_exactly_the_order_of_the_calls(seed):
    random, history, now = Random(seed), OrderedHistory(), 0
    pending, preceding = {}, []  # for each operation, those that had returned when it began
    for _ in range(200):
        now += random.choice((0, 0, 0, 0, 1, 50))
        client = random.choice("abc")
        if client in pending:
            history.end(pending.pop(client), now)
        else:
            preceding.append({*range(len(history))} - {*pending.values()})
            pending[client] = history.begin(client, "read", (), now)
    for (n, first), (m, second) in combinations(enumerate(history), 2):
        is_earlier = first.returned is not None and first.returned < second.invoked
        assert is_earlier == (n in preceding[m])
        assert second.returned is None or second.returned >= first.invoked


@pytest.mark.parametrize("host", ["process", "inline"])
def test_a_sleep_lasts_longer_than_asked_by_every_clock(root, host):
    async def test(cluster):
        napper = await cluster.start("lab/programs.py:Napper")
        assert await cluster.ask(napper, "count_punctual_sleeps", 0.25) == 0

    assert run_on(root, test, host=host).seen == ""
