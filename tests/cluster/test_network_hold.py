"""The network holds chosen messages, and releases them later or together."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from autograder.cluster import Cluster
from autograder.cluster.runner.variants import Test
from tests.helpers import run_on, write_root

ECHO = """
import asyncio
from dataclasses import dataclass
from labs.node import Message, Node, Request, handler

@dataclass(frozen=True)
class Done(Message):
    pass

@dataclass(frozen=True)
class Say(Request[Done]):
    word: str

class Echo(Node):
    @handler
    async def say(self, request: Say) -> Done:
        print("begin", request.word)
        await asyncio.sleep(0)
        print("end", request.word)
        return Done()
"""


def say(cluster: Cluster, *words: str) -> asyncio.Future[list[object]]:
    return asyncio.gather(*(cluster.call("n1", {"type": "say", "word": word}) for word in words))


async def together_in_one_step(cluster: Cluster) -> None:
    node = await cluster.start("echo/node.py:Echo")
    with cluster.network.hold(lambda message: message.dest == "n1") as hold:
        replies = say(cluster, "a", "b")
        first, second = await hold.wait(1.0, "two requests are sent", number=2)
    hold.release(second, first)
    await replies
    assert node.printed() == ["begin b", "begin a", "end b", "end a"]


async def later_than_another(cluster: Cluster) -> None:
    node = await cluster.start("echo/node.py:Echo")
    hold = cluster.network.hold(lambda message: message.dest == "n1", limit=1)
    late = say(cluster, "a")
    await say(cluster, "b")
    await asyncio.sleep(1.0)
    hold.release()
    await late
    assert node.printed() == ["begin b", "end b", "begin a", "end a"]
    assert not hold.messages


async def lost_messages_are_not_held(cluster: Cluster) -> None:
    await cluster.start("echo/node.py:Echo")
    with cluster.network.isolate("n1"), cluster.network.hold(lambda message: True) as hold:
        replies = say(cluster, "a")
        with pytest.raises(AssertionError, match="a request is held"):
            await hold.wait(1.0, "a request is held")
    replies.cancel()
    await asyncio.gather(replies, return_exceptions=True)


@pytest.mark.parametrize("host", ["inline", "process"])
@pytest.mark.parametrize(
    "test", [together_in_one_step, later_than_another, lost_messages_are_not_held]
)
def test_held_messages(test: Test, host: str, tmp_path: Path) -> None:
    assert run_on(write_root(tmp_path, {"echo/node.py": ECHO}), test, host=host).seen == ""
