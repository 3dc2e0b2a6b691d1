"""Applications that log their calls: a word count that also sleeps, and a wrapper for others."""

import errno
import json
import os
import random
import shutil
import sys
import time
from collections import Counter
from collections.abc import Iterator
from contextvars import ContextVar
from traceback import walk_stack
from typing import Any

from labs.node.hosts.load import load


def mount(folder: str) -> None:
    """Make `shutil.move` copy a file into `folder`, as it does if that is a file system of its own.

    A direct rename still works. It would fail between two file systems, but never leave half a file.
    Only the calling node is affected, even if it shares the interpreter.
    """
    rename, inside = os.rename, os.path.realpath(folder) + os.sep
    is_mounted = ContextVar("is_mounted", default=False)
    is_mounted.set(True)

    def rename_within(source: Any, target: Any, **options: Any) -> None:
        is_move = is_mounted.get() and any(
            frame.f_code is shutil.move.__code__ for frame, _ in walk_stack(sys._getframe())
        )
        if is_move and not os.path.realpath(os.fsdecode(source)).startswith(inside):
            raise OSError(errno.EXDEV, os.strerror(errno.EXDEV))
        rename(source, target, **options)

    def unless_mounted(function: Any) -> Any:
        return lambda *paths, **options: None if is_mounted.get() else function(*paths, **options)

    os.rename = rename_within  # type: ignore[assignment]
    # The sandbox forbids changing a file's times, and the copy must not fail for that.
    shutil.copystat, shutil.copymode = map(unless_mounted, (shutil.copystat, shutil.copymode))


def log_arguments(nonce: str, kind: str, name: object, data: object) -> None:
    """Print a line such as `@nonce reduce received ["sea", ["2", "1"]]`, for arguments of any type."""
    text = json.dumps([name, data], skipkeys=True, default=lambda v: f"<{type(v).__name__}>")
    print(f"@{nonce} {kind} received {text}\n", end="")


class Logged:
    """The application that `program` names, with the arguments of its calls logged."""

    _is_test_equipment = True  # omitted from the worker's recorded state

    def __init__(self, nonce: str, program: str, **settings: Any) -> None:
        self._nonce = nonce
        self._app = load(program)(**settings)

    def map(self, filename: str, contents: str) -> Any:
        """See `App.map`."""
        log_arguments(self._nonce, "map", filename, contents)
        return self._app.map(filename, contents)

    def reduce(self, key: str, values: list[str]) -> Any:
        """See `App.reduce`."""
        log_arguments(self._nonce, "reduce", key, values)
        return self._app.reduce(key, values)


class Witness:
    """A word count that prints lines such as `@nonce begin map "book-1.txt"`.

    If it never sleeps, it also logs its arguments, which would distract from a test of timing.

    Args:
        nonce: A marker that distinguishes these lines from the student's output.
        naps: Seconds to sleep: `{"map": 1}` in every map, `{"map book-1.txt": 1}` for one input, or
            `{"map #3": 1}` in this worker's third map. The same forms work for reduce and its keys.
        wild: The maximum extra sleep, which is added to a third of the calls at random.
        mounted: A directory to `mount`, or "".
    """

    _is_test_equipment = True  # omitted from the worker's recorded state

    def __init__(
        self, nonce: str, naps: dict[str, float], wild: float = 0.0, mounted: str = ""
    ) -> None:
        if mounted:
            mount(mounted)
        self._nonce = nonce
        self._naps = naps
        self._wild = wild
        self._calls = Counter[str]()

    def map(self, filename: str, contents: str) -> Iterator[tuple[str, str]]:
        """Emit each word with its count, and sleep after the first one."""
        self._log("begin", "map", filename)
        self._log_arguments("map", filename, contents)
        counts = iter(Counter(contents.split()).items())
        for word, count in counts:
            yield word, str(count)
            break
        self._sleep("map", filename)
        for word, count in counts:
            yield word, str(count)
        self._log("end", "map", filename)

    def reduce(self, key: str, values: list[str]) -> str:
        """Sum the counts of a word."""
        self._log("begin", "reduce", key)
        self._log_arguments("reduce", key, values)
        self._sleep("reduce", key)
        total = str(sum(map(int, values)))
        self._log("end", "reduce", key)
        return total

    def _log(self, event: str, kind: str, name: str) -> None:
        # A tagged line must be written in one piece; see `LineStream`.
        print(f"@{self._nonce} {event} {kind} {json.dumps(name)}\n", end="")

    def _log_arguments(self, kind: str, name: str, data: object) -> None:
        if not (self._naps or self._wild):
            log_arguments(self._nonce, kind, name, data)

    def _sleep(self, kind: str, name: str) -> None:
        self._calls[kind] += 1
        selectors = (f"{kind} {name}", f"{kind} #{self._calls[kind]}", kind)
        seconds = next(
            (self._naps[selector] for selector in selectors if selector in self._naps), 0.0
        )
        if self._wild and random.random() < 1 / 3:
            seconds += random.uniform(0, self._wild)
        if seconds:
            time.sleep(seconds)
