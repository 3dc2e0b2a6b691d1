"""A small program with a mistake, whose run has every kind of link."""

import asyncio

from autograder.base.failure import Kind
from autograder.base.verdict import TestVerdict
from autograder.report.diagram_files import failure_scene
from autograder.testing import Requirement, run_test

WRONG = Requirement(None, Kind.SAFETY, "The total is right.", "the total")
SOURCE = """\
import asyncio; from dataclasses import dataclass
from labs.node import Message, Node, Request, handler

@dataclass(frozen=True)
class Total(Message):
    total: int

@dataclass(frozen=True)
class Add(Request[Total]):
    amount: int

class Store(Node):
    def __init__(self):
        self.total = 0
        self.requests = 0
        self.by_amount = {}
        if "total" in self.disk.names():
            saved = self.disk.open("total", "rb").read()
            self.total = int(saved)

    @property
    def doubled(self):
        return 2 * self.total

    @handler
    async def add(self, request: Add) -> Total:
        self.requests += 1
        if request.amount < 0:
            self.total = 0  # never runs
        self.by_amount[request.amount] = self.total
        self.total += request.amount
        if request.amount:
            self.save()
        return Total(self.total)

    def save(self):
        with self.disk.open("total", "wb") as file:
            file.write(b"%d" % self.total)
            file.fsync()

class Client:
    def __init__(self, node):
        self.node = node

    async def add(self, amount):
        reply = await asyncio.wait_for(self.node.call("n1", Add(amount)), 9)
        return reply.total

    async def shout(self, text):
        self.node.send("nobody", Total(len(text)))

class Worker(Node):
    def __init__(self):
        self.jobs = asyncio.Queue()

    async def main(self):
        self.take(await self.jobs.get())

    def take(self, job):
        self.job = job

    async def submit(self):
        await asyncio.sleep(0.1)
        self.jobs.put_nowait(1)
"""


def line_of(text):
    [number] = (n for n, each in enumerate(SOURCE.splitlines(), 1) if text in each)
    return number


async def restarts(cluster):
    store = await cluster.start("app/relay.py:Store")
    [client] = await cluster.clients(1, "app/relay.py:Client")
    await client.invoke("shout", "<img src=x onerror=hacked(1)>")
    for amount in (3, 4):
        await client.invoke("add", amount)
    await cluster.restart(store)
    await asyncio.sleep(1)
    await client.invoke("add", 0)
    raise WRONG.broken("the total is 7", rejected=cluster.history[3])


def run(root, test=restarts, host="inline"):
    (root / "app").mkdir(exist_ok=True)
    (root / "app/relay.py").write_text(SOURCE)
    return run_test(test, root, host=host, states=True)


def scene_of(outcome):
    verdict = TestVerdict("test_relay", 0, 1, outcome.verdict, "", outcome.seen, 1, "pytest", 0, 0)
    return failure_scene(verdict, outcome)
