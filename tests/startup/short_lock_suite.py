"""A pytest plugin for tests of the grading workflow, which grade the same few locks dozens of times.

It gives the lock's costly tests the scenario of the simplest one. They keep their names and points, and
still pass a correct lock and fail a stub. A course's `left_out` would save no time, because such tests
run too. Tests in `tests/upgrades` take the real suite through `grade-class` and nbgrader.
"""

import functools

COSTLY = {
    "test_many_clients",
    "test_the_store_says_who_holds_a_lock",
    "test_one_client_and_an_unreliable_store",
    "test_many_clients_and_an_unreliable_store",
    "test_every_put_is_a_maybe",
    "test_acquire_was_refused",
    "test_long_hold",
    "test_wait_given_up",
    "test_release_twice",
    "test_release_given_up",
    "test_pace",
    "test_waiting_costs_little",
    "test_many_objects",
    "test_similar_names",
    "test_quick_turns",
    "test_few_requests",
}


def pytest_collection_modifyitems(items):
    for item in items:
        if item.path.parts[-3:-1] == ("suites", "lock") and item.name in COSTLY:
            item.obj = shortened(item.obj)


def shortened(test):
    from autograder.suites.lock.test_locks import test_acquire_and_release

    @functools.wraps(test)
    async def simplest(cluster):
        await test_acquire_and_release(cluster)

    return simplest
