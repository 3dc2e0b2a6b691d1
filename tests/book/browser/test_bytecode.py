"""The browser's cache of compiled modules. `test_worker.py` tests it in a browser."""

from __future__ import annotations

import pytest

from book.browser.bytecode import BytecodeCache

SOURCE = b"word = 'old'"


@pytest.fixture
def saved() -> bytes:
    cache = BytecodeCache(b"")
    cache.compile(SOURCE, "a.py")
    update = cache.take_update()
    assert update
    assert cache.take_update() is None
    return update


def test_code_is_reused_only_for_the_same_source_and_path(saved: bytes) -> None:
    cache = BytecodeCache(saved)
    assert "old" in cache.compile(SOURCE, "a.py").co_consts
    assert cache.take_update() is None
    assert cache.compile(SOURCE, "b.py").co_filename == "b.py"
    assert "new" in cache.compile(b"word = 'new'", "a.py").co_consts


def test_a_damaged_cache_is_ignored(saved: bytes) -> None:
    for damaged in (saved[:-1], saved.replace(b"old", b"odd")):
        assert "old" in BytecodeCache(damaged).compile(SOURCE, "a.py").co_consts
