"""A pass depends on the files that its nodes loaded and on their imports, and a failure on all files."""

from contextlib import closing

import pytest

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.verdict import TestVerdict, Verdict
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.grading.progress.used_files import used_files
from autograder.testing import suite_of

PROGRAM = {"kv/a.py": "", "kv/b.py": "import raft.c, kv.a", "kv/d/__init__.py": "", "kv/d/e.py": ""}
PROGRAM |= {"raft/c.py": "def broken(:"}


def result(verdict=Verdict.PASS):
    return TestVerdict("test", 1, 1, verdict, "", "", 0, "", 0, 0)


@pytest.mark.parametrize(
    ("source", "others"),
    [
        ("import asyncio  # and not b", []),
        ("from . import b", ["kv/b.py", "raft/c.py"]),
        ("def f():\n  from labs.kv.b import x", ["kv/b.py", "raft/c.py"]),
        ("from raft import (\n  c,\n)", ["raft/c.py"]),
        ("from .d.e import x", ["kv/d/__init__.py", "kv/d/e.py"]),
        ("import importlib", [*PROGRAM][1:]),
    ],
)
def test_imports_are_followed(source, others):
    assert used_files(result(), ["kv/a.py"], PROGRAM | {"kv/a.py": source}) == ["kv/a.py", *others]


def test_failure_and_unknown_files_depend_on_the_whole_program():
    assert used_files(result(Verdict.FAIL), ["kv/a.py"], PROGRAM) == [*PROGRAM]
    assert used_files(result(), [], PROGRAM) == [*PROGRAM]


@pytest.mark.slow
@pytest.mark.parametrize("host", ["inline", "process"])
def test_run_names_the_files_that_its_nodes_loaded(host):
    with closing(Runner(Settings(REPOSITORY / "solutions", GIVEN, host))) as runner:
        for lab, name, files in (
            ("lock", "test_own_store", {"kv/clerk.py", "kv/server.py", "lock/lock.py"}),
            ("lock", "test_acquire_and_release", {"lock/lock.py"}),
            ("kv", "test_put_and_get", {"kv/server.py"}),
        ):
            assert runner.run_once(suite_of(lab)[name], 1).loaded_files == files
