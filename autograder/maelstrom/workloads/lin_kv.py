"""The lin-kv workload: reads, writes and compare-and-sets that must be linearizable per key."""

from __future__ import annotations

from dataclasses import replace
from random import Random
from typing import Any

from autograder.checkers import check
from autograder.checkers.fast_paths import chains
from autograder.checkers.finding import Judgement
from autograder.checkers.history import History, Operation
from autograder.checkers.model import REFUSED, Outcome, State
from autograder.checkers.models import cas_store
from autograder.maelstrom.rpc import EmptyReply, Reply, Rpc
from autograder.maelstrom.workload import Client, Request, Workload
from labs.node.errors import KeyDoesNotExist

VALUES = 5  # 0 to 4
_CLIENTS_PER_KEY = 10
_OPERATIONS_PER_KEY = 60  # few enough to keep the linearizability search cheap
_FIRST_WRITE_BY = 4  # operations; until a write, a correct store rejects every request


class ReadOk(Reply, frozen=True):
    """The value of the key. Maelstrom also accepts null for a missing key."""

    value: int | None


READ = Rpc("read", ReadOk, '{"type": "read_ok", "in_reply_to": 1, "value": 3}', "lin-kv")
WRITE = Rpc("write", EmptyReply, '{"type": "write_ok", "in_reply_to": 2}', "lin-kv")
CAS = Rpc("cas", EmptyReply, '{"type": "cas_ok", "in_reply_to": 3}', "lin-kv")


def _apply(state: State, operation: Operation) -> Outcome:
    """Apply an operation as `CasStore` does, but accept any rejection of a `cas` on a missing key.

    Maelstrom does not distinguish error 20 (key does not exist) from 22 (precondition failed) there.
    """
    missing = operation.name == "cas" and state is None
    return (state, REFUSED) if missing else cas_store.apply(state, operation)


# A model with another `apply` drops its shortcuts unless they are passed again. These remain valid.
STORE = replace(
    cas_store.CasStore,
    apply=_apply,
    noticed=cas_store._observable_writes,
    leads=cas_store._can_lead_to,
    decide=lambda part, initial: chains.decide(part, initial, cas_store._effect),
)


class LinKV(Workload):
    """A `Workload` with 1/2 reads, 1/6 writes and 1/3 compare-and-sets."""

    name = "lin-kv"
    reads = frozenset({"read"})

    def __init__(self) -> None:
        self._clients = 0
        self._keys = 0
        self._names: list[str] = []  # of the first operations
        # For each group of clients: its key, and the number of operations left for that key.
        self._left: dict[int, list[int]] = {}

    def next(self, client: Client, random: Random) -> Request:
        request = self._draw(self._key(client), random)
        if len(self._names) < _FIRST_WRITE_BY:
            self._names.append(request.name)
            if len(self._names) == _FIRST_WRITE_BY and "write" not in self._names:
                return Request("write", (request.args[0], random.randrange(VALUES)))
        return request

    def _draw(self, key: int, random: Random) -> Request:
        if random.random() < 0.5:
            return Request("read", (key,))
        new = random.randrange(VALUES)
        if random.random() < 1 / 3:
            return Request("write", (key, new))
        return Request("cas", (key, random.randrange(VALUES), new))

    def _key(self, client: Client) -> int:
        """Return the key that the client's group currently uses."""
        if "group" not in client.state:
            client.state["group"] = self._clients // _CLIENTS_PER_KEY
            self._clients += 1
        left = self._left.setdefault(client.state["group"], [0, 0])
        if left[1] == 0:
            left[:] = self._keys, _OPERATIONS_PER_KEY
            self._keys += 1
        left[1] -= 1
        return left[0]

    async def perform(self, client: Client, request: Request) -> Any:
        key, *values = request.args
        if request.name == "read":
            value = (await client.ask(READ, key=key)).value
            if value is None:
                raise KeyDoesNotExist
            return value
        if request.name == "write":
            await client.ask(WRITE, key=key, value=values[0])
        else:
            await client.ask(CAS, {"from": values[0], "to": values[1]}, key=key)
        return None

    def judge(self, history: History, quiet: int) -> Judgement:
        return Judgement(check(history, STORE), {"key-count": self._keys})
