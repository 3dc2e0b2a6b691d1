"""Nodes start, run and crash under simulated macOS restrictions (`macos/sitecustomize.py`)."""

from __future__ import annotations

import os
import select
import subprocess
import sys
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY

HOOK = Path(__file__).parent / "macos"

# A node that checks that the simulated restrictions apply to it.
REFUSED = """
import sys
from pathlib import Path
from tests.helpers import run_on, write_root

NODE = '''
import ctypes, os, resource
from labs.node import Node

class Server(Node):
    async def main(self):
        assert not hasattr(os, "sched_setaffinity") and not hasattr(resource, "prlimit")
        assert not hasattr(ctypes.CDLL(None), "prctl")
        assert resource.getrlimit(resource.RLIMIT_AS)[0] == resource.RLIM_INFINITY
        assert resource.getrlimit(resource.RLIMIT_NOFILE)[0] == 1024
'''

async def test(cluster):
    await cluster.ended(await cluster.start("it/server.py:Server"), 10)

outcome = run_on(write_root(Path(sys.argv[1]), {"it/server.py": NODE}), test)
sys.exit(outcome.seen or None)
"""


def environment() -> dict[str, str]:
    """Return this process's environment with the simulation enabled."""
    return {**os.environ, "PYTHONPATH": str(HOOK)}


def on_macos(*command: str) -> subprocess.CompletedProcess[str]:
    """Run Python under the simulated restrictions."""
    return subprocess.run(
        [sys.executable, *command],
        cwd=REPOSITORY,
        env=environment(),
        capture_output=True,
        text=True,
        timeout=300,
        check=False,
    )


def test_nodes_run_under_the_simulated_macos_restrictions(tmp_path: Path) -> None:
    done = on_macos("-c", REFUSED, str(tmp_path))
    assert done.returncode == 0, done.stdout + done.stderr
    done = on_macos("-c", "import socket as s; s.socketpair(s.AF_UNIX, s.SOCK_SEQPACKET)")
    assert "Protocol not supported" in done.stderr


# One test for each mechanism: messages, crashes and torn writes.
FIRST = {
    "lock": "acquire_and_release or test_many_clients",
    "kv": "test_put_and_get or lost",
    "mapreduce": "test_word_count or test_killed_while_writing",
}


@pytest.mark.parametrize("lab", FIRST)
def test_the_reference_passes_on_macos(lab: str) -> None:
    options = ("--seeds", "1", "-p", "no:cacheprovider", "-q")
    done = on_macos("-m", "pytest", f"solutions/{lab}", "-k", FIRST[lab], *options)
    assert done.returncode == 0, done.stdout + done.stderr
    assert " skipped" not in done.stdout


BLOCKED = """
import sys
from pathlib import Path
from tests.helpers import run_on, write_root

NODE = '''
import os
from labs.node import Node

class Server(Node):
    def __init__(self, pipe):
        self.pipe = pipe

    async def main(self):
        self.file = open(self.pipe, "w")
        self.file.write("here")
        self.file.flush()
        os.read(os.pipe()[0], 1)
'''

async def test(cluster):
    await cluster.start("it/server.py:Server", pipe=sys.argv[2])

run_on(write_root(Path(sys.argv[1]), {"it/server.py": NODE}), test)
"""


def test_no_node_outlives_a_grader_that_is_killed_on_macos(tmp_path: Path) -> None:
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    command = [sys.executable, "-c", BLOCKED, str(tmp_path / "root"), str(pipe)]
    grader = subprocess.Popen(command, cwd=REPOSITORY, env=environment())
    with pipe.open("rb", buffering=0) as reader:
        assert reader.read(4) == b"here"
        grader.kill()
        grader.wait()
        ended, _, _ = select.select([reader], [], [], 60)
        assert ended, "the node still has the pipe open"
        assert reader.read(1) == b""


def test_a_verdict_is_reached_on_macos(tmp_path: Path) -> None:
    options = ("--sandbox", "none", "--seeds", "1", "--jobs", "2")
    done = on_macos("-m", "autograder", "grade", "solutions", "--lab", "lock", *options)
    assert done.returncode == 0, done.stdout + done.stderr
