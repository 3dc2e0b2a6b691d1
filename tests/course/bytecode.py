"""Reuse of the project's cached bytecode, which each exported copy would otherwise compile again."""

import os
import shutil
from importlib.util import cache_from_source
from pathlib import Path

from autograder.base.catalog import REPOSITORY


def reuse_bytecode(copy: Path) -> None:
    """Copy the bytecode of every module in `copy` that is identical to the project's."""
    for file in copy.rglob("*.py"):
        original = REPOSITORY / file.relative_to(copy)
        cached, target = cache_from_source(original), cache_from_source(file)
        if os.path.exists(cached) and file.read_bytes() == original.read_bytes():
            os.makedirs(os.path.dirname(target), exist_ok=True)
            shutil.copyfile(cached, target)
            modified = original.stat().st_mtime_ns  # Python compares it with the bytecode's
            os.utime(file, ns=(modified, modified))
