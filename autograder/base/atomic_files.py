"""Atomic replacement of files, so that a full disk or a killed process never leaves half a file."""

from __future__ import annotations

import os
import re
import stat
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import BinaryIO

from labs.node.disk import flush, sync_path

TEMP_PREFIX = ".new-"  # marks files and directories that are still being written


@contextmanager
def atomic_write(file: Path, mode: int | None = None, *, durable: bool) -> Iterator[BinaryIO]:
    """Open a temporary file that replaces `file` if the block succeeds.

    Args:
        file: The file to create or replace.
        mode: The new file's permissions. By default, the umask decides.
        durable: Whether the new contents must survive a power loss, which takes two disk flushes.
    """
    staged = file.with_name(TEMP_PREFIX + os.urandom(8).hex())
    first_mode = 0o666 if mode is None else 0o600  # nobody else may open a private file meanwhile
    try:
        with open(staged, "xb", opener=partial(os.open, mode=first_mode)) as opened:
            yield opened
            opened.flush()
            if mode is not None:
                staged.chmod(mode)
            if durable:
                flush(opened.fileno())
        os.replace(staged, file)
    except BaseException:
        staged.unlink(missing_ok=True)
        raise
    if durable:
        sync_path(file.parent)


def replace_file(
    file: Path, data: bytes, mode_of: Path | None = None, *, durable: bool = False
) -> None:
    """Write a file atomically, with its directories. It keeps its mode, or gets that of `mode_of`."""
    file.parent.mkdir(parents=True, exist_ok=True)
    model = mode_of or file
    mode = stat.S_IMODE(model.stat().st_mode) if model.exists() else None
    with atomic_write(file, mode, durable=durable) as opened:
        opened.write(data)


def is_unfinished(name: str) -> bool:
    """Return whether a file with this name is the leftover of an `atomic_write` that was killed."""
    return re.fullmatch(f"{re.escape(TEMP_PREFIX)}[0-9a-f]{{16}}", name) is not None
