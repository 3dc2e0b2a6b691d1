"""Helpers that make tests independent of the address that this copy of the project has."""

from __future__ import annotations

import pytest

from autograder.course.distribution import address

NAME, URL = "distributed-systems-course", "https://example.org/course"


def set_address(monkeypatch: pytest.MonkeyPatch, **urls: str) -> None:
    """Replace the table `[project.urls]`."""
    monkeypatch.setattr(address, "_project", lambda: {"name": NAME, "urls": urls})
