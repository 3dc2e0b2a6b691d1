"""The storage lab's guarantees, and the tests that check them under each fault."""

from __future__ import annotations

from book.figures.cells import AS_A_KILL, FIRST_COPY, NO_CALENDAR, UNTESTED, no, none, shown

TITLE = "Storage"
ABOUT = "The tests inject a crash and a power failure at every disk operation."

SEE_KV = "the kv lab covers network and client faults"
DISK_COPIES = "the test explores copies of the disk"

GUARANTEES = {
    "acknowledged writes are durable": {
        "loss": shown("test_crashes_among_clients"),
        "duplication": no(FIRST_COPY),
        "delay": shown("test_crashes_among_clients"),
        **none(SEE_KV, "partition", "pause", "client"),
        "server": shown(
            "test_killed_at_every_moment", "test_killed_again_and_again", unseen=DISK_COPIES
        ),
        "power": shown(
            "test_power_lost_at_every_moment",
            "test_power_lost_while_it_opens",
            "test_what_was_read_stays",
            unseen=DISK_COPIES,
            but="only for FileStorage, and not for a backend such as LMDB that manages its own files",
        ),
        "disk": shown(
            "test_full",
            but="losing the disk loses all of its data",
            unseen=DISK_COPIES,
        ),
        "clock": no(NO_CALENDAR),
    },
    "operations are linearizable": {
        "loss": shown("test_crashes_among_clients"),
        "duplication": no(FIRST_COPY),
        "delay": shown("test_crashes_among_clients"),
        **none(SEE_KV, "partition", "pause", "client"),
        "server": shown("test_crashes_among_clients"),
        "power": shown("test_crashes_among_clients", unseen=AS_A_KILL),
        "disk": no(UNTESTED),
        "clock": no(NO_CALENDAR),
    },
    "corruption and full disks are reported with accurate errors": {
        **none(
            "this guarantee involves only the storage and its disk", "loss", "duplication", "delay"
        ),
        **none(
            "this guarantee involves only the storage and its disk", "partition", "pause", "client"
        ),
        "server": shown("test_no_server_over_damage"),
        "power": shown(
            "test_damaged", but="the test writes the torn files itself", unseen=DISK_COPIES
        ),
        "disk": shown(
            "test_full",
            "test_damaged",
            "test_no_server_over_damage",
            unseen=DISK_COPIES,
        ),
        "clock": no(NO_CALENDAR),
    },
}
