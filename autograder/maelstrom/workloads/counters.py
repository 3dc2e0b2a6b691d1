"""The counter workloads: g-counter, which only grows, and pn-counter, which can also shrink."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import Any

from autograder.checkers.eventual_counter import judge_counter
from autograder.checkers.finding import Judgement
from autograder.checkers.history import History
from autograder.maelstrom.rpc import EmptyReply, Reply, Rpc
from autograder.maelstrom.workload import Client, Request, Workload

_MAX_DELTA = 4
_MIN_DELTA = -5


class ReadOk(Reply, frozen=True):
    """The value of the counter."""

    value: int


ADD = Rpc("add", EmptyReply, '{"type": "add_ok", "in_reply_to": 1}', "counters")
READ = Rpc("read", ReadOk, '{"type": "read_ok", "in_reply_to": 2, "value": 17}', "counters")


class Counter(Workload):
    """A `Workload` in which half of the operations add a number from `least` to 4."""

    name = ""
    reads = frozenset({"read"})
    least = 0

    def next(self, client: Client, random: Random) -> Request:
        if random.random() < 0.5:
            return Request("read")
        return Request("add", (random.randint(self.least, _MAX_DELTA),))

    async def perform(self, client: Client, request: Request) -> Any:
        if request.name == "read":
            return (await client.ask(READ)).value
        await client.ask(ADD, delta=request.args[0])
        return None

    def last(self, client: Client) -> Sequence[Request]:
        return (Request("read"),)

    def judge(self, history: History, quiet: int) -> Judgement:
        return judge_counter(history, quiet)


class GCounter(Counter):
    """A `Workload` that reads and increments a grow-only counter."""

    name = "g-counter"


class PNCounter(Counter):
    """A `Workload` that reads, increments and decrements a counter."""

    name = "pn-counter"
    least = _MIN_DELTA
