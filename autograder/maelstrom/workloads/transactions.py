"""The generator and checker that the two transaction workloads share."""

from __future__ import annotations

import math
from collections.abc import Sequence
from random import Random
from typing import Any

from autograder.base.verdict import Verdict
from autograder.checkers.finding import Judgement
from autograder.checkers.history import History
from autograder.checkers.transactions.judge import judge_transactions
from autograder.checkers.transactions.levels import LEVELS, SYNONYMS, WEAKER
from autograder.maelstrom.rpc import Reply, Rpc
from autograder.maelstrom.workload import Client, Request, Workload

DEFAULT_MODEL = "strict-serializable"


class KeyGenerator:
    """A source of random keys and unique values for transactions.

    `number` keys are in use at a time, and each is drawn twice as often as the one before it. A key
    is replaced by a new one after `most` writes.
    """

    def __init__(self, number: int, most: int) -> None:
        self.used = list(range(number))
        self._active = list(range(number))
        self._left = dict.fromkeys(self._active, most)
        self._most = most
        self._values = 0

    def draw(self, random: Random) -> int:
        """Choose a key to read or write."""
        return self._active[int(math.log2(random.uniform(1, 2 ** len(self._active) - 1)))]

    def value(self, key: int) -> int:
        """Return a new value to write to an active key."""
        self._values += 1
        self._left[key] -= 1
        if self._left[key] == 0:
            self.used.append(len(self.used))
            self._active[self._active.index(key)] = self.used[-1]
            self._left[self.used[-1]] = self._most
        return self._values


class Transactions(Workload):
    """A `Workload` of transactions with up to `length` operations. `verb` is the write operation.

    The history must satisfy `model`, which may be a comma-separated list of consistency models. With
    `converging`, the nodes must also agree after the recovery time, when every client reads every key.
    """

    name = ""
    reads: frozenset[str] = frozenset()
    verb = ""
    rpc: Rpc[Any]

    def __init__(
        self,
        model: str = DEFAULT_MODEL,
        *,
        keys: int = 10,
        length: int = 4,
        writes: int = 16,
        converging: bool = False,
    ) -> None:
        names = (name.strip() for name in model.split(","))
        self.models = [SYNONYMS.get(name, name) for name in names]
        if unknown := [name for name in self.models if name not in LEVELS]:
            if weaker := WEAKER.get(unknown[0]):
                raise ValueError(
                    f"{unknown[0]} is not supported; the next weaker supported model is {weaker}"
                )
            known = ", ".join(LEVELS)
            raise ValueError(f"{unknown[0]!r} is not a consistency model. Choose from {known}")
        self.length = length
        self.converging = converging
        self._keys = KeyGenerator(keys, writes)

    def next(self, client: Client, random: Random) -> Request:
        return Request(
            "txn", tuple(self._micro(random) for _ in range(random.randint(1, self.length)))
        )

    def _micro(self, random: Random) -> tuple[str, int, int | None]:
        """Generate a micro-operation: a read or a write."""
        key = self._keys.draw(random)
        return (
            ("r", key, None) if random.random() < 0.5 else (self.verb, key, self._keys.value(key))
        )

    async def perform(self, client: Client, request: Request) -> Any:
        return (await client.ask(self.rpc, txn=request.args)).txn

    def last(self, client: Client) -> Sequence[Request]:
        if not self.converging:
            return ()
        reads = [("r", key, None) for key in self._keys.used]
        parts = [reads[at : at + self.length] for at in range(0, len(reads), self.length)]
        return [Request("txn", tuple(part)) for part in parts]

    def judge(self, history: History, quiet: int) -> Judgement:
        end = quiet if self.converging else None
        judgements = [
            judge_transactions(history, item, self.verb == "append", end) for item in self.models
        ]
        return next(
            (item for item in judgements if item.finding.verdict is Verdict.FAIL), judgements[-1]
        )


def rpc(reply: type[Reply], example: str, section: str) -> Rpc[Any]:
    """Return the `txn` request type with the given reply type."""
    return Rpc("txn", reply, f'{{"type": "txn_ok", "in_reply_to": 1, "txn": {example}}}', section)
