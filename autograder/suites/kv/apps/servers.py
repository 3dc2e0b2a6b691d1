"""The student's server, for measurements that must not depend on when Python collects garbage."""

import gc
from typing import Any

from labs.node.hosts.load import load

StudentServer: Any = load("kv/server.py:KVServer")


class KVServer(StudentServer):  # type: ignore[misc]
    """A server whose garbage the test can collect."""

    async def collect_garbage_for_the_test(self) -> None:
        """Run the garbage collector."""
        gc.collect()
