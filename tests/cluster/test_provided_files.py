"""Nodes load the student's files from the solution directory, and all others as provided."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from tests.helpers import run_on, write_root

OWN = """
from labs.node import Node
import kv.messages, kv.helper

class KVServer(Node):
    async def main(self):
        print(kv.messages.Maybe.code, kv.helper.NAME)
"""


async def start(cluster: Cluster) -> None:
    server = await cluster.start("kv/server.py:KVServer")
    await cluster.ended(server, 1)
    assert server.printed() == ["1001 mine"]


@pytest.mark.parametrize("host", ["process", "inline"])
def test_broken_copy_of_a_provided_file_is_ignored(tmp_path: Path, host: str) -> None:
    files = {"kv/server.py": OWN, "kv/helper.py": "NAME = 'mine'", "kv/messages.py": "broken ("}
    outcome = run_on(write_root(tmp_path, files), start, host=host)
    assert (outcome.seen, outcome.verdict) == ("", Verdict.PASS)


@pytest.mark.parametrize("host", ["process", "inline"])
def test_missing_student_file_does_not_fall_back_to_the_stub(tmp_path: Path, host: str) -> None:
    outcome = run_on(write_root(tmp_path, {"kv/helper.py": ""}), start, host=host)
    assert outcome.verdict is Verdict.FAIL
    assert "kv/server.py is missing" in outcome.seen
