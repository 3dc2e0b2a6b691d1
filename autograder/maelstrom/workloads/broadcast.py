"""The broadcast workload: every node must eventually know every message."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from random import Random
from typing import Any

from autograder.checkers.eventual_set import judge_set
from autograder.checkers.finding import Judgement
from autograder.checkers.history import History
from autograder.maelstrom.interning import Interner
from autograder.maelstrom.load_config import MIN_SETUP_TIMEOUT, Load
from autograder.maelstrom.rpc import EmptyReply, Reply, Rpc
from autograder.maelstrom.topology import TOPOLOGIES
from autograder.maelstrom.workload import Client, Request, Workload


class ReadOk(Reply, frozen=True):
    """The messages that the node knows."""

    messages: list[int]


TOPOLOGY = Rpc("topology", EmptyReply, '{"type": "topology_ok", "in_reply_to": 1}', "broadcast")
BROADCAST = Rpc("broadcast", EmptyReply, '{"type": "broadcast_ok", "in_reply_to": 2}', "broadcast")
READ = Rpc("read", ReadOk, '{"type": "read_ok", "in_reply_to": 3, "messages": [1, 8]}', "broadcast")


class Broadcast(Workload):
    """A `Workload` that broadcasts the integers from 0, each through one node."""

    name = "broadcast"
    reads = frozenset({"read"})

    def __init__(self) -> None:
        self._sent = 0
        self._interner = Interner()

    async def prepare(self, clients: Sequence[Client], load: Load) -> None:
        topology = TOPOLOGIES[load.topology]([client.node for client in clients])
        timeout = max(load.timeout, MIN_SETUP_TIMEOUT)  # a program may still be loading its modules
        await asyncio.gather(
            *(client.ask(TOPOLOGY, timeout=timeout, topology=topology) for client in clients)
        )

    def next(self, client: Client, random: Random) -> Request:
        if random.random() < 0.5:
            return Request("read")
        self._sent += 1
        return Request("broadcast", (self._sent - 1,))

    async def perform(self, client: Client, request: Request) -> Any:
        if request.name == "read":
            return self._interner.intern((await client.ask(READ)).messages)
        await client.ask(BROADCAST, message=request.args[0])
        return None

    def last(self, client: Client) -> Sequence[Request]:
        return (Request("read"),)

    def judge(self, history: History, quiet: int) -> Judgement:
        return judge_set(history, quiet, add="broadcast", what="message")
