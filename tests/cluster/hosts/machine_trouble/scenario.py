"""A test into which trouble can be injected, and assertions about its outcome."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import NoReturn

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.member import Member
from autograder.cluster.runner.outcome import Outcome

SERVER = """
import ctypes, os, signal
from labs.node import Node

class Server(Node):
    async def run(self, code):
        exec(code)

    async def save(self):
        "Hide any error, and clean up after it."
        try:
            with open("out.tmp", "wb") as file:
                file.write(bytes(1 << 16))
            os.replace("out.tmp", "out")
        except OSError:
            if os.path.exists("out.tmp"):
                os.remove("out.tmp")
"""
Act = Callable[[Cluster, Member], object]


class Scenario:
    """A test that starts a node, calls `act` in its first `times` attempts, and has it run `code`."""

    def __init__(self, act: Act = lambda *_: None, code: str = "pass", times: int = 1) -> None:
        self._act, self._code, self._times = act, code, times
        self.attempts = 0

    async def __call__(self, cluster: Cluster) -> None:
        self.attempts += 1
        cluster.shares_folder = True
        node = await cluster.start("node_lab/server.py:Server")
        if self.attempts <= self._times:
            self._act(cluster, node)
        await cluster.ask(node, "run", self._code)


def pid_of(node: Member) -> int:
    assert node.handle is not None
    assert node.handle.pid is not None
    return node.handle.pid


def failing_with(number: int) -> Callable[..., NoReturn]:
    def fail(*args: object, **options: object) -> NoReturn:
        raise OSError(number, os.strerror(number))

    return fail


def assert_undecided(outcome: Outcome, cause: str) -> None:
    assert (outcome.verdict, outcome.is_disturbed) == (Verdict.UNKNOWN, True), outcome.seen
    assert cause in outcome.seen
    assert "server.py" not in outcome.seen
    assert outcome.failure is None


def assert_failed(outcome: Outcome, message: str) -> None:
    assert outcome.verdict is Verdict.FAIL, outcome.seen
    assert message in outcome.seen
