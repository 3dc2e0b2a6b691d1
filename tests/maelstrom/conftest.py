"""Fixtures for the tests that run `autograder gossip test` in this process."""

from __future__ import annotations

import functools
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from autograder.cli import gossip_files
from autograder.cluster.runner.settings import Settings
from autograder.maelstrom import standalone
from tests.helpers import BorrowingRunner, runner


@pytest.fixture
def temporary_store(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Keep the command's `store/` directory out of the repository."""
    monkeypatch.setattr(gossip_files, "STORE", tmp_path / "store")
    return tmp_path / "store"


@pytest.fixture(scope="module")
def shared_zygotes() -> Iterator[None]:
    """Start one pair of zygotes for all of a module's runs in the same solution directory."""
    with ExitStack() as stack, pytest.MonkeyPatch.context() as patch:
        lender = functools.cache(lambda root: stack.enter_context(runner(root)))

        def borrow(settings: Settings, processor: int | None) -> BorrowingRunner:
            return BorrowingRunner(settings, processor, lender(settings.root))

        patch.setattr(standalone, "Runner", borrow)
        yield
