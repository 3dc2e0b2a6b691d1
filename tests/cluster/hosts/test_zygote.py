"""The interpreter that a node inherits from its zygote."""

from __future__ import annotations

import sys
from pathlib import Path

import psutil
import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.hosts.fixed_addresses import fixed_addresses
from tests.helpers import run_on, write_root

PERSONALITY = Path("/proc/thread-self/personality")
NODE = """\
import asyncio, sys
from labs.node import Node

class Program(Node):
    async def main(self):
        print("ssl" in sys.modules)
        import ssl
        await asyncio.sleep(100)
"""


def personalities() -> tuple[str, str, str]:
    """Return this thread's flags before, inside and after `fixed_addresses`."""
    before = PERSONALITY.read_text()
    with fixed_addresses():
        inside = PERSONALITY.read_text()
    return before, inside, PERSONALITY.read_text()


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux can fix addresses")
def test_only_zygotes_get_fixed_addresses(tmp_path: Path) -> None:
    before, inside, after = personalities()
    assert after == before

    async def test(cluster: Cluster) -> None:
        node = await cluster.start("it/node.py:Program")
        zygote = psutil.Process(node.handle.pid).ppid()
        assert Path(f"/proc/{zygote}/personality").read_text() == inside

    assert run_on(write_root(tmp_path, {"it/node.py": NODE}), test).verdict is Verdict.PASS


def test_ssl_is_imported_only_on_request(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        assert (await cluster.start("it/node.py:Program")).printed() == ["False"]

    assert run_on(write_root(tmp_path, {"it/node.py": NODE}), test).verdict is Verdict.PASS
