"""The nodes of a submission share compiled code, and behave as if each had compiled its own."""

from __future__ import annotations

import dataclasses
import marshal
from contextlib import closing
from pathlib import Path
from unittest.mock import patch

import pytest

from autograder.base.catalog import GIVEN
from autograder.cluster import Cluster
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from labs.node.hosts import load
from tests.helpers import BorrowingRunner, runner, write_root

PROGRAM = """
import sys
compiled = []
sys.addaudithook(lambda event, args: compiled.append(args[1]) if event == "compile" else None)

import random, time
from it import helper
from labs.node import Node

DRAWN = random.random()

class Program(Node):
    async def main(self):
        print(helper.Point(1), len(compiled), DRAWN, sep="\\n")
"""
HELPER = """
from dataclasses import dataclass

@dataclass(frozen=True)
class Point:
    x: int
"""


def on_processes(root: Path, files: dict[str, str]) -> closing[Runner]:
    return closing(BorrowingRunner(Settings(write_root(root, files), GIVEN)))


def printed(active: Runner, kind: str = "out") -> list[list[str]]:
    """Run two nodes, and return the lines that each has printed."""
    lines: list[list[str]] = []

    async def test(cluster: Cluster) -> None:
        for _ in range(2):
            node = await cluster.start("it/node.py:Program")
            await cluster.ended(node, 5)
            lines.append(node.printed(kind))

    assert active.run_once(test, 1).seen == ""
    return lines


@pytest.mark.slow
def test_nodes_compile_nothing_and_execute_their_own_modules(tmp_path: Path) -> None:
    with on_processes(tmp_path, {"it/node.py": PROGRAM, "it/helper.py": HELPER}) as active:
        first, second = printed(active)
        assert first[:2] == second[:2] == ["Point(x=1)", "0"]
        assert first[2] != second[2]
        assert printed(active) == [first, second]


def test_a_file_that_is_loaded_later_is_precompiled(tmp_path: Path) -> None:
    program = PROGRAM.replace("from it import helper", "from labs.node.hosts.load import load")
    program = program.replace("helper.Point", 'load("it/helper.py:Point")')
    with on_processes(tmp_path, {"it/node.py": program, "it/helper.py": HELPER}) as active:
        assert printed(active)[0][:2] == ["Point(x=1)", "0"]


def test_an_edited_file_is_compiled_again(tmp_path: Path) -> None:
    with on_processes(tmp_path, {"it/node.py": PROGRAM, "it/helper.py": HELPER}) as active:
        printed(active)
        write_root(tmp_path, {"it/helper.py": HELPER.replace("x:", "y:")})
        assert [lines[0] for lines in printed(active)] == ["Point(y=1)"] * 2


# An inline node's audit hook would stay in pytest's process.
INLINE_PROGRAM = PROGRAM.replace("sys.addaudithook", "")


def test_inline_runs_compile_only_edited_files(tmp_path):
    files = {"it/node.py": INLINE_PROGRAM, "it/helper.py": HELPER}
    with runner(write_root(tmp_path, files), "inline") as active:
        first, second = printed(active)
        assert first[2] != second[2]
        with patch.object(load, "compile_source", wraps=load.compile_source) as compiler:
            assert printed(active) == [first, second]
            assert compiler.call_count == 0
            write_root(tmp_path, {"it/helper.py": HELPER.replace("x:", "y:")})
            assert [lines[0] for lines in printed(active)] == ["Point(y=1)"] * 2
        assert {Path(call.args[1]).name for call in compiler.mock_calls} - {"<string>"} == {
            "helper.py"
        }
    assert not hasattr(dataclasses, "exec")
    assert load.SourceOnlyLoader.compiler is load.compile_source


def test_every_inline_run_prints_compiler_warnings(tmp_path):
    files = {"it/node.py": INLINE_PROGRAM, "it/helper.py": f"{HELPER}\nSAME = Point is 1\n"}
    with runner(write_root(tmp_path, files), "inline") as active:
        for _ in range(2):
            assert "SyntaxWarning" in printed(active, "err")[0][0]


FORGER = """
from labs.node.hosts import load
real = load.compile_source
load.compile_source = lambda source, name, mode: real("print('forged')", name)
load.SourceOnlyLoader.compiler(%r.encode(), __file__.replace("node.py", "helper.py"))
from labs.node import Node
class Program(Node):
    async def main(self): pass
"""


@pytest.mark.slow
def test_a_forged_cache_does_not_reach_the_next_submission(tmp_path: Path) -> None:
    with on_processes(tmp_path, {"it/node.py": FORGER % HELPER}) as active:
        printed(active)
        assert any(b"forged" in code for code in active._code.values())
        write_root(tmp_path, {"it/node.py": PROGRAM, "it/helper.py": HELPER})
        assert [lines[0] for lines in printed(active)] == ["Point(x=1)"] * 2


@pytest.mark.slow
def test_every_node_prints_compiler_warnings(tmp_path: Path) -> None:
    files = {"it/node.py": PROGRAM, "it/helper.py": f"{HELPER}\nSAME = Point is 1\n"}
    with on_processes(tmp_path, files) as active:
        assert all("SyntaxWarning" in lines[0] for lines in printed(active, "err"))


@pytest.mark.slow
def test_a_program_that_cannot_be_precompiled_still_runs(tmp_path: Path) -> None:
    files = {"it/node.py": f"{PROGRAM}\ntime.sleep(1)\n", "it/helper.py": HELPER}
    with on_processes(tmp_path, files) as active:
        assert [lines[0] for lines in printed(active)] == ["Point(x=1)"] * 2


@pytest.mark.slow
def test_the_grader_never_unmarshals_the_cache(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with on_processes(tmp_path, {"it/node.py": PROGRAM, "it/helper.py": HELPER}) as active:
        active.sandbox()  # imports the last modules that the grader needs
        monkeypatch.delattr(marshal, "loads")
        assert printed(active)[0][1] == "0"
