"""The suite of the `lock` lab, on which that of `lease` builds.

Start with `harness/critical_sections.py`, through which a test acquires and releases locks.
`scenarios/sweeps.py` interrupts a call at each of its messages, on top of `scenarios/schedule.py`, and
`scenarios/polling.py` skips or measures a waiting client's requests.
"""

MODULES = ("test_locks", "test_maybe", "test_holders", "test_pace", "test_own_store")

# Tests that run with a third of the seeds; see `seeds.py`.
LONG = (
    "test_one_client",
    "test_one_client_and_an_unreliable_store",
    "test_the_store_says_who_holds_a_lock",
    "test_names_are_independent",
    "test_similar_names",
    "test_many_objects",
    "test_acquire_was_refused",
    "test_nested",
    "test_acquire_was_done",
    "test_release_was_done",
    "test_release_is_late",
    "test_far_away_from_the_store",
    "test_release_by_another",
    "test_killed_after_the_release",
    "test_long_hold",
    "test_killed_holder",
    "test_wait_given_up",
    "test_release_twice",
    "test_release_given_up",
    "test_pace",
    "test_waiting_costs_little",
    "test_quick_turns",
    "test_few_requests",
)
