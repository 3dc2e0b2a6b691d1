"""The suite of the `lease` lab, which builds on that of `lock`. Start with `harness/holders.py`."""

MODULES = ("test_leases", "test_lost_leases", "test_clocks", "test_doubts")

# Tests that run with a third of the seeds; see `seeds.py`.
LONG = (
    "test_newcomers",
    "test_release_by_another",
    "test_every_put_is_a_maybe",
    "test_long_lease",
    "test_acquire_given_up",
    "test_names_are_independent",
    "test_similar_names",
    "test_waiting_costs_little",
    "test_few_requests",
    "test_killed_holder",
    "test_new_hold_of_the_same_client",
    "test_killed_while_they_waited",
    "test_hold_between_two_looks",
    "test_late_answer",
    "test_still_after_the_put",
    "test_late_holder",
    "test_late_release",
    "test_lost_and_acquired_again",
    "test_calendar_jumps_forward",
    "test_calendar_jumps_back",
    "test_clocks_of_two_nodes",
    "test_late_look",
    "test_release_is_late",
    "test_many_want_a_lost_lease",
    "test_races_for_long_leases",
    "test_acquired_again_without_release",
)
