"""The gossip lab's tests: six challenges that use Maelstrom's protocol, from echo to transactions.

Most tests run a workload from `autograder.maelstrom`, followed by their challenge's scripted scenarios,
such as those of `scenarios/broadcast.py`. The programs of a challenge share a `Contract`
(`checks/contract.py`), which `harness/nodes.py` verifies at the end of a run. Each program's test of
crashes also runs the scenarios of `scenarios/generated.py` against that contract: the random walks of
`fault_walks.py`, and the fixed orders of their steps in `sequences.py`. A hardening test runs the same
walks with the contract's edge cases.
"""

MODULES = (
    "test_echo",
    "test_unique_ids",
    "test_broadcast",
    "test_broadcast_fast",
    "test_broadcast_few",
    "test_counter",
    "test_counter_crdt",
    "test_pn_counter",
    "test_log",
    "test_log_on_lin_kv",
    "test_log_efficient",
    "test_transactions",
    "test_read_uncommitted",
    "test_read_committed",
)

# Tests that run with a third of the seeds; see `seeds.py`.
LONG = (
    "test_available_while_cut_off",
    "test_broadcast_edge_cases",
    "test_broadcast_is_quiet",
    "test_broadcast_keeps_what_it_acknowledged",
    "test_broadcast_on_one_node",
    "test_broadcast_reaches_every_node",
    "test_broadcast_through_cuts",
    "test_broadcast_with_few_messages",
    "test_broadcast_with_fewest_messages",
    "test_broadcast_with_torn_writes",
    "test_dirty_reads",
    "test_echo_of_anything",
    "test_efficient_log_edge_cases",
    "test_efficient_log_on_a_poor_network",
    "test_efficient_log_on_two_nodes",
    "test_efficient_log_takes_few_messages",
    "test_efficient_log_through_cuts",
    "test_fast_broadcast",
    "test_fast_broadcast_through_cuts",
    "test_fastest_broadcast",
    "test_few_messages_through_cuts",
    "test_few_messages_without_the_busiest_node",
    "test_ids_after_a_crash",
    "test_ids_after_failures_in_a_row",
    "test_ids_differ",
    "test_kept_through_crashes",
    "test_lin_kv_log_edge_cases",
    "test_lin_kv_log_on_two_nodes",
    "test_lin_kv_log_takes_few_messages",
    "test_lin_kv_log_through_cuts",
    "test_log_edge_cases",
    "test_log_under_load",
    "test_transaction_edge_cases",
    "test_up_and_down_through_crashes",
    "test_up_and_down_while_cut_off",
)

GRADING_SECONDS = 30  # the target that `make bench` checks
