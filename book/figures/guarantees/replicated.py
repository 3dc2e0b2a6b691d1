"""The replicated lab's guarantees, and the tests that check them under each fault."""

from __future__ import annotations

from book.figures.cells import AS_A_KILL, FIRST_COPY, NO_CALENDAR, UNTESTED, no, shown

TITLE = "The replicated store"
ABOUT = (
    "These guarantees hold while a majority of the servers is running. The tests use a fake Raft, which "
    "can simulate a partitioned leader without dropping any messages."
)

FAKE_RAFT = "the fake Raft simulates a leader that has lost its majority"
SENT_TWICE = "the test itself sends each request twice"
FULL_DISK = "the fake Raft reports a full disk"
HARDENING = "only after the hardening step"

GUARANTEES = {
    "operations are linearizable": {
        "loss": shown("test_everything_at_once"),
        "duplication": no(FIRST_COPY),
        "delay": shown("test_everything_at_once"),
        "partition": shown("test_leaders_of_minorities", unseen=FAKE_RAFT),
        "pause": no(UNTESTED),
        "client": no(UNTESTED),
        "server": shown("test_leaders_are_killed", "test_own_raft"),
        "power": shown("test_all_are_killed", unseen=AS_A_KILL),
        "disk": shown("test_disk_is_full", but=HARDENING, unseen=FULL_DISK),
        "clock": no(NO_CALENDAR),
    },
    "operations complete once a majority is reachable": {
        "loss": shown("test_everything_at_once"),
        "duplication": no(FIRST_COPY),
        "delay": shown("test_everything_at_once"),
        "partition": shown("test_leaders_of_minorities", unseen=FAKE_RAFT),
        "pause": no(UNTESTED),
        "client": no(UNTESTED),
        "server": shown("test_leaders_are_killed", "test_all_are_killed"),
        "power": shown("test_all_are_killed", unseen=AS_A_KILL),
        "disk": shown("test_disk_is_full", but=HARDENING, unseen=FULL_DISK),
        "clock": no(NO_CALENDAR),
    },
    "with request IDs, each append is applied exactly once": {
        "loss": shown("test_each_append_is_done_once"),
        "duplication": shown("test_duplicates_in_flight", unseen=SENT_TWICE),
        "delay": shown("test_each_append_is_done_once"),
        "partition": shown("test_each_append_is_done_once"),
        "pause": shown("test_next_leader_knows_what_was_answered"),
        "client": no(UNTESTED),
        "server": shown(
            "test_each_append_is_done_once", "test_next_leader_knows_what_was_answered"
        ),
        "power": shown("test_each_append_is_done_once", unseen=AS_A_KILL),
        "disk": no(UNTESTED),
        "clock": no(NO_CALENDAR),
    },
}
