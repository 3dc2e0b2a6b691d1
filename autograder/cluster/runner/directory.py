"""A runner's temporary directory, which a cleaner of old files may remove during a long grading."""

from __future__ import annotations

import os
import tempfile
from contextlib import ExitStack, suppress
from pathlib import Path

_MARKER = "in-use"  # a file beside the runs' directories, where no sandboxed node can remove it


class RunnerDirectory:
    """The directory that contains each run's own directory. It is created on first use."""

    def __init__(self) -> None:
        self._directory: tempfile.TemporaryDirectory[str] | None = None

    def path(self) -> str:
        if self._directory is None:
            with ExitStack() as undo:
                directory = tempfile.TemporaryDirectory(
                    prefix="autograder-", ignore_cleanup_errors=True
                )
                _mark(undo.enter_context(directory))
                undo.pop_all()
            self._directory = directory
        return os.path.realpath(self._directory.name)

    def was_cleaned(self) -> bool:
        """Return whether another program has removed the directory or its files."""
        directory = self._directory
        return directory is not None and not os.path.exists(f"{directory.name}/{_MARKER}")

    def restore(self) -> None:
        """Create the directory again after it was cleaned."""
        with suppress(OSError):  # the next run reports it
            _mark(self.path())

    def remove(self) -> None:
        if self._directory is not None:
            self._directory.cleanup()
            self._directory = None


def _mark(directory: str) -> None:
    Path(directory).mkdir(0o700, exist_ok=True)
    Path(directory, _MARKER).touch()
