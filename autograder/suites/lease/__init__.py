"""The suite of the `lease` lab. `harness.py` starts the clients and checks tokens and durations."""

MODULES = ("test_leases", "test_lost_leases", "test_clocks", "test_doubts")

# Tests that run with a third of the seeds; see `seeds.py`.
LONG = ("test_every_put_is_a_maybe", "test_long_lease")
