"""The exactly_once lab's guarantees, and the tests that check them under each fault."""

from __future__ import annotations

from book.figures.cells import NO_CALENDAR, NO_DISK, no, none, shown

TITLE = "Exactly once"

GUARANTEES = {
    "each operation is applied exactly once": {
        "loss": shown(
            "test_lost_answer_to_a_put",
            "test_lost_answer_to_an_append",
            "test_unreliable_network_one_key",
        ),
        "duplication": shown(
            "test_copies_at_once",
            "test_copies_after_later_operations",
            "test_copies_after_other_clerks",
            "test_copies_half_an_hour_late",
            "test_everything_twice",
        ),
        "delay": shown("test_late_answers", "test_everything_twice"),
        "partition": shown("test_one_way_cuts"),
        "pause": shown("test_paused_server", "test_paused_clerk", "test_slow_server"),
        "client": shown(
            "test_killed_clerks",
            "test_last_request_of_a_killed_clerk",
            "test_clerk_of_a_restarted_process",
            but="an operation in progress when its clerk crashes is applied at most once",
        ),
        **none(NO_DISK, "server", "power", "disk"),
        "clock": no(NO_CALENDAR),
    },
    "operations complete once the server is reachable": {
        "loss": shown("test_lost_request", "test_unreliable_network"),
        "duplication": shown("test_everything_twice"),
        "delay": shown("test_late_answers"),
        "partition": shown("test_one_way_cuts"),
        "pause": shown("test_paused_server", "test_paused_clerk"),
        "client": shown("test_killed_clerks", but="only the other clients' operations"),
        **none(NO_DISK, "server", "power", "disk"),
        "clock": no(NO_CALENDAR),
    },
}
