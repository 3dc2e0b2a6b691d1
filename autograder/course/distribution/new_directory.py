"""Filling of a new or empty directory, in a way that can be repeated after any interruption.

The directory may be a shell's current one or a mount point, so another cannot replace it. The files are
therefore written to a hidden directory inside it, and moved up once all of them are complete.
"""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Mapping
from pathlib import Path

_PREFIX = ".autograder-unfinished-"


def is_unused(directory: Path, contents: Mapping[Path, bytes]) -> bool:
    """Return whether a directory is missing or empty, or has only a killed attempt to write `contents`."""
    if not directory.is_dir():
        return not directory.exists()
    staged = set(directory.glob(f"{_PREFIX}*"))
    entries = set(directory.iterdir()) - staged
    return not entries or (bool(staged) and all(_is_moved(each, contents) for each in entries))


def write_new_directory(directory: Path, contents: Mapping[Path, bytes]) -> None:
    """Write files by their relative paths into a directory for which `is_unused` is true."""
    directory.mkdir(parents=True, exist_ok=True)
    staged = Path(tempfile.mkdtemp(prefix=_PREFIX, dir=directory))
    try:
        for path, data in contents.items():
            (staged / path).parent.mkdir(parents=True, exist_ok=True)
            (staged / path).write_bytes(data)
    except BaseException:
        shutil.rmtree(staged)
        raise
    for entry in sorted(staged.iterdir()):
        if not (directory / entry.name).exists():
            entry.rename(directory / entry.name)
    for leftover in list(directory.glob(f"{_PREFIX}*")):
        shutil.rmtree(leftover)


def _is_moved(entry: Path, contents: Mapping[Path, bytes]) -> bool:
    """Return whether a top-level file or directory is exactly its part of `contents`."""
    files = filter(Path.is_file, [entry, *entry.rglob("*")])
    found = {file.relative_to(entry.parent): file.read_bytes() for file in files}
    return found == {path: data for path, data in contents.items() if path.parts[0] == entry.name}
