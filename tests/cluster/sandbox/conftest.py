"""Fixtures for the sandbox tests."""

from __future__ import annotations

import contextlib
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from autograder.cluster.sandbox import SANDBOX_LEVELS
from tests.attacks.readable_python import use_readable_python


@pytest.fixture(scope="module", params=SANDBOX_LEVELS)
def level(request: pytest.FixtureRequest) -> Iterator[str]:
    """Yield the name of each sandbox level in turn."""
    name: str = request.param
    with use_readable_python() if name == "uid" else contextlib.nullcontext():
        yield name


@pytest.fixture
def root() -> Iterator[Path]:
    """Yield a directory for a submission."""
    with open_folder() as folder:
        yield folder


@contextlib.contextmanager
def open_folder() -> Iterator[Path]:
    """Yield an empty, world-readable directory."""
    with tempfile.TemporaryDirectory(prefix="root-") as folder:
        Path(folder).chmod(0o755)
        yield Path(folder)
