"""Helpers that load the provided backends from the reference solutions."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from autograder.base.catalog import REPOSITORY
from autograder.services.kv.solution import BACKENDS
from labs.node import Disk
from labs.node.disk import FolderDisk
from labs.node.hosts import load

SOLUTIONS = REPOSITORY / "solutions"


def backend(name: str) -> Callable[[Disk], Any]:
    """Return a backend's class."""
    cls: Callable[[Disk], Any] = load.load(BACKENDS[name])
    return cls


def open_on(name: str, folder: Path) -> Any:
    """Open a backend on a real directory, as a new process would."""
    return backend(name)(Disk(FolderDisk(folder).perform, str(folder)))
