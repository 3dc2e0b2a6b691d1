"""The suite of the `kv` lab, a versioned key/value store.

Each program is judged by the messages that it received and sent: `checks/replies.py` judges the server's
replies, and `checks/calls.py` a clerk's outcomes. `checks/invariants.py` runs both after each scripted
operation, so a safety failure cites the message that proves it.

`harness/attempts.py` scripts the faults of a clerk's attempts, and `scenarios/generated.py` generates a
server's requests and a clerk's overlapping calls.
"""

MODULES = (
    "test_versions",
    "test_values",
    "test_losses",
    "test_doubt",
    "test_network",
    "test_faults",
    "test_pace",
)

# Tests that run with a third of the seeds; see `seeds.py`.
LONG = (
    "test_any_text",
    "test_busy_server",
    "test_canceled_calls",
    "test_clerk_changes_no_text",
    "test_doubt_ends_with_its_put",
    "test_far_server",
    "test_keys_are_independent",
    "test_killed_clients",
    "test_memory_of_many_clients",
    "test_one_request_is_enough",
    "test_overtaken_put",
    "test_pace",
    "test_paused_server",
    "test_server_hears_and_is_not_heard",
    "test_server_is_heard_and_does_not_hear",
    "test_puts_of_others_are_seen",
    "test_shared_clerk",
    "test_silent_server_is_not_hammered",
    "test_two_hundred_losses",
)
