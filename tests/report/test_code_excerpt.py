"""The lines of the student's code that a failure report quotes."""

import asyncio

import pytest

from autograder.failure import Kind
from autograder.report.states.failed_run import quote_code
from autograder.report.wrapping import wrap
from autograder.testing import Requirement, run_test

WRONG = Requirement(None, Kind.SAFETY, "The balance is right.", "the balance")
SLOW = Requirement(None, Kind.PROGRESS, "The call returns.")
SOURCE = """\
import asyncio
from labs.node import Node

class Account:
    def __init__(self, node=None):
        self.balance = 0

    async def add(self, amount):
        if amount < 0:
            self.balance = amount
        else:
            self.balance += amount

    async def poll(self):
        async with asyncio.timeout(60):
            for _ in range(3):
                await asyncio.sleep(0.5)
            await asyncio.Event().wait()

    async def save(self):
        file = self.disk.open("balance", "ab")
        file.write(b"0")
        file.write(b"1")

class Server(Account, Node):
    async def outer(self):
        await self.inner()
        self.balance = 9

    async def inner(self):
        future = asyncio.Future()
        asyncio.get_running_loop().call_later(1, future.set_exception, KeyError())
        try:
            await future
        except KeyError:
            return

    async def wrap(self):
        self.pair = [
            self.balance,
        ]

    async def catch(self):
        try:
            raise KeyError("  # kept")  # dropped
        except OSError:
            pass
        except KeyError:
            pass

    async def read(self):
        return self.balance
"""


@pytest.fixture(params=["inline", "process"])
def excerpt(request, tmp_path):
    (tmp_path / "app").mkdir()
    (tmp_path / "app/bank.py").write_text(SOURCE)
    return lambda test: quote_code(run_test(test, tmp_path, host=request.param, states=True))


def adding(*amounts, **facts):
    async def test(cluster):
        node = await cluster.start("app/bank.py:Server")
        for amount in amounts:
            await asyncio.sleep(1)
            await cluster.ask(node, "add", amount)
        raise WRONG.broken("wrong", **facts)

    return test


def test_the_last_step_is_followed_by_the_newest_branch(excerpt):
    assert excerpt(adding(5, -2, 1, 1)).splitlines()[:8] == [
        "at 4.000 s, n1 ran add in app/bank.py:",
        "   9| if amount < 0:",
        "  12|     self.balance += amount",
        "      -> balance = 0 (was -1)",
        "at 2.000 s, n1 ran add in app/bank.py:",
        "   9| if amount < 0:",
        "  10|     self.balance = amount",
        "      -> balance = -2 (was 5)",
    ]


def test_code_that_ran_after_the_mistake_is_omitted(excerpt):
    text = excerpt(adding(5, -2, moment=1_500_000))
    assert "12|" in text
    assert "10|" not in text


def test_a_stall_shows_the_expired_timers_and_the_waiting_line(excerpt):
    async def test(cluster):
        node = await cluster.start("app/bank.py:Server")
        await asyncio.wait([asyncio.ensure_future(cluster.ask(node, "poll"))], timeout=5)
        raise SLOW.broken("stuck")

    text = excerpt(test)
    assert "sleep(0.5)\n      -> its timer of 0.5 s expired 3 times" in text
    assert ".wait()\n      -> a task was waiting here when the test ended" in text
    assert "60 s" not in text


def test_a_disk_operation_does_not_split_a_call(excerpt):
    async def test(cluster):
        await cluster.ask(await cluster.start("app/bank.py:Server"), "save")
        raise WRONG.broken("wrong")

    text = excerpt(test)
    assert text.count("ran save") == 1
    assert [row[:5] for row in text.splitlines()[1:4]] == ["  21|", "  22|", "  23|"]


@pytest.mark.parametrize(("at_fault", "shown"), [("c1", ["c1"]), ("", ["c30", "c1"])])
def test_the_clients_of_one_process_are_told_apart(excerpt, at_fault, shown):
    async def test(cluster):
        clients = await cluster.clients(30, "app/bank.py:Account")
        await clients[0].invoke("add", 1)
        await clients[-1].invoke("add", -1)
        raise WRONG.broken("wrong", at_fault=at_fault)

    assert [row.split()[3] for row in excerpt(test).splitlines() if " ran " in row] == shown


def test_a_caller_continues_after_its_callee_has_caught_an_exception(excerpt):
    async def test(cluster):
        await cluster.ask(await cluster.start("app/bank.py:Server"), "outer")
        raise WRONG.broken("wrong")

    assert "await self.inner()\n  28| self.balance = 9" in excerpt(test)


def test_a_statement_of_several_lines_stays_in_order(excerpt):
    async def test(cluster):
        await cluster.ask(await cluster.start("app/bank.py:Server"), "wrap")
        raise WRONG.broken("wrong")

    assert excerpt(test).splitlines()[1].endswith("| self.pair = [")


def test_comments_skipped_clauses_and_the_tests_probes_take_no_room(excerpt):
    async def test(cluster):
        node = await cluster.start("app/bank.py:Server")
        await cluster.ask(node, "catch")
        await cluster.ask(node, "read")
        raise WRONG.broken("wrong")

    rows = [row[5:].strip() for row in excerpt(test).splitlines()[1:4]]
    assert rows == ['raise KeyError("  # kept")', "except KeyError:", "pass"]


def test_code_that_ran_after_the_contradicting_operations_is_omitted(excerpt):
    async def test(cluster):
        [client] = await cluster.clients(1, "app/bank.py:Account")
        await client.invoke("add", 1)
        await asyncio.sleep(1)
        await client.invoke("add", -1)
        raise WRONG.broken("wrong", [cluster.history[0]])

    assert excerpt(test).startswith("at 0.000 s")


def test_a_traceback_needs_no_excerpt(excerpt):
    assert excerpt(adding("text")) == ""


def test_a_wrapped_line_stays_to_the_right_of_its_number():
    assert wrap("  12|     total = first_amount + second_amount", 40).splitlines() == [
        "  12|     total = first_amount +",
        "            second_amount",
    ]
