"""The memory limit of the process that replays a notebook's games.

Its nodes share it with the code that reports their errors. If the system enforced the limit, a loop of
small allocations would leave no memory for the report. So a thread enforces it, and the system's limit is
somewhat higher. That one refuses a huge allocation, during which the thread cannot run.
"""

from __future__ import annotations

import faulthandler
import gc
import os
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from time import sleep  # the inline host replaces `time.sleep`
from typing import NoReturn

from labs.node.hosts.limits import lower_limit

EXCEEDED = "Memory limit exceeded"  # on the standard error, before the stack
_INTERVAL = 0.02  # seconds


class MemoryGuard:
    """A thread that ends this process if it uses more than `limit` bytes during a replay."""

    def __init__(self, limit: int) -> None:
        import psutil  # a browser lacks it, and imports this module with `autograder.notebook`

        self._limit, self._process = limit, psutil.Process()
        self._at_start = self._process.memory_info().vms
        self._is_watching = threading.Event()
        threading.Thread(target=self._watch, daemon=True).start()
        if sys.platform == "linux":
            import resource

            lower_limit(resource.RLIMIT_AS, self._at_start + limit * 3 // 2)

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Enforce the limit during a block."""
        if self._used() > self._limit // 4:
            gc.collect()  # the nodes of earlier replays
        self._is_watching.set()
        try:
            yield
        finally:
            self._is_watching.clear()

    def _used(self) -> int:
        """Return the new address space on Linux, which limits that of nodes, and else the resident size."""
        memory = self._process.memory_info()
        return int(memory.vms - self._at_start if sys.platform == "linux" else memory.rss)

    def _watch(self) -> None:
        while self._is_watching.wait() and self._used() <= self._limit:
            sleep(_INTERVAL)
        _exit_with_stack()


def _exit_with_stack() -> NoReturn:
    os.write(2, f"\n{EXCEEDED}\n".encode())
    faulthandler.dump_traceback(2)
    os._exit(1)
