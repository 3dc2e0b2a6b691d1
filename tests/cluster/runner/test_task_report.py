"""The waiting tasks and the exceptions of background tasks in failure reports."""

from __future__ import annotations

import asyncio
import re
import time
from pathlib import Path
from textwrap import dedent, indent

import pytest

from autograder.base.sanitize import MAX_EVIDENCE
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.runner import task_report
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.task_report import FAILED_HEADING, WAITING_HEADING
from autograder.cluster.runner.variants import Test
from autograder.cluster.shrinking.same_failure import same_failure
from autograder.report.render.html import render_failure
from book import figures
from labs.node.hosts.failed_tasks import WatchingLoop
from labs.node.hosts.virtual_loop import TURNS_PER_STEP, VirtualLoop
from tests.helpers import run_on, write_root

NODE = """\
import asyncio, time
from labs.node import CallTimeout, Node

async def broken(error=KeyError):
    await asyncio.sleep(0.1)
    raise error("lost")

async def forever():
    await asyncio.Event().wait()

class Server(Node):
    async def main(self):
{body}
        await super().main()
"""
PROGRAM = "it/node.py:Server"
STORED = "self.task = asyncio.create_task(broken())"
TRACEBACK = '      File "it/node.py", line 6, in broken\n        raise error("lost")\n'
on_both_hosts = pytest.mark.parametrize("host", ["inline", "process"])


async def passes(cluster: Cluster) -> None:
    await cluster.start(PROGRAM)
    await asyncio.sleep(1)


async def times_out(cluster: Cluster) -> None:
    await cluster.start(PROGRAM)
    await cluster.start(PROGRAM)
    await cluster.until(lambda: False, 1)


def run(root: Path, body: str, test: Test = times_out, host: str = "inline") -> Outcome:
    code = NODE.format(body=indent(dedent(body).strip(), " " * 8))
    return run_on(write_root(root, {"it/node.py": code}), test, host=host)


@on_both_hosts
def test_timeout_counts_identical_tasks_and_nodes(tmp_path: Path, host: str) -> None:
    body = """
        async def worker():
            await forever()
        self.tasks = [self.spawn(worker()), asyncio.create_task(worker())]
    """
    assert run(tmp_path, body, host=host).seen.splitlines()[1:] == [
        WAITING_HEADING,
        "  n1, n2 (each):",
        "    2 tasks at it/node.py:9 in forever",
        "      await asyncio.Event().wait()",
        "      called from it/node.py:14 in worker",
        "    1 task at it/node.py:16 in main",
        "      await super().main()",
    ]


@pytest.mark.parametrize(
    "setup",
    [
        "error = OSError(chr(0xDCFF))",
        "for _ in range(1500): cause, error = error, OSError(); error.__cause__ = cause",
    ],
)
def test_exception_that_is_hard_to_format_is_not_a_fault(tmp_path: Path, setup: str) -> None:
    body = f"""
        error = None
        {setup}
        task = asyncio.create_task(broken(lambda _: error))
        await asyncio.sleep(0.2)
        task.exception()
    """
    assert run(tmp_path, body, passes, host="process").seen == ""


def test_wait_inside_an_async_generator(tmp_path: Path) -> None:
    body = """
        async def items():
            yield await forever()
        async for _ in items(): pass
    """
    assert "called from it/node.py:14 in items" in run(tmp_path, body).seen


def test_blocked_and_paused_nodes_answer(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        await cluster.pause(await cluster.start(PROGRAM))
        await cluster.call("n1", {"type": "ping"})

    seen = run(tmp_path, "time.sleep(60)", test, "process").seen
    assert "n1 (paused):\n    1 task at it/node.py:13 in main\n      time.sleep(60)" in seen


@on_both_hosts
@pytest.mark.parametrize(
    "body",
    [
        STORED,
        "self.tasks = [asyncio.ensure_future(broken())]; await asyncio.wait(self.tasks)",
        f"{STORED}; await asyncio.sleep(0.5); self.task.cancel(); del self.task",
        "self.task = asyncio.create_task(broken(CallTimeout))",
    ],
    ids=["stored", "waited for", "canceled afterward", "RPC error"],
)
def test_failure_shows_a_stored_exception(tmp_path: Path, body: str, host: str) -> None:
    seen = run(tmp_path, body, host=host).seen
    assert seen.startswith("timed out after 1 s")
    assert re.search(r"n(.) at 0\.1\d+ s \(also on n(?!\1).\): it/node.py:6: ", seen)
    assert seen.count(TRACEBACK) == 1
    assert "<details open>" in render_failure("", seen, "")


@on_both_hosts
def test_exception_survives_a_crash_and_only_timeouts_list_tasks(tmp_path: Path, host: str) -> None:
    async def test(cluster: Cluster) -> None:
        await passes(cluster)
        await cluster.restart(cluster.members["n1"])
        raise AssertionError("n1 replied 5")

    seen = run(tmp_path, STORED, test, host).seen
    assert TRACEBACK in seen
    assert WAITING_HEADING not in seen


@on_both_hosts
def test_passing_run_only_warns(tmp_path: Path, host: str) -> None:
    outcome = run(tmp_path, STORED, passes, host)
    assert (outcome.verdict, outcome.seen) == (Verdict.PASS, "")
    assert TRACEBACK in outcome.warning


@on_both_hosts
def test_exception_that_is_retrieved_later_is_not_shown(tmp_path: Path, host: str) -> None:
    body = f"""
        {STORED}
        await asyncio.sleep(0.5)
        try: await self.task
        except KeyError: pass
    """
    outcome = run(tmp_path, body, passes, host)
    assert (outcome.verdict, outcome.warning) == (Verdict.PASS, "")
    assert FAILED_HEADING not in run(tmp_path, body, host=host).seen


def test_tasks_change_neither_the_trace_nor_the_kind_of_failure(tmp_path: Path) -> None:
    failed = run(tmp_path, STORED)
    waiting = run(tmp_path, "await asyncio.sleep(0.1); await forever()")
    assert failed.seen != waiting.seen
    assert (failed.digest, failed.events) == (waiting.digest, waiting.events)
    assert same_failure(failed, waiting)


@pytest.mark.parametrize("kind", [VirtualLoop, WatchingLoop])
def test_watching_a_task_adds_no_turn(kind: type[VirtualLoop]) -> None:
    async def fill_one_step() -> None:
        for _ in range(TURNS_PER_STEP - 1):
            await asyncio.sleep(0)

    loop = kind(lambda context: pytest.fail(str(context)))
    task = loop.create_task(fill_one_step())
    loop.run_ready()
    assert task.done()
    assert loop.next_timer() is None


def test_report_is_bounded(tmp_path: Path) -> None:
    lines = [f"async def f{n}(): await forever()\nself.spawn(f{n}())" for n in range(30)]
    lines += [
        f"async def g{n}(): raise KeyError('x' * 9999)\nself.g{n} = asyncio.create_task(g{n}())"
        for n in range(5)
    ]
    seen = run(tmp_path, "\n".join(lines)).seen
    assert "(and 23 tasks at other lines)" in seen
    assert "(and 2 more)" in seen
    assert len(seen) < MAX_EVIDENCE


@pytest.mark.slow
@pytest.mark.parametrize(
    "answer",
    [
        "while True: pass",
        "import os; os._exit(1)",
        "host.channel.send(b'[1]'); return 0",
        "while True: host.channel.socket.send(b'\\x01'); sum(range(10**5))",
    ],
    ids=["loops", "exits", "invalid", "endless"],
)
def test_node_that_does_not_answer_cannot_hang_the_report(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, answer: str
) -> None:
    monkeypatch.setattr(task_report, "COLLECTION_LIMIT", 0.2)
    body = f"host = self._wiring.host\ndef tasks():\n    {answer}\nhost.tasks = tasks"
    started = time.monotonic()
    outcome = run(tmp_path, body, host="process")
    assert time.monotonic() - started < 15  # a node's own CPU limit is 20 s
    assert outcome.verdict is Verdict.FAIL
    assert outcome.seen.startswith("timed out after 1 s")
    assert "unknown, because the node did not respond" in outcome.seen


def test_book_quotes_no_line_of_a_solution(tmp_path: Path) -> None:
    assert WAITING_HEADING in run(tmp_path, "print('up')").seen
    seen = figures.run(times_out, root=tmp_path).outcome.seen
    assert "it/node.py" not in seen
    assert seen.endswith(" up")
