"""The kv lab's guarantees, and the tests that check them under each fault."""

from __future__ import annotations

from book.figures.cells import FIRST_COPY, NO_CALENDAR, NO_DISK, no, none, shown

TITLE = "The key/value store"

GUARANTEES = {
    "each put is applied at most once": {
        "loss": shown("test_lost_reply", "test_lost_request_and_reply", "test_unreliable_network"),
        "duplication": no(FIRST_COPY),
        "delay": shown("test_late_replies"),
        "partition": shown(
            "test_server_hears_and_is_not_heard", "test_server_is_heard_and_does_not_hear"
        ),
        "pause": shown("test_paused_server", "test_slow_server"),
        "client": shown("test_killed_clients"),
        **none(NO_DISK, "server", "power", "disk"),
        "clock": no(NO_CALENDAR),
    },
    "operations are linearizable": {
        "loss": shown("test_unreliable_network_and_many_clients"),
        "duplication": shown("test_duplicates", but=FIRST_COPY),
        "delay": shown("test_late_replies", "test_reply_to_an_earlier_call"),
        "partition": shown(
            "test_server_hears_and_is_not_heard", "test_server_is_heard_and_does_not_hear"
        ),
        "pause": shown("test_slow_server", "test_paused_server"),
        "client": shown("test_killed_clients"),
        **none(NO_DISK, "server", "power", "disk"),
        "clock": no(NO_CALENDAR),
    },
    "a clerk raises Maybe exactly when the outcome is unknown": {
        "loss": shown("test_lost_refusal", "test_overtaken_put", "test_doubt_ends_with_its_put"),
        "duplication": shown("test_duplicates", but=FIRST_COPY),
        **none("a late reply may look like a lost one, so Maybe is allowed", "delay", "pause"),
        "partition": shown(
            "test_server_hears_and_is_not_heard", "test_server_is_heard_and_does_not_hear"
        ),
        "client": no("a crashed clerk returns no result"),
        **none(NO_DISK, "server", "power", "disk"),
        "clock": no(NO_CALENDAR),
    },
    "operations complete once the server is reachable": {
        "loss": shown("test_lost_request", "test_lost_get", "test_unreliable_network"),
        "duplication": shown("test_duplicates"),
        "delay": shown("test_late_replies"),
        "partition": shown("test_silent_server_is_not_hammered"),
        "pause": shown("test_paused_server"),
        "client": shown("test_killed_clients", but="only the other clients' operations"),
        **none(NO_DISK, "server", "power", "disk"),
        "clock": no(NO_CALENDAR),
    },
}
