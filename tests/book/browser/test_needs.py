"""A cell's needs are recorded from its behavior, however its code is written."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from book.browser.needs import (
    IMPORTABLE_VARIABLE,
    MUTANT,
    NOTEBOOK,
    OUTPUT_VARIABLE,
    REFERENCE,
    CellNeeds,
    read_needs,
)
from book.browser.pack import write_importable
from tests.book.site import environment

# Audit hooks cannot be removed, so the cells run in another process.
SHELL = """
import json, sys
from IPython.core.interactiveshell import InteractiveShell

shell = InteractiveShell.instance()
shell.extension_manager.load_extension("book.browser.needs")
for cell in json.load(sys.stdin):
    shell.run_cell(cell, store_history=True).raise_error()
"""
CELLS = {
    "definitions": """
from autograder.base.catalog import REPOSITORY
from book.figures import run
from book.figures.mutants import mutant
from book.figures.runs import PROGRAMS

ROOT, log = REPOSITORY / "solutions", []

async def start(cluster):
    await cluster.start("kv/server.py:KVServer")
    log.append("started")

def show():
    return len(log)
""",
    "solution": "NAME = 'server'\nfound = run(start, root=ROOT)",
    "uses a constant": "NAME",
    "uses the result": "found",
    "uses a mutated list": "show()",
    "local variable": "def local():\n    found = 1\n    return found\nlocal()",
    "reassigns": "found, log = 1, []",
    "uses the new value": "found",
    "mutant": "with mutant('kv/retry_without_maybe') as root:\n    run(start, root=root)",
    "reuses a name": "log = []\nfor root in [PROGRAMS / 'first']:\n    run(start, root=root)",
    "internals": (
        "from book.programs.raft_group.votes import voters_for\n"
        "voters_for('n1', 'raft/raft.py:Raft', ROOT, {'n1': (1,)})"
    ),
    "process": "from os import system as call\ncall('exit')",
    "library": "import yaml",
    "unshipped module": "from book.tooling import styles",
    "test module": "import tests.helpers",
    "await": "import asyncio\nawait asyncio.sleep(0)",
    "magic": "%pwd",
}


@pytest.fixture(scope="module")
def records(tmp_path_factory: pytest.TempPathFactory) -> dict[str, CellNeeds]:
    home: Path = tmp_path_factory.mktemp("needs")
    write_importable(REPOSITORY, home / "importable.txt")
    variables = {
        IMPORTABLE_VARIABLE: str(home / "importable.txt"),
        OUTPUT_VARIABLE: str(home / "needs.json"),
        "IPYTHONDIR": str(home),
    }
    subprocess.run(
        [sys.executable, "-c", SHELL],
        input=json.dumps([*CELLS.values()]),
        env=environment(REPOSITORY) | variables,
        text=True,
        check=True,
    )
    return dict(zip(CELLS, read_needs(home / "needs.json").values(), strict=True))


@pytest.mark.parametrize(
    ("cell", "needs", "after"),
    [
        ("definitions", [], []),
        ("solution", ["kv/server.py"], []),
        ("uses a constant", [], []),
        ("uses the result", ["kv/server.py"], [2]),
        ("uses a mutated list", ["kv/server.py"], [2]),
        ("local variable", [], []),
        ("uses the new value", [], []),
        ("mutant", ["kv/server.py", MUTANT], []),
        ("reuses a name", [], []),
        ("internals", ["raft/log.py", "raft/raft.py", REFERENCE], []),
        ("process", [NOTEBOOK], []),
        ("library", [NOTEBOOK], []),
        ("unshipped module", [NOTEBOOK], []),
        ("test module", [NOTEBOOK], []),
        ("await", [NOTEBOOK], []),
        ("magic", [NOTEBOOK], []),
    ],
)
def test_needs(
    records: dict[str, CellNeeds], cell: str, needs: list[str], after: list[int]
) -> None:
    assert (records[cell].needs, records[cell].after) == (needs, after)


def test_setup_omits_the_statements_with_needs(records: dict[str, CellNeeds]) -> None:
    assert records["solution"].setup == "NAME = 'server'\n"
