"""Temporary directories for student code, which are removed whatever they contain."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path


@contextmanager
def scratch_directory(parent: str) -> Iterator[Path]:
    """Create a directory inside `parent`, and remove it on exit."""
    folder = tempfile.mkdtemp(dir=parent)
    try:
        yield Path(folder)
    finally:
        remove(folder)


def remove(folder: str) -> None:
    """Remove a directory tree as far as possible, without raising an exception."""
    try:
        shutil.rmtree(folder)
    except (OSError, RecursionError):  # missing permissions, or very deep nesting
        for command in (["chmod", "-R", "u+rwx"], ["rm", "-rf"]):
            with suppress(OSError):  # the machine is out of processes or descriptors
                subprocess.run([*command, "--", folder], capture_output=True, check=False)
