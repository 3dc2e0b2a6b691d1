"""A subprocess that exchanges lines with a notebook's kernel or the live terminal, which can kill it."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from queue import SimpleQueue
from typing import Self

from autograder.base.catalog import REPOSITORY
from autograder.base.sanitize import block

_KILLS_ORPHANS = sys.platform == "linux"  # see `die_with_parent`
_STDERR_TAIL_BYTES = 20_000  # kept if the process crashes; enough for faulthandler's stacks


class RunnerCrashed(Exception):
    """The runner exited early, which is an internal error. The message is the end of its output."""


class ChildProcess:
    """A subprocess that runs a module. Leaving the `with` block kills it and its descendants.

    `variables` are added to its environment.
    """

    def __init__(self, module: str, *arguments: str, **variables: str) -> None:
        # -P keeps a student's file, such as `random.py`, from shadowing a standard module.
        command = [sys.executable, "-P", "-m", module, *arguments]
        paths = [str(REPOSITORY), *filter(None, [os.environ.get("PYTHONPATH")])]
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115 (closed by `close`)
        self._process = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._errors,
            env={**os.environ, **variables, "PYTHONPATH": os.pathsep.join(paths)},
            start_new_session=True,  # so that only the parent receives an interrupt
        )

    @property
    def pid(self) -> int:
        """The process ID, which is also the ID of its process group."""
        return self._process.pid

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def send(self, line: bytes) -> None:
        """Write a line to the standard input."""
        assert self._process.stdin is not None
        self._process.stdin.write(line + b"\n")
        self._process.stdin.flush()

    def lines(self) -> Iterator[bytes]:
        """Yield the lines of the standard output, and raise `RunnerCrashed` at its end."""
        assert self._process.stdout is not None
        for line in self._process.stdout:
            if not line.endswith(b"\n"):  # it was killed while writing
                break
            yield line
        self._process.wait()
        self._errors.seek(0, os.SEEK_END)
        self._errors.seek(max(0, self._errors.tell() - _STDERR_TAIL_BYTES))
        raise RunnerCrashed(block(self._errors.read().decode(errors="replace"), _STDERR_TAIL_BYTES))

    def kill(self) -> None:
        """Kill the process and its descendants, if they still run."""
        if not _KILLS_ORPHANS and self._process.poll() is None:
            _kill_descendants(self.pid)  # each node has its own group
        with suppress(ProcessLookupError, PermissionError):  # macOS cannot signal a zombie
            if hasattr(os, "killpg"):
                os.killpg(self.pid, signal.SIGKILL)
            else:
                self._process.kill()

    def close(self) -> None:
        """Kill the processes, and release the pipes."""
        self.kill()
        self._process.wait()
        for stream in (self._process.stdin, self._process.stdout, self._errors):
            if stream is not None:
                with suppress(OSError):  # input that the process never received
                    stream.close()


def _kill_descendants(pid: int) -> None:
    import psutil  # a browser lacks it, and imports this module with `autograder.notebook`

    with suppress(psutil.Error):
        for each in psutil.Process(pid).children(recursive=True):
            with suppress(psutil.Error):
                each.kill()


def connect_to_parent() -> tuple[Callable[[], bytes], Callable[[bytes], None]]:
    """Return the functions with which a `ChildProcess` receives and sends a line.

    They use descriptors that the student's code neither reads nor prints to. The process exits as soon
    as its parent has.
    """
    source, out = os.fdopen(os.dup(0), "rb"), os.fdopen(os.dup(1), "wb")
    received = SimpleQueue[bytes]()
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.dup2(2, 1)

    def read_until_the_parent_exits() -> None:
        for line in source:
            received.put(line)
        os._exit(0)

    def send(line: bytes) -> None:
        out.write(line + b"\n")
        out.flush()

    threading.Thread(target=read_until_the_parent_exits, daemon=True).start()
    return received.get, send
