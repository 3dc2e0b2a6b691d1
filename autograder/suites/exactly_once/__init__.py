"""The suite of the `exactly_once` lab.

The server and the clerk are each tested against a fake of the other, in `harness/fakes.py`.
`scenarios/generated.py` generates a server's new, duplicate and old requests. After a failure,
`explanations/causes.py` quotes the messages that led to it.
"""

MODULES = (
    "test_store",
    "test_sessions",
    "test_losses",
    "test_copies",
    "test_delays",
    "test_memory",
)

# Tests that run with a third of the seeds; see `seeds.py`.
LONG = (
    "test_any_text",
    "test_clerk_of_a_restarted_process",
    "test_clerks_of_two_processes",
    "test_copies_after_a_thousand_clerks",
    "test_copies_after_other_clerks",
    "test_copies_half_an_hour_late",
    "test_far_server",
    "test_given_up",
    "test_last_request_of_a_killed_clerk",
    "test_lost_request",
    "test_many_keys",
    "test_memory_of_gets",
    "test_memory_of_large_appends",
    "test_memory_of_large_puts",
    "test_memory_of_many_clerks",
    "test_memory_of_many_operations",
    "test_memory_of_skipped_numbers",
    "test_paused_clerk",
    "test_quick",
    "test_same_again",
    "test_strange_requests",
    "test_two_hundred_losses",
)

GRADING_SECONDS = 15  # the target that `make bench` checks
