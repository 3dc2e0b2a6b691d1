"""The unique-ids workload: no two requests may receive the same id."""

from __future__ import annotations

from random import Random
from typing import Any

from autograder.checkers.finding import Judgement
from autograder.checkers.history import History
from autograder.checkers.unique_ids import judge_unique
from autograder.maelstrom.rpc import Reply, Rpc
from autograder.maelstrom.workload import Client, Request, Workload


class GenerateOk(Reply, frozen=True):
    """An id, which may be any JSON value except null."""

    id: Any


GENERATE = Rpc(
    "generate", GenerateOk, '{"type": "generate_ok", "in_reply_to": 1, "id": "n1-1"}', "unique-ids"
)


class UniqueIds(Workload):
    """A `Workload` that only requests ids."""

    name = "unique-ids"
    reads: frozenset[str] = frozenset()

    def next(self, client: Client, random: Random) -> Request:
        return Request("generate")

    async def perform(self, client: Client, request: Request) -> Any:
        return (await client.ask(GENERATE)).id

    def judge(self, history: History, quiet: int) -> Judgement:
        return judge_unique(history)
