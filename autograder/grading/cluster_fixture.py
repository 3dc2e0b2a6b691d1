"""The fixture `cluster`, and the recognition of the tests that take ours and not their project's."""

from __future__ import annotations

import inspect
from contextlib import suppress

import pytest

from autograder.cluster import Cluster
from autograder.grading.own_tests import LabTestModule
from autograder.grading.suite_session import is_students_test

_PLACEHOLDER = object()


@pytest.fixture
def cluster(request: pytest.FixtureRequest) -> object:
    """Mark a test as a cluster test. The plugin passes it a new `Cluster` for each run."""
    if not _belongs_to_the_course(request.node):
        with suppress(pytest.FixtureLookupError):
            return request.getfixturevalue("cluster")  # another plugin's, which this one overrides
    if not inspect.iscoroutinefunction(request.function):
        raise pytest.UsageError("a test that takes the cluster must be an async def")
    return _PLACEHOLDER


def is_cluster_test(item: pytest.Item) -> bool:
    """Return whether a test, whose fixtures are set up, runs on our `Cluster`."""
    if not isinstance(item, pytest.Function) or "cluster" not in (item.funcargs or ()):
        return False
    return item.funcargs["cluster"] is _PLACEHOLDER or _belongs_to_the_course(item)


def coroutine_of(item: pytest.Function) -> object:
    """Return a test's function without the wrapper that runs it on another plugin's event loop."""
    return inspect.unwrap(item.obj, stop=inspect.iscoroutinefunction)


def _belongs_to_the_course(item: pytest.Function) -> bool:
    """Return whether a test's location or annotation overrules any other fixture named `cluster`."""
    annotation = inspect.get_annotations(item.function).get("cluster")
    if isinstance(annotation, str):
        annotation = getattr(item.module, annotation, None)
    return inspect.iscoroutinefunction(coroutine_of(item)) and (
        annotation is Cluster
        or not is_students_test(item)
        or isinstance(item.getparent(pytest.Module), LabTestModule)
    )
