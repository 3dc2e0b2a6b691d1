"""The mapreduce lab's guarantees, and the tests that check them under each fault."""

from __future__ import annotations

from book.figures.cells import NO_CALENDAR, UNTESTED, no, none, shown, together

TITLE = "MapReduce"

COORDINATOR = "the coordinator has no persistent state; if it crashes, the job must be rerun"

GUARANTEES = {
    "the output matches a sequential run": {
        "loss": shown("test_unreliable_network", "test_many_losses", "test_everything_at_once"),
        "duplication": shown("test_duplicated_messages", "test_everything_at_once"),
        "delay": shown("test_late_replies", "test_unreliable_network"),
        "partition": no("a worker gives up after being partitioned for a minute"),
        "pause": together(
            shown("test_paused_worker"),
            shown("test_slow_worker_finishes_late", unseen="a task runs past its timeout"),
        ),
        "client": shown(
            "test_workers_crash",
            "test_workers_share_nothing",
            "test_killed_before_writing",
            "test_killed_before_renaming",
            "test_killed_before_reporting",
        ),
        **none(COORDINATOR, "server"),
        **none("the workers' shared directory never fails in this lab", "power", "disk"),
        "clock": no(NO_CALENDAR),
    },
    "output files are never partially written": {
        "loss": shown("test_everything_at_once"),
        "duplication": shown("test_everything_at_once"),
        "delay": shown("test_everything_at_once"),
        "partition": no(UNTESTED),
        "pause": shown("test_output_is_never_torn", "test_everything_at_once"),
        "client": shown(
            "test_files_appear_atomically",
            "test_killed_while_writing",
            "test_killed_while_writing_late",
        ),
        **none(COORDINATOR, "server"),
        **none("a power failure can undo a rename that was not synced", "power", "disk"),
        "clock": no(NO_CALENDAR),
    },
    "the workers and the coordinator terminate": {
        "loss": shown("test_everybody_ends_when_messages_are_lost"),
        **none(UNTESTED, "duplication", "delay"),
        "partition": shown(
            "test_everybody_ends_when_messages_are_lost", but="a one-way partition of two seconds"
        ),
        "pause": shown("test_everybody_ends_when_some_were_absent"),
        "client": shown("test_everybody_ends_when_some_were_absent", "test_workers_crash"),
        "server": shown(
            "test_worker_gives_up_without_coordinator",
            but="the workers exit without finishing the job",
        ),
        **none("no test of this lab injects a disk fault", "power", "disk"),
        "clock": no(NO_CALENDAR),
    },
}
