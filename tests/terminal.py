"""A pseudo-terminal with an emulated screen, for tests and benchmarks of `autograder next --watch`."""

import os
import re
import sys
import time
from contextlib import suppress
from pathlib import Path

import pexpect
import psutil
import pyte

from autograder.base.catalog import REPOSITORY

PATIENCE = 300  # seconds, which only a failing test waits
IDLE = "Save a file to run the tests again"


class Terminal:
    """A running command. Leaving the `with` block kills whatever is left of it."""

    def __init__(self, cwd, *arguments, columns=80, rows=24, **variables):
        self.screen = pyte.Screen(columns, rows)
        self._stream = pyte.Stream(self.screen)
        self.output = ""
        self.descendants = set()
        inherited = {k: v for k, v in os.environ.items() if not k.startswith(("PYTEST", "COLUMNS"))}
        settings = {"TERM": "xterm-256color", "LC_ALL": "C.UTF-8", "PYTHONPATH": str(REPOSITORY)}
        self.child = pexpect.spawn(
            sys.executable,
            ["-m", "autograder", "next", "--watch", *arguments],
            cwd=cwd,
            env=inherited | settings | variables,
            dimensions=(rows, columns),
            encoding="utf-8",
        )
        self.child.delaybeforesend = None

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.child.close(force=True)

    @property
    def text(self):
        return "\n".join(row.rstrip() for row in self.screen.display)

    def press(self, keys):
        self.child.send(keys)

    def resize(self, columns, rows):
        self.screen.resize(rows, columns)
        self.child.setwinsize(rows, columns)

    def wait_for(self, *patterns, without=None):
        """Read until one screen matches every pattern, and return that screen."""
        deadline = time.monotonic() + PATIENCE
        while True:
            text = self.text
            is_clear = without is None or not re.search(without, text)
            if is_clear and all(re.search(pattern, text) for pattern in patterns):
                return text
            assert time.monotonic() < deadline, f"{patterns} never appeared:\n{text}"
            assert self.read(1), f"the command ended before {patterns}:\n{text}"

    def processes(self):
        """Return the command's live descendants, and add them to `descendants`."""
        found = psutil.Process(self.child.pid).children(recursive=True)
        self.descendants.update(found)
        return found

    def wait_for_exit(self):
        """Return the exit code, after every process that `processes` has seen is gone."""
        deadline = time.monotonic() + PATIENCE
        while self.read(1):
            assert time.monotonic() < deadline, self.text
        self.child.wait()
        while alive := list(filter(is_alive, self.descendants)):
            assert time.monotonic() < deadline, alive
            time.sleep(0.05)
        return self.child.exitstatus

    def read(self, seconds):
        """Feed the screen until the output pauses, as after a frame. Return False at its end."""
        try:
            while True:
                data = self.child.read_nonblocking(1 << 16, seconds)
                self.output += data
                self._stream.feed(data)
                seconds = 0.005
        except pexpect.TIMEOUT:
            return True
        except pexpect.EOF:
            return False


def is_alive(process):
    with suppress(psutil.NoSuchProcess):
        return process.is_running() and process.status() != psutil.STATUS_ZOMBIE
    return False


def save_by_renaming(file: Path, text: str):
    """Save as Vim and many other editors do."""
    staged = file.with_name(f".{file.name}.swp")
    staged.write_text(text)
    staged.replace(file)
