"""The suite of the `storage` lab, and the checks behind `autograder kv conformance`.

Start reading at `checks/conformance.py`, and then `harness/crash_simulation.py` and `checks/recovery.py`.
"""

MODULES = ("test_entries", "test_file", "test_disk", "test_crashes", "test_service")

# Tests that run with a third of the seeds; see `seeds.py`.
LONG = ("test_large_values_and_many_keys", "test_any_text", "test_no_leftovers")

GRADING_SECONDS = 15  # the target that `make bench` checks
