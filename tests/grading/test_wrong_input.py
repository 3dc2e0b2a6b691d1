"""A stuck node costs one wait, and `--minimize` limits the searches."""

from __future__ import annotations

import re
from collections import Counter

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import RunStatus
from autograder.grading.grade import GradingRequest, VerdictCollector
from tests.cluster.shrinking.test_command_line import run

NODE = """
import asyncio, threading
from labs.node import Node
class Stuck(Node):
    async def main(self):
        while True: {}
"""
STUCK = """
import asyncio, pytest
from autograder.cluster.hosts import watchdog
from labs.node.hosts import virtual_loop
watchdog.CPU_LIMIT, watchdog.IDLE_LIMIT, virtual_loop.MAX_BUSY_STEPS = {}, 0.5, 10

async def test_stuck(cluster):
    print("began")
    await cluster.start("mine/stuck.py:Stuck")
    await asyncio.sleep(100)

async def test_later(cluster): pass
"""
ROUNDS = """
import pytest
@pytest.mark.parametrize("n", range(3))
async def test_fails(cluster, n):
    print("began", n)
    node = await cluster.start("gossip/echo.py:EchoNode")
    for _ in cluster.rounds(8):
        await cluster.call(node, {"type": "echo", "echo": "x"})
        cluster.trace.script += ["echo"] * (n == 1)
    assert cluster.trace.count("send") < 16, "needs every round"
"""
UNREPEATABLE = """
from autograder.testing import Kind, Requirement
first = [Requirement(None, Kind.PROGRESS, "It works.")]

async def test_fails(cluster):
    unmet = first.pop() if first else Requirement(None, Kind.SAFETY, "It works.", "atomicity")
    node = await cluster.start("gossip/echo.py:EchoNode")
    for _ in cluster.rounds(8):
        await cluster.call(node, {"type": "echo", "echo": "x"})
    raise unmet.broken(f"a failure of {unmet.kind.name}")

async def test_later(cluster): pass
"""


def run_tests(directory, source, *options):
    (directory / "test_it.py").write_text(source)
    return run(directory / "test_it.py", "-s", "-c", REPOSITORY / "pyproject.toml", *options)


@pytest.mark.parametrize(
    ("body", "options", "summary"),
    [
        ("pass", ["--host=inline"], "1 failed, 1 not run"),
        ("await asyncio.sleep(0)", [], "1 failed, 1 not run"),
        ("threading.Event().wait()", [], "1 failed, 1 not run"),
        ("pass", ["--maxfail=0"], "1 failed, 1 passed"),
    ],
)
def test_a_stuck_node_runs_once(tmp_path, body, options, summary):
    (tmp_path / "root/mine").mkdir(parents=True)
    (tmp_path / "root/mine/stuck.py").write_text(NODE.format(body))
    source = STUCK.format(0.4 if body == "pass" else 5)
    output = run_tests(tmp_path, source, f"--root={tmp_path}/root", *options)
    assert summary in output
    assert "mine/stuck.py:6" in output
    assert output.count("began") == 1


def test_grading_runs_every_test(tmp_path):
    assert "--maxfail=0" in GradingRequest(tmp_path, []).arguments()


def test_minimizing_keeps_the_kind_of_a_failure(tmp_path):
    output = run_tests(tmp_path, UNREPEATABLE, "--root=solutions", "--seeds=1", "--host=inline")
    assert "a failure of PROGRESS" in output
    assert "SAFETY" not in output


def test_a_fruitless_search_counts_and_a_script_gets_it(tmp_path):
    output = run_tests(tmp_path, ROUNDS, "--root=solutions", "--seeds=1", "--host=inline")
    runs = Counter(re.findall(r"began (\d)", output))
    assert [n for n in runs if runs[n] > 3] == ["1"]  # recording the state takes two more


def test_failures_are_reported_without_the_debugger_plugin(tmp_path):
    options = "--root=solutions", "--seeds=1", "--host=inline", "-p", "no:debugging"
    output = run_tests(tmp_path, UNREPEATABLE, *options)
    assert "a failure of PROGRESS" in output
    assert "AttributeError" not in output


def test_an_interrupt_is_not_an_internal_error():
    collector = VerdictCollector(print)
    with pytest.raises(KeyboardInterrupt) as interrupt:
        raise KeyboardInterrupt
    collector.pytest_keyboard_interrupt(interrupt)
    assert collector.why("test_later") == (RunStatus.STOPPED, "grading was interrupted")
