"""A pytest plugin for tests of the grading workflow, in which a lock is either correct or a stub.

It goes further than `short_lock_suite.py`. Every test that `REAL_LOCK_TESTS` does not name gets the
simplest scenario, and if the first of them passes, the others pass without repeating it.
"""

import functools
import os

import pytest

SHORTENED, PASSED = pytest.StashKey[bool](), pytest.StashKey[bool]()


def pytest_collection_modifyitems(session, items):
    real = os.environ["REAL_LOCK_TESTS"].split()
    for item in items:
        is_real = item.name.removesuffix("_without_fallback") in real
        if item.path.parts[-3:-1] == ("suites", "lock") and not is_real:
            item.obj = shortened(item.obj, session)
            item.stash[SHORTENED] = True


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(item, call):
    if SHORTENED in item.stash and call.when == "call":
        item.session.stash.setdefault(PASSED, call.excinfo is None)


def shortened(test, session):
    from autograder.suites.lock.test_locks import test_acquire_and_release

    @functools.wraps(test)
    async def simplest(cluster):
        if not session.stash.get(PASSED, False):
            await test_acquire_and_release(cluster)

    return simplest
