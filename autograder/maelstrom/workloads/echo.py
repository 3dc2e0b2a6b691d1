"""The echo workload: a node must return the payload of each request."""

from __future__ import annotations

from random import Random
from typing import Any

from autograder.base.verdict import Verdict
from autograder.base.wording import short
from autograder.checkers.calls import succeeded
from autograder.checkers.eventual_set import key_of
from autograder.checkers.finding import Finding, Judgement
from autograder.checkers.history import History
from autograder.maelstrom.rpc import Reply, Rpc
from autograder.maelstrom.workload import Client, Request, Workload


class EchoOk(Reply, frozen=True):
    """The echoed payload."""

    echo: Any


ECHO = Rpc("echo", EchoOk, '{"type": "echo_ok", "in_reply_to": 1, "echo": "..."}', "echo")


class Echo(Workload):
    """A `Workload` that sends short strings and compares the replies with them."""

    name = "echo"
    reads = frozenset({"echo"})

    def next(self, client: Client, random: Random) -> Request:
        return Request("echo", (f"Please echo {random.randrange(128)}",))

    async def perform(self, client: Client, request: Request) -> Any:
        return (await client.ask(ECHO, echo=request.args[0])).echo

    def judge(self, history: History, quiet: int) -> Judgement:
        for op in history:
            if succeeded(op) and key_of(op.result) != key_of(op.args[0]):
                sentence = f"{op.node} echoed {short(op.result)}; expected {short(op.args[0])}"
                return Judgement(Finding(Verdict.FAIL, sentence, (op,), anomaly="wrong-echo"))
        return Judgement(Finding(Verdict.PASS))
