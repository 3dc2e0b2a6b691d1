"""A fixture for the tests that run the explorer in this process."""

import gc

import pytest

from autograder.explorer.simulator import _collect_garbage


@pytest.fixture(scope="module", autouse=True)
def frozen_heap() -> None:
    """Exempt earlier tests' objects from the explorer's full collections, which they slow by a second."""
    _collect_garbage(2)
    gc.freeze()
