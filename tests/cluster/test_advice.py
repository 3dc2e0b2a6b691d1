"""Advice is valid at the line that it names, and a traceback has only the student's frames."""

from __future__ import annotations

import asyncio
import re
from pathlib import Path

import pytest

from autograder.cluster import Cluster
from tests.helpers import run_on, write_root

SERVER = """\
import asyncio, json, time
from labs.node import Node

class Server(Node):
    async def work(self):
        print("worked")

    {header}(self):
        {statement}
"""
PLAIN, ASYNC = "def __init__", "async def main"
LATER = "asyncio.get_running_loop().call_later"
NEVER = "Server.work() was never awaited, so it never ran."
SPAWN, AWAIT = f"9: {NEVER} Pass the call to the node's spawn()", f"9: {NEVER} Put await before"
SLEEP = "9: time.sleep() blocks the whole node. Use await asyncio.sleep()"
CASES = [
    (PLAIN, "self.work()", SPAWN),
    (PLAIN, "calls = [self.work() for _ in 'a']", SPAWN),
    (ASYNC, "calls = [self.work() for _ in 'a']", AWAIT),
    (ASYNC, "def inner(): self.work()\n        inner()", SPAWN),
    (ASYNC, "(lambda: self.work())()", SPAWN),
    (PLAIN, f"{LATER}(0.1, self.work)", f"5: {NEVER} Its caller expects a plain def"),
    (ASYNC, "reply = self.work()\n        reply.value", AWAIT),
    (ASYNC, "self.work().value", AWAIT),
    (ASYNC, "reply = self.work()\n        reply[0]", AWAIT),
    (ASYNC, "value, version = self.work()", AWAIT),
    (PLAIN, "time.sleep(0.1)", f"{SLEEP} in an async def"),
    (ASYNC, "time.sleep(0.1)", f"{SLEEP} instead"),
]


def report(directory: Path, header: str, statement: str, host: str = "inline") -> str:
    async def test(cluster: Cluster) -> None:
        await cluster.start("lab/server.py:Server")
        await asyncio.sleep(1)
        raise AssertionError("the end")

    source = SERVER.format(header=header, statement=statement)
    return run_on(write_root(directory, {"lab/server.py": source}), test, host=host).seen


@pytest.mark.parametrize("host", ["inline", pytest.param("process", marks=pytest.mark.slow)])
@pytest.mark.parametrize(("header", "statement", "advice"), CASES)
def test_advice_fits_its_function_and_appears_once(tmp_path, header, statement, advice, host):
    seen = report(tmp_path, header, statement, host)
    assert seen.count(f"lab/server.py:{advice}") == 1, seen
    assert NEVER not in seen.partition("\n")[2]


def test_the_suggested_spawn_works_in_a_constructor(tmp_path):
    assert report(tmp_path, PLAIN, "self.spawn(self.work())").endswith("worked")


def test_traceback_omits_the_frames_below_the_students(tmp_path):
    seen = report(tmp_path, ASYNC, "json.loads('{')")
    assert re.findall(r'File "(.*)"', seen) == ["lab/server.py"]
