"""The shards lab's guarantees, and the tests that check them under each fault."""

from __future__ import annotations

from book.figures.cells import NO_CALENDAR, UNTESTED, no, shown

TITLE = "Shards"
ABOUT = "The crashed client is the shard controller. The configuration store never fails."

SENT_TWICE = "the test itself sends each request again"
SEE_REPLICATED = "the replicated lab covers disk faults and partitioned leaders"

GUARANTEES = {
    "the operations on each key are linearizable": {
        "loss": shown("test_servers_die", "test_own_groups"),
        "duplication": shown("test_shards_come_back"),
        "delay": shown("test_groups_come_and_go"),
        "partition": no(SEE_REPLICATED),
        "pause": shown("test_mover_comes_back_late"),
        "client": shown("test_movers_die"),
        "server": shown("test_servers_die", "test_groups_are_down"),
        "power": no(SEE_REPLICATED),
        "disk": no(SEE_REPLICATED),
        "clock": no(NO_CALENDAR),
    },
    "each put is applied once, even if its shard moves": {
        "loss": shown("test_put_across_a_move"),
        "duplication": shown("test_shard_travels_back_and_forth", unseen=SENT_TWICE),
        "delay": shown("test_servers_die"),
        "partition": no(SEE_REPLICATED),
        "pause": no(UNTESTED),
        "client": no(UNTESTED),
        "server": shown("test_servers_die"),
        "power": no(SEE_REPLICATED),
        "disk": no(SEE_REPLICATED),
        "clock": no(NO_CALENDAR),
    },
    "every shard eventually reaches its new group": {
        "loss": shown("test_servers_die"),
        "duplication": shown("test_shards_come_back"),
        "delay": shown("test_groups_come_and_go"),
        "partition": no(SEE_REPLICATED),
        "pause": shown("test_mover_comes_back_late"),
        "client": shown("test_movers_die"),
        "server": shown("test_groups_are_down"),
        "power": no(SEE_REPLICATED),
        "disk": no(SEE_REPLICATED),
        "clock": no(NO_CALENDAR),
    },
}
