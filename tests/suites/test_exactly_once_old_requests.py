"""Tests that an unexpected `OldRequest` is attributed to the clerk or the server."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from autograder.cluster import Cluster
from autograder.suites.exactly_once.harness import start
from autograder.verdict import Verdict
from tests.helpers import run_on, write_root

SERVER = """
from exactly_once.messages import Get, GetOk, OldRequest
from labs.node import Node, handler

class Server(Node):
    requests = 0

    @handler
    async def get(self, request: Get) -> GetOk:
        self.requests += 1
        if self.requests == 2:
            raise OldRequest("that was long ago")
        return GetOk("")
"""
CLERK = """
from dataclasses import dataclass
from exactly_once.messages import Get, OldRequest
from labs.node import Message

@dataclass(frozen=True)
class Chat(Message):
    client: int

class Clerk:
    def __init__(self, node, server):
        self.node, self.server, self.number = node, server, 4

    async def get(self, key):
        self.node.send(self.node.id, Chat(7))
        if key == "by itself":
            raise OldRequest("no")
        self.number += key == "new"
        return (await self.node.call(self.server, Get(key, "me", self.number))).value
"""


@pytest.mark.parametrize(
    ("key", "explanation"),
    [
        ("new", "the server rejected request 6 of 'me' as old, although it was the latest"),
        (
            "again",
            "a clerk sent request 4 of 'me', although that client ID had already used number 4",
        ),
        ("by itself", "the clerk raised it although the server sent no such reply"),
    ],
)
def test_old_request_is_attributed_to_its_cause(key: str, explanation: str, tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        (clerk,) = (await start(cluster)).clerks
        if key != "by itself":
            await clerk.get(key)
        await asyncio.sleep(0.1)
        await clerk.get(key)

    files = {"exactly_once/server.py": SERVER, "exactly_once/clerk.py": CLERK}
    outcome = run_on(write_root(tmp_path, files), test, host="inline")
    assert outcome.verdict is Verdict.FAIL, outcome.seen
    assert outcome.seen.partition("\n")[0] == f"c1's get({key!r}) raised OldRequest: {explanation}"
