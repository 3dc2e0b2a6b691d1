"""A torn write crashes the node at the chosen byte, whichever API it writes with."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.crash_points import GO, CrashDecision, FileAccess, tear
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner
from autograder.cluster.trace import Reason
from tests.helpers import runner, write_root

NODE = """
import io, os, shutil, tempfile
from pathlib import Path
from labs.node import Node

DATA = bytes(range(100))
HALVES = [DATA[:50], DATA[50:]]

def descriptor():
    return os.open("new", os.O_WRONLY | os.O_CREAT)

def through_a_buffer():
    Path("new").write_bytes(DATA)

def at_once():
    os.write(descriptor(), DATA)

def at_once_from_a_view():
    os.write(descriptor(), memoryview(DATA).cast("I"))

def from_two_buffers():
    os.writev(descriptor(), HALVES)

def at_a_place():
    os.pwrite(descriptor(), DATA, 0)

def at_a_place_from_two_buffers():
    os.pwritev(descriptor(), HALVES, 0)

def without_a_buffer():
    with open("new", "wb", buffering=0) as file:
        file.write(DATA)

def without_a_buffer_by_its_path():
    with Path("new").open("wb", 0) as file:
        file.write(DATA)

def without_a_buffer_from_a_descriptor():
    with os.fdopen(descriptor(), "wb", 0) as file:
        file.write(DATA)

def after_a_file_elsewhere():
    open(os.devnull, "wb").close()
    at_once()

class Writer(Node):
    def __init__(self, way):
        self.way = way

    async def main(self):
        print("begins")
        globals()[self.way]()
        print("has written")
        os.rename("new", "done")
"""
WAYS = [line[4:].partition("(")[0] for line in NODE.splitlines() if line.startswith("def ")][1:]


@pytest.fixture(scope="module", params=["process", "inline"])
def session(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Runner]:
    root = write_root(tmp_path_factory.mktemp("root"), {"it/node.py": NODE})
    with runner(root, request.param) as active:
        yield active


def torn_at(session: Runner, way: str, size: int) -> Outcome:
    """Run a node that writes 100 bytes, with a torn write after `size` bytes."""

    def rule(access: FileAccess) -> CrashDecision:
        return tear(size) if access[:3] == ("n1", "open", "new") else GO

    async def test(cluster: Cluster) -> None:
        cluster.shares_folder = True
        cluster.on_file(rule)
        node = await cluster.start("it/node.py:Writer", way=way)
        await cluster.ended(node, 1)
        [file] = cluster.folder.iterdir()
        assert (file.name, file.read_bytes()) == ("new", bytes(range(size)))
        assert node.printed() == ["begins"]

    return session.run_once(test, 1)


@pytest.mark.slow_variations
@pytest.mark.parametrize("way", WAYS)
def test_node_crashes_at_the_chosen_byte(session: Runner, way: str) -> None:
    usual = torn_at(session, "through_a_buffer", 30)
    for size in (1, 30, 99):
        outcome = torn_at(session, way, size)
        assert outcome.verdict is Verdict.PASS, outcome.seen
        [crash] = [event for event in outcome.trace.events if event.kind == "crash"]
        assert (crash.detail, crash.reason) == ("while writing a file", Reason.TORN_WRITE)
        assert outcome.digest == usual.digest == torn_at(session, way, size).digest


@pytest.mark.parametrize("way", WAYS)
def test_node_survives_if_it_stays_within_the_size(session: Runner, way: str) -> None:
    outcome = torn_at(session, way, 100)
    assert outcome.verdict is Verdict.FAIL
    assert "'done'" in outcome.seen
