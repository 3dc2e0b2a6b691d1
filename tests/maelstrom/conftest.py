"""Keeps the `store/` directory of `autograder gossip test` out of the repository."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.cli import gossip_files


@pytest.fixture
def temporary_store(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(gossip_files, "STORE", tmp_path / "store")
    return tmp_path / "store"
