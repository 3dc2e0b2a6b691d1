"""The tests of the MapReduce lab (Dean and Ghemawat, OSDI 2004).

Start with `harness/job.py`: every test creates a `Job`, starts its nodes, injects faults and checks the
output. The applications in `apps/` run inside the student's workers.

Several tests follow their scripted job with generated ones. `scenarios/generated.py` varies the data, and
`scenarios/sweeps.py` the moment of a fault. Every job ends with `Job.close`.

Only hardening tests disturb the network or stop the coordinator for long, so a worker that exits at its
first failed call earns all points. In the other tests, keys and values are single words.
"""

MODULES = (
    "test_jobs",
    "test_inputs",
    "test_scheduling",
    "test_slow",
    "test_killed",
    "test_end",
    "test_stress",
    "test_network",
)

# Tests that run with a third of the seeds; see `seeds.py`.
LONG = (
    "test_any_text",
    "test_duplicated_messages",
    "test_each_task_runs_once",
    "test_empty_inputs",
    "test_everybody_ends",
    "test_everybody_ends_when_messages_are_lost",
    "test_everybody_ends_when_some_were_absent",
    "test_files_appear_atomically",
    "test_files_have_their_names",
    "test_intermediate_files_remain",
    "test_inverted_index",
    "test_killed_before_renaming",
    "test_killed_before_reporting",
    "test_killed_before_writing",
    "test_killed_while_idle",
    "test_killed_while_writing_late",
    "test_late_worker_gets_work",
    "test_leftover_files",
    "test_long_silence",
    "test_many_losses",
    "test_map_phase",
    "test_maps_run_in_parallel",
    "test_more_reduces_than_keys",
    "test_nobody_exits_early",
    "test_output_is_never_torn",
    "test_paused_worker",
    "test_prompt_takeover",
    "test_reduces_run_in_parallel",
    "test_reduces_wait_for_all_maps",
    "test_repeated_keys",
    "test_restarted_worker",
    "test_second_worker_has_ten_seconds_too",
    "test_slow_worker_finishes_late",
    "test_task_is_kept_for_ten_seconds",
    "test_task_is_reassigned_after_ten_seconds",
    "test_tasks_that_take_longer",
    "test_word_search",
    "test_worker_gives_up_without_coordinator",
    "test_workers_crash",
    "test_workers_share_nothing",
)
