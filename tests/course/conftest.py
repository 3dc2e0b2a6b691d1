"""Fixtures for the course tests."""

import pytest

from tests.course.classes import use_tiny_lock_suite
from tests.report.conftest import browser

__all__ = ["browser"]


@pytest.fixture
def tiny_lock_suite(monkeypatch: pytest.MonkeyPatch) -> None:
    use_tiny_lock_suite(monkeypatch)
