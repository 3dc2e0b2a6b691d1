"""The suite of the `exactly_once` lab. `harness.py` starts the system under test."""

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
    "test_clerks_of_two_processes",
    "test_copies_after_a_thousand_clerks",
    "test_many_keys",
    "test_memory_of_gets",
    "test_memory_of_large_appends",
    "test_memory_of_large_puts",
    "test_memory_of_many_clerks",
    "test_memory_of_many_operations",
    "test_quick",
    "test_two_hundred_losses",
)

GRADING_SECONDS = 15  # the target that `make bench` checks
