"""The raft lab's guarantees, and the tests that check them under each fault."""

from __future__ import annotations

from book.figures.cells import AS_A_KILL, NO_CALENDAR, UNTESTED, no, shown, together

TITLE = "Raft"
ABOUT = (
    "These guarantees hold while any minority of the servers is down. Every test with a full group "
    "checks the five safety properties of the paper's Figure 3 on each message."
)

NO_CLIENTS = "the test itself is the client; see the replicated lab"
HARDENING = "only the optional hardening step checks this"
FULL_DISK = "a trace does not record a full disk"

GUARANTEES = {
    "at most one leader per term": {
        "loss": shown("test_poor_network", "test_churn"),
        "duplication": shown("test_poor_network"),
        "delay": shown("test_poor_network", "test_churn"),
        "partition": shown("test_leaders_come_and_go", "test_long_detours"),
        "pause": shown("test_odd_machines"),
        "client": no(NO_CLIENTS),
        "server": shown("test_vote_survives", "test_disk_before_answer"),
        "power": shown("test_vote_survives", "test_candidate_votes_for_itself", unseen=AS_A_KILL),
        "disk": shown("test_full_disk", but=HARDENING, unseen=FULL_DISK),
        "clock": no(NO_CALENDAR),
    },
    "committed entries survive, and all servers apply the same entries": {
        "loss": shown("test_poor_network", "test_churn"),
        "duplication": shown("test_poor_network"),
        "delay": shown("test_poor_network", "test_churn"),
        "partition": shown(
            "test_minority_commits_nothing", "test_long_detours", "test_three_leaders"
        ),
        "pause": shown("test_odd_machines"),
        "client": no(NO_CLIENTS),
        "server": together(
            shown("test_figure_8", "test_log_survives", "test_killed_at_every_moment"),
            shown("test_left_behind", but="also with snapshots"),
        ),
        "power": shown(
            "test_all_crash",
            "test_log_survives",
            "test_leader_has_what_it_commits",
            unseen=AS_A_KILL,
        ),
        "disk": shown(
            "test_full_disk",
            "test_full_disk_at_a_snapshot",
            but=f"{HARDENING}; no test corrupts a file",
            unseen=FULL_DISK,
        ),
        "clock": no(NO_CALENDAR),
    },
    "a majority makes progress": {
        "loss": shown("test_poor_network"),
        "duplication": shown("test_poor_network"),
        "delay": shown("test_poor_network"),
        "partition": shown("test_leaders_come_and_go", "test_minority_commits_nothing"),
        "pause": shown("test_odd_machines"),
        "client": no(NO_CLIENTS),
        "server": shown("test_figure_8", "test_left_behind"),
        "power": shown("test_all_crash", unseen=AS_A_KILL),
        "disk": no(UNTESTED),
        "clock": no(NO_CALENDAR),
    },
}
