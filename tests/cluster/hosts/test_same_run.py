"""A seed gives the same trace, output and failure message on the process and inline hosts.

`tests/reference.py` checks the traces of every reference solution in the same way.
"""

from __future__ import annotations

import asyncio
from pathlib import Path
from textwrap import indent

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.crash_points import DIE, GO
from autograder.cluster.errors import Unsupported
from autograder.cluster.hosts import inline
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.variants import Test
from labs.node import Disk
from tests.helpers import run_on, write_root

PROGRAM = "it/node.py:Program"
TEMPLATE = """\
import asyncio, datetime, os, random, secrets, socket, sys, tempfile, threading, time, uuid, warnings
from dataclasses import dataclass
from labs.node import Message, Node

@dataclass(frozen=True)
class Note(Message):
    text: str

class Program(Node):
    def say(self, *values):
        self.send("nobody", Note(repr(values)))

    def save(self, name, data):
        with self.disk.open(name + ".new", "wb") as file:
            file.write(data)
            file.fsync()
        self.disk.replace(name + ".new", name)
        self.disk.sync()

    async def main(self):
{}
        await asyncio.sleep(100)
"""
FIRST_LINE = 21


def program(tmp_path: Path, body: str) -> Path:
    return write_root(tmp_path, {"it/node.py": TEMPLATE.format(indent(body, " " * 8))})


def on_both_hosts(root: Path, test: Test, seed: int = 1) -> Outcome:
    process, in_line = (run_on(root, test, seed, host) for host in ("process", "inline"))
    assert in_line.trace.lines() == process.trace.lines()
    assert (in_line.verdict, in_line.seen) == (process.verdict, process.seen)
    return process


async def two_nodes(cluster: Cluster) -> None:
    for _ in range(2):
        await cluster.start(PROGRAM)
        await asyncio.sleep(0.0123)
    await asyncio.sleep(5)


def sent(outcome: Outcome) -> list[bytes]:
    return [bytes(event.message.line) for event in outcome.trace.events if event.kind == "send"]


@pytest.mark.parametrize(
    "expression",
    [
        "random.random(), random.choice('abcdefgh')",
        "random.Random().random()",
        "random.seed(), random.random()",
        "uuid.uuid4(), uuid.uuid1(), secrets.token_hex(), os.urandom(4)",
        "next(tempfile._get_candidate_names())",
        "os.getpid(), time.time(), time.monotonic_ns(), datetime.datetime.now(datetime.UTC)",
        "time.sleep(0.25), time.time()",
        "self.save('f', b'x' * 100), time.time(), self.disk.open('f').read()[:3]",
        "[time.time() for _ in range(2500)][-1]",
        "type('C', (), {'draw': random.uniform})().draw(1, 2)",
        "type('C', (), {'clock': time.time})().clock()",
    ],
)
def test_nodes_see_the_same_values(tmp_path: Path, expression: str) -> None:
    body = f"for _ in range(3):\n    self.say({expression})\n    await asyncio.sleep(0.1)"
    outcome = on_both_hosts(program(tmp_path, body), two_nodes)
    assert (outcome.seen, len({line.partition(b"text")[2] for line in sent(outcome)})) == ("", 6)


@pytest.mark.parametrize(
    "results",
    [
        "[await each for each in asyncio.as_completed(calls)]",
        "[each.result() for each in (await asyncio.wait({*map(self.spawn, calls)}))[0]]",
    ],
)
def test_tasks_that_finish_together_keep_their_order(tmp_path: Path, results: str) -> None:
    body = f"calls = [asyncio.sleep(0, number) for number in range(30)]\nself.say({results})"
    outcome = on_both_hosts(program(tmp_path, body), two_nodes)
    assert str([*range(30)]).encode() in sent(outcome)[0]


@pytest.mark.parametrize(
    ("statement", "diagnosis"),
    [
        ("asyncio.sleep(1)", "sleep() was never awaited"),
        ("self.call('n2', Note(''))", "self.call() was never awaited"),
        ("threading.Thread(target=print).start()", "a node cannot start threads"),
        ("socket.getaddrinfo(None, 0)", "a node cannot open sockets"),
        ("os.system('')", "a node cannot start processes"),
        ("input()", "input() needs a terminal"),
        ("asyncio.run(None)", "already running"),
        ("time.sleep(-1)", "must be non-negative"),
        ("raise type('Odd', (BaseException,), {})", "Odd"),
    ],
)
def test_a_mistake_gets_the_same_diagnosis(tmp_path: Path, statement: str, diagnosis: str) -> None:
    seen = on_both_hosts(program(tmp_path, statement), two_nodes).seen
    assert f"it/node.py:{FIRST_LINE}: " in seen
    assert diagnosis in seen


def test_a_warning_is_printed_and_not_raised(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        node = await cluster.start(PROGRAM)
        assert "DeprecationWarning: old" in node.printed("err")[0]

    assert (
        on_both_hosts(program(tmp_path, "warnings.warn('old', DeprecationWarning)"), test).seen
        == ""
    )


KEEPER = """
from labs.node import Node

class Program(Node):
    def __init__(self, items):
        self.kinds = [type(items[0]).__name__]
        items.clear()

    async def take(self, items):
        self.kinds.append(type(items.pop()).__name__)
        return self.kinds
"""


def test_a_node_gets_json_copies_of_its_options_and_arguments(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        items = [(1, 2)]
        node = await cluster.start(PROGRAM, items=items)
        assert (await cluster.ask(node, "take", items), items) == (["list", "list"], [(1, 2)])

    assert on_both_hosts(write_root(tmp_path, {"it/node.py": KEEPER}), test).seen == ""


CONTEXT = """
from contextvars import ContextVar
from labs.node import Node

name = ContextVar("name", default="unset")

class Program(Node):
    def __init__(self):
        name.set(self.id)

    async def get(self):
        return name.get()
"""


def test_a_node_keeps_its_context_variables(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        nodes = [await cluster.start(PROGRAM) for _ in range(2)]
        assert [await cluster.ask(node, "get") for node in nodes] == ["n1", "n2"]

    assert on_both_hosts(write_root(tmp_path, {"it/node.py": CONTEXT}), test).seen == ""


def test_a_broken_link_next_to_the_labs_does_no_harm(tmp_path: Path) -> None:
    root = program(tmp_path, "pass")
    (root / "loop").symlink_to("loop")
    assert on_both_hosts(root, two_nodes).verdict is Verdict.PASS


async def time_out(cluster: Cluster) -> None:
    await cluster.start(PROGRAM)
    await cluster.until(lambda: False, 3, "nothing")


@pytest.mark.parametrize("body", ["time.sleep(60)", "while True: time.sleep(1)"])
def test_a_timeout_shows_where_a_node_is_blocked(
    tmp_path: Path, body: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(inline, "MAX_RUN_AHEAD", 50)
    seen = on_both_hosts(program(tmp_path, body), time_out).seen
    assert f"it/node.py:{FIRST_LINE} in main" in seen
    assert "time.sleep() blocks the whole node" in seen


SAVES = """\
await asyncio.sleep(1)
for number in range(3):
    self.say("before", number)
    self.save("state", b"%d" % number)
self.say("done")"""


@pytest.mark.parametrize("operation", range(15))
def test_a_crash_before_a_disk_operation_prevents_the_rest(tmp_path: Path, operation: int) -> None:
    async def test(cluster: Cluster) -> None:
        numbers = iter(range(15))
        cluster.on_file(lambda access: DIE if next(numbers) == operation else GO)
        node = await cluster.start(PROGRAM)
        await cluster.ended(node, 2)
        saved, position = divmod(operation, 5)
        saved += position == 4  # the rename has happened
        disk = Disk(node.disk.perform)
        expected = {"state": b"%d" % (saved - 1)} if saved else {}
        if 0 < position < 4:
            expected["state.new"] = b"%d" % saved if position > 1 else b""
        assert {name: disk.open(name).read() for name in disk.names()} == expected

    outcome = on_both_hosts(program(tmp_path, SAVES), test)
    assert (outcome.seen, len(sent(outcome))) == ("", operation // 5 + 1)


def test_faults_at_any_time_within_a_step_give_the_same_run(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        node = await cluster.start(PROGRAM)
        for _ in range(12):
            node.disk.capacity = cluster.random.choice([3, 1 << 28, 1 << 28])
            await asyncio.sleep(1 + cluster.random.uniform(0, 0.001))
            await cluster.pause(node)
            await asyncio.sleep(0.01)
            await cluster.resume(node)
            await asyncio.sleep(cluster.random.uniform(0, 0.0005))
            await cluster.lose_power(node)
            await cluster.restart(node)

    body = "self.say([self.disk.open(name).read() for name in self.disk.names()])\n" + SAVES
    outcome = on_both_hosts(program(tmp_path, body), test)
    assert outcome.verdict is Verdict.PASS, outcome.seen
    assert len({line for line in sent(outcome) if b"[" in line}) > 3


def test_a_step_with_thousands_of_disk_operations_gives_the_same_run(tmp_path: Path) -> None:
    body = (
        "for number in range(500):\n    self.save('state', b'%d' % number)\nself.say(time.time())"
    )
    outcome = on_both_hosts(program(tmp_path, body), two_nodes)
    assert (outcome.seen, outcome.trace.count("disk"), len(sent(outcome))) == ("", 5000, 2)


async def pause_during_sleep(cluster: Cluster) -> None:
    node = await cluster.start(PROGRAM)
    await cluster.pause(node)
    await asyncio.sleep(2)
    await cluster.resume(node)
    await asyncio.sleep(1)


def test_the_inline_host_rejects_a_run_that_would_differ(tmp_path: Path) -> None:
    root = program(tmp_path, "time.sleep(1)")
    assert run_on(root, pause_during_sleep).verdict is Verdict.PASS
    with pytest.raises(Unsupported, match="--host process"):
        run_on(root, pause_during_sleep, host="inline")
