"""The course directory of an instructor who has followed the guide's recipe for Canvas."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.course.classes import build_once, use_tiny_lock_suite
from tests.course.guide import follow
from tests.course.journeys.week.downloads import REAL_TESTS, download


@pytest.fixture
def canvas(
    tmp_path_factory: pytest.TempPathFactory,
    monkeypatch: pytest.MonkeyPatch,
    pytestconfig: pytest.Config,
) -> Path:
    """The finished directory, with the commands' `exit-codes.json`. Copy it before changing it."""

    def build(directory: Path) -> None:
        download("canvas", directory)
        results = follow("instructors_platforms", directory, pytestconfig, "Canvas")
        (directory / "exit-codes.json").write_text(json.dumps([r.returncode for r in results]))

    use_tiny_lock_suite(monkeypatch, *REAL_TESTS)
    return build_once(tmp_path_factory, "canvas-week", build)
