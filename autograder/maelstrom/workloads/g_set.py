"""The grow-only set workload: every node must eventually have every element."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import Any

from autograder.checkers.eventual_set import judge_set
from autograder.checkers.finding import Judgement
from autograder.checkers.history import History
from autograder.maelstrom.interning import Interner
from autograder.maelstrom.rpc import EmptyReply, Reply, Rpc
from autograder.maelstrom.workload import Client, Request, Workload


class ReadOk(Reply, frozen=True):
    """The elements of the set."""

    value: list[int]


ADD = Rpc("add", EmptyReply, '{"type": "add_ok", "in_reply_to": 1}', "g-set")
READ = Rpc("read", ReadOk, '{"type": "read_ok", "in_reply_to": 2, "value": [1, 8]}', "g-set")


class GSet(Workload):
    """A `Workload` that adds the integers from 0, each at one node."""

    name = "g-set"
    reads = frozenset({"read"})

    def __init__(self) -> None:
        self._added = 0
        self._interner = Interner()

    def next(self, client: Client, random: Random) -> Request:
        if random.random() < 0.5:
            return Request("read")
        self._added += 1
        return Request("add", (self._added - 1,))

    async def perform(self, client: Client, request: Request) -> Any:
        if request.name == "read":
            return self._interner.intern((await client.ask(READ)).value)
        await client.ask(ADD, element=request.args[0])
        return None

    def last(self, client: Client) -> Sequence[Request]:
        return (Request("read"),)

    def judge(self, history: History, quiet: int) -> Judgement:
        return judge_set(history, quiet)
