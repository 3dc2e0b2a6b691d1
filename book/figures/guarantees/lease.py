"""The lease lab's guarantees, and the tests that check them under each fault."""

from __future__ import annotations

from book.figures.cells import (
    ANSWERS_LATE,
    FIRST_COPY,
    FORGETFUL,
    SAYS_MAYBE,
    no,
    none,
    shown,
    together,
)

TITLE = "The lease"
ABOUT = "The tests use the same fake store as the lock's tests."

GUARANTEES = {
    "mutual exclusion for the duration of the lease": {
        "loss": shown(
            "test_every_put_is_a_maybe",
            but="a lease sees a lost reply as a put that raises Maybe",
            unseen=SAYS_MAYBE,
        ),
        "duplication": no(FIRST_COPY),
        "delay": shown("test_unreliable_store"),
        "partition": no("a partitioned client waits; no test of this lab partitions the network"),
        "pause": shown(
            "test_new_hold_of_the_same_client",
            but="the test pauses a waiting client; a paused holder can lose its lease without "
            "noticing, and then only the fencing token protects the resource",
        ),
        "client": shown("test_killed_holder"),
        **none(FORGETFUL, "server", "power", "disk"),
        "clock": together(
            shown("test_clocks_of_two_nodes", unseen="the clocks differ from the start"),
            shown(
                "test_calendar_jumps_forward",
                but="only the wall clock jumps; no test makes a monotonic clock drift",
            ),
        ),
    },
    "fencing tokens increase, and stale tokens are rejected": {
        "loss": shown(
            "test_many_want_a_lost_lease", "test_every_put_is_a_maybe", unseen=SAYS_MAYBE
        ),
        "duplication": no(FIRST_COPY),
        "delay": shown("test_unreliable_store", "test_still_after_the_put"),
        "partition": no("no test of this lab partitions the network"),
        "pause": shown("test_late_holder", "test_late_release", "test_lost_and_acquired_again"),
        "client": shown("test_killed_holder"),
        **none(FORGETFUL, "server", "power", "disk"),
        "clock": shown("test_calendar_jumps_back"),
    },
    "a crashed holder does not block other clients": {
        "loss": shown("test_many_want_a_lost_lease", unseen=SAYS_MAYBE),
        "duplication": no(FIRST_COPY),
        "delay": shown("test_many_want_a_lost_lease", unseen=ANSWERS_LATE),
        "partition": no("no test of this lab partitions the network"),
        "pause": shown("test_late_holder"),
        "client": shown("test_killed_holder", "test_many_want_a_lost_lease"),
        **none(FORGETFUL, "server", "power", "disk"),
        "clock": shown("test_calendar_jumps_back"),
    },
}
